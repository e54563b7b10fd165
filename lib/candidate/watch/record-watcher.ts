/**
 * Polls the record, and tracks how long its version has been unchanged and when to poll next. Standbys and observers
 * both use it. The decisions are in `poll-schedule.ts` and `takeover-plan.ts`.
 */

import type { CallOptions } from '../../base/call-options.js';
import type { Instant } from '../../base/clock.js';
import type { TenureError } from '../../base/errors.js';
import { wasAbandoned } from '../../base/hedge.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { backoffMs } from '../../base/retry.js';
import { type LeaseRecord, sameVersion, type Version, versionKey } from '../../lease/record.js';
import { asksForHandOver, asksForRelease, isNotice } from '../challenge-rules.js';
import type { Context } from '../context.js';
import { OutageWarning } from '../outage-warning.js';
import { asTenureError, sendRequest } from '../request.js';
import {
  advance,
  type HeartbeatPhase,
  idlePollMs,
  isStillDue,
  nextPoll,
  periodMs,
  releasePollMs,
} from './poll-schedule.js';
import { type Contender, planTakeover, predictRelease, type TakeoverPlan, trustedSince } from './takeover-plan.js';

/** A version, and when this process first saw it. */
export interface Observation {
  readonly key: string;
  readonly record: LeaseRecord | undefined;
  readonly since: Instant;
}

export class RecordWatcher {
  #observation: Observation | undefined;
  #phase: HeartbeatPhase | undefined;
  /** When the previous poll was sent, in monotonic ms. */
  #unchangedMono: number | undefined;
  #next: { at: number; reread: boolean } = { at: 0, reread: false };
  #rereads = 0;
  /** Whether the latest heartbeat has shown the leader an operator's request to release. */
  #wasAsked = false;
  /** The term whose release is due, and since when, in monotonic ms. */
  #releaseDue: { readonly term: number; readonly since: number } | undefined;
  #failures = 0;
  #failure: TenureError | undefined;
  readonly #outage: OutageWarning;

  constructor(private readonly context: Context) {
    this.#outage = new OutageWarning(context);
  }

  /** The last observation; undefined before the first poll. */
  get observation(): Observation | undefined {
    return this.#observation;
  }

  /** When the next poll is due, in monotonic ms. */
  get nextMono(): number {
    return this.#next.at;
  }

