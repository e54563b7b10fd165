/**
 * One gateway's timing of the leases in a {@link LeaseTable}. Every gateway times every lease from the moment at which it
 * applied its last renewal, and counts only time in which it was serving. A lease therefore never ends early, whichever
 * gateway took the renewal, and an outage or a pause ends none. Other failures of the cell postpone an expiry: see
 * `../liveness/restarts.ts`.
 *
 * - `renew`. Written: by the gateway that took the keep-alives, at most every 250 ms. Effect: restarts the leases; the
 *   clients are answered after it.
 * - `expire`. Written: after the TTL plus 1%, by each gateway in turn. Effect: ends a lease, unless it was renewed
 *   after the command that the expiry names.
 * - `tick`. Written: every 5 s while a lease exists, in place of a heartbeat; more often by a young gateway that has
 *   taken leases over. Effect: records the elapsed time.
 *
 * A gateway that starts takes a lease's age from the ticks, so a long lease ends even if no gateway lives that long.
 */
import { type Clock, every } from '../../../base/clock.js';
import { extensionMs, type FailureAges, maxExtensionMs, oneRestartMs, type Renewal } from '../liveness/restarts.js';
import type { CellView } from '../types.js';
import { SequentialClient } from './sequential.js';
import type { Lease, LeaseCommand, LeaseTable } from './table.js';

/** The part of the cell that the keeper uses. The machine must pass its commands to {@link LeaseTable.apply}. */
export type LeaseCell<State> = Pick<
  CellView<State, LeaseCommand, unknown>,
  'state' | 'isServing' | 'gateway' | 'gateways' | 'write' | 'disruptions'
>;

/** The maximum clock drift, as a fraction of the elapsed time. */
const DRIFT = 0.01;
const CHECK_MS = 100;
/** A lease that is held back is looked at again after this time. */
const HOLD_MS = 500;
/** Each gateway proposes an expiry or a tick this much later than the one with the next lower id. */
const STAGGER_MS = 500;
/** A gateway writes renewals at most this often, unless a client renews one lease after the other. */
const RENEW_EVERY_MS = 250;
/** How often the passing of time is recorded while a lease exists. A tick takes the place of a heartbeat. */
const TICK_MS = 5_000;
/** The time since the last tick is lost with the last gateway. So a successor ticks after this share of its own life. */
const YOUNG_TICK_SHARE = 0.2;
const MIN_TICK_MS = 1_000;
/** The ticks miss the time before the first and after the last of them, and this share of the rest. */
const UNRECORDED_MS = 2 * (TICK_MS + STAGGER_MS);
const UNRECORDED_SHARE = 0.03;
/** Clients take a TTL of 0 for the end of a lease. */
const MIN_PROMISE_MS = 1_000;
/** These commands are not paced, so their size is bounded. */
const RENEWALS_PER_COMMAND = 2_000;
const EXPIRIES_PER_CHECK = 1_000;
/** One flow, so that a renewal is never overtaken by a later expiry of this gateway. */
const WRITE_OPTIONS = { flow: 'leases', isUrgent: true } as const;

interface Timer {
  readonly id: string;
  lease: Lease;
  /** In counted time. */
  endsAt: number;
  /** When its TTL has passed by the clock, which also runs while this gateway does not serve. */
  passesAt: number;
  /** How much older it may be than the ticks say, if this gateway has not seen its last renewal. */
  unrecordedMs: number;
  /** The check at which it is looked at next. Renewals leave it there, so that they take constant time. */
  check: number;
}

/** Receives the time that the lease will last at least, from now on; undefined if it does not exist. */
export type Renewed = (remainingMs: number | undefined) => void;

export class LeaseKeeper<State> {
  #table: LeaseTable | undefined;
  readonly #timers = new Map<string, Timer>();
  /** The timers by their next check. */
  readonly #wheel = new Map<number, Set<Timer>>();
  #nextCheck = 0;
  /** The time counted up to the last check, and the clock's reading then. */
  #counted = 0;
  #checkedAt: number;
  /** In counted time: since when this gateway has been serving, when it applied the last tick, and when it proposed one. */
  #servingSince: number | undefined;
  #tickedAt = 0;
  #tickProposedAt = 0;
  /** Whether it has taken over leases from earlier gateways. */
  #isSuccessor = false;
  #renewals = new Map<string, Renewed[]>();
  #renewedAt = Number.NEGATIVE_INFINITY;
  #cancelRenewal: (() => void) | undefined;
  /** By connection. The keeper itself stands for all its clients together, because one may connect anew for each renewal. */
  #clients = new WeakMap<object, SequentialClient>();
  readonly #stop: () => void;

