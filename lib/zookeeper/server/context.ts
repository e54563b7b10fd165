/** What all connections of a gateway share. */

import type { Clock } from '../../base/clock.js';
import type { CellView } from '../../cell/types.js';
import type { AnyCommand, Result, ZooKeeperMachine } from '../machine/types.js';
import type { ZooKeeperSettings } from '../options.js';
import type { Backlog } from './packet-socket.js';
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

/** Packet counts and latencies of one connection, or of all. */
export class Traffic {
  received = 0;
  sent = 0;
  answers = 0;
  /** Of all answers together. */
  totalMs = 0;
  #leastMs = 0;
  #mostMs = 0;

  answered(tookMs: number): void {
    this.#leastMs = this.answers === 0 ? tookMs : Math.min(this.#leastMs, tookMs);
    this.#mostMs = Math.max(this.#mostMs, tookMs);
    this.totalMs += tookMs;
    this.answers++;
  }

  /** Of the answers, in ms. */
  get latency(): { readonly least: number; readonly mean: number; readonly most: number } {
    return { least: this.#leastMs, mean: this.totalMs / Math.max(1, this.answers), most: this.#mostMs };
  }
}
