/** What every part of one cell is given: its machine, its stores, its timings, and its effects on the world. */

import type { Clock } from '../base/clock.js';
import type { TenureError } from '../base/errors.js';
import type { Once } from '../base/latch.js';
import type { Chance } from '../base/random.js';
import type { LogStore } from '../log/store.js';
import type { Machine } from './machine.js';
import type { Pointer, SnapshotStore } from './snapshot/store.js';

/** How long things last in a cell. All in ms. */
export interface CellTimings {
  /** How long a gateway that the others hear nothing of is believed. A session's time-out is never shorter. */
  readonly leaseMs: number;
  /** By what part of a lease any clock may err. */
  readonly drift: number;
  /** How often a gateway looks for what others have written. A poke makes it look at once. */
  readonly pollMs: number;
}

/** What reaches the world. */
export interface CellEffects {
  readonly log: LogStore;
  readonly snapshots: SnapshotStore;
  readonly clock: Clock;
  readonly chance: Chance;
}

/** How gateways tell each other that a slot was written. Pokes may be lost, late or false: they only make a gateway look. */
export interface Pokes {
  /** Where this gateway hears them. */
  readonly address: string;
  /** Does not wait, and never throws. */
  send(slot: number, to: readonly string[]): void;
}

/**
 * Saves the state after slot `end` in another thread, and resolves with the present snapshot.
 * @param here does the same on this thread
 */
export type SnapshotThread = (
  end: number,
  stop: Once,
  here: () => Promise<Pointer | undefined>,
) => Promise<Pointer | undefined>;

export interface CellContext<State, Command, Result, Event> extends CellEffects {
  /** What messages call it: `cell "shop"`. */
  readonly title: string;
  readonly machine: Machine<State, Command, Result, Event>;
  readonly timings: CellTimings;
  readonly pokes?: Pokes | undefined;
  readonly snapshotThread?: SnapshotThread | undefined;
  /** Says that something went wrong. The cell goes on by itself. */
  readonly report: (error: TenureError) => void;
}
