/** Everything that a candidate needs to acquire and hold one lease. */
import type { Clock } from '../base/clock.js';
import { Limiter } from '../base/limiter.js';
import type { Random } from '../base/random.js';
import { traceOf } from '../base/trace.js';
import type { ClientHandle } from '../dynamo/client.js';
import type { LeaseKeys } from '../lease/key.js';
import type { Version } from '../lease/record.js';
import type { CrashReleaseWrite, LeaseStore } from '../lease/store.js';
import type { Timings } from '../lease/timing.js';
import type { YieldTo } from '../names/yield-to.js';
import { Emitter } from './events.js';
import type { Hint, WakeTarget } from './hint.js';
import type { OutageSubject } from './outage-warning.js';
import { View } from './view.js';

export const DEFAULT_DRAIN_MS = 25_000;
export const DEFAULT_STAGGER_MS = 250;

export interface ResolvedHealthCheck {
  readonly check: (signal: AbortSignal) => unknown;
  readonly periodMs: number;
  readonly timeoutMs: number;
}

/** Which lease it is, who wants it, and the effects that reach it. These have no default. */
interface LeaseSettings {
  /** The lease's name in messages and events. */
  readonly election: string;
  readonly tableName: string;
  /** The keys of the record and the fence. */
  readonly place: LeaseKeys;
  readonly store: LeaseStore;
  /** The candidate's id. It changes if this process turns out to be a clone. */
  id: string;
  readonly timings: Timings;
  readonly clock: Clock;
  readonly random: Random;
}

export interface Context extends LeaseSettings {
  readonly limiter: Limiter;
  readonly emitter: Emitter;
  readonly view: View;
  /** The shared client, unless the store was passed in. */
  readonly clientHandle?: ClientHandle | undefined;
  readonly outageSubject?: OutageSubject | undefined;
  /** Set if the caller reports a lost term in its own words. The candidate then only traces the loss. */
  readonly callerReportsLoss: boolean;
  /** Set if standbys do not go first for having waited behind failed terms. */
  readonly ignoresSeniority?: boolean | undefined;
  readonly drainMs: number;
  readonly value: unknown;
  readonly priority: number;
  readonly staggerMs: number;
  readonly yieldTo: YieldTo;
  readonly multiRegion: boolean;
  readonly build?: string | undefined;
  readonly healthCheck?: ResolvedHealthCheck | undefined;
  /** A new record's first term is above this. Default 0. */
  readonly termFloor?: () => number;
  /**
   * Called when the holder has given up a term that the record may still show.
   * @param isMine whether a write nonce is this process's, and so not a clone's
   */
  readonly onUnreleased?: (attempt: string, isMine: (nonce: string | undefined) => boolean) => void;
  readonly expiryTimers: {
    /** Announces the version that is about to be written, and returns the nonce for that write. */
    send(version: Version): string;
    settled(): Promise<void>;
  };
  /** Holds the write that releases the lease if this process dies. */
  readonly guardian?: { start(): void; keep(write: CrashReleaseWrite): void; forget(): void } | undefined;
  /** Set if datagrams wake the standbys. */
  readonly wake?: object | undefined;
  readonly datagrams?: { send(vacated: Omit<Hint, 'standbyRank'>, to: readonly string[]): void };
  /** The other candidates that listen for wake-up datagrams, in order of succession. */
  readonly standbys: { listening: readonly WakeTarget[]; allListen: boolean };
}

/** The context of a plain lease, without timers, guardian or datagrams. The caller has validated the settings. */
export function candidateContext(given: LeaseSettings & Partial<Context>): Context {
  const { election, place, clock, random } = given;
  const emitter = new Emitter(traceOf(clock, place.title));
  return {
    limiter: new Limiter(),
    emitter,
    view: new View(election, clock, emitter),
    callerReportsLoss: true,
    drainMs: DEFAULT_DRAIN_MS,
    value: undefined,
    priority: 0,
    staggerMs: DEFAULT_STAGGER_MS,
    yieldTo: 'operator',
    multiRegion: false,
    expiryTimers: { send: () => random.id(), settled: async () => {} },
    standbys: { listening: [], allListen: false },
    ...given,
  };
}
