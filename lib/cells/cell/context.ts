/** The dependencies that all components of a cell share: state machine, stores, timings, clock and randomness. */

import type { Clock } from '../../base/clock.js';
import type { TenureError } from '../../base/errors.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import type { Random } from '../../base/random.js';
import type { LogStore } from '../../log/store.js';
import type { Machine, MachineTypes } from './machine.js';
import type { SnapshotPointer, SnapshotStore } from './snapshot/store.js';
import type { Pace } from './writing/pace.js';

export interface CellTimings {
  /** How long a gateway may be unresponsive before it is evicted. No session timeout is shorter. */
  readonly leaseMs: number;
  /** The maximum clock drift, as a fraction of the elapsed time. */
  readonly drift: number;
  /** How often a gateway polls the log. A notification triggers an immediate read. */
  readonly pollMs: number;
  /** Whether it leaves out polls while one writer puts every member's batches. Default: false. */
  readonly skipsPolls?: boolean | undefined;
  /** The write units per second that the cell may use on average. Default: as much as the table takes. */
  readonly writeBudget?: number | undefined;
}

/** The I/O of a cell, which the simulator replaces. */
export interface CellEffects {
  readonly log: LogStore;
  readonly snapshots: SnapshotStore;
  readonly clock: Clock;
  readonly random: Random;
  /** Checks the cell's single items for a running gateway, and restores those that never change. Default: no checks. */
  readonly audit?: (() => Promise<Audit>) | undefined;
  /** Called before each load, while nothing uses the stores. If it rejects, the gateway keeps its state and tries again. */
  readonly beforeLoad?: (() => Promise<void>) | undefined;
}

export interface Audit {
  readonly pointer: SnapshotPointer | undefined;
  /** Why a snapshot of the gateway's own state is needed, if it is. */
  readonly damage: string | undefined;
}

/**
 * Notifies other gateways that a slot was written. Notifications may be lost, late or forged: they only trigger a read.
 */
export interface Notifier {
  /** The address at which this gateway receives notifications. */
  readonly address: string;
  /** Never blocks or throws. */
  send(slot: number, to: readonly string[]): void;
}

/**
 * Carries frames to the gateway at an address that its {@link Notifier} announced. They may be lost, late, duplicated
 * or forged.
 */
export interface Transport {
  /** Never blocks or throws. */
  send(frame: Buffer, to: string): void;
}

/** The state of relaying, in which a gateway sends its requests to the table through another. */
export interface Relaying extends Pick<SnapshotStore, 'pointer'> {
  /** Whether this gateway reaches the table only through another. */
  readonly isRelaying: boolean;
  /** Whether that member relays through this gateway. */
  serves(peer: number): boolean;
}

/** A gateway's state after slot `end`. */
export interface StateHash {
  readonly end: number;
  readonly hash: string;
}

/**
 * - `same`: the table leads to that state.
 * - `different`: it leads to another, which has been saved unless it read back wrong.
 * - `unreachable`: the log does not continue the current snapshot up to that slot.
 */
export type Verdict = 'same' | 'different' | 'unreachable';

/**
 * Checks a state against the table in a worker thread.
 * @param inProcess the fallback, which does the same on the calling thread
 */
export type SnapshotThread = (
  state: StateHash,
  pace: Pace,
  stop: ReadonlyLatch,
  inProcess: () => Promise<Verdict>,
) => Promise<Verdict>;

export interface CellContext<M extends MachineTypes = MachineTypes> extends CellEffects {
  /** The cell's name in messages: `cell "shop"`. */
  readonly title: string;
  readonly machine: Machine<M>;
  readonly timings: CellTimings;
  readonly notifier?: Notifier | undefined;
  /** Default: none, so this gateway writes every batch to the table itself. */
  readonly transport?: Transport | undefined;
  /** The cell adds it if there is a transport. */
  readonly relay?: Relaying | undefined;
  readonly snapshotThread?: SnapshotThread | undefined;
  /**
   * Is asked before each put, while the state is that of the slot before. If it returns false, the gateway drops what it
   * has submitted, and joins anew. That makes its writes conditional on the state, provided that it has no `transport`.
   */
  readonly mayAppend?: (() => boolean) | undefined;
  /** Receives errors. The cell keeps running. */
  readonly report: (error: TenureError) => void;
}