  /**
   * @param leaseMs the lease of the cell's gateways
   * @param holds delays the expiry of a lease that is due, for as long as it returns true
   * @param renewalOf returns undefined for a lease that no client renews, and that the cell's failures therefore do not extend
   */
  constructor(
    private readonly cell: LeaseCell<State>,
    private readonly tableOf: (state: State) => LeaseTable,
    private readonly clock: Clock,
    private readonly leaseMs: number,
    private readonly holds?: (id: string) => boolean,
    private readonly renewalOf: (id: string) => Renewal | undefined = () => 'retried',
  ) {
    this.#checkedAt = clock.now().mono;
    this.#stop = every(clock, CHECK_MS, () => this.#check());
    if (this.#count()) this.#follow();
  }

  /**
   * Renews a lease through the log. After {@link hangUp}, the callback never runs.
   * @param connection identifies the client's connection
   */
  renew(id: string, callback: Renewed, connection?: object): void {
    const clients = (connection === undefined ? [this] : [this, connection]).map((key) => this.#clientOf(key));
    const now = this.clock.now().mono;
    const isSequential = clients.map((client) => client.onRenewal(now)).includes(true);
    this.#enqueue(id, (remainingMs) => {
      for (const client of clients) client.onAnswer(this.clock.now().mono);
      callback(remainingMs);
    });
    if (isSequential) this.#writeRenewals();
  }

  /** This gateway's estimate of a lease's remaining time, or undefined if it does not exist. */
  remainingMs(id: string): number | undefined {
    this.#follow();
    const timer = this.#timers.get(id);
    return (
      timer && Math.max(0, Math.min(timer.lease.ttlMs, this.#dueAt(timer) - timer.lease.ttlMs * DRIFT - this.#now()))
    );
  }

  /** The part of {@link remainingMs} that every other gateway grants too, also one that starts later. */
  promisedMs(id: string): number | undefined {
    const remainingMs = this.remainingMs(id);
    const timer = this.#timers.get(id);
    if (remainingMs === undefined || timer === undefined) return undefined;
    const { disruptions, gateways } = this.cell;
    const aheadMs = gateways.size > 1 ? timer.unrecordedMs : 0; // how far another gateway's timer may be ahead
    const timedMs = timer.passesAt - this.clock.now().mono - aheadMs;
    const leftMs = Math.min(timedMs, this.#leftByTicksMs(timer.lease));
    const ages = disruptions?.loggedAges;
    // If it had run out at any gateway before the failure, its expiry may be on its way to the log.
    const firstEnd = timer.endsAt - aheadMs;
    const isRestarted = ages !== undefined && this.#now() - Math.min(ages.crash, ages.interruption) < firstEnd;
    const addedMs = isRestarted ? this.#extensionMs(timer, leftMs, ages) - timer.lease.ttlMs * DRIFT : 0;
    return Math.min(remainingMs, Math.max(MIN_PROMISE_MS, leftMs + Math.max(0, addedMs)));
  }

  /** For how long a lease that this gateway has taken over has been due, also before it started. Otherwise 0. */
  overdueMs(id: string): number {
    const timer = this.#timers.get(id);
    return timer?.unrecordedMs ? Math.max(0, this.#now() - this.#restartedEnd(timer)) : 0;
  }

  /** Call it when the cell has disconnected its clients. */
  hangUp(): void {
    this.#servingSince = undefined;
    this.#renewals = new Map();
    this.#clients = new WeakMap();
  }

  /** Stops proposing expiries. It still follows the table, because a closing gateway answers the calls that it has begun. */
  close(): void {
    this.#stop();
    this.#cancelRenewal?.();
  }

  /** The least that a later gateway will grant. An older one's tick can record time from before this gateway's start. */
  #leftByTicksMs(lease: Lease): number {
    const sinceTickMs = lease.agedFromMs === undefined ? 0 : this.#now() - this.#tickedAt;
    return lease.ttlMs - this.#follow().ageMs(lease) - sinceTickMs;
  }

  #clientOf(key: object): SequentialClient {
    const client = this.#clients.get(key) ?? new SequentialClient(RENEW_EVERY_MS);
    this.#clients.set(key, client);
    return client;
  }

  #enqueue(id: string, callback: Renewed): void {
    const waiting = this.#renewals.get(id);
    if (waiting === undefined) this.#renewals.set(id, [callback]);
    else waiting.push(callback);
    const waitMs = this.#renewedAt + RENEW_EVERY_MS - this.clock.now().mono;
    this.#cancelRenewal ??= this.clock.after(Math.max(0, waitMs), () => this.#writeRenewals());
  }

  #writeRenewals(): void {
    this.#cancelRenewal?.();
    const renewals = [...this.#renewals];
    const sentAt = this.clock.now();
    this.#renewals = new Map();
    this.#cancelRenewal = undefined;
    this.#renewedAt = sentAt.mono;
    for (let from = 0; from < renewals.length; from += RENEWALS_PER_COMMAND) {
      const part = renewals.slice(from, from + RENEWALS_PER_COMMAND);
      const answer = () => {
        // The lease restarted somewhere in this time, and its client counts from the answer. Only the wall clock runs
        // while a virtual machine is suspended.
        const { mono, wall } = this.clock.now();
        const tookMs = Math.max(mono - sentAt.mono, wall - sentAt.wall) * (1 + DRIFT);
        const table = this.tableOf(this.cell.state);
        for (const [id, callbacks] of part) {
          const ttlMs = table.get(id)?.ttlMs;
          for (const callback of callbacks) {
            if (ttlMs !== undefined && ttlMs <= tookMs) this.#enqueue(id, callback);
            else callback(ttlMs === undefined ? undefined : ttlMs - tookMs);
          }
        }
      };
      this.cell.write(0, { do: 'renew', ids: part.map(([id]) => id) }, answer, WRITE_OPTIONS);
    }
  }

  /** Counts the time since the last check. Returns whether this gateway serves. */
  #count(): boolean {
    const { isServing } = this.cell;
    if (isServing) this.#counted = this.#now();
    this.#checkedAt = this.clock.now().mono;
    this.#servingSince = isServing ? (this.#servingSince ?? this.#counted) : undefined;
    return isServing;
  }

