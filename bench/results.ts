/** The results of a run, as stored in `bench/results.json`. */
import { writeFile } from 'node:fs/promises';
import type { BesideEtcd } from './etcd/report.js';
import type { HandOver, LostReply, Traffic } from './failovers.js';
import type { ManyGateways } from './many-gateways.js';
import type { QueueRates } from './queue-program.js';
import type { QueueName } from './queues/queue.js';
import type { RegistryDns, RegistryLifetimes, RegistryReads } from './registry/report.js';
import type { BesideRelease } from './release/report.js';
import type { Setting } from './setup.js';
import type { Spread } from './statistics.js';
import type { SystemName } from './systems/system.js';
import type { TaskScaling } from './task-scaling.js';
import type { TargetRow } from './task-targets.js';

/** One value for each measured system. All times are in milliseconds. */
type PerSystem<T> = Partial<Record<SystemName, T>>;

/** The measurements of one process with many elections; see `scale-process.ts`. */
export interface Scale {
  readonly store: string;
  readonly elections: number;
  readonly heartbeatMs: number;
  readonly seconds: number;
  /** From the first start to the last election won; the starts are spread over one heartbeat. */
  readonly electedMs: number;
  readonly heartbeats: number;
  /** Applied more than a tenth of a period after they were due. */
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

/** Watchers that list one large parent at the same moment. */
export interface Herd {
  readonly children: number;
  readonly watchers: number;
  readonly bystanders: number;
  /** The server's CPU time for one list of the unchanged parent. */
  readonly listCpuMs: number;
  /** The bystanders that lost their connection. */
  readonly dropped: number;
  readonly longestWaitMs: number;
}

interface ZooKeeperServer {
  readonly title: string;
  readonly create: readonly number[];
  readonly set: readonly number[];
  readonly get: readonly number[];
  /** With 100 in flight. */
  readonly writesPerSecond: number;
  readonly eventMs: readonly number[];
  readonly clientDiedMs: readonly number[];
  readonly startMb: number;
  /** The memory of all sessions. */
  readonly sessionsMb: number;
  readonly sessionsPerSecond: number;
  readonly herd?: Herd;
  /** For a gateway on a table: the engine's latency for one slot. */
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
    /** Private memory in MB, and the time from start to exit in ms. */
    readonly process: Readonly<Record<'bareMb' | 'guardianMb' | 'bareStartMs' | 'guardianStartMs', number>>;
    readonly runs: readonly { readonly leaseMs: number; readonly crashes: readonly number[] }[];
  };
  /** Planned hand-overs: the time without a leader, and that of one conditional write before each. */
  planned?: {
    readonly setting: Setting;
    readonly rows: readonly {
      readonly title: string;
      /** `first` is a resignation among processes that have never handed over. */
      readonly how: 'first' | 'resign' | 'challenge';
      readonly gapMs: readonly number[];
      readonly writeMs: readonly number[];
    }[];
    /** Why a system is left out. */
    readonly missing: readonly string[];
  };
  scale?: { readonly setting: Setting; readonly runs: readonly Scale[] };
  /** A pool's throughput, and the latency of its tasks in ms. */
  workforce?: {
    readonly setting: Setting;
    readonly leaseMs: number;
    /** Singly and with `scatter()`, by this many concurrent callers. `delayMs` was added to each request. */
    readonly submitted: readonly Readonly<Record<'callers' | 'delayMs' | 'one' | 'many', number>>[];
    /** The engine's limit for unconditional writes of such items, per second. */
    readonly enginePerSecond: number;
    readonly done: readonly { readonly workers: number; readonly perSecond: number }[];
    readonly begunMs: readonly number[];
    /** From the claim of a no-op task to its completion. */
    readonly claimedMs?: Spread | undefined;
    readonly diedMs: readonly number[];
  };
  /** Milliseconds from a join or a leave until a watcher sees it. */
  membership?: {
    readonly setting: Setting;
    readonly joinedMs: readonly number[];
    readonly leftMs: readonly number[];
    /** A third of `members` were cut off at once: milliseconds until a watcher saw each one expire. */
    readonly silenced: { readonly members: number; readonly leaseMs: number; readonly heardMs: Spread };
  };
  /** The same workload on several queues, in tasks per second. */
  queues?: {
    readonly setting: Setting;
    readonly one: number;
    readonly many: number;
    readonly rows: readonly ({ readonly system: QueueName; readonly on: string } & QueueRates)[];
    /** Why a system is left out. */
    readonly missing: readonly string[];
  };
  taskTargets?: {
    readonly setting: Setting;
    /** Tenure's is the first. */
    readonly rows: readonly TargetRow[];
    readonly missing: readonly string[];
    /** From submission to start without `wake`. */
    readonly polledStartMs: Spread;
    /** Task items per second by unconditional `BatchWriteItem`. */
    readonly barePerSecond: number;
  };
  taskScaling?: TaskScaling;
  /** Servers of ZooKeeper's protocol, measured by the same client. Times in ms, memory in MB. */
  zookeeper?: {
    readonly setting: Setting;
    readonly timeoutMs: number;
    readonly sessions: number;
    readonly servers: readonly ZooKeeperServer[];
    /** Write capacity units per write, for one sequential client and with 100 writes in flight. */
    readonly units: { readonly alone: number; readonly together: number };
    /** The same in bytes written to the table. */
    readonly bytes?: { readonly alone: number; readonly together: number };
    /** Two gateways on one table. */
    readonly pair: {
      readonly eventMs: readonly number[];
      /** Writes per second on one gateway alone, and on each when both are loaded. */
      readonly alone: number;
      readonly both: readonly number[];
      readonly gatewayDiedMs: readonly number[];
    };
  };
  release?: BesideRelease;
  manyGateways?: ManyGateways;
  etcd?: BesideEtcd;
  registryReads?: RegistryReads;
  registryDns?: RegistryDns;
  registryLifetimes?: RegistryLifetimes;
  heartbeatCpu?: { readonly setting: Setting } & HeartbeatCpu;
  /** The CPU time of a process that imports a module and exits, for each start. */
  imports?: {
    readonly setting: Setting;
    readonly found: readonly { readonly module: string; readonly cpuMs: readonly number[] }[];
  };
}

/** The CPU time of one request in each round: of a heartbeat, and of a bare SDK call with the same input. */
export interface HeartbeatCpu {
  readonly heartbeatMs: number[];
  readonly bareMs: number[];
}

export function saveResults(file: string, results: Results): Promise<void> {
  const round = (_: string, value: unknown) => (typeof value === 'number' ? Math.round(value * 1e3) / 1e3 : value);
  return writeFile(file, `${JSON.stringify(results, round)}\n`);
}
