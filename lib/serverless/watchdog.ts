/**
 * The watchdog (section 8): a death notice that comes out of its queue says that a version's lease is over. The record
 * shows by its seal whether it is still at the version that the notice was mailed for, and the queue's own two times show
 * whether the time has really passed.
 */
import * as z from 'zod/mini';
import { type Clock, sleep } from '../base/clock.js';
import { show } from '../base/errors.js';
import { type ExpiryTimer, sealOf } from '../election/timers/expiry-timer.js';
import type { LeaseStore } from '../lease/store.js';
import { waitMs } from '../lease/timing.js';
import { MAX_WATCHDOG_WAIT_MS } from '../names/limits.js';

/** Far above what any version of tenure writes. */
const MAX_KEY = 256;

const NOTICE = z.strictObject({
  election: z.string().check(z.regex(/^[A-Za-z0-9._-]{1,64}$/)),
  key: z.optional(z.string().check(z.minLength(1), z.maxLength(MAX_KEY))),
  // Of an older version of tenure, without a key. They could be anybody's, and are not looked at.
  term: z.optional(z.int().check(z.minimum(1))),
  beat: z.optional(z.int().check(z.minimum(0))),
  attempt: z.optional(z.string().check(z.maxLength(MAX_KEY))),
  marks: z.optional(z.array(z.string()).check(z.maxLength(64))),
});

/** The part of an SQS message that is read. */
export interface NoticeMessage {
  readonly messageId: string;
  readonly body: string;
  readonly attributes: { readonly SentTimestamp?: string; readonly ApproximateFirstReceiveTimestamp?: string };
}

/** A notice, and how long the queue held it by its own clock. */
export interface DueNotice {
  /** One without a key proves nothing. */
  readonly notice: Pick<ExpiryTimer, 'election'> & { readonly key?: string | undefined };
  readonly waitedMs: number;
}

const EXPECTED = 'expected a notice {election, key}';

/** Reads a message, or says what was expected and what came. */
export function parseNotice({ body, attributes }: NoticeMessage): DueNotice | { readonly malformed: string } {
  let value: unknown;
  try {
    value = JSON.parse(body);
  } catch {
    return { malformed: `${EXPECTED} as JSON, but got ${show(body)}` };
  }
  const { data, error } = NOTICE.safeParse(value);
  if (error !== undefined) {
    const [issue] = error.issues;
    const where = issue?.path.join('.') || 'the whole';
    return {
      malformed: `${EXPECTED}, but ${where} is wrong: ${show(issue?.message)}`,
    };
  }
  const sent = Number(attributes?.SentTimestamp);
  const received = Number(attributes?.ApproximateFirstReceiveTimestamp);
  const waitedMs = received - sent;
  const { election, key } = data;
  if (Number.isFinite(waitedMs)) return { notice: { election, key }, waitedMs };
  return { malformed: `expected the queue's two times with a notice, but got ${show(attributes)}` };
}

/**
 * The outcome of a notice. `void`: it proves nothing, the record is not at the version that it was mailed for, or nobody
 * holds the office. `early`: the time has not passed, and the rest is too long to wait for. `renewed`: a heartbeat came while the watchdog waited.
 */
export type NoticeOutcome = 'void' | 'early' | 'expired' | 'renewed';

/**
 * Judges one notice by the record, and expires its lease if that has run out.
 *
 * @param drift the part of a lease by which clocks may err; the same as the candidates'
 * @throws TenureError `RequestFailed` if another try may help; `MalformedRecord`, `NewerFormat`, `TableMissing`
 */
export async function heed(
  { notice, waitedMs }: DueNotice,
  { store, clock, drift }: { store: Pick<LeaseStore, 'read' | 'expire'>; clock: Clock; drift: number },
): Promise<NoticeOutcome> {
  const { key } = notice;
  if (key === undefined) return 'void';
  const seen = await store.read();
  if (seen?.holder === undefined || seen.mark !== sealOf(key, seen)) return 'void';
  // A version's lease counts from before its notice was sent, so the time in the queue is part of the lease.
  const missingMs = waitMs(seen.leaseMs, drift) - waitedMs;
  if (missingMs > MAX_WATCHDOG_WAIT_MS) return 'early';
  if (missingMs > 0) await sleep(clock, missingMs * (1 + drift));
  const { applied, record } = await store.expire({ seen, at: Math.round(clock.now().wall) });
  // Refused, and expired all the same: the request came twice, or another expiry of that version was quicker.
  const isDone = record?.term === seen.term && record.holder === undefined && record.reason === 'expired';
  return applied || isDone ? 'expired' : 'renewed';
}
