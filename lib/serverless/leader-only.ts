/** Wraps a Lambda handler so that it runs only in the leader. */

import { isTenureError } from '../base/errors.js';
import { badOption, warnOfUnknownKeys } from '../base/option-checks.js';
import type { Election } from '../election/election.js';
import type { LeaderStatus } from '../election/leader-status.js';
import type { Leadership } from '../election/term/leadership.js';
import { EVENT_SOURCE, LEADERSHIP_EVENTS } from '../names/leadership-events.js';
import { SCHEDULED_RESERVED_MS } from '../names/limits.js';
import { failIfLeaderless, type LambdaContext, shutdownSignal, untilShutdown } from './lambda.js';

/** The handler that {@link leaderOnly} calls in the leader. */
export type LeaderHandler<E, R> = (event: E, leadership: Leadership, context: LambdaContext) => R | Promise<R>;

/**
 * Creates a Lambda handler that does its work only in the leader. If several functions, Regions or overlapping
 * invocations receive the same trigger, one does the work and the others return at once. The candidate holds the lease
 * during the invocation, and the lease then stays reserved for it for 150 s (two and a half ticks). The same candidate
 * therefore runs next time, and another takes over if it does not.
 *
 * The handler receives the leadership. Its `signal` aborts when the lease is lost, and shortly before the invocation
 * times out (10 s, or a quarter of the time). Fence all writes with `leadership.fence`, so that a frozen invocation
 * does no harm when it resumes. If the handler throws, the lease is released and the invocation fails.
 *
 * @param election campaigns at each invocation. Give it a stable id, such as the Region
 * @param handler receives the event, the leadership and the Lambda context
 * @param options.otherwise computes the result of an invocation that does not lead, including one that overlaps with
 * another in the same process. Default: the result is `undefined`
 * @throws TenureError `BadOption` for invalid arguments. An invocation rejects with the handler's error, or with
 * TenureError `RequestFailed` (or `AccessDenied`, and so on) if failed requests left no leader
 * @example
 * const election = Election.fromEnvironment({ id: process.env.AWS_REGION });
 * export const handler = leaderOnly(election, async (event, leadership) => {
 *   for (const invoice of await dueInvoices(event)) {
 *     if (leadership.signal.aborted) return;
 *     await documents.send(new UpdateCommand(leadership.fence.stamp(charge(invoice))));
 *   }
 * });
 */
export function leaderOnly<E, R, O = undefined>(
  election: Election,
  handler: LeaderHandler<E, R>,
  options: { otherwise?: ((status: LeaderStatus, event: E) => O) | undefined } = {},
): (event: E, context: LambdaContext) => Promise<R | O> {
  if (typeof election?.tryRun !== 'function') throw badOption('The election of leaderOnly()', 'an Election', election);
  if (typeof handler !== 'function') throw badOption('The handler of leaderOnly()', 'a function', handler);
  warnOfUnknownKeys('leaderOnly()', options, ['otherwise']);
  const { otherwise } = options;
  if (otherwise !== undefined && typeof otherwise !== 'function')
    throw badOption('`otherwise`', 'a function', otherwise);
  return async (event, context) => {
    const notLeading = async () => otherwise?.(await election.leader(), event) as O;
    // If the function subscribes to the event bus, its own resignations would otherwise invoke it in a loop.
    if (isResignation(event, election.name)) return notLeading();
    const end = shutdownSignal(context);
    let outcome: { readonly result: R } | { readonly failure: unknown } | undefined;
    try {
      const attempt = await election.tryRun(
        async (leadership) => {
          try {
            outcome = { result: await handler(event, leadership, context) };
          } catch (failure) {
            outcome = { failure };
          }
        },
        { ...untilShutdown(end.signal), successor: election.id, reservedMs: SCHEDULED_RESERVED_MS },
      );
      failIfLeaderless(attempt);
      if (!attempt.led) return otherwise?.(attempt.office, event) as O;
    } catch (error) {
      if (isTenureError(error, 'Busy')) return await notLeading(); // another invocation in this process is running
      throw error;
    } finally {
      end.cancel();
    }
    if (outcome === undefined)
      throw new Error('The work did not stop when its signal aborted, and the invocation is out of time.');
    if ('failure' in outcome) throw outcome.failure;
    return outcome.result;
  };
}

function isResignation(event: unknown, election: string): boolean {
  const { source, 'detail-type': type, detail } = (event ?? {}) as Record<string, unknown>;
  const theirs = (detail as { election?: unknown } | undefined)?.election;
  return source === EVENT_SOURCE && type === LEADERSHIP_EVENTS.resigned && theirs === election;
}
