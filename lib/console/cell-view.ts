/** What the console tells the page of a cell. */

export interface NodeView {
  /** The last part of its path; `/` for the root. */
  readonly name: string;
  readonly kind: string;
  /** The session that keeps it; 0 for none. */
  readonly session: number;
  /** How often its data was changed. */
  readonly version: number;
  readonly bytes: number;
  readonly children: NodeView[];
  /** How many more children it has, which are not shown. */
  more: number;
}

export interface SessionView {
  readonly id: number;
  readonly ttlMs: number;
  /** The gateway that serves it; 0 while none does. */
  readonly gateway: number;
  /** How many nodes go with it. */
  readonly nodes: number;
}

export interface CellView {
  readonly name: string;
  /** When it was read, by the console's clock. */
  readonly readAt: number;
  /** The last slot of the log, and the number of the last command. */
  readonly slot: number;
  readonly index: number;
  readonly nodes: number;
  readonly bytes: number;
  readonly gateways: readonly {
    readonly id: number;
    readonly sessions: number;
    readonly watches?: number | undefined;
    readonly address?: string | undefined;
  }[];
  /** The first ones; `allSessions` says how many there are. */
  readonly sessions: readonly SessionView[];
  readonly allSessions: number;
  /** The path that the tree begins at. */
  readonly path: string;
  /** Undefined if there is no such node. */
  readonly tree?: NodeView | undefined;
}
