/**
 * `tenure/workforce`: distributes tasks or shards among the members of a cluster.
 * @module
 */

export type { LaneWork, OwnedLane } from './lanes/owned-lane.js';
export type { LaneView } from './overview.js';
export type { Handler, Task } from './tasks/claim.js';
export type { TaskResult } from './tasks/results.js';
export type { Priority, TaskState } from './tasks/store.js';
export type { SubmitOptions, Submitted } from './tasks/submission.js';
export type { TaskFence } from './tasks/task-fence.js';
export { createWorkTable } from './tasks/work-table.js';
export type { Worker } from './worker.js';
export {
  type LanesOptions,
  listPools,
  type WaitOptions,
  Workforce,
  type WorkforceOptions,
  type WorkOptions,
} from './workforce.js';
