/** The JSON that the cluster page receives. */
import type { Departure } from '../tasks/cluster/departures.js';
import type { Member } from '../tasks/cluster/index.js';
import type { LaneView } from '../tasks/workforce/index.js';
import type { FailureCounts } from '../tasks/workforce/operator/overview.js';
import type { PauseView } from './pause-view.js';
import type { Reading } from './sample.js';

/** The leader named in a lease record. `since` is epoch ms, on the writer's clock. */
export interface LeaderView {
  readonly id: string;
  readonly since: number;
}

export interface PoolView {
  readonly name: string;
  /** The worker that assigns the lanes, if there is one. */
  readonly leader?: LeaderView | undefined;
  readonly lanes: readonly LaneView[];
  readonly counts?: FailureCounts | undefined;
  readonly paused?: PauseView;
  /** The error, if the pool cannot be read. */
  readonly trouble?: string | undefined;
}

export interface ClusterView {
  readonly name: string;
  /** On the console's clock. */
  readonly readAt: number;
  /**
   * `isSilent` means that the last heartbeat seems a whole lease old. `why` is the operator's reason for a
   * status override.
   */
  readonly members: readonly (Member & { readonly isSilent: boolean; readonly why?: string | undefined })[];
  /** The latest, newest first. */
  readonly departures: Reading<readonly Departure[]>;
  /** The number of malformed member items. */
  readonly unreadable: number;
  readonly registrar?: LeaderView | undefined;
  /** Whether so many members are unresponsive that the registrar is limiting expiries. */
  readonly brake: boolean;
  readonly pools: readonly PoolView[];
}
