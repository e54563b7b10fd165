/**
 * The hosts and the operator of one job, on virtual time and a table in memory. They run the shipping code with its
 * DynamoDB stores, so a host can also be of an earlier release.
 */

import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { Item } from '../../../../lib/dynamo/item.js';
import {
  Election,
  type ElectionOptions,
  type JobHandler,
  type JobOptions,
  type JobStatus,
  type TenureError,
} from '../../../../lib/index.js';
import { keptSchedules } from '../../../../lib/jobs/namesakes.js';
import { Scheduler } from '../../../../lib/simulation/kernel/scheduler.js';
import { MemoryTable } from '../../memory-table/memory-table.js';

export const SECOND = 1_000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;
/** Midnight. The clock starts half a minute later. */
export const ORIGIN = Date.UTC(2030, 0, 1);

type Command = Parameters<MemoryTable['serve']>[0];

export interface HostOptions {
  /** The `Election` of another release. */
  readonly release?: typeof Election | undefined;
  /** The probability that a request or its reply is lost. */
  readonly lossRate?: number;
  readonly aheadMs?: number;
  /** The latency that it has in addition, in each direction. */
  readonly distanceMs?: number;
  readonly election?: Partial<ElectionOptions>;
  /** Whether it listens to `error`. Default `true`. */
  readonly listens?: boolean;
}

export interface JobHost {
  readonly election: Election;
  readonly errors: TenureError[];
  /** How far its wall clock is ahead. */
  aheadMs: number;
  /** A host that is not alive runs no further timer, and gets no further reply. */
  isAlive: boolean;
  /** Awaited before each request is sent. */
  beforeRequest: ((command: Command) => Promise<void> | undefined) | undefined;
  sleep(ms: number): Promise<void>;
}

export class JobHosts {
  readonly random: SeededRandom;
  readonly #scheduler: Scheduler;
  readonly #table = new MemoryTable();
  #tableName = 'jobs';
  #hosts: JobHost[] = [];
  #ids = 0;
  requests = 0;
  /** How far the clock of the host whose request the table serves is ahead. */
  #writerAheadMs = 0;
  /** Called after each change of the job's item, with the time on the writer's clock. */
  onWrite: (item: Item, wall: number) => void = () => {};

  constructor(seed = 1) {
    this.random = new SeededRandom(seed);
    this.#scheduler = new Scheduler(this.random);
    this.#table.changed = (_, item) => {
      if (item.sk?.S === 'run') this.onWrite(item, this.now + this.#writerAheadMs);
    };
  }

  get now(): number {
    return ORIGIN + 30 * SECOND + this.#scheduler.now;
  }

  get alive(): JobHost[] {
    this.#hosts = this.#hosts.filter(({ isAlive }) => isAlive);
    return this.#hosts;
  }

  /** The job's item. */
  get item(): Item {
    return [...this.#table.items.values()].find(({ sk }) => sk?.S === 'run') ?? {};
  }

  /** The election's record. */
  get lease(): Item {
    return [...this.#table.items.values()].find(({ sk }) => sk?.S === 'leader') ?? {};
  }

  put(item: Item): void {
    this.#writerAheadMs = 0;
    this.#table.serve({ constructor: { name: 'PutItemCommand' }, input: { Item: item } });
    if (item.sk?.S === 'run') this.onWrite(item, this.now);
  }

  backup(): Item[] {
    return [...this.#table.items.values()];
  }

  /** Later hosts and operators use the new table. */
  restore(backup: readonly Item[], tableName: string): void {
    for (const item of backup) this.put(item);
    this.#tableName = tableName;
  }

  host(options: HostOptions = {}): JobHost {
    const host = this.#create(options);
    this.#hosts.push(host);
    return host;
  }

  /** Starts a host that keeps the schedule. */
  deploy(work: JobHandler, job: JobOptions, options?: HostOptions): JobHost {
    const host = this.host(options);
    void host.election.schedule(work, job);
    // Each host stands for a process, and a killed one would never leave this set.
    keptSchedules().clear();
    return host;
  }

  killAll(): void {
    for (const host of this.#hosts) host.isAlive = false;
  }

  pass(ms: number): Promise<void> {
    return this.#scheduler.runUntil(this.#scheduler.now + ms, () => {});
  }

  async until(what: string, isTrue: () => boolean): Promise<void> {
    for (const deadline = this.now + HOUR; !isTrue(); await this.pass(20)) {
      if (this.now > deadline) throw new Error(`An hour has passed in the wait for ${what}.`);
    }
  }

  async settle<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const mark = (): void => {
      isSettled = true;
    };
    promise.then(mark, mark);
    await this.until('a call', () => isSettled);
    return promise;
  }

  /** Makes a call as an operator, whose requests arrive. */
  operate<T>(call: (operator: Election) => Promise<T>, release?: typeof Election, aheadMs = 0): Promise<T> {
    return this.settle(call(this.#create({ release, aheadMs }).election));
  }

  async status(): Promise<JobStatus> {
    return (await this.operate((operator) => operator.jobStatus()))!;
  }

  #create(options: HostOptions): JobHost {
    const { release = Election, lossRate = 0, aheadMs = 0, distanceMs = 0, listens = true } = options;
    const scheduler = this.#scheduler;
    const after = (ms: number, run: () => void): (() => void) => scheduler.after(ms, () => host.isAlive && run());
    const sleep = (ms: number): Promise<void> => new Promise((resolve) => after(ms, resolve));
    const travel = async (): Promise<void> => {
      await sleep(distanceMs + Math.ceil(this.random.between(0, 20)));
      if (this.random.withProbability(lossRate)) throw Object.assign(new Error('reset'), { code: 'ECONNRESET' });
    };
    const send = async (command: Command): Promise<object> => {
      this.requests += 1;
      await host.beforeRequest?.(command);
      await travel();
      try {
        this.#writerAheadMs = host.aheadMs;
        return this.#table.serve(command);
      } finally {
        await travel();
      }
    };
    const clock = { now: () => ({ mono: scheduler.now, wall: this.now + host.aheadMs }), after };
    const random = { unit: () => this.random.unit(), id: () => `nonce-${this.#ids++}` };
    const client = { send } as unknown as ElectionOptions['client'];
    const election = new release(
      { name: 'job', id: `host-${this.#ids++}`, tableName: this.#tableName, client, ...options.election },
      { clock, random },
    );
    const host: JobHost = { election, errors: [], aheadMs, isAlive: true, beforeRequest: undefined, sleep };
    if (listens) election.on('error', (error) => void host.errors.push(error));
    return host;
  }
}
