/**
 * `tenure/workforce`: distributes tasks or shards among the members of a cluster.
 * @module
 */

export { JsonText } from '../../base/json-text.js';
export type { LaneCheck, LaneWork, OwnedLane, OwnOptions } from './lanes/owned-lane.js';
export type { Cancelled } from './operator/cancel-all.js';
export type { Dismissed, DismissOptions } from './operator/dismiss.js';
export type { LaneCheckpointOptions, LaneOperator } from './operator/lane-operator.js';
export type { LaneView, ListedState, Paused, TaskCounts, TaskList, TaskView } from './operator/overview.js';
export type { EarlierOutcome, Retried, RetryOptions } from './operator/redrive.js';
export type { TaskErrorEvent, TaskEvent, TaskEvents } from './pool/events.js';
export { NonRetryableError, PostponeError, RetryAfterError } from './pool/handler-errors.js';
export type { Handler, Task } from './run/handler.js';
export type { Priority } from './store/due.js';
export type { TaskFailure } from './store/failure.js';
export type { BackoffOptions } from './store/policy.js';
export type { TaskFence, TaskWrite } from './store/task-fence.js';
export type { RetryableState, TaskState } from './store/task-record.js';
export type { TraceContext } from './store/trace-context.js';
export { createWorkTable } from './store/work-table.js';
export type { TaskResult } from './submit/results.js';
export type { RescheduleOptions, SubmitOptions, Submitted } from './submit/submission.js';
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
