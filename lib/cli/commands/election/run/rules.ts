/** The flags and variables that `tenure run` would ignore. */

import { ENVIRONMENT } from '../../../../names/environment.js';
import { CANDIDATE_SETTINGS, libraryOnly, needs, type Rule, replacedBy } from '../../../option-rules.js';
import type { RunFlags } from './settings.js';

const SCHEDULE = ['--cron', '--period'];
const RECORD_TIMEOUT: Rule = { ignored: ['--record-timeout'], reason: 'without --once and a schedule' };

export const RULES: readonly Rule<RunFlags>[] = [
  {
    ignored: ['--max-tries', '--backoff', '--starting-deadline', '--catch-up', '--finish-on-shutdown'],
    without: SCHEDULE,
    reason: 'without --cron or --period: the command would run continuously',
    refuse: true,
  },
  { ...RECORD_TIMEOUT, without: SCHEDULE },
  { ...RECORD_TIMEOUT, withAny: SCHEDULE, without: ['--once'] },
  {
    ...needs('--cron', '--time-zone'),
    reason: "without --cron. Periods are counted in UTC: for local days, use --cron '0 0 * * *'",
    refuse: true,
  },
  {
    ignored: ['--try', '--apart', '--wait', '--on-lost'],
    withAny: SCHEDULE,
    reason: 'with --cron or --period. To run the latest firing and exit, use --once',
    refuse: true,
  },
  {
    ignored: ['--on-lost'],
    withAny: ['--try', '--apart', '--wait'],
    when: ({ options }) => options.onLost === 'restart',
    reason: 'with --try, --apart or --wait, which exit when the leadership is lost',
  },
  ...replacedBy({
    [ENVIRONMENT.leaseMs]: '--lease',
    [ENVIRONMENT.renewMs]: '--heartbeat',
    [ENVIRONMENT.stepDownMs]: '--grace',
    [ENVIRONMENT.priority]: '--priority',
    [ENVIRONMENT.yieldTo]: '--yield-to',
    [ENVIRONMENT.succession]: '--succession',
  }),
  {
    ignored: [ENVIRONMENT.candidate],
    // With TENURE_TERM it comes from an outer `tenure run`, and is not a setting.
    without: ['--id', 'TENURE_TERM'],
    reason: 'on this command: use --id',
  },
  CANDIDATE_SETTINGS,
  libraryOnly(ENVIRONMENT.rosterMs, ENVIRONMENT.wakePort),
];
