/**
 * Post-dated notices (section 8): with every write that begins or extends a lease its writer mails the death notice of
 * the version that it is about to write, to come out when that version's lease has run out. The write never waits for it.
 *
 * The notice carries a random key, and the record a seal: the hash of that key and of the version. So a notice proves that
 * it was mailed by the writer of this very version. To read the record and write to the queue is not enough to make one.
 */
import { hash } from 'node:crypto';
import { isTenureError, show, TenureError } from '../../base/errors.js';
import type { Chance } from '../../base/random.js';
import type { LeaseRecord, Version } from '../../lease/record.js';
import type { Timings } from '../../lease/timing.js';
import { waitMs } from '../../lease/timing.js';
import { MAX_NOTICE_DELAY_S, MAX_NOTICED_LEASE_MS } from '../../names/limits.js';
import type { Emitter } from '../events.js';

/** A post-dated death notice, mailed by the writer of one version of a record. */
export interface ExpiryTimer {
  /** The election's name. */
  readonly election: string;
  /** Drawn for this one version, which has its seal as `mark`. It is a secret until the notice comes out of its queue. */
  readonly key: string;
  /** @deprecated The watchdog needs only `election` and `key`. The term of the version; not enumerable. */
  readonly term?: number;
  /** @deprecated The watchdog needs only `election` and `key`. The beat of the version; not enumerable. */
  readonly beat?: number;
  /** @deprecated The watchdog needs only `election` and `key`. The term's secret owner token; not enumerable. Never log it. */
  readonly attempt?: string;
}

/** The version of a record that a notice is about. */
type NoticedVersion = Pick<LeaseRecord, 'term' | 'beat' | 'attempt'>;

/** The deprecated members are not enumerable, so that a notice that is serialized or logged does not reveal the attempt. */
function noticeOf(election: string, key: string, { term, beat, attempt }: NoticedVersion): ExpiryTimer {
  const deprecated = { term: { value: term }, beat: { value: beat }, attempt: { value: attempt } };
  return Object.defineProperties({ election, key }, deprecated) as ExpiryTimer;
}

/** The mark of the version whose notice carries this key: 128 bits of a SHA-256. */
export const sealOf = (key: string, { term, beat }: Version): string =>
  Buffer.from(hash('sha256', `${term}.${beat}.${key}`).slice(0, 32), 'hex').toString('base64url');

/** Takes a notice to its queue, to come out after `delayS` whole seconds. Rejects where it could not; no lease hangs on it. */
export type ExpiryTimerSender = (notice: ExpiryTimer, delayS: number) => Promise<void>;

/** By how much the notice of a version is delayed, in whole seconds: what is missing, the watchdog waits out. */
export function noticeDelayS(leaseMs: number, drift: number): number {
  return Math.min(MAX_NOTICE_DELAY_S, Math.floor(waitMs(leaseMs, drift) / 1000));
}

/** The notices of one candidate. Each may be lost: then the tick, or a standby that runs, sees the expiry. */
export class Notices {
  readonly #underWay = new Set<Promise<void>>();
  #toldTooLong = false;

  constructor(
    private readonly election: string,
    private readonly timings: Timings,
    private readonly emitter: Emitter,
    private readonly chance: Chance,
    private readonly post: ExpiryTimerSender | undefined,
  ) {}

  /**
   * Mails the notice of the version that is about to be written, and goes on at once.
   * @returns the mark for that write, drawn now: the seal of the notice, or a random one where there are no notices
   */
  mail(version: NoticedVersion): string {
    const key = this.chance.attempt();
    if (this.post === undefined || this.#isTooLong()) return key;
    const notice = noticeOf(this.election, key, version);
    const { leaseMs, drift } = this.timings;
    const { post } = this;
    // A post that throws is like one whose promise rejects: the heartbeat beside it goes on.
    const mailing = (async () => post(notice, noticeDelayS(leaseMs, drift)))()
      .catch((cause) => this.#failed(version, cause))
      .finally(() => this.#underWay.delete(mailing));
    this.#underWay.add(mailing);
    return sealOf(key, version);
  }

  /** Resolves when none is under way any more: a function that ends is frozen with whatever it still does. */
  async settled(): Promise<void> {
    await Promise.all(this.#underWay);
  }

  #isTooLong(): boolean {
    const { leaseMs } = this.timings;
    if (leaseMs < MAX_NOTICED_LEASE_MS) return false;
    if (!this.#toldTooLong) {
      this.#toldTooLong = true;
      const message =
        `A lease of ${leaseMs} ms has no notices: a message can be delayed by ${MAX_NOTICE_DELAY_S} s at most. Its ` +
        `expiry is seen by standbys and by the minute tick; for notices, choose a lease under ${MAX_NOTICED_LEASE_MS} ms.`;
      this.emitter.emit('error', new TenureError('NoticeFailed', message, { details: { leaseMs } }));
    }
    return true;
  }

  #failed({ term, beat }: Version, cause: unknown): void {
    const why = cause instanceof Error ? `${cause.name}: ${cause.message}` : show(cause);
    const message =
      `The death notice of election "${this.election}", term ${term}, beat ${beat}, could not be mailed (${why}). The lease ` +
      'is not touched by that; if this candidate dies now, standbys or the minute tick find out.';
    const error = isTenureError(cause) ? cause : new TenureError('NoticeFailed', message, { cause });
    this.emitter.emit('error', error);
  }
}

/** @deprecated Use {@link ExpiryTimer}. */
export type Notice = ExpiryTimer;

/** @deprecated Use {@link ExpiryTimerSender}. */
export type Post = ExpiryTimerSender;
