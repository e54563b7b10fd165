/** Mutants of a job's list of unfinished firings: what takes a firing off it, what it may name, and its dismissal. */
import { at, type Mutant } from './mutant.js';

const list = at('lib/jobs/unfinished.ts');
const control = at('lib/jobs/job-control.ts');
const directed = (test: string): Mutant['by'] => ({ file: 'test/simulation/election/unfinished.test.ts', test });
const SIMULATED: Mutant['by'] = { file: 'test/simulation/election/firings.test.ts', test: 'each firing' };
const CLEARS = 'ranges = without(ranges, run.periodAt);';

export const FIRING_MUTANTS: readonly Mutant[] = [
  {
    number: 2000,
    name: 'a success takes every earlier firing off the list',
    breaks: 'F1:',
    patches: [list(CLEARS, 'ranges = without(ranges, 0, run.periodAt);')],
    by: SIMULATED,
  },
  {
    number: 2001,
    name: 'a plain run takes the earlier firings off the list',
    breaks: 'after a plain run',
    patches: [list(CLEARS, 'ranges = without(ranges, run.requested ? 0 : run.periodAt, run.periodAt);')],
    by: directed('leaves by its own success'),
  },
  {
    number: 2002,
    name: 'a failed rerun takes its firing off the list',
    breaks: 'after a failed rerun',
    patches: [list("(({ outcome }) => outcome === 'done')", "((run) => run.outcome === 'done' || run.requested)")],
    by: directed('leaves by its own success'),
  },
  {
    number: 2003,
    name: 'a successful rerun leaves its firing on the list',
    breaks: 'F2:',
    patches: [list(CLEARS, `if (!run.requested) ${CLEARS}`)],
    by: SIMULATED,
  },
  {
    number: 2004,
    name: 'a restored copy names its firings',
    breaks: 'in a restored copy',
    patches: [list('isCopy === true || ', '')],
    by: directed('a restored copy names nothing'),
  },
  {
    number: 2005,
    name: 'firings are named although the history has dropped runs since the list was written',
    breaks: 'after runs that the history has dropped',
    patches: [list(' || !reachesBackTo(record, list.term)', '')],
    by: directed('the history no longer has every run'),
  },
  {
    number: 2006,
    name: 'the firings of a pause that an older release has ended are named',
    breaks: 'after a pause of an older release',
    patches: [list("{ until: resumedAt, why: 'unknown' }", "{ until: resumedAt, why: 'paused' }")],
    by: directed('a pause that ended without the list'),
  },
  {
    number: 2007,
    name: 'the firings of a schedule that an older release has replaced are named',
    breaks: 'after a schedule of an older release',
    patches: [list('listedUntil < from && from <= changedAt', 'false')],
    by: directed('a schedule that was replaced without the list'),
  },
  {
    number: 2008,
    name: 'a dismissal keeps the write nonce',
    breaks: 'the starts after a dismissal',
    patches: [control('dismissedAt: wall }), mark }', 'dismissedAt: wall }) }')],
    by: directed('keeps a host that has already read the list'),
  },
  {
    number: 2009,
    name: 'a dismissal is accepted during a try',
    breaks: 'a dismissal during a try',
    patches: [control("if (isRunning) throw runningError('changed', job, last);", '')],
    by: directed('is refused during a try'),
  },
];
