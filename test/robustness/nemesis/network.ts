/**
 * A fault proxy between each process and the engine. It injects random faults into single requests, and can partition a
 * process in one or both directions.
 */
import type { SeededRandom } from '../../../lib/base/seeded-random.js';
import { type FaultProxy, type SeenRequest, startProxy } from '../../support/fault-proxy.js';
import type { Fault as Harm } from '../../support/faults.js';
import { TO_REQUESTS } from './schedule.js';

type Kind = (typeof TO_REQUESTS)[number];

/** The probability of each fault for a request. */
const RATES: Record<Kind, number> = {
  'lost reply': 0.01,
  'late landing': 0.01,
  duplicate: 0.01,
  reset: 0.001,
  slow: 0.02,
  refused: 0.01,
};
/** A storm multiplies the probabilities by this. */
const STORM = 12;
/** Outside a storm, the probabilities for a request that the run targets are multiplied by this. */
const TARGETED = 6;
const EMPTIED_EVERY_MS = 50;

/**
 * A fault that affects all requests of a process. `partition` resets every connection. `deaf` applies requests and
 * drops their replies. `half-open` drops requests without an error.
 */
export type Cut = 'partition' | 'deaf' | 'half-open' | 'storm';

/** The requests that get other faults than the rest. */
export interface SpecialRequests {
  /** They get more faults. */
  readonly isTargeted?: (request: SeenRequest) => boolean;
  /** The proxy never sends them twice. */
  readonly isNeverDuplicated?: (request: SeenRequest) => boolean;
}

export class Network {
  /** How often each kind was injected. */
  readonly injected: Partial<Record<Kind, number>> = {};
  requests = 0;
  readonly #proxies: FaultProxy[] = [];
  readonly #cuts = new Map<number, Cut>();
  readonly #inFlight = new Set<Promise<unknown>>();
  readonly #emptying: NodeJS.Timeout;
  #calm = true;

  private constructor(
    private readonly random: SeededRandom,
    private readonly leaseMs: number,
    private readonly special: SpecialRequests,
  ) {
    this.#emptying = setInterval(() => this.#emptyLogs(), EMPTIED_EVERY_MS);
  }

  /** @param target the engine's endpoint */
  static async open(
    target: string,
    slots: number,
    leaseMs: number,
    random: SeededRandom,
    special: SpecialRequests = {},
  ): Promise<Network> {
    const network = new Network(random, leaseMs, special);
    for (let slot = 0; slot < slots; slot += 1) {
      const proxy = await startProxy({ target });
      proxy.on((request) => network.#inject(slot, request));
      network.#proxies.push(proxy);
    }
    return network;
  }

  endpoint(slot: number): string {
    return this.#proxies[slot]!.endpoint;
  }

  /** Starts a fault on all of a process's requests, or ends it if `how` is undefined. */
  cut(slot: number, how: Cut | undefined): void {
    if (how === undefined) this.#cuts.delete(slot);
    else this.#cuts.set(slot, how);
    this.#proxies[slot]!.partition(how === 'partition');
  }

  /** Disables or enables all faults. They start disabled. Held requests are still delivered. */
  calm(on: boolean): void {
    this.#calm = on;
    for (const slot of this.#cuts.keys()) this.cut(slot, undefined);
  }

  /** Resolves when all held requests have been delivered. */
  async settled(): Promise<void> {
    this.#emptyLogs();
    await Promise.all(this.#inFlight);
  }

  async close(): Promise<void> {
    clearInterval(this.#emptying);
    await Promise.all(this.#proxies.map((proxy) => proxy.stop()));
  }

  #inject(slot: number, request: SeenRequest): Harm | undefined {
    this.requests += 1;
    if (this.#calm) return undefined;
    const cut = this.#cuts.get(slot);
    if (cut === 'deaf') return { kind: 'lose-reply', by: 'hang' };
    if (cut === 'half-open') return { kind: 'hang' };
    const often = cut === 'storm' ? STORM : this.special.isTargeted?.(request) ? TARGETED : 1;
    let left = this.random.unit();
    for (const kind of TO_REQUESTS) {
      left -= RATES[kind] * often;
      if (left >= 0) continue;
      if (kind === 'duplicate' && this.special.isNeverDuplicated?.(request)) return undefined;
      this.injected[kind] = (this.injected[kind] ?? 0) + 1;
      return this.#faultOf(kind, request.op);
    }
    return undefined;
  }

  #faultOf(kind: Kind, op: string): Harm {
    const { random, leaseMs } = this;
    switch (kind) {
      case 'lost reply':
        return { kind: 'lose-reply', by: random.unit() < 0.5 ? 'reset' : 'hang' };
      case 'late landing':
        // Long after the sender has timed out, within the lease or beyond it.
        return { kind: 'hold', release: after(random.between(0.2, 2.5) * leaseMs) };
      case 'duplicate':
        return { kind: 'duplicate', delayMs: random.between(0, 2) * leaseMs };
      case 'reset':
        return { kind: 'reset' };
      case 'slow':
        return { kind: 'delay', beforeMs: random.unit() * 0.2 * leaseMs, afterMs: random.unit() * 0.2 * leaseMs };
      case 'refused':
        // A write can be applied although it gets a 5xx.
        if (random.unit() < 0.4) return { kind: 'throttle' };
        return { kind: 'error500', applied: op === 'UpdateItem' && random.unit() < 0.5 };
    }
  }

  /** Keeps only undelivered requests, because the logs of a long run would not fit in memory. */
  #emptyLogs(): void {
    for (const { log } of this.#proxies) {
      for (const { landed } of log) {
        this.#inFlight.add(landed);
        void landed.finally(() => this.#inFlight.delete(landed));
      }
      (log as unknown as { length: number }).length = 0;
    }
  }
}

const after = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));
