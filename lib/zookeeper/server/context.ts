/** What all connections of a gateway share. */

import type { Clock } from '../../base/clock.js';
import type { CellView } from '../../cell/types.js';
import type { AnyCommand, Result, ZooKeeperMachine } from '../machine/types.js';
import type { ZooKeeperSettings } from '../options.js';
import type { Backlog } from './backlog.js';
import type { Traffic } from './traffic.js';
import type { Watches } from './watches.js';

/** A connection, as others see it. */
export interface Peer {
  /** 0 until there is one. */
  readonly session: number;
  readonly address: string;
  readonly timeoutMs: number;
  readonly openedAt: number;
  readonly outstanding: number;
  readonly traffic: Traffic;
  hangUp(): void;
}

export interface Context {
  readonly cell: CellView<unknown, AnyCommand, Result>;
  readonly machine: ZooKeeperMachine;
  readonly settings: ZooKeeperSettings;
  readonly clock: Clock;
  readonly watches: Watches;
  readonly backlog: Backlog;
  /** All connections, those without a session among them. */
  readonly peers: ReadonlySet<Peer>;
  readonly traffic: Traffic;
  /** This connection has its session now. An older one of the same session is closed. */
  enter(peer: Peer): void;
  leave(peer: Peer): void;
  /** A fault of this program: the client gets a system error, and goes on. */
  readonly report: (error: unknown) => void;
}
