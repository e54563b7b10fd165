/** The leader's handle on its term. */

import { TenureError } from '../../base/errors.js';
import { checkKeys } from '../../base/option-checks.js';
import { checkId } from '../candidate-id.js';
import type { Fence } from '../fence/fence.js';
import type { Checkpoint, CheckpointEffects } from './checkpoint.js';
import type { Released } from './release.js';
import type { Term } from './term.js';

const refuse = (): Promise<never> =>
  Promise.reject(new TenureError('FenceUnsupported', 'A lock has no checkpoint. Use an election.'));

/** A lock's items expire, so its lease offers no checkpoint. */
const OF_A_LOCK: Checkpoint = { value: undefined, save: refuse, reset: refuse };

/**
 * The right to lead for one term. The fence has already been raised when you receive it. A paused process can hold a
 * stale `Leadership`, so protect writes with {@link Leadership.fence}, or send {@link Leadership.term} with them as a
 * fencing token.
 *
 * @example
 * await election.run(async (leadership) => {
 *   while (!leadership.signal.aborted) {
 *     await leadership.fence.write(documents, [{ Update: nextStep() }]);
 *   }
 * });
 */
export class Leadership implements AsyncDisposable {
  readonly #term: Term;
  /** The term, which increases with every new leader. Use it as the fencing token. */
  readonly term: number;
  /** The candidate's id. */
  readonly id: string;
  /** Fenced writes for DynamoDB. */
  readonly fence: Fence;
  /** The value, such as a cursor, that each leader leaves to the next. */
  readonly checkpoint: Checkpoint;

  /** @internal Only the election creates it. */
  constructor(term: Term, fence: Fence, checkpoint: Checkpoint = OF_A_LOCK) {
    this.#term = term;
    this.term = term.term;
    this.id = term.ownership.holder;
    this.fence = fence;
    this.checkpoint = checkpoint;
  }

  /** @internal For the Lambda handlers. A user's stub of a leadership lacks it. */
  get internals(): Pick<Term, 'backUp' | 'noteFailure' | 'wasWatched' | 'resignedFirst'> {
    return this.#term;
  }

  /**
   * Aborts when the work must stop: `stepDownMs` before the lease ends, or as soon as the lease is lost, released or
   * handed over. Its `reason` is a `TenureError` with the code `LeadershipLost`. The getter checks the clock, so it is
   * accurate even right after the event loop was blocked.
   */
  get signal(): AbortSignal {
    return this.#term.signal;
  }

  /** The time left on the lease without another heartbeat, in ms. Once it is 0, it stays 0. */
  remainingMs(): number {
    return this.#term.remainingMs();
  }

  /**
   * Throws unless this leader holds its lease according to both the monotonic and the wall clock. The process can still
   * be paused right after the call, so only the {@link fence} makes writes safe.
   * @throws TenureError `LeadershipLost`, with the reason in `details.reason`
   * @example
   * leadership.assertHeld(); // best effort, before an effect that cannot be fenced
   */
  assertHeld(): void {
    if (this.#term.remainingMs() <= 0) throw this.#term.lostError('assertHeld() failed');
  }

  /**
   * Publishes a value, such as an address or a version, which observers see as `LeaderStatus.value`. The value is sent
   * at once, and again with each heartbeat until it is stored. Resolves when this value or a later one is stored.
   *
   * @param value any DynamoDB value of at most 400 bytes; it is copied. `undefined` removes the current value
   * @throws TenureError `BadOption` or `RecordTooLarge` if the value cannot be written; `RequestInvalid` if DynamoDB
   * rejects it (the leadership continues); `LeadershipLost` if the leadership ends first
   * @example
   * await leadership.proclaim({ address: '10.0.0.7:8080' });
   */
  proclaim(value: unknown): Promise<void> {
    return this.#term.proclaim(value);
  }

  /**
   * Removes the checkpoint, so that the work starts again from the beginning. In all else it is a `checkpoint.save()`.
   *
   * @param effects see {@link CheckpointEffects}
   * @throws as {@link Checkpoint.save}
   * @example
   * await leadership.resetCheckpoint({ documents, items: [{ Delete: total }] });
   */
  resetCheckpoint(effects?: CheckpointEffects): Promise<void> {
    return this.checkpoint.reset(effects);
  }

  /**
   * Releases the lease. Calling it declares that the work has stopped: the signal aborts, and the release is written as
   * soon as any heartbeat in flight has finished. This candidate then lets others acquire first for at least one lease.
   * A second call joins the first. To stop work that is still running, close the election or abort its signal instead.
   *
   * @param options.to reserves the lease for this candidate, for two heartbeats
   * @returns `released: true` if the release or a later term was seen in the record; `false` if the table was
   * unreachable until the lease expired, which delays the next leader by at most one lease. Either way, the term is
   * over for good
   * @throws TenureError `BadOption` if `to` is not a valid id
   * @example
   * const { released } = await leadership.resign({ to: 'worker-2' });
   */
  async resign(options: { to?: string | undefined } = {}): Promise<Released> {
    checkKeys('resign()', options, ['to']);
    const { to } = options;
    const { released } = await this.#term.resign(to === undefined ? undefined : checkId('to', to));
    return { released };
  }

  /** Resigns. Never throws. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#term.resign();
  }
}