  #check(): void {
    if (!this.#count()) return;
    const table = this.#follow();
    const rank = [...this.cell.gateways.keys()].filter((id) => id < this.cell.gateway).length;
    const leases = this.#dueLeases(rank * STAGGER_MS);
    if (leases.length > 0) this.cell.write(0, { do: 'expire', leases }, () => {}, WRITE_OPTIONS);
    const youngMs = Math.min(TICK_MS, Math.max(MIN_TICK_MS, YOUNG_TICK_SHARE * this.#counted));
    const tickMs = this.#isSuccessor && rank === 0 ? youngMs : TICK_MS + rank * STAGGER_MS;
    const isTickDue = this.#counted - Math.max(this.#tickedAt, this.#tickProposedAt) >= tickMs;
    if (table.size === 0 || !isTickDue) return;
    this.#tickProposedAt = this.#counted;
    const ms = Math.floor((this.#counted - this.#tickedAt) * (1 - DRIFT));
    this.cell.write(0, { do: 'tick', after: table.ticks, ms }, () => {}, WRITE_OPTIONS);
  }

  #dueLeases(staggerMs: number): [string, number][] {
    const leases: [string, number][] = [];
    for (; this.#nextCheck * CHECK_MS <= this.#counted + CHECK_MS; this.#nextCheck += 1) {
      const timers = this.#wheel.get(this.#nextCheck) ?? new Set();
      for (const timer of timers) {
        if (leases.length === EXPIRIES_PER_CHECK) return leases;
        if (timer.endsAt > this.#counted + CHECK_MS) {
          this.#schedule(timer, timer.endsAt);
          continue;
        }
        if (this.#restartedEnd(timer) > this.#counted + this.leaseMs) this.cell.disruptions?.onHeldBack();
        const dueAt = this.#dueAt(timer) + staggerMs;
        if (dueAt <= this.#counted && this.holds?.(timer.id)) {
          this.#schedule(timer, this.#counted + HOLD_MS);
          continue;
        }
        if (dueAt <= this.#counted) leases.push([timer.id, timer.lease.since]);
        // A proposal is repeated if the lease is still there a gateway's lease later.
        this.#schedule(timer, dueAt <= this.#counted ? this.#counted + this.leaseMs : dueAt);
      }
      this.#wheel.delete(this.#nextCheck);
    }
    return leases;
  }

  /** Clients need time to come back to a gateway that has just begun to serve. */
  #dueAt(timer: Timer): number {
    const { disruptions } = this.cell;
    const { id, endsAt } = timer;
    const { ttlMs } = timer.lease;
    const graceMs = Math.min(ttlMs * (1 + DRIFT), 2 * this.leaseMs);
    const graceEndsAt = Math.min(
      (this.#servingSince ?? this.#counted) + graceMs,
      endsAt + oneRestartMs(ttlMs, this.leaseMs),
    );
    const dueAt = Math.max(this.#restartedEnd(timer), graceEndsAt);
    if (disruptions === undefined || this.renewalOf(id) === undefined) return dueAt;
    // Delays add nothing to a full extension: in so long an outage, the expiry needs that time to reach the log.
    return Math.min(disruptions.afterDelays(dueAt, this.#now()), endsAt + maxExtensionMs(ttlMs));
  }

  #restartedEnd(timer: Timer): number {
    const ages = this.cell.disruptions?.ages;
    return timer.endsAt + (ages === undefined ? 0 : this.#extensionMs(timer, timer.endsAt - this.#now(), ages));
  }

  #extensionMs({ id, lease: { ttlMs } }: Timer, leftMs: number, ages: FailureAges): number {
    const renewal = this.renewalOf(id);
    if (renewal === undefined) return 0;
    return extensionMs({ ttlMs, leftMs, renewal }, ages, { leaseMs: this.leaseMs, drift: DRIFT });
  }

  /** Returns the current table. A reloaded state has a new one, whose leases are timed by their recorded age. */
  #follow(): LeaseTable {
    const table = this.tableOf(this.cell.state);
    if (table === this.#table) return table;
    this.#table = table;
    this.#timers.clear();
    this.#wheel.clear();
    this.#tickedAt = this.#now();
    this.#isSuccessor = table.size > 0;
    for (const [id, lease] of table.entries()) {
      const ageMs = table.ageMs(lease);
      this.#start(id, lease, lease.ttlMs - ageMs, UNRECORDED_MS + UNRECORDED_SHARE * ageMs);
    }
    table.observer = {
      started: (id, lease) => this.#start(id, lease, lease.ttlMs),
      ended: (id) => {
        const timer = this.#timers.get(id);
        if (timer !== undefined) this.#unschedule(timer);
        this.#timers.delete(id);
      },
      ticked: () => {
        this.#tickedAt = this.#now();
      },
    };
    return table;
  }

  #start(id: string, lease: Lease, remainingMs: number, unrecordedMs = 0): void {
    const passesAt = this.clock.now().mono + remainingMs;
    const endsAt = this.#now() + remainingMs + lease.ttlMs * DRIFT;
    const known = this.#timers.get(id);
    const timer = Object.assign(known ?? { id, check: Number.POSITIVE_INFINITY }, {
      lease,
      endsAt,
      passesAt,
      unrecordedMs,
    });
    this.#timers.set(id, timer);
    if (endsAt < timer.check * CHECK_MS) this.#schedule(timer, endsAt);
  }

  #schedule(timer: Timer, at: number): void {
    this.#unschedule(timer);
    timer.check = Math.max(this.#nextCheck + 1, Math.ceil(at / CHECK_MS));
    this.#wheel.set(timer.check, (this.#wheel.get(timer.check) ?? new Set<Timer>()).add(timer));
  }

  #unschedule(timer: Timer): void {
    const timers = this.#wheel.get(timer.check);
    if (timers?.delete(timer) && timers.size === 0) this.#wheel.delete(timer.check);
  }

  /** The counted time. A pause adds at most two checks. */
  #now(): number {
    if (this.#servingSince === undefined) return this.#counted;
    return this.#counted + Math.min(this.clock.now().mono - this.#checkedAt, 2 * CHECK_MS);
  }
}
