/** The polling loop that recipes use to wait for other processes. */

import { type Clock, sleep } from '../base/clock.js';
import { isTenureError, isTransient, TenureError } from '../base/errors.js';
import type { ReadonlyLatch } from '../base/latch.js';
import { backoffMs } from '../base/retry.js';
import { OutageWarning } from '../election/outage-warning.js';
import { type LeaseRecord, versionKey } from '../lease/record.js';
import type { LockContext, RecipeContext } from './context.js';
import { type Holder, holderOf } from './holders.js';
import { Line } from './line.js';
import type { LocalSemaphore } from './local-semaphore.js';
import { pollPauseMs } from './wait-plan.js';

/** After how many consecutive failures a call past its deadline rejects. */
const MAX_FAILURES = 3;

/** Lets one of the callers in a process poll at a time. */
class PollingTurn {
  #end: (() => void) | undefined;

  constructor(
    private readonly polling: LocalSemaphore,
    private readonly clock: Clock,
    private readonly waiter: Waiter,
  ) {}

  /** Waits until no other caller polls, or the wait ends. Returns whether it had to wait. */
  async take(): Promise<boolean> {
    const { polling, clock, waiter } = this;
    if (this.#end !== undefined || waiter.leftMs() <= 0) return false;
    const { isFree } = polling;
    this.#end = await polling.take(clock, waiter.stop, waiter.leftMs());
    return !isFree;
  }

  end(): void {
    this.#end?.();
  }
}

/** The deadline and failure state of one waiting call. */
export class Waiter {
  /** The last failure, while requests are failing. */
  failure: TenureError | undefined;
  /** Set by a step that has made its own retries past the deadline. */
  hasGivenUp?: boolean | undefined;
  /** Whether to retry permanent failures too, in case their cause is fixed. */
  keepsTrying = false;
  /** Whether to pause for a moment before the first read, so that processes that start together do not all write. */
  staggers?: boolean | undefined;
  /** When its last read of the permits began, in monotonic ms. */
  polledAt?: number | undefined;
  /** Whether that read found a permit for a rival too. */
  foundSpare?: boolean | undefined;
  /** Set by a poll to limit the pause after it. */
  nextPollMs?: number | undefined;
  readonly #until: number;
  /** The first version of each lease observed after the deadline. */
  readonly #seen = new Map<unknown, string>();
  /** Its turn to poll, if it shares the polling with other callers. */
  readonly turn?: PollingTurn;

  /**
   * @param timeoutMs how long to wait for live holders
   * @param shared shared with the other callers in this process that wait for the same thing
   */
  constructor(
    private readonly context: Pick<RecipeContext, 'clock'>,
    readonly stop: ReadonlyLatch,
    timeoutMs = Number.POSITIVE_INFINITY,
    readonly shared?: {
      readonly polling: LocalSemaphore;
      holders?: readonly Holder[] | undefined;
      line?: Line | undefined;
    },
  ) {
    this.#until = context.clock.now().mono + timeoutMs;
    if (shared !== undefined) this.turn = new PollingTurn(shared.polling, context.clock, this);
  }

  /** The ms until the deadline; zero or less once it has passed. */
  leftMs(): number {
    return this.#until - this.context.clock.now().mono;
  }

  /**
   * Whether to give up, because the deadline has passed and all holders are alive. A holder that appears dead is waited
   * out; otherwise a process that never waits for a whole lease could never take over from a crashed one.
   *
   * @param held each lease, with a key that identifies it
   */
  isOver(held: readonly (readonly [unknown, LeaseRecord])[]): boolean {
    if (this.leftMs() > 0) return false;
    const { wall } = this.context.clock.now();
    const live = held.map(([what, record]) => {
      const version = versionKey(record);
      const first = this.#seen.get(what) ?? version;
      this.#seen.set(what, first);
      // This compares two clocks, so it is only a hint. If it is wrong, the next heartbeat corrects it.
      return Math.abs(wall - record.renewedAt) <= record.leaseMs || first !== version;
    });
    return live.every(Boolean);
  }

  /** The rejection of a cancelled call: the abort reason, or the failure that kept the call from completing. */
  ended(what: string, reason: unknown): unknown {
    const { failure } = this;
    if (failure === undefined) return reason;
    const how = reason instanceof Error ? `${reason.name}: ${reason.message}` : String(reason);
    const message = `The wait for ${what} has ended (${how}). The last failure: ${failure.message}`;
    return new TenureError(failure.code, message, { cause: failure, details: { ...failure.details, reason } });
  }
}

/** The place of this process among the waiters. It outlasts a call that gives up, if another is queued behind that. */
export function lineOf({ clock, chance }: RecipeContext, { shared }: Waiter): Line {
  let drawn: string | undefined;
  const id = (): string => {
    drawn ??= chance.id();
    return drawn;
  };
  shared!.line ??= new Line(clock, { id });
  return shared!.line;
}

export const keepsWaiting = (waiting: Waiter): boolean => waiting.leftMs() > 0 && !waiting.stop.isSet;

/** Notes the leases that a poll found in the way. */
export function noteHolders({ shared }: Waiter, leases: readonly LeaseRecord[]): void {
  if (shared !== undefined) shared.holders = leases.map(holderOf);
}

/**
 * Calls `poll` until it returns something other than `wait` (poll after a delay) or `again` (poll immediately).
 * @returns undefined if the wait is cancelled first
 * @throws a permanent failure, or repeated transient failures past the deadline
 */
export async function pollUntil<T>(
  { clock, chance, timings, pollMs, onError, outageSubject }: LockContext,
  waiting: Waiter,
  poll: () => Promise<T | 'wait' | 'again'>,
): Promise<T | undefined> {
  const outage = new OutageWarning({ clock, outageSubject });
  for (let failures = 0; !waiting.stop.isSet; ) {
    let pauseMs = 0;
    waiting.nextPollMs = undefined;
    try {
      const found = await poll();
      failures = 0;
      if (!waiting.stop.isSet) outage.onSuccess();
      if (found !== 'again') waiting.failure = undefined;
      if (found !== 'wait' && found !== 'again') return found;
      if (found === 'wait' && !(await waiting.turn?.take())) {
        pauseMs = pollPauseMs(pollMs, chance.unit(), waiting.nextPollMs);
      }
    } catch (error) {
      if (!isTenureError(error) || (!isTransient(error) && !waiting.keepsTrying)) throw error;
      failures += 1;
      if (waiting.leftMs() <= 0 && (failures >= MAX_FAILURES || waiting.hasGivenUp)) throw error;
      waiting.failure = error;
      onError(error);
      outage.onFailure(error);
      pauseMs = backoffMs(failures, timings.renewMs, chance.unit());
    }
    const leftMs = waiting.leftMs();
    await sleep(clock, leftMs > 0 ? Math.min(pauseMs, leftMs) : pauseMs, waiting.stop);
  }
  return undefined;
}
