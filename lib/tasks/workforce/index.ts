/**
 * `tenure/workforce`: distributes tasks or shards among the members of a cluster.
 * @module
 */

export { JsonText } from '../../base/json-text.js';
export type { LaneCheckpointOptions, LaneOperator } from './lanes/lane-operator.js';
export type { LaneCheck, LaneWork, OwnedLane, OwnOptions } from './lanes/owned-lane.js';
export type { LaneView, ListedState, Paused, TaskCounts, TaskList, TaskView } from './overview.js';
export type { Cancelled } from './tasks/cancel-all.js';
export type { Handler, Task } from './tasks/claim.js';
export type { Dismissed, DismissOptions } from './tasks/dismiss.js';
export type { Priority } from './tasks/due.js';
export type { TaskErrorEvent, TaskEvent, TaskEvents } from './tasks/events.js';
export type { TaskFailure } from './tasks/failure.js';
export { NonRetryableError, PostponeError, RetryAfterError } from './tasks/handler-errors.js';
export type { BackoffOptions } from './tasks/policy.js';
export type { EarlierOutcome, Retried, RetryOptions } from './tasks/redrive.js';
export type { TaskResult } from './tasks/results.js';
export type { RetryableState, TaskState } from './tasks/store.js';
export type { RescheduleOptions, SubmitOptions, Submitted } from './tasks/submission.js';
export type { TaskFence, TaskWrite } from './tasks/task-fence.js';
export type { TraceContext } from './tasks/trace-context.js';
export { createWorkTable } from './tasks/work-table.js';
export type { Worker } from './worker.js';
export {
  type CancelAllOptions,
  type CountsOptions,
  type Decoded,
  type DismissAllOptions,
  type LanesOptions,
  type ListOptions,
  listPools,
  type ReadOptions,
  type RetryAllOptions,
  type WaitOptions,
  Workforce,
  type WorkforceOptions,
  type WorkOptions,
} from './workforce.js';
