/** The state that all connections of a server share. */

import type { Clock } from '../../base/clock.js';
import type { CellView } from '../../cell/types.js';
import type { AnyCommand, Result, ZooKeeperMachine } from '../machine/types.js';
import type { ZooKeeperSettings } from '../options.js';
import type { Backlog } from './packet-socket.js';
import type { Watches } from './watches.js';

/** A connection, as the server and the monitoring commands see it. */
export interface Peer {
  /** 0 until the handshake completes. */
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
  /** All connections, including those without a session. */
  readonly peers: ReadonlySet<Peer>;
  readonly traffic: Traffic;
  /** Registers the connection of a session, and closes the session's previous connection. */
  enter(peer: Peer): void;
  leave(peer: Peer): void;
  /** Reports a bug. The client gets `SYSTEMERROR` and stays connected. */
  readonly report: (error: unknown) => void;
}

/** Packet counts and latencies of one connection, or of all. */
export class Traffic {
  received = 0;
  sent = 0;
  answers = 0;
  /** The sum of all response latencies. */
  totalMs = 0;
  #leastMs = 0;
  #mostMs = 0;

  answered(tookMs: number): void {
    this.#leastMs = this.answers === 0 ? tookMs : Math.min(this.#leastMs, tookMs);
    this.#mostMs = Math.max(this.#mostMs, tookMs);
    this.totalMs += tookMs;
    this.answers++;
  }

  /** In milliseconds. */
  get latency(): { readonly least: number; readonly mean: number; readonly most: number } {
    return { least: this.#leastMs, mean: this.totalMs / Math.max(1, this.answers), most: this.#mostMs };
  }
}
