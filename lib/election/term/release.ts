/** Releases a lease: to any candidate, to a named successor, or directly to a challenger. */

import { sleep } from '../../base/clock.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { backoffMs } from '../../base/retry.js';
import { attemptTimeoutMs } from '../../dynamo/client.js';
import type { HolderOutcome } from '../../lease/outcome.js';
import type { Challenger, Version } from '../../lease/record.js';
import type { Context } from '../context.js';
import type { TermWrites } from './term-writes.js';

/** Why and how a term is released. */
export interface ReleaseRequest {
  readonly reason: 'resigned' | 'yielded' | 'closed';
  /** Reserve the lease for this candidate. */
  readonly to?: string | undefined;
  /** Hand over to this challenger, if it is campaigning. */
  readonly challenger?: Challenger | undefined;
  /** Stop and release when the next heartbeat is due, which is when standbys poll. */
  readonly timed?: boolean;
  /** No heartbeat succeeded in time, so record the reason `expired`. */
  readonly expired?: boolean;
}

/** The result of resigning. */
export interface Released {
  /** `false` if the release was not confirmed before the lease expired. */
  readonly released: boolean;
}

/** Sends the new version to the next candidate while the release is still in flight, which saves a round trip. */
function wakeNext({ datagrams, standbys, election }: Context, version: Version, to: string | undefined): void {
  const next = standbys.listening.find(({ id }) => to === undefined || id === to);
  if (next !== undefined) datagrams.send({ election, ...version }, [next.wakeAt]);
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
  const { clock, timings, view, chance } = context;
  let { challenger } = quit();
  for (let tries = 1; ; tries += 1) {
    const limitMs = Math.min(attemptTimeoutMs(timings.requestTimeoutMs), until - clock.now().mono);
    const yields = quit().reason === 'yielded';
    const requested = yields ? challenger : undefined;
    const recipient = requested?.stands ? requested : undefined;
    const vacated = recipient === undefined ? requested : undefined;
    const successor = quit().to ?? vacated?.to;
    const expired = quit().expired === true;
    const released = writes.release(limitMs, recipient, { successor, expired, answers: vacated?.attempt });
    if (tries === 1) wakeNext(context, writes.released(recipient), recipient?.id ?? successor);
    const { outcome, record } = await released;
    if (record !== undefined) {
      view.see(record);
      challenger = record.challenger; // a stronger or corrected challenge takes precedence
    }
    if (outcome.is !== 'unclear' || clock.now().mono >= until || ended.isSet) return outcome;
    if (record === undefined || !yields || challenger?.attempt === requested?.attempt) {
      const pauseMs = backoffMs(tries, timings.renewMs, chance.unit());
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
  if (quit === undefined || quit.reason === 'closed') return false;
  return quit.reason === 'resigned' || !quit.challenger?.stands;
}
