/** Mutants of the rules by which hosts that have failed let others go first, and of the limits of those rules. */
import { at, type Mutant } from './mutant.js';

const plan = at('lib/candidate/watch/takeover-plan.ts');
const precedence = at('lib/candidate/watch/precedence.ts');
const givingWay = at('lib/jobs/giving-way.ts');
const directed = (test: string): Mutant['by'] => ({ file: 'test/simulation/election/broken-hosts.test.ts', test });
const ELECTIONS: Mutant['by'] = { file: 'test/simulation/election/simulation.test.ts', test: 'broken hosts' };
const FIRINGS: Mutant['by'] = { file: 'test/simulation/election/firings.test.ts', test: 'a healthy host' };

export const BROKEN_HOST_MUTANTS: readonly Mutant[] = [
  {
    number: 2200,
    name: 'no standby gives way to one that has waited for longer',
    breaks: 'L13',
    patches: [plan('hasSenior(record, me.waitsSince)', 'false')],
    by: ELECTIONS,
  },
  {
    number: 2201,
    name: 'a leader does not say that its work has failed',
    breaks: 'L13',
    patches: [at('lib/candidate/term/work.ts')('      term.noteFailure();\n', '')],
    by: ELECTIONS,
  },
  {
    number: 2202,
    name: 'standbys give the full head start after a shutdown too',
    breaks: 'fourth',
    patches: [precedence('return isFailure ?', 'return true ?')],
    by: directed('keeps its order at a shutdown'),
  },
  {
    number: 2203,
    name: "a standby's hint outlasts a long term",
    breaks: 'to be less than',
    patches: [precedence(' || lastedMs(record) >= LONG_TERM_MS', '')],
    by: directed('ignores the hint of a killed standby'),
  },
  {
    number: 2204,
    name: 'a standby that closes leaves its hint',
    breaks: 'to be less than',
    patches: [at('lib/candidate/campaign/acquisition.ts')(', this.#seniority.withdraw()]', ']')],
    by: directed('waits for a killed standby once'),
  },
  {
    number: 2205,
    name: "a job's failed host waits for only a second, however far its clock is ahead",
    breaks: 'firings have failed',
    patches: [givingWay('times > 1 &&', 'false &&')],
    by: FIRINGS,
  },
  {
    number: 2206,
    name: "a job's failed host waits beyond the firing's deadline",
    breaks: 'to be 20',
    patches: [at('lib/jobs/due.ts')(' - READS_TO_START * readMs', '')],
    by: directed('whose deadline leaves no time'),
  },
];
