/**
 * Runs the real `RecordWatcher` against a modelled leader on a virtual clock, to measure reads per heartbeat and the
 * lag until a heartbeat is observed. Each read advances the clock by its latency.
 */

import type { Clock, Instant } from '../../lib/base/clock.js';
import { Limiter } from '../../lib/base/limiter.js';
import { SeededRandom } from '../../lib/base/seeded-random.js';
import type { Context } from '../../lib/candidate/context.js';
import { Emitter } from '../../lib/candidate/events.js';
import { View } from '../../lib/candidate/view.js';
import { RecordWatcher } from '../../lib/candidate/watch/record-watcher.js';
import type { LeaseRecord } from '../../lib/lease/record.js';
import type { LeaseStore } from '../../lib/lease/store.js';
import { resolveTimings } from '../../lib/lease/timing.js';

export interface Setting {
  readonly seed: number;
  /** The number of measured heartbeats, and of warm-up heartbeats before them. */
  readonly beats?: number;
  readonly warmUpBeats?: number;
  readonly renewMs?: number;
  /** One-way latency, uniform from 0 to this. */
  readonly delayMs?: number;
  /** The offset of the leader's wall clock from the standby's. */
  readonly leaderAheadMs?: number;
  /** The rate of the standby's clocks. */
  readonly ownRate?: number;
  /** The fraction of heartbeats that are lost. */
  readonly lost?: number;
  /** The leader's wall clock jumps by `ms` every `everyBeats` heartbeats. */
  readonly steps?: { readonly ms: number; readonly everyBeats: number };
  /**
   * The leader proclaims a value `afterMs` after every `everyBeats` heartbeats. The heartbeat schedule is unaffected.
   */
  readonly proclaims?: { readonly everyBeats: number; readonly afterMs: number };
}

export interface PollingStats {
  /** Reads per heartbeat sent. */
  readonly reads: number;
  /** For each heartbeat, the milliseconds from its write until the standby observes it or a later one. */
  readonly lags: readonly number[];
}

const EPOCH = 1_800_000_000_000;

interface AppliedHeartbeat {
  readonly at: number;
  readonly record: LeaseRecord;
}

/** The heartbeats in the order in which they are applied. They are sent on a fixed schedule. */
function heartbeats(setting: Setting, random: SeededRandom, total: number): AppliedHeartbeat[] {
  const { renewMs = 3000, delayMs = 50, leaderAheadMs = 0, lost = 0, steps, proclaims } = setting;
  const applied: AppliedHeartbeat[] = [];
  let dueAt = 1000 * random.unit();
  let sent = dueAt;
  let aheadMs = leaderAheadMs;
  for (let beat = 0; beat < total; beat += 1) {
    if (steps !== undefined && beat > 0 && beat % steps.everyBeats === 0) aheadMs += steps.ms;
    const record: LeaseRecord = {
      term: 1,
      beat,
      holder: 'leader',
      attempt: 'a',
      leaseMs: Math.round(renewMs / 0.3),
      renewMs,
      priority: 0,
      acquiredAt: EPOCH,
      renewedAt: Math.round(EPOCH + aheadMs + sent),
    };
    if (beat === 0 || random.unit() >= lost) applied.push({ at: sent + delayMs * random.unit(), record });
    const isProclaimed = proclaims !== undefined && beat % proclaims.everyBeats === 0;
    if (!isProclaimed) dueAt += renewMs;
    sent = dueAt + (isProclaimed ? proclaims.afterMs : 0) + 2 * random.unit(); // timers are never early, but often slightly late
  }
  return applied;
}

/** Runs the watcher over all heartbeats of the setting. */
export async function watch(setting: Setting): Promise<PollingStats> {
  const { beats = 300, warmUpBeats = 20, delayMs = 50, ownRate = 1, renewMs = 3000 } = setting;
  const random = new SeededRandom(setting.seed);
  const total = warmUpBeats + beats;
  const applied = heartbeats(setting, random, total);
  let now = applied[0]!.at + 5 * renewMs * random.unit(); // the standby starts at a random phase
  let reads = 0;
  const clock: Clock = {
    now: (): Instant => ({ mono: now * ownRate, wall: EPOCH + now * ownRate }),
    after: () => () => {},
  };
  const current = () => applied.findLast(({ at }) => at <= now)!.record;
  const store = {
    read: async () => {
      reads += 1;
      now += delayMs * random.unit();
      const record = current();
      now += delayMs * random.unit();
      return record;
    },
  } as Partial<LeaseStore> as LeaseStore;
  const emitter = new Emitter();
  const view = new View('simulated', clock, emitter);
  const timings = resolveTimings({ renewMs, leaseMs: Math.round(renewMs / 0.3) });
  const watcher = new RecordWatcher({
    election: 'simulated',
    store,
    clock,
    emitter,
    limiter: new Limiter(),
    view,
    timings,
  } as Partial<Context> as Context);

  const from = applied.findIndex(({ record }) => record.beat >= warmUpBeats);
  const ends = applied.at(-1)!.at;
  const lags: number[] = [];
  let seen = 0;
  let readsBefore = 0;
  while (now < ends && seen < applied.length - 1) {
    await watcher.poll();
    const shown = watcher.observation!.record!.beat;
    for (; seen < applied.length && applied[seen]!.record.beat <= shown; seen += 1) {
      if (seen === from) readsBefore = reads - 1;
      if (seen >= from) lags.push(now - applied[seen]!.at);
    }
    now = Math.max(now, watcher.nextMono / ownRate);
  }
  return { reads: (reads - readsBefore) / beats, lags };
}

/** Aggregates the results of many seeds. */
export async function watchMany(setting: Omit<Setting, 'seed'>, seeds: number) {
  const all = await Promise.all(Array.from({ length: seeds }, (_, seed) => watch({ ...setting, seed: seed + 1 })));
  const lags = all.flatMap((one) => one.lags).sort((a, b) => a - b);
  const at = (part: number) => Math.round(lags[Math.floor(part * (lags.length - 1))]!);
  const reads = all.map((one) => one.reads);
  const round = (value: number) => Math.round(value * 1000) / 1000;
  return {
    meanReads: round(reads.reduce((sum, one) => sum + one, 0) / reads.length),
    mostReads: round(Math.max(...reads)),
    p50: at(0.5),
    p99: at(0.99),
    max: at(1),
  };
}
