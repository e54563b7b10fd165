/**
 * The simulated network between a machine and the table. Requests and replies can be lost, late, duplicated or
 * reordered.
 */
import { TenureError } from '../../base/errors.js';
import type { Once } from '../../base/latch.js';
import { count, type NetworkFault } from '../election/faults.js';
import type { Settings } from '../election/settings.js';
import type { Table } from '../election/table.js';
import type { Machine } from './machine.js';
import type { World } from './scheduler.js';

/** The type of a request, for faults that are biased towards one type. */
export type Kind = 'read' | 'acquire' | 'renew' | 'hand over' | 'resign' | 'other';

/** Whether a machine's requests arrive, and whether it receives the replies. */
export interface Link {
  sends: boolean;
  hears: boolean;
}

/** A directed scenario's fault for one request. Without a reply, the caller times out. */
export interface Script {
  readonly landsAfterMs?: number;
  readonly answers: boolean;
  /** The reply's latency. Default 1. */
  readonly answersAfterMs?: number;
  /** The connection breaks after this long. */
  readonly breaksAfterMs?: number;
}

/** The state shared by all connections of a run. */
export interface Networked {
  readonly world: World;
  readonly table: Table;
  readonly settings: Settings;
  /** True once faults have stopped. */
  readonly ceased: { readonly faults: boolean };
  /** How often each fault was injected. */
  readonly injected: Record<string, number>;
}

export class Connection {
  readonly world: World;
  readonly table: Table;
  readonly settings: Settings;
  readonly ceased: { readonly faults: boolean };
  readonly injected: Record<string, number>;

  constructor(
    { world, table, settings, ceased, injected }: Networked,
    readonly machine: Machine,
    private readonly link: Link,
  ) {
    this.world = world;
    this.table = table;
    this.settings = settings;
    this.ceased = ceased;
    this.injected = injected;
  }

  /** Lets a directed scenario decide each request's fate, before any random fault. */
  script: (kind: Kind) => Script | undefined = () => undefined;

  /** Sends one request once. The network may lose it, duplicate it, or deliver it much later. */
  request<T>(kind: Kind, cutOff: Once | undefined, serve: () => T, heard?: (result: T) => void): Promise<T> {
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
          heard?.(result);
          resolve(result);
        });
      this.#transmit(kind, serve, answered, () => settle(() => reject(LOST)));
    });
  }

  #transmit<T>(kind: Kind, serve: () => T, answered: (result: T) => void, failed: () => void): void {
    const { random } = this.world;
    const { leaseMs, maxDelayMs, bias } = this.settings;
    const mostMs = maxDelayMs + (this.happens('slow') ? leaseMs / 3 : 0);
    const leans = !this.ceased.faults && bias !== undefined && LEANS[kind] === bias && random.chance(0.3);
    const script = this.script(kind);
    if (script !== undefined) this.#play(script, serve, answered, failed);
    else if (!this.link.sends || this.table.outage) this.#break(mostMs, failed);
    else if (this.happens('request lost') || this.happens('throttle')) this.#break(mostMs, failed);
    else if (leans || this.happens('late landing')) {
      if (leans) count(this.injected, bias);
      this.world.afterInertly(random.between(0.05, 2) * leaseMs, serve);
      if (random.chance(0.5)) this.#break(mostMs, failed); // otherwise no reply comes, and the call times out
    } else if (this.happens('error 500')) {
      if (random.chance(0.5)) this.#land(mostMs, serve, () => this.#break(mostMs, failed));
      else this.#break(mostMs, failed);
    } else {
      if (this.happens('duplicate')) {
        this.world.afterInertly(this.#delay(mostMs) + random.between(0, leaseMs), serve);
      }
      const lost = this.happens('reply lost') || !this.link.hears;
      this.#land(mostMs, serve, (result) => {
        if (lost) this.#break(mostMs, failed);
        else if (this.link.hears) this.world.after(this.#delay(mostMs), () => answered(result));
      });
    }
  }

  #delay(mostMs: number): number {
    return this.world.random.between(0.1, mostMs);
  }

  /** Breaks the connection, and reports that to the caller. */
  #break(mostMs: number, failed: () => void): void {
    this.world.after(this.#delay(mostMs) * 2, failed);
  }

  #land<T>(mostMs: number, serve: () => T, then: (result: T) => void): void {
    this.world.afterInertly(this.#delay(mostMs), () => then(serve()));
  }

  #play<T>(
    { landsAfterMs, answers, answersAfterMs = 1, breaksAfterMs }: Script,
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
    if (rate === 0 || !this.world.random.chance(rate * times)) return false;
    count(this.injected, fault);
    return true;
  }
}

/** Shared, because a run needs about a hundred. */
const LOST = new TenureError('RequestFailed', 'simulated failure');

const LEANS: Partial<Record<Kind, Settings['bias']>> = {
  'hand over': 'late hand-overs',
  acquire: 'late acquires',
  renew: 'late heartbeats',
};
