/** Waits until the record answers a call, or lets it start its work. */
import type { Term } from '../../candidate/term/term.js';
import type { LeaseRecord } from '../../lease/record.js';
import type { TermOwnership } from '../../lease/store.js';
import { isHeld } from '../permit.js';
import type { PollResult, Waiter } from '../waiting.js';
import type { Caller } from './caller.js';
import { type OnceItem, RETRY_FOR_MS } from './item.js';
import type { OnceRecord } from './store.js';

/** A waiter pauses for a quarter of its wait so far, from this up to `pollMs`. */
const MIN_POLL_MS = 50;

/**
 * Resolves with the term once the record shows its start, or with undefined if the wait ends first.
 * @param callers all calls of this process for the key. Each read is offered to them
 */
export function waitToStart(
  item: OnceItem,
  caller: Caller,
  callers: ReadonlySet<Caller>,
  waiting: Waiter,
): Promise<Term | undefined> {
  const { context, store, permit } = item;
  const since = context.clock.now().mono;
  return waiting.pollUntil(async (): Promise<PollResult<Term | undefined>> => {
    const askers = [...callers]; // a later caller must not get an older state than it would read itself
    const record = await store.read();
    const seen = permit.see(record?.lease);
    const isLive = isHeld(seen.record) && !seen.hasExpired;
    for (const asker of askers) asker.offer(record, !isLive && seen.record?.holder === undefined);
    if (waiting.stop.isSet) return { do: 'return', value: undefined };
    const wait = { do: 'wait', maxPauseMs: Math.max(MIN_POLL_MS, (context.clock.now().mono - since) / 4) } as const;
    if (isLive) {
      waiting.noteHolders([seen]);
      return wait;
    }
    if (record?.state === 'started' && !caller.isRepeatable) {
      // An expiry keeps the term, so a stalled runner can still store its result.
      return (await permit.expire(record.lease))?.holder === undefined ? { do: 'repeat' } : wait;
    }
    const term = await start(item, record, caller, waiting);
    return term === undefined ? wait : { do: 'return', value: term };
  });
}

/** Takes the lease, and so records the start. If the work must not start after all, the key is left as it was. */
async function start(
  item: OnceItem,
  seen: OnceRecord | undefined,
  caller: Caller,
  { stop }: Waiter,
): Promise<Term | undefined> {
  const { clock, random, onError } = item.context;
  const ownership = item.ownershipAfter(seen?.lease);
  const nonces: string[] = [];
  const sentAt = clock.now();
  const send = (): Promise<OnceRecord | undefined> => {
    const mark = random.id();
    nonces.push(mark);
    return item.store.start(item.newTermWrite(seen?.lease, ownership, mark), caller.input);
  };
  let term: Term | undefined;
  let mustUndo = true;
  try {
    const lease = (await item.retried(send, RETRY_FOR_MS, stop))?.lease;
    // A record with another nonce shows another's write, after which no try of this one can land.
    mustUndo = lease === undefined || nonces.includes(lease.mark!);
    if (!mustUndo || lease?.holder === undefined) return undefined;
    term = item.permit.termOf({ record: lease, sentAt, nonces, handedOver: false });
    if (!(await term.secured(stop)) || stop.isSet || !term.start(() => {})) return undefined;
    mustUndo = false;
    return term;
  } finally {
    // A recovery that does not start leaves the earlier try's outcome unknown.
    if (mustUndo && seen?.state === 'started') await term?.resign();
    else if (mustUndo) {
      term?.end('resigned', true);
      await undo(item, seen?.lease, ownership).catch(onError);
    }
  }
}

/** Frees the key, whether the start has landed or is still in flight. */
async function undo(item: OnceItem, seen: LeaseRecord | undefined, ownership: TermOwnership): Promise<void> {
  const record = await item.replace(seen, ownership, item.free(ownership));
  if (record?.state === 'started') await item.end(ownership, item.free(ownership));
}
