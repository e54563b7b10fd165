/** The same job in a function of your own, which a schedule or a rule invokes at each firing. */
import { Election } from 'tenure';
import { scheduledJob } from 'tenure/lambda';
import { lead } from './report.js';

export const handler = scheduledJob(Election.fromEnvironment(), lead, {
  cron: '0 9 * * MON-FRI',
  timeZone: 'Europe/London',
});
