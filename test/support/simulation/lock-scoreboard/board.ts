/** The callers of one lock in virtual time: their table, their waits, and the safety checks. */
import { ProvisionedThroughputExceededException } from '@aws-sdk/client-dynamodb';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { Sender } from '../../../../lib/dynamo/send.js';
import { SimulatedHost } from '../../../../lib/simulation/kernel/machine.js';
import { Scheduler } from '../../../../lib/simulation/kernel/scheduler.js';
import { isRead } from '../../capacity-units.js';
import { MemoryTable } from '../../memory-table/memory-table.js';

type Command = Parameters<MemoryTable['serve']>[0];

export const LOCK = { name: 'orders', key: 'a', tableName: 'in-memory' };
/** How much of its capacity a provisioned table lets callers use in advance. */
const BURST_MS = 2_000;

export interface Held {
  readonly signal: AbortSignal;
  release(): Promise<unknown>;
}

/** A process that uses the lock. */
export interface Caller {
  /** Waits are reported for each kind. */
  readonly kind: string;
  readonly host: SimulatedHost;
  /** Default: the key of {@link LOCK}. */
  readonly keys?: readonly string[] | undefined;
  /** How many may hold a key while it does, including itself. Default 1. */
  readonly maxHolders?: number | undefined;
  /** Resolves to undefined if the wait ends without the lock. */
  acquire(timeoutMs: number): Promise<Held | undefined>;
}

export type CallerFactory = (board: Board) => Caller;

export interface Use {
  readonly holdMs: number;
  /** Default: none. */
  readonly timeoutMs?: number;
  /** Whether its wait counts. Default true. */
  readonly isScored?: boolean;
}

export interface Wait {
  readonly kind: string;
  readonly fromMs: number;
  toMs?: number;
  hasFailed?: boolean;
}

export class Board {
  readonly random: SeededRandom;
  readonly world: Scheduler;
  readonly waits: Wait[] = [];
  /** Of all callers. A refused write counts, and a throttled one does not. */
  readonly counts = { acquisitions: 0, reads: 0, writes: 0 };
  /** Called when the run has ended. */
  readonly cleanUps: (() => void)[] = [];
  writesPerSecond = Number.POSITIVE_INFINITY;
  #capacityUsedUntil = 0;
  readonly #table = new MemoryTable();
  readonly #holds = new Set<{ readonly caller: Caller }>();
  readonly #errors: unknown[] = [];

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.world = new Scheduler(this.random);
    this.#table.changed = (_, { sk, holder, expiresAt }) => {
      if (sk!.S!.startsWith('fence') || holder !== undefined || expiresAt !== undefined) return;
      this.#errors.push(new Error('A free lock has no TTL.'));
    };
  }

  /** Rejects as soon as a safety check or a task fails. */
  async run(ms: number): Promise<void> {
    try {
      await this.world.runUntil(ms, () => {
        if (this.#errors.length > 0) throw this.#errors[0];
      });
    } finally {
      for (const cleanUp of this.cleanUps) cleanUp();
    }
  }

  spawn(task: () => unknown): void {
    Promise.resolve(task()).catch((error) => this.#errors.push(error));
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.world.after(ms, resolve));
  }

  host(skewMs = 0): SimulatedHost {
    return new SimulatedHost(this.world, 1, skewMs);
  }

  /** Half of a round trip, give or take 20 %. */
  oneWayMs(latencyMs: number): number {
    return latencyMs * this.random.between(0.4, 0.6);
  }

  client(host: SimulatedHost, latencyMs = 5): Sender {
    const send = (command: Command): Promise<object> =>
      new Promise((resolve, reject) => {
        this.world.afterInertly(this.oneWayMs(latencyMs), () => {
          try {
            const output = this.#serve(command);
            host.clock.after(this.oneWayMs(latencyMs), () => resolve(output));
          } catch (error) {
            host.clock.after(this.oneWayMs(latencyMs), () => reject(error));
          }
        });
      });
    return { send } as unknown as Sender;
  }

  /** Acquires, holds and releases the lock once. */
  async use(caller: Caller, { holdMs, timeoutMs = Number.POSITIVE_INFINITY, isScored = true }: Use): Promise<void> {
    const wait: Wait = { kind: caller.kind, fromMs: this.world.now };
    if (isScored) this.waits.push(wait);
    const held = await caller.acquire(timeoutMs);
    wait.toMs = this.world.now;
    wait.hasFailed = held === undefined;
    if (held === undefined) return;
    this.counts.acquisitions += 1;
    const hold = { caller };
    this.#holds.add(hold);
    this.#checkExclusion(caller);
    await this.sleep(holdMs);
    this.#holds.delete(hold);
    if (!caller.host.alive) return;
    if (held.signal.aborted) throw new Error('A healthy holder has lost the lock.', { cause: held.signal.reason });
    await held.release();
  }

  #checkExclusion(newest: Caller): void {
    const living = [...this.#holds].map(({ caller }) => caller).filter(({ host }) => host.alive);
    for (const key of keysOf(newest)) {
      const holders = living.filter((caller) => keysOf(caller).includes(key));
      if (holders.some(({ maxHolders = 1 }) => holders.length > maxHolders)) {
        throw new Error(`The key "${key}" has ${holders.length} holders.`);
      }
    }
  }

  #serve(command: Command): object {
    if (isRead(command.constructor.name)) this.counts.reads += 1;
    else this.#admitWrite();
    return this.#table.serve(command);
  }

  #admitWrite(): void {
    const { now } = this.world;
    if (this.#capacityUsedUntil > now + BURST_MS) {
      throw new ProvisionedThroughputExceededException({
        message: 'Rate exceeded',
        $metadata: { httpStatusCode: 400 },
      });
    }
    this.#capacityUsedUntil = Math.max(now, this.#capacityUsedUntil) + 1_000 / this.writesPerSecond;
    this.counts.writes += 1;
  }
}

const keysOf = ({ keys = [LOCK.key] }: Caller): readonly string[] => keys;
