/** The requests that a gateway sends to the table for another, and their answers. */
import * as z from 'zod/mini';
import { isThrottled } from '../../../dynamo/failure.js';
import type { SlotRange } from '../../../log/store.js';
import type { CellEffects } from '../context.js';

/** The slots of one answer, in characters, beyond the first. A frame has room for these even at three bytes each. */
const MAX_RANGE_CHARS = 500_000;

const count = z.number().check(z.int(), z.gte(0));
export const SLOT = z.object({ slot: count, by: z.string(), body: z.unknown(), bytes: z.optional(count) });

const TABLE_REQUEST = z.discriminatedUnion('do', [
  z.object({ do: z.literal('put'), slot: SLOT }),
  z.object({ do: z.literal('readOn'), slot: count, max: count, eventual: z.boolean() }),
  z.object({ do: z.literal('pointer') }),
]);

/** `relay` numbers the request, and its answer repeats that number as `relayed`. */
export const RELAY_REQUEST = z.object({ relay: count, request: TABLE_REQUEST });
export const RELAY_ANSWER = z.object({
  relayed: count,
  ok: z.boolean(),
  value: z.optional(z.unknown()),
  /** The error, if the table has throttled the request. */
  throttled: z.optional(z.object({ name: z.string(), message: z.string() })),
});

export type TableRequest = z.infer<typeof TABLE_REQUEST>;
export type RelayRequest = z.infer<typeof RELAY_REQUEST>;
export type RelayAnswer = z.infer<typeof RELAY_ANSWER>;
export type Outcome = Omit<RelayAnswer, 'relayed'>;

type Stores = Pick<CellEffects, 'log' | 'snapshots'>;

/** Every call starts a request of its own, so a read shows all that was written before it was asked for. */
export async function carryOut(stores: Stores, request: TableRequest): Promise<Outcome> {
  try {
    return { ok: true, value: await send(stores, request) };
  } catch (error) {
    if (isThrottled(error)) return { ok: false, throttled: { name: `${error.details.name}`, message: error.message } };
    // The other gateway tries the table itself, and this one meets the same error in its own requests.
    return { ok: false };
  }
}

function send({ log, snapshots }: Stores, request: TableRequest): Promise<unknown> {
  if (request.do === 'put') return log.put(request.slot);
  if (request.do === 'pointer') return snapshots.pointer();
  return log.readOn(request.slot, request.max, { eventual: request.eventual }).then(fitted);
}

function fitted(range: SlotRange): SlotRange {
  let chars = 0;
  for (const [n, slot] of range.slots.entries()) {
    if (n > 0) chars += JSON.stringify(slot).length;
    if (chars > MAX_RANGE_CHARS) return { slots: range.slots.slice(0, n), lapped: false, isEnd: false };
  }
  return range;
}
