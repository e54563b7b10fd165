/**
 * Refuses two jobs of one process that share an election. Across processes they cannot be found, because they look like
 * a deployment.
 */

import { TenureError } from '../base/errors.js';
import type { ReadonlyLatch } from '../base/latch.js';
import { processWide } from '../base/process-wide.js';
import { isOwnDefaultId, TASK_PREFIX } from '../candidate/candidate-id.js';
import type { Context } from '../candidate/context.js';
import { isSameSchedule } from './calendar.js';
import type { Job, JobWork } from './job-options.js';
import { NO_RUN, type RunRecord } from './run-record.js';

/** One call of `schedule()`. */
export interface Scheduling {
  readonly context: Pick<Context, 'election' | 'id' | 'clock'>;
  readonly job: Job;
  readonly stop: ReadonlyLatch;
  /** The nonce of the record that it has read last. Equal names prove nothing, because two Regions can have one name. */
  mark?: string;
}

/** The calls of `schedule()` that are in progress. */
export const keptSchedules = (): Set<Scheduling> => processWide('keptJobs-2', () => new Set());

/** Whether the program has chosen the id. */
const isGiven = (id: string): boolean => !isOwnDefaultId(id) && !id.startsWith(TASK_PREFIX);

const isSameHandler = (a: JobWork, b: JobWork): boolean => 'run' in a && 'run' in b && a.run === b.run;

/** A test may run several hosts of one job in one process. */
function areHostsOfOneJob(a: Scheduling, b: Scheduling): boolean {
  if (a.context.clock !== b.context.clock) return true; // each host of a `TestWorld` has its own
  if (!isSameSchedule(a.job.calendar.schedule, b.job.calendar.schedule)) return false;
  const [first, second] = [a.context.id, b.context.id];
  return isSameHandler(a.job.work, b.job.work) || (first !== second && isGiven(first) && isGiven(second));
}

/** @throws TenureError `Busy` if another job of this process has read the same record, and neither is stopping */
export function refuseNamesake(own: Scheduling, { mark }: RunRecord): void {
  if (mark === NO_RUN.mark || own.stop.isSet) return;
  const { election } = own.context;
  const isNamesake = (other: Scheduling): boolean =>
    other.mark === mark && other.context.election === election && !other.stop.isSet && !areHostsOfOneJob(other, own);
  if ([...keptSchedules()].some(isNamesake)) throw namesakeError(election);
  own.mark = mark;
}

export const namesakeError = (election: string): TenureError =>
  new TenureError(
    'Busy',
    `Two jobs of this process share election "${election}", so they would take each other's firings. Give each job an ` +
      'election name of its own. If a hot reload has started the job again, close the old election first. In a test of ' +
      'one job on several hosts, give each host an `id`.',
  );
