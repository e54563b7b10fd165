/** Raises the fence item to a new term before the term's work starts. */
import { sleep } from '../../base/clock.js';
import { TenureError } from '../../base/errors.js';
import { wasAbandoned } from '../../base/hedge.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { OCCUPIED_PAUSE_MS, wasOccupied } from '../../dynamo/occupied.js';
import type { FenceRecord } from '../../lease/record.js';
import type { Context } from '../context.js';
import { asTenureError, sendRequest } from '../request.js';
import type { Term } from '../term/term.js';

/** The first delay after a failure other than an occupied item. It doubles. */
const FIRST_PAUSE_MS = 25;

/**
 * - `raised`: this process has raised the fence to its term.
 * - `ahead`: the fence is at a later term, or at this term under another owner token.
 * - `cloned`: a clone of this process has raised it to this term.
 * - `given up`: the candidate stopped, the term ended, the failure is permanent, or one lease has passed.
 */
export type RaiseResult =
  | { readonly is: 'raised'; readonly fence: FenceRecord | undefined }
  | { readonly is: 'ahead'; readonly term: number }
  | { readonly is: 'cloned' }
  | { readonly is: 'given up'; readonly failure: TenureError | undefined };

export async function raiseTermFence(
  context: Context,
  { ownership, ended }: Pick<Term, 'ownership' | 'ended'>,
  stop: ReadonlyLatch,
): Promise<RaiseResult> {
  const { store, clock, timings, emitter, random } = context;
  const { term, attempt } = ownership;
  const until = clock.now().mono + timings.leaseMs;
  const nonces = new Set<string>();
  let failure: TenureError | undefined;
  for (let pause = FIRST_PAUSE_MS; !ended.isSet && !stop.isSet && clock.now().mono < until;) {
    const mark = random.id();
    nonces.add(mark);
    try {
      const { applied, record } = await sendRequest(
        context,
        'raise',
        (options) => store.raise({ term, attempt, mark }, options),
        { until: ended, isWanted: () => !stop.isSet },
      );
      if (applied) return { is: 'raised', fence: record };
      const found = record && interpretRefusal(record, ownership, nonces);
      if (found !== undefined) return found;
    } catch (cause) {
      if (wasAbandoned(cause)) break;
      failure = asTenureError(cause, `Raising the fence to term ${term}`);
      if (wasOccupied(failure)) {
        await sleep(clock, OCCUPIED_PAUSE_MS, stop, ended);
        continue;
      }
      emitter.emit('error', failure);
      if (failure.permanent) break;
    }
    await sleep(clock, pause, stop, ended);
    pause = Math.min(pause * 2, timings.renewMs);
  }
  if (!ended.isSet && !stop.isSet) {
    const why = failure?.permanent ? failure.message : 'one lease has passed.';
    const message = `The fence could not be raised to term ${term}, so the lease is released: ${why}`;
    emitter.emit('error', new TenureError('FenceBlocked', message, { cause: failure, details: { term } }));
  }
  return { is: 'given up', failure };
}

/** Interprets the fence that a refused write returned. */
function interpretRefusal(
  fence: FenceRecord,
  { term, attempt }: Term['ownership'],
  nonces: ReadonlySet<string>,
): RaiseResult {
  if (fence.term !== term || fence.attempt !== attempt) return { is: 'ahead', term: fence.term };
  // The fence is ours. The nonce tells an earlier try of this process from a clone's write.
  return fence.mark === undefined || nonces.has(fence.mark) ? { is: 'raised', fence } : { is: 'cloned' };
}
