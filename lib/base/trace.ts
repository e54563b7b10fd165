/** The trace that `NODE_DEBUG=tenure` prints on standard error: one line for each event. */

import { debuglog } from 'node:util';
import type { Clock } from './clock.js';
import { isTenureError, type TenureErrorCode } from './errors.js';
import { plainText } from './plain-text.js';

/** Writes one event to the trace, if that is enabled. */
export type Trace = (name: string, event: unknown) => void;

const debug = debuglog('tenure');

/** Only these fields are printed, at any depth, so that a new field cannot leak a secret or the user's data. */
const FIELDS = [
  ...['state', 'was', 'term', 'id', 'reason', 'holder', 'previous', 'successor', 'released', 'laterTerm'],
  ...['beat', 'latencyMs', 'leftMs', 'operation', 'outcome', 'challenger', 'yields', 'line', 'joined', 'left'],
  ...['periodAt', 'try', 'count', 'durationMs', 'nextAt', 'key', 'tries', 'retryAt'],
  ...['on', 'silent', 'members', 'member'],
];

/** The messages of other errors may quote a value, or what the user's code has thrown. */
const WITH_MESSAGE: readonly TenureErrorCode[] = ['LeadershipLost', 'MembershipLost', 'RequestFailed'];
const MAX_CHARS = 2_000;

/** @param subject the election, lock, cluster or pool, such as `election "billing"` */
export function traceOf(clock: Clock, subject: string): Trace {
  return (name, event) => {
    if (!debug.enabled) return;
    const line = `${new Date(clock.now().wall).toISOString()} ${subject}: ${name} ${describeEvent(event)}`;
    debug('%s', plainText(line, MAX_CHARS));
  };
}

function describeEvent(event: unknown): string {
  if (!isTenureError(event)) return JSON.stringify(event, FIELDS);
  return WITH_MESSAGE.includes(event.code) ? `${event.code}: ${event.message}` : event.code;
}
