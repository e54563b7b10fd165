/** The results of a run, as stored in `bench/results.json`. All times are in milliseconds. */

import type { BesideEtcd } from './etcd/report.js';
import type { Crash, LostReply, Traffic } from './failovers.js';
import type { ForwardResults } from './forward/results.js';
import type { GroupCommitRow } from './group-commit/report.js';
import type { BesideLockClient } from './locks/report.js';
import type { OnceRequests, OnceRow, System } from './once/report.js';
import type { BesideRegistries } from './registry/report.js';
import type { RoundTripRow } from './round-trips/report.js';
import type { Setting } from './setup.js';
import type { Spread } from './statistics.js';
import type { SystemName } from './systems/system.js';
import type { Usage } from './task-target-program.js';
import type { TeamTimings } from './team.js';
import type { WorkerKills } from './workers/report.js';

export type PerSystem<T> = Partial<Record<SystemName, T>>;

/** One system's times from the end of a leader's work to the start of the next one's. */
export interface Failovers {
  readonly crashes: readonly Crash[];
  readonly shutdowns: readonly number[];
  readonly resignations: readonly number[];
}

/** The times with an election's default timings, for the README. */
export interface DefaultFailovers extends TeamTimings {
  readonly systems: PerSystem<Omit<Failovers, 'resignations'>>;
}

/** The CPU time of one request in each round: of a heartbeat, and of a bare SDK call with the same input. */
export interface HeartbeatCpu {
  readonly heartbeatMs: number[];
  readonly bareMs: number[];
}

/** The measurements of one task queue. */
export interface TargetRow extends Usage {
  readonly startMs: Spread;
  readonly perSecond: number;
}

export interface ZooKeeperServer {
  readonly set: Spread;
  readonly get: Spread;
  readonly eventMs: Spread;
  /** With 100 in flight. */
  readonly writesPerSecond: number;
  readonly sessionsPerSecond: number;
  readonly startMb: number;
}

export interface Parts {
  readonly failover: PerSystem<Failovers> & { readonly defaults?: DefaultFailovers };
  readonly guardian: {
    readonly leaseMs: number;
    readonly crashes: readonly number[];
    /** Private memory in MB, and the time from start to exit. */
    readonly process: Readonly<Record<'bareMb' | 'guardianMb' | 'bareStartMs' | 'guardianStartMs', number>>;
  };
  /** The times from a function's crash to the next leader's work. */
  readonly functions: {
    readonly leaseMs: number;
    readonly plain: number[];
    readonly guarded: number[];
    /** With the guardian and Sentry. */
    readonly traced: number[];
  };
  readonly requests: PerSystem<Traffic>;
  readonly 'lost-replies': PerSystem<readonly LostReply[]>;
  readonly cpu: HeartbeatCpu;
  /** The CPU time of a process that imports a module and exits, for each start. */
  readonly import: readonly { readonly module: string; readonly cpuMs: readonly number[] }[];
  readonly locks: BesideLockClient;
  readonly once: Record<System, OnceRow>;
  readonly 'once-requests': OnceRequests;
  /** The client's CPU time for one lock, in each round. */
  readonly python: { readonly version: string; readonly urlMs: number[]; readonly invokeMs: number[] };
  /** Transactions a second, in each round. */
  readonly postgres: {
    readonly version: string;
    readonly atATime: number;
    readonly bare: number[];
    readonly fenced: number[];
  };
  /** The times of a raise on an empty `tenure_fences`, and on one with this many keys. */
  readonly 'postgres-raise': { readonly keys: number; readonly empty: Spread; readonly filled: Spread };
  readonly forward: ForwardResults;
  readonly 'group-commit': readonly GroupCommitRow[];
  readonly 'round-trips': readonly RoundTripRow[];
  readonly tasks: {
    readonly tenure: TargetRow;
    readonly bullmq: TargetRow;
    readonly bullmqVersion: string;
    /** From submission to start without `wake`. */
    readonly polledStartMs: Spread;
  };
  readonly workers: WorkerKills;
  readonly zookeeper: {
    readonly real: ZooKeeperServer;
    readonly tenure: ZooKeeperServer;
    /** Write capacity units per write, for one sequential client and with 100 writes in flight. */
    readonly units: { readonly alone: number; readonly together: number };
  };
  readonly etcd: BesideEtcd;
  readonly registry: BesideRegistries;
}

export interface Results extends Partial<Parts> {
  readonly setting: Setting;
  /** The settings of the parts that were measured later, by themselves. */
  readonly partSettings?: Partial<Record<keyof Parts, Setting>>;
}