  /** The same for a standby, which polls often while a release is due. Observers can be too many for that. */
  get nextStandbyMono(): number {
    const isHeld = this.#observation?.record?.holder !== undefined;
    if (this.#releaseDue === undefined || !isHeld || this.#failures > 0) return this.#next.at;
    const polledAt = this.#unchangedMono!;
    return Math.min(this.#next.at, polledAt + releasePollMs(polledAt - this.#releaseDue.since));
  }

  /** Why the last poll failed, if it did. */
  get failure(): TenureError | undefined {
    return this.#failure;
  }

  /**
   * Polls now. On failure, emits `error`, backs off `nextMono` and returns undefined.
   * @param options.until abandons the read
   */
  async poll({
    eventual = false,
    until,
  }: {
    eventual?: boolean;
    until?: ReadonlyLatch;
  } = {}): Promise<Observation | undefined> {
    const { clock, random, timings, view, emitter } = this.context;
    try {
      const { record, sent } = await this.#read(eventual && view.latest !== undefined, until);
      this.#failures = 0;
      this.#failure = undefined;
      this.#outage.onSuccess();
      // For safety, expiry counts from after the read returned. The poll schedule uses the time it was sent.
      return this.#observe(record, sent, clock.now());
    } catch (cause) {
      if (wasAbandoned(cause)) return undefined;
      this.#failures += 1;
      this.#next = { at: clock.now().mono + backoffMs(this.#failures, timings.renewMs, random.unit()), reread: false };
      this.#failure = asTenureError(cause, `Reading the record of election "${this.context.election}"`);
      emitter.emit('error', this.#failure);
      this.#outage.onFailure(this.#failure);
      return undefined;
    }
  }

  /** Treats the record from a refused write as a poll. */
  observeRefusal(record: LeaseRecord | undefined): void {
    const now = this.context.clock.now();
    this.context.view.see(record);
    this.#observe(record, now, now);
  }

  /** Treats another's read as a poll. `since` is when this process first saw that version. */
  adopt(record: LeaseRecord | undefined, since: Instant): Observation {
    const now = this.context.clock.now();
    this.#observation = { ...this.#observe(record, now, now), since };
    return this.#observation;
  }

  /** Discards observations made by the process that this one was cloned from. */
  reset(): void {
    this.#observation = undefined;
    this.#phase = undefined;
    this.#unchangedMono = undefined;
    this.#releaseDue = undefined;
    this.#next = { at: 0, reread: false };
  }

  /**
   * Decides whether to acquire the version last seen, or to wait.
   * @param ranking this candidate's position relative to the others
   */
  plan(
    ranking: Pick<Contender, 'position' | 'isStandby' | 'waitsSince' | 'holdOffUntil' | 'skipsReservation'>,
  ): TakeoverPlan | undefined {
    const observation = this.#observation;
    if (observation === undefined) return undefined;
    const { clock, id, priority, staggerMs, timings, random } = this.context;
    const now = clock.now();
    const { record } = observation;
    const since = record === undefined ? now : trustedSince(record, observation.since, now, timings.drift);
    if (since !== observation.since) this.#observation = { key: observation.key, record, since };
    const lagMs = this.#releaseDue && Math.min(timings.renewMs, releasePollMs(since.mono - this.#releaseDue.since));
    return planTakeover(
      record,
      since,
      now,
      { id, priority, staggerMs, drift: timings.drift, lagMs, ...ranking },
      random.unit(),
    );
  }

  /**
   * The released record that a datagram announced, if it is plausible. The sender has already decided who is next.
   * @param holdOffUntil the end of this candidate's hold-off, in monotonic ms
   */
  announcedRelease(version: Version, holdOffUntil: number): Observation | undefined {
    const since = this.context.clock.now();
    const record = predictRelease(this.#observation?.record, version);
    return record === undefined || since.mono < holdOffUntil ? undefined : { key: versionKey(record), record, since };
  }

  async #read(eventual: boolean, until?: ReadonlyLatch): Promise<{ record: LeaseRecord | undefined; sent: Instant }> {
    const { store, view } = this.context;
    const read = (eventual: boolean) => async (options: CallOptions, sent: Instant) => ({
      record: await store.read(eventual ? Object.assign(options, { eventual }) : options),
      sent,
    });
    if (eventual) {
      const found = await sendRequest(this.context, 'read', read(true), { until });
      if (!view.isOlder(found.record)) {
        view.see(found.record);
        return found;
      }
      // Only a strongly consistent read can tell a stale replica from a restored table (monotonic observers).
    }
    const token = view.readToken();
    const found = await sendRequest(this.context, 'read', read(false), { until });
    view.see(found.record, token);
    return found;
  }

  #observe(record: LeaseRecord | undefined, sent: Instant, at: Instant): Observation {
    const last = this.#observation;
    const isNewVersion = last === undefined || !sameVersion(record, last.record);
    const observation = {
      key: isNewVersion ? versionKey(record) : last.key,
      record,
      since: isNewVersion ? at : last.since,
    };
    this.#observation = observation;
    if (isNewVersion) this.#wasAsked = asksForRelease(record?.challenger);
    if (this.#releaseDue?.term !== record?.term) this.#releaseDue = undefined;
    // The leader has given notice, or the reply to this heartbeat has shown it our challenge, so its work is stopping.
    if (isNewVersion && (isNotice(record?.challenger) || asksForHandOver(record?.challenger, this.context.id)))
      this.#releaseDue ??= { term: record!.term, since: sent.mono };
    if (record?.holder === undefined) {
      this.#phase = undefined;
      const unchangedMs = at.mono - observation.since.mono;
      const pause = record === undefined ? this.context.timings.renewMs : idlePollMs(record, unchangedMs);
      this.#next = { at: at.mono + pause, reread: false };
    } else if (isNewVersion || this.#phase === undefined) {
      const reread = this.#next.reread && sent.mono >= this.#next.at;
      this.#phase = advance(this.#phase, record, { sent, unchangedMono: this.#unchangedMono, reread });
      this.#rereads = isStillDue(this.#phase, periodMs(this.#phase, record), sent.mono) ? 1 : 0;
      this.#next = nextPoll(this.#phase, record, sent.mono, this.#rereads);
    } else if (sent.mono >= this.#next.at) {
      // The heartbeat is missing, and the leader has reason to send a release in its place.
      if (this.#wasAsked || isNotice(record.challenger)) this.#releaseDue ??= { term: record.term, since: sent.mono };
      this.#rereads = this.#next.reread ? this.#rereads + 1 : 1;
      this.#next = nextPoll(this.#phase, record, sent.mono, this.#rereads);
    }
    this.#unchangedMono = sent.mono;
    return observation;
  }
}
