/** Sending what may win the office: with its death notice, and with the words that it leaves its guardian (section 8). */
import type { CallOptions } from '../../base/call-options.js';
import type { LeaseRecord, Version } from '../../lease/record.js';
import type { AcquireWrite, Declaration, Reply, Tenancy } from '../../lease/store.js';
import type { Context } from '../context.js';
import { call } from '../request.js';
import { MARKS_NAMED } from '../term/term-writes.js';
import type { Bid, Challenge, Claim } from './claims.js';

/** What every such write carries. */
interface Claiming {
  readonly office: Tenancy;
  readonly mark: string;
  readonly declare: Declaration;
  readonly at: number;
}

/**
 * The electing write: one conditional update of the version that was just read, or the first record.
 * @param term the one to win
 * @param value what is proclaimed with it
 */
export function sendBid(
  context: Context,
  bid: Bid,
  seen: LeaseRecord | undefined,
  { term, value, freeAfter }: { term: number; value: unknown } & Pick<AcquireWrite, 'freeAfter'>,
): Promise<Reply> {
  const { store } = context;
  return seen === undefined
    ? send(context, 'create', bid, { term, beat: 0 }, value, (write, options) => store.create(write, options))
    : send(context, 'acquire', bid, { term, beat: 0 }, value, (write, options) =>
        store.acquire({ ...write, seen, freeAfter }, options),
      );
}

/** The first renewal of an office that is being handed over to this challenger, and was not read. */
export function renewUnread(context: Context, challenge: Challenge, value: unknown): Promise<Reply> {
  const version = { term: challenge.term + 1, beat: 1 };
  return send(context, 'renew', challenge, version, value, ({ mark, ...write }, options) =>
    context.store.renew({ ...write, beat: version.beat, marks: { known: [], next: mark }, unread: true }, options),
  );
}

/** @param version what the write leaves in the record */
function send(
  context: Context,
  operation: 'create' | 'acquire' | 'renew',
  claim: Claim,
  version: Version,
  value: unknown,
  write: (claiming: Claiming, options: CallOptions) => Promise<Reply>,
): Promise<Reply> {
  const { notices, guardian, id, priority, timings } = context;
  const office = { term: version.term, attempt: claim.attempt, holder: id };
  const declare = { leaseMs: timings.leaseMs, renewMs: timings.renewMs, priority, value };
  return call(context, operation, (options, sent) => {
    claim.stamp ??= sent; // sent again, it counts from the first sending
    const mark = notices.mail({ ...version, attempt: claim.attempt });
    const at = Math.round(sent.wall);
    claim.marks.push(mark);
    guardian?.keep({ office, marks: { known: claim.marks.slice(-MARKS_NAMED) }, at });
    return write({ office, mark, declare, at }, options);
  });
}
