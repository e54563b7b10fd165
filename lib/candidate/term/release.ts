/**
 * Releases a lease: to any candidate, to a named successor, or directly to a challenger.
 *
 * The lease is released only after the work has ended. If the work outlasts `drainMs`, the lease expires instead. A
 * leader that stopped because its heartbeats failed sends no more, and releases with the reason `expired`.
 *
 * A leader finds a challenge in the reply to its next heartbeat. If it yields, it stops its work, then hands over in
 * one write. If the challenger is not campaigning or has withdrawn, the leader releases instead, reserving the lease
 * for `challenger.to` if set.
 */

import { sleep } from '../../base/clock.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { backoffMs } from '../../base/retry.js';
import type { HolderOutcome } from '../../lease/outcome.js';
import type { Challenger } from '../../lease/record.js';
import type { Context } from '../context.js';
import type { TermWrites } from './term-writes.js';

/**
 * How long a leader leaves a hand-over to the challenger that has its proof. If the leader's write comes first, the
 * challenger's is refused and costs an extra request.
 */
const HEAD_START_MS = 25;

/** Why and how a term is released. */
export interface ReleaseRequest {
  readonly reason: 'resigned' | 'yielded' | 'closed';
  /** Reserve the lease for this candidate. */
  readonly to?: string | undefined;
  /** Hand over to this challenger, if it is campaigning. */
  readonly challenger?: Challenger | undefined;
  /** Stop and release when the next heartbeat is due, which is when standbys poll. */
  readonly timed?: boolean;
  /** Stop at once, and give the standbys notice if the work is still stopping when they poll. */
  readonly noticeIfSlow?: boolean;
  /** Lowers the election's `drainMs` for this stop. */
  readonly drainMs?: number | undefined;
  /** No heartbeat succeeded in time, so record the reason `expired`. */
  readonly expired?: boolean;
  /** Record that this term has failed, which standbys cannot otherwise tell from a shutdown. */
  readonly hasFailed?: boolean;
  /** Leave the lease paused. */
  readonly paused?: boolean;
  /** The work is complete, so this candidate may acquire again at once. */
  readonly skipsHoldOff?: boolean;
}

/** The result of resigning. */
export interface Released {
  /** `false` if the release was not confirmed before the lease expired. */
  readonly released: boolean;
}

/** {@link Released}, with the outcome of the release's write. There is none if the term had already ended. */
export interface ReleaseResult extends Released {
  readonly outcome?: HolderOutcome | undefined;
}

/**
 * Tells the next candidate about the release before it is written, which saves a round trip.
 * @returns whether a proof was sent, with which that candidate can acquire before the release has landed
 */
function wakeNext(
  { datagrams, standbys, election }: Context,
  writes: TermWrites,
  { to, challenger, expired, paused }: ReleaseRequest,
): boolean {
  if (paused) return false;
  const recipient = challenger?.stands ? challenger : undefined;
  const successor = recipient?.id ?? to ?? challenger?.to;
  const next = standbys.listening.find(({ id }) => successor === undefined || id === successor);
  if (next === undefined) return false;
  const proof = expired ? undefined : writes.proof; // only the leader's own write records an expiry
  datagrams?.send({ election, ...writes.nextRelease(recipient), proof }, [next.wakeAt]);
  return proof !== undefined;
}

/**
 * Releases or hands over, retrying until the write is confirmed or the lease has expired.
 * @param quit read before each try, because an operator may correct a challenge or a successor may be named
 * @param until the end of the lease, in monotonic ms
 * @param ended stops the retries; set when this process turns out to be a clone
 */
export async function releaseLease(
  context: Context,
  writes: TermWrites,
  quit: () => ReleaseRequest,
  until: number,
  ended: ReadonlyLatch,
): Promise<HolderOutcome> {
  const { clock, timings, view, random } = context;
  let { challenger } = quit();
  if (wakeNext(context, writes, quit()) && challenger?.stands) {
    await sleep(clock, Math.min(HEAD_START_MS, (until - clock.now().mono) / 2), ended);
    if (ended.isSet) return { is: 'unclear' };
  }
  for (let tries = 1; ; tries += 1) {
    const limits = { limitMs: until - clock.now().mono, until: ended };
    const yields = quit().reason === 'yielded';
    const requested = yields ? challenger : undefined;
    const recipient = requested?.stands ? requested : undefined;
    const vacated = recipient === undefined ? requested : undefined;
    const successor = quit().to ?? vacated?.to;
    const expired = quit().expired === true;
    const answers = vacated?.attempt;
    const { hasFailed, paused } = quit();
    const ending = { successor, expired, hasFailed, answers, paused };
    const { outcome, record } = await writes.release(limits, recipient, ending);
    if (record !== undefined) {
      view.see(record);
      challenger = record.challenger; // a stronger or corrected challenge takes precedence
    }
    if (outcome.is !== 'unclear' || clock.now().mono >= until || ended.isSet) return outcome;
    if (record === undefined || !yields || challenger?.attempt === requested?.attempt) {
      const pauseMs = backoffMs(tries, timings.renewMs, random.unit());
      await sleep(clock, Math.min(pauseMs, until - clock.now().mono), ended);
      if (ended.isSet) return outcome;
    }
  }
}

/**
 * Whether the release starts a hold-off. A close or a hand-over does not. A reservation for oneself overrides the
 * hold-off in `planTakeover`.
 */
export function startsHoldOff(quit: ReleaseRequest | undefined): boolean {
  if (quit === undefined || quit.reason === 'closed' || quit.skipsHoldOff) return false;
  return quit.reason === 'resigned' || !quit.challenger?.stands;
}
