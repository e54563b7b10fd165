/** The context that the components of one pool share. */
import type { EventHub } from '../../../base/event-hub.js';
import type { ReadonlyLatch } from '../../../base/latch.js';
import type { Limiter } from '../../../base/limiter.js';
import type { ClusterContext } from '../../cluster/context.js';
import type { HeartbeatTracker } from '../../cluster/heartbeat-tracker.js';
import type { AwaitedTasks } from '../store/awaited.js';
import type { CheckpointStore } from '../store/checkpoint-store.js';
import type { Doorbell } from '../store/doorbell.js';
import type { Groups } from '../store/groups.js';
import type { PlanStore } from '../store/plan-store.js';
import type { TaskStore } from '../store/task-store.js';
import type { TaskEnds } from './ends.js';
import type { TaskEvents } from './events.js';
import type { TaskWaker } from './wake.js';

export interface PoolContext {
  readonly cluster: ClusterContext;
  readonly pool: string;
  /** The cluster and the pool, as in `shop/sums`. */
  readonly fullName: string;
  /** Limits the requests that are sent once per lane. */
  readonly laneLimiter: Limiter;
  readonly plans: PlanStore;
  /** The number of lanes. Creates the plan if the pool is new, with at least this default `drainMs`. */
  readonly ensureLanes: (leastDrainMs?: number) => Promise<number>;
  readonly checkpoints: CheckpointStore;
  readonly tasks: TaskStore;
  readonly groups: Groups;
  readonly awaited: AwaitedTasks;
  /** The members' heartbeats, as far as this process has read them for an operator. */
  readonly heartbeats: HeartbeatTracker;
  readonly doorbell: Doorbell;
  readonly waker: TaskWaker;
  /** The last `submit()` in flight for each ordered group. */
  readonly appending: Map<string, Promise<{ readonly created: boolean }>>;
  readonly ends: TaskEnds;
  /** Until when a large transaction of this pool may be why the table throttles, in monotonic ms. */
  readonly overdraft: { untilMs: number };
  /** Set only in the context of a call on many tasks, which waits for the end of an overdraft. */
  readonly bulk?: { readonly signal: AbortSignal | undefined };
  /** Set once the pool is closed and its last handler has ended. */
  readonly ended: ReadonlyLatch;
  readonly events: EventHub<TaskEvents>;
  /** For the tasks that this process submits, and those that it ends and that have none. Default: a week. */
  readonly retentionMs: number | undefined;
  /** The work table. */
  readonly tableName: string;
}
