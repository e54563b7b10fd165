/** What every part of one pool is given. */
import type { Limiter } from '../base/limiter.js';
import type { ClusterContext } from '../cluster/context.js';
import type { PlanStore } from './lanes/plan.js';
import type { Groups } from './tasks/groups.js';
import type { TaskStore } from './tasks/store.js';

export interface PoolContext {
  readonly cluster: ClusterContext;
  readonly pool: string;
  /** For requests that each lane needs. */
  readonly laneTurns: Limiter;
  readonly plans: PlanStore;
  /** How many lanes the pool has. Makes the plan of a new pool. */
  readonly lanes: () => Promise<number>;
  readonly tasks: TaskStore;
  readonly groups: Groups;
  /** Of each ordered group, the last `submit()` that is under way. */
  readonly appending: Map<string, Promise<unknown>>;
  /** The table of the tasks. */
  readonly tableName: string;
}
