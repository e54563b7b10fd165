/** Waiting for what others have to do first: by looking at the table again and again. */

import { sleep } from '../base/clock.js';
import { isTenureError, TenureError } from '../base/errors.js';
import type { Once } from '../base/latch.js';
import { backoffMs } from '../base/retry.js';
import { Waits } from '../lease/observed-age.js';
import { type LeaseRecord, versionKey } from '../lease/record.js';
import type { RecipeContext } from './context.js';

/** After so many failures in a row, a call that would not wait fails. */
const FAILURES_BORNE = 3;

/** How long one call waits, and why it has got nowhere so far. */
export class Waiting {
  /** The last failure, if requests fail now. */
  failure: TenureError | undefined;
  /** Goes on even where a failure does not pass by itself: its cause may be repaired. */
  keepsTrying = false;
  readonly #until: number;
  /** The first version that was seen of each lease when the patience was over. */
  readonly #seen = new Map<unknown, string>();

  /** @param patienceMs for how long it waits for processes that live */
  constructor(
    private readonly context: RecipeContext,
    readonly stop: Once,
    patienceMs = Number.POSITIVE_INFINITY,
  ) {
    this.#until = context.clock.now().mono + patienceMs;
  }

  /** What is left of its patience, in ms: 0 or less once that is over. */
  leftMs(): number {
    return this.#until - this.context.clock.now().mono;
  }

  /**
   * Whether to give up, because the processes that hold these leases live. One that looks dead is waited out, or a process that never
   * stays for a whole lease could never have what the dead one has left.
   *
   * @param held each lease with what it is for
   */
  isOver(held: readonly (readonly [unknown, LeaseRecord])[]): boolean {
    if (this.leftMs() > 0) return false;
    const { wall } = this.context.clock.now();
    const live = held.map(([what, record]) => {
      const version = versionKey(record);
      const first = this.#seen.get(what) ?? version;
      this.#seen.set(what, first);
      // A hint: two clocks are compared. If it is wrong, the next heartbeat tells.
      return Math.abs(wall - record.renewedAt) <= record.leaseMs || first !== version;
    });
    return live.every(Boolean);
  }

  /** What a call rejects with that was stopped: the reason for that, or the failure that has kept it from its end. */
  ended(what: string, reason: unknown): unknown {
    const { failure } = this;
    if (failure === undefined) return reason;
    const how = reason instanceof Error ? `${reason.name}: ${reason.message}` : String(reason);
    const message = `The waiting for ${what} has ended (${how}). The last failure: ${failure.message}`;
    return new TenureError(failure.code, message, { cause: failure, details: { ...failure.details, reason } });
  }
}

/**
 * Calls `look` until it returns something else than `wait` (look again after a while) or `again` (look again now).
 * @returns undefined if the waiting was stopped first
 * @throws what does not pass by itself; any failure of a caller that would not wait
 */
export async function lookUntil<T>(
  { clock, chance, timings, pollMs, onError }: RecipeContext,
  waiting: Waiting,
  look: (waits: Waits) => Promise<T | 'wait' | 'again'>,
): Promise<T | undefined> {
  const waits = new Waits(timings.drift);
  for (let failures = 0; !waiting.stop.isSet; ) {
    let pauseMs = 0;
    try {
      const found = await look(waits);
      failures = 0;
      if (found !== 'again') waiting.failure = undefined;
      if (found !== 'wait' && found !== 'again') return found;
      // Not all at the same time, nor all in step with the one that holds it.
      if (found === 'wait') pauseMs = pollMs * (0.5 + chance.unit() / 2);
    } catch (error) {
      if (!isTenureError(error) || (error.code !== 'RequestFailed' && !waiting.keepsTrying)) throw error;
      failures += 1;
      if (waiting.leftMs() <= 0 && failures >= FAILURES_BORNE) throw error;
      waiting.failure = error;
      onError(error);
      pauseMs = backoffMs(failures, timings.renewMs, chance.unit());
    }
    const leftMs = waiting.leftMs();
    await sleep(clock, leftMs > 0 ? Math.min(pauseMs, leftMs) : pauseMs, waiting.stop);
  }
  return undefined;
}
