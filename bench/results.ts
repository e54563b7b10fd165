/** What a run found, as it is kept in `bench/results.json`. Each part says where and when it was measured. */
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { HandOver, LostReply, Traffic } from './failovers.js';
import type { QueueRates } from './queue-program.js';
import type { QueueName } from './queues/queue.js';
import type { Setting } from './setup.js';
import type { Spread } from './statistics.js';
import type { SystemName } from './systems/system.js';

/** One figure, or list of figures, for each system that was measured. All times are in milliseconds. */
type PerSystem<T> = Partial<Record<SystemName, T>>;

/** What one process with many elections did; see `scale-process.ts`. */
export interface Scale {
  readonly store: string;
  readonly elections: number;
  readonly heartbeatMs: number;
  readonly seconds: number;
  /** From the first start to the last election won; the starts are spread over one heartbeat. */
  readonly electedMs: number;
  readonly heartbeats: number;
  /** Landed later than due by more than a tenth of the period. */
  readonly late: number;
  readonly lateness: { readonly p50: number; readonly p99: number; readonly max: number };
  readonly lost: number;
  readonly unanswered: number;
  readonly cpuMsPerHeartbeat: number;
  /** Of one core. */
  readonly cpuPercent: number;
  readonly kilobytesPerElection: number;
  readonly loopDelay: { readonly p50: number; readonly p99: number; readonly max: number };
}

interface ZooKeeperServer {
  readonly title: string;
  readonly create: readonly number[];
  readonly set: readonly number[];
  readonly get: readonly number[];
  /** With 100 under way at a time. */
  readonly writesPerSecond: number;
  readonly eventMs: readonly number[];
  readonly clientDiedMs: readonly number[];
  readonly startMb: number;
  /** What all sessions take. */
  readonly sessionsMb: number;
  readonly sessionsPerSecond: number;
  /** Of a gateway on a table: how long the engine takes to put one slot. */
  readonly putMs?: readonly number[] | undefined;
}

export interface Results {
  readonly leaseMs: number;
  readonly heartbeatMs: number;
  failover?: { readonly setting: Setting; readonly beyond: PerSystem<readonly number[]> };
  handover?: {
    readonly setting: Setting;
    readonly closes: PerSystem<readonly HandOver[]>;
    readonly resigns: PerSystem<readonly HandOver[]>;
  };
  requests?: { readonly setting: Setting; readonly traffic: PerSystem<Traffic> };
  lostReplies?: { readonly setting: Setting; readonly replies: PerSystem<readonly LostReply[]> };
  guardian?: {
    readonly setting: Setting;
    /** Private memory in MB, and from its start to its end in ms. */
    readonly process: Readonly<Record<'bareMb' | 'guardianMb' | 'bareStartMs' | 'guardianStartMs', number>>;
    readonly runs: readonly {
      readonly leaseMs: number;
      readonly crashes: readonly number[];
      readonly resigns: readonly number[];
      /** To a standby that has challenged the leader: at one lease alone, for it does not matter. */
      readonly handOvers?: readonly number[] | undefined;
    }[];
  };
  scale?: { readonly setting: Setting; readonly runs: readonly Scale[] };
  /** Tasks of a pool: how many a second, and how long they wait, in ms. */
  workforce?: {
    readonly setting: Setting;
    readonly leaseMs: number;
    /** One at a time, and by `scatter()`, by as many callers at once. `delayMs` was added to each request. */
    readonly submitted: readonly Readonly<Record<'callers' | 'delayMs' | 'one' | 'many', number>>[];
    /** How many such items the engine takes a second, without conditions. */
    readonly enginePerSecond: number;
    readonly done: readonly { readonly workers: number; readonly perSecond: number }[];
    readonly begunMs: readonly number[];
    /** From the claim to the end of tasks that do nothing: thousands of them. */
    readonly claimedMs?: Spread | undefined;
    readonly diedMs: readonly number[];
  };
  /** From a join, or a leave, to the moment when a watcher hears of it: ms. */
  registry?: {
    readonly setting: Setting;
    readonly joinedMs: readonly number[];
    readonly leftMs: readonly number[];
    /** Of so many members, a third fell silent at once: from then until a watcher heard of each, in ms. */
    readonly silenced: { readonly members: number; readonly leaseMs: number; readonly heardMs: Spread };
  };
  /** Queues at the same work, so many tasks each: tasks a second. */
  queues?: {
    readonly setting: Setting;
    readonly one: number;
    readonly many: number;
    readonly rows: readonly ({ readonly system: QueueName; readonly on: string } & QueueRates)[];
    /** Why a system is left out. */
    readonly missing: readonly string[];
  };
  /** Servers of ZooKeeper's protocol, measured by the same client. Times in ms, memory in MB. */
  zookeeper?: {
    readonly setting: Setting;
    readonly timeoutMs: number;
    readonly sessions: number;
    readonly servers: readonly ZooKeeperServer[];
    /** Write capacity units of a change, for one client that waits for each, and with 100 under way. */
    readonly units: { readonly alone: number; readonly together: number };
    /** The same in bytes that are written to the table. Older results lack it. */
    readonly bytes?: { readonly alone: number; readonly together: number };
    /** Two gateways on one table. */
    readonly pair: {
      readonly eventMs: readonly number[];
      /** Writes a second at one of them, and at both at the same time. */
      readonly alone: number;
      readonly both: readonly number[];
      readonly gatewayDiedMs: readonly number[];
    };
  };
  /** Processor time of a process that imports a module and ends, one figure for each start. */
  imports?: {
    readonly setting: Setting;
    readonly found: readonly { readonly module: string; readonly cpuMs: readonly number[] }[];
  };
}

/** The parts that this run measured replace the older ones in the file; the others stay, with their own date. */
export async function keepResults(file: string, found: Results): Promise<Results> {
  const before = existsSync(file) ? (JSON.parse(await readFile(file, 'utf8')) as Partial<Results>) : {};
  const sameTimes = before.leaseMs === found.leaseMs && before.heartbeatMs === found.heartbeatMs;
  const all: Results = { ...(sameTimes && before), ...found };
  await mkdir(dirname(file), { recursive: true });
  const rounded = JSON.stringify(
    all,
    (_, value) => (typeof value === 'number' ? Math.round(value * 1e3) / 1e3 : value),
    1,
  );
  await writeFile(file, `${rounded}\n`);
  return all;
}
