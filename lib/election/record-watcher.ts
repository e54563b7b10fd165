/**
 * Polls the record, and tracks how long its version has been unchanged and when to poll next. Standbys and observers
 * both use it. The decisions are in `poll-schedule.ts` and `takeover-plan.ts`.
 */

import type { Instant } from '../base/clock.js';
import type { TenureError } from '../base/errors.js';
import { backoffMs } from '../base/retry.js';
import { type LeaseRecord, sameVersion, type Version, versionKey } from '../lease/record.js';
import type { Context } from './context.js';
import { advance, isStillDue, nextLook, type Phase, periodMs, restingMs } from './poll-schedule.js';
import { asTenureError, call } from './request.js';
import { type Contender, namedVacancy, type Plan, plan, trustedSince } from './takeover-plan.js';

/** A version, and when this process first saw it. */
export interface Sighting {
  readonly key: string;
  readonly record: LeaseRecord | undefined;
  readonly since: Instant;
}

export class RecordWatcher {
  #sighting: Sighting | undefined;
  #phase: Phase | undefined;
  /** When the previous poll was sent, in monotonic ms. */
  #unchangedAt: number | undefined;
  #next: { at: number; reread: boolean } = { at: 0, reread: false };
  #rereads = 0;
  #failures = 0;
  #failure: TenureError | undefined;

  constructor(private readonly context: Context) {}

  /** The last observation; undefined before the first poll. */
  get sighting(): Sighting | undefined {
    return this.#sighting;
  }

  /** When the next poll is due, in monotonic ms. */
  get nextAt(): number {
    return this.#next.at;
  }

  /** Why the last poll failed, if it did. */
  get failure(): TenureError | undefined {
    return this.#failure;
  }

  /** Polls now. On failure, emits `error`, backs off `nextAt` and returns undefined. */
  async look({ eventual = false } = {}): Promise<Sighting | undefined> {
    const { clock, chance, timings, view, emitter } = this.context;
    try {
      const { record, sent } = await this.#read(eventual && view.latest !== undefined);
      this.#failures = 0;
      this.#failure = undefined;
      // For safety, expiry counts from after the read returned. The poll schedule uses the time it was sent.
      return this.#seen(record, sent, clock.now());
    } catch (cause) {
      this.#failures += 1;
      this.#next = { at: clock.now().mono + backoffMs(this.#failures, timings.renewMs, chance.unit()), reread: false };
      this.#failure = asTenureError(cause, `Reading the record of election "${this.context.election}"`);
      emitter.emit('error', this.#failure);
      return undefined;
    }
  }

  /** Treats the record from a refused write as a poll. */
  refused(record: LeaseRecord | undefined): void {
    const now = this.context.clock.now();
    this.context.view.see(record);
    this.#seen(record, now, now);
  }

  /** Discards observations made by the process that this one was cloned from. */
  forget(): void {
    this.#sighting = undefined;
    this.#phase = undefined;
    this.#unchangedAt = undefined;
    this.#next = { at: 0, reread: false };
  }

  /**
   * Decides whether to acquire the version last seen, or to wait.
   * @param ranking this candidate's position relative to the others
   */
  plan(standing: Pick<Contender, 'position' | 'isWoken' | 'holdOffUntil'>): Plan | undefined {
    const sighting = this.#sighting;
    if (sighting === undefined) return undefined;
    const { clock, id, priority, staggerMs, timings, chance } = this.context;
    const now = clock.now();
    const { record } = sighting;
    const since = record === undefined ? now : trustedSince(record, sighting.since, now, timings.drift);
    if (since !== sighting.since) this.#sighting = { key: sighting.key, record, since };
    return plan(record, since, now, { id, priority, staggerMs, drift: timings.drift, ...standing }, chance.unit());
  }

  /**
   * The released record that a datagram announced, if it is plausible. The sender has already decided who is next.
   * @param holdOffUntil the end of this candidate's hold-off, in monotonic ms
   */
  named(version: Version, holdOffUntil: number): Sighting | undefined {
    const since = this.context.clock.now();
    const record = namedVacancy(this.#sighting?.record, version);
    return record === undefined || since.mono < holdOffUntil ? undefined : { key: versionKey(record), record, since };
  }

  async #read(eventual: boolean): Promise<{ record: LeaseRecord | undefined; sent: Instant }> {
    const { store, clock, view } = this.context;
    let sent = clock.now();
    const send = (eventual: boolean) =>
      call(this.context, 'read', (options, at) => {
        sent = at; // of the try that gets the reply
        return store.read(eventual ? Object.assign(options, { eventual }) : options);
      });
    if (eventual) {
      const record = await send(true);
      if (!view.isOlder(record)) {
        view.see(record);
        return { record, sent };
      }
      // Only a strongly consistent read can tell a stale replica from a restored table (monotonic observers).
    }
    const mark = view.mark();
    const record = await send(false);
    view.see(record, mark);
    return { record, sent };
  }

  #seen(record: LeaseRecord | undefined, sent: Instant, at: Instant): Sighting {
    const last = this.#sighting;
    const isNews = last === undefined || !sameVersion(record, last.record);
    const sighting = { key: isNews ? versionKey(record) : last.key, record, since: isNews ? at : last.since };
    this.#sighting = sighting;
    if (record?.holder === undefined) {
      this.#phase = undefined;
      const pause = record === undefined ? this.context.timings.renewMs : restingMs(record);
      this.#next = { at: at.mono + pause, reread: false };
    } else if (isNews || this.#phase === undefined) {
      const reread = this.#next.reread && sent.mono >= this.#next.at;
      this.#phase = advance(this.#phase, record, { sent, unchangedAt: this.#unchangedAt, reread });
      this.#rereads = isStillDue(this.#phase, periodMs(this.#phase, record), sent.mono) ? 1 : 0;
      this.#next = nextLook(this.#phase, record, sent.mono, this.#rereads);
    } else if (sent.mono >= this.#next.at) {
      this.#rereads = this.#next.reread ? this.#rereads + 1 : 1;
      this.#next = nextLook(this.#phase, record, sent.mono, this.#rereads);
    }
    this.#unchangedAt = sent.mono;
    return sighting;
  }
}
