/** The place of an HTTP caller among a lock's waiters. Its wait can span requests, which can reach different servers. */
import { hash } from 'node:crypto';
import { Line, NAME_AFTER_MS } from '../../recipes/line.js';
import type { RequestOf } from './routes.js';
import type { ApiTable } from './table.js';

export type WaitHeaders = RequestOf<'LockWaitHeaders'>;

/** The pause after a hint's write has failed belongs to the server, because it must outlast short requests. */
const pauses = new WeakMap<ApiTable, { until: number }>();

/** A caller that says how long it has waited also promises another request, so its hint outlasts this one. */
export const asksAgain = (headers: WaitHeaders): boolean => headers['Tenure-Waited-Ms'] !== undefined;

/** A request that is too short to name its caller does not give way, or a client that repeats it would starve. */
export const joinsQueue = (headers: WaitHeaders, waitMs: number, isLastTry: boolean): boolean =>
  asksAgain(headers) || (waitMs > NAME_AFTER_MS && !isLastTry);

export function lineOfRequest(table: ApiTable, attempt: string, headers: WaitHeaders): Line {
  const pause = pauses.get(table) ?? { until: Number.NEGATIVE_INFINITY };
  pauses.set(table, pause);
  return new Line(table.clock, {
    id: () => hash('sha256', attempt, 'base64url').slice(0, 16), // the owner token is the caller's secret
    waitedMs: headers['Tenure-Waited-Ms'],
    // A caller that names no first term looks new at each request, and would never reach the front of a long line.
    // Such callers go first in every second term, so that they neither starve nor starve the others.
    rankAt: (term) => headers['Tenure-First-Term'] ?? (term % 2 === 0 ? 0 : undefined),
    pause,
  });
}
