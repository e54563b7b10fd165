/** What the console tells the page of a cluster. */
import type { Member } from '../cluster/index.js';
import type { LaneView } from '../workforce/index.js';

/** The leader of an election, as its record names it. Times are epoch ms, by the clock of the process that wrote them. */
export interface LeaderView {
  readonly id: string;
  readonly since: number;
}

export interface PoolView {
  readonly name: string;
  /** The worker that deals its lanes; undefined while there is none. */
  readonly leader?: LeaderView | undefined;
  readonly lanes: readonly LaneView[];
  /** Why it cannot be read at present. */
  readonly trouble?: string | undefined;
}

export interface ClusterView {
  readonly name: string;
  /** When it was read, by the console's clock. */
  readonly readAt: number;
  /** `isSilent`: the console has seen no heartbeat for a whole lease. `why`: the reason of the operator that has set its status. */
  readonly members: readonly (Member & { readonly isSilent: boolean; readonly why?: string | undefined })[];
  /** How many items of members cannot be read. */
  readonly unreadable: number;
  readonly registrar?: LeaderView | undefined;
  /** So many members are silent at once that the registrar expires none, or few, of them. */
  readonly brake: boolean;
  readonly pools: readonly PoolView[];
}
