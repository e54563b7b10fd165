/**
 * The simulated network between a machine and the table. Requests and replies can be lost, late, duplicated or
 * reordered.
 */
import { TenureError } from '../../base/errors.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { count, type NetworkFault } from '../election/faults.js';
import type { Settings } from '../election/settings.js';
import type { Table } from '../election/table.js';
import type { SimulatedHost } from './machine.js';
import type { Scheduler } from './scheduler.js';

/** The type of a request, for faults that are biased towards one type. */
export type RequestKind = 'read' | 'acquire' | 'renew' | 'hand over' | 'resign' | 'other';

/** Whether a machine's requests arrive, and whether it receives the replies. */
export interface Link {
  sends: boolean;
  hears: boolean;
  /** The latency that it has in addition, in each direction. */
  readonly distanceMs?: number | undefined;
}

/** A directed scenario's fault for one request. Without a reply, the caller times out. */
export interface ScriptedFault {
  readonly landsAfterMs?: number;
  readonly answers: boolean;
  /** The reply's latency. Default 1. */
  readonly answersAfterMs?: number;
  /** The connection breaks after this long. */
  readonly breaksAfterMs?: number;
}

/** The state shared by all connections of a run. */
export interface Networked {
  readonly world: Scheduler;
  readonly table: Table;
  readonly settings: Settings;
  /** True once faults have stopped. */
  readonly ceased: { readonly faults: boolean };
  /** How often each fault was injected. */
  readonly injected: Record<string, number>;
}

export class SimulatedConnection {
  readonly world: Scheduler;
  readonly table: Table;
  readonly settings: Settings;
  readonly ceased: { readonly faults: boolean };
  readonly injected: Record<string, number>;

  constructor(
    { world, table, settings, ceased, injected }: Networked,
    readonly machine: SimulatedHost,
    private readonly link: Link,
  ) {
    this.world = world;
    this.table = table;
    this.settings = settings;
    this.ceased = ceased;
    this.injected = injected;
  }

  /** Lets a directed scenario decide each request's fate, before any random fault. */
  script: (kind: RequestKind) => ScriptedFault | undefined = () => undefined;

  /** Sends one request once. The network may lose it, duplicate it, or deliver it much later. */
  request<T>(
    kind: RequestKind,
    cutOff: ReadonlyLatch | undefined,
    serve: () => T,
    onReply?: (result: T) => void,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      let settled = false;
      /** Settles the caller's promise once, unless the caller has given up. The request can still be applied. */
      const settle = (how: () => void) =>
        this.machine.run(() => {
          if (settled || cutOff?.isSet) return;
          settled = true;
          how();
        });
      const answered = (result: T) =>
        settle(() => {
          onReply?.(result);
          resolve(result);
        });
      this.#transmit(kind, serve, answered, () => settle(() => reject(LOST)));
    });
  }

  #transmit<T>(kind: RequestKind, serve: () => T, answered: (result: T) => void, failed: () => void): void {
    const { random } = this.world;
    const { leaseMs, maxDelayMs, bias } = this.settings;
    const maxMs = maxDelayMs + (this.happens('slow') ? leaseMs / 3 : 0);
    const isBiased = !this.ceased.faults && bias !== undefined && BIASES[kind] === bias && random.withProbability(0.3);
    const script = this.script(kind);
    if (script !== undefined) this.#play(script, serve, answered, failed);
    else if (!this.link.sends || this.table.outage) this.#break(maxMs, failed);
    else if (this.happens('request lost') || this.happens('throttle')) this.#break(maxMs, failed);
    else if (isBiased || this.happens('late landing')) {
      if (isBiased) count(this.injected, bias);
      this.world.afterInertly(random.between(0.05, 2) * leaseMs, serve);
      if (random.withProbability(0.5)) this.#break(maxMs, failed); // otherwise no reply comes, and the call times out
    } else if (this.happens('error 500')) {
      if (random.withProbability(0.5)) this.#land(maxMs, serve, () => this.#break(maxMs, failed));
      else this.#break(maxMs, failed);
    } else {
      if (this.happens('duplicate')) {
        this.world.afterInertly(this.#delay(maxMs) + random.between(0, leaseMs), serve);
      }
      const lost = this.happens('reply lost') || !this.link.hears;
      this.#land(maxMs, serve, (result) => {
        if (lost) this.#break(maxMs, failed);
        else if (this.link.hears) this.world.after(this.#delay(maxMs), () => answered(result));
      });
    }
  }

  #delay(maxMs: number): number {
    const { random } = this.world;
    const { faults, leaseMs } = this.settings;
    // A slow table stays slow when the other faults stop.
    const ms = random.between(0.1, maxMs) + (faults['slow table'] > 0 ? random.between(0.04, 0.1) * leaseMs : 0);
    return ms + (this.link.distanceMs ?? 0);
  }

  /** Breaks the connection, and reports that to the caller. */
  #break(maxMs: number, failed: () => void): void {
    this.world.after(this.#delay(maxMs) * 2, failed);
  }

  #land<T>(maxMs: number, serve: () => T, then: (result: T) => void): void {
    this.world.afterInertly(this.#delay(maxMs), () => then(serve()));
  }

  #play<T>(
    { landsAfterMs, answers, answersAfterMs = 1, breaksAfterMs }: ScriptedFault,
    serve: () => T,
    answered: (result: T) => void,
    failed: () => void,
  ): void {
    if (breaksAfterMs !== undefined) this.world.after(breaksAfterMs, failed);
    if (landsAfterMs === undefined) return;
    this.world.afterInertly(landsAfterMs, () => {
      const result = serve();
      if (answers) this.world.after(answersAfterMs, () => answered(result));
    });
  }

  happens(fault: NetworkFault, times = 1): boolean {
    if (this.ceased.faults) return false;
    const rate = this.settings.faults[fault];
    if (rate === 0 || !this.world.random.withProbability(rate * times)) return false;
    count(this.injected, fault);
    return true;
  }
}

/** Shared, because a run needs about a hundred. */
const LOST = new TenureError('RequestFailed', 'simulated failure');

const BIASES: Partial<Record<RequestKind, Settings['bias']>> = {
  'hand over': 'late hand-overs',
  acquire: 'late acquires',
  renew: 'late heartbeats',
};
