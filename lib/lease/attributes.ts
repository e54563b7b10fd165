/**
 * The attributes of the items (section 2): name, type and bounds, said once. The parser below reads by this table, and
 * the condition of every write is made from it (`expression.ts`): what the one refuses, the other refuses, but for
 * fractions, which no condition can see.
 */

import type { Item } from '../dynamo/item.js';
import { type Attributes, type Bounds, flag, may, must, parse, text, time, whole } from '../dynamo/schema.js';
import type { Place } from './key.js';
import {
  type Challenger,
  type FenceRecord,
  FORMAT,
  type LeaseRecord,
  MAX_ID_BYTES,
  MAX_READ_VALUE_BYTES,
  MAX_WHY_BYTES,
} from './record.js';

export const any: Bounds = { type: 'any', most: MAX_READ_VALUE_BYTES };
const rank = whole(Number.MIN_SAFE_INTEGER);
const id = text(1, MAX_ID_BYTES);
/** An attempt or a mark: a client of the lease API draws up to 64 letters. */
const drawn = text(1, 128);
/** How an office changed. Later versions may have other words. */
const word = text(1, 32);

const CHALLENGER: Attributes = {
  id: must(id),
  attempt: must(drawn),
  rank: must(rank),
  why: may(text(0, MAX_WHY_BYTES)),
  stands: must(flag),
  to: may(id),
};

export const RECORD: Attributes = {
  format: must(whole(1, FORMAT)),
  term: must(whole(1)),
  beat: must(whole(0)),
  holder: may(id),
  attempt: must(drawn),
  mark: may(drawn),
  // No upper bound: an absurd lease counts for MAX_LEASE_MS, and stops no election.
  leaseMs: must(whole(1)),
  renewMs: must(whole(1)),
  priority: must(rank),
  acquiredAt: must(time),
  renewedAt: must(time),
  vacatedAt: may(time),
  value: may(any),
  previous: may(id),
  reason: may(word),
  dead: may(flag),
  successor: may(id),
  challenger: may({ type: 'M', of: CHALLENGER }),
  transition: may(word),
};

export const FENCE: Attributes = { term: must(whole(1)), attempt: must(drawn), mark: may(drawn) };

/** What messages call a lease. */
export type Titled = Pick<Place, 'title'>;

/**
 * Reads a record from its item.
 * @throws TenureError `NewerFormat` or `MalformedRecord`, with the item in `details.item`
 */
export function parseRecord(place: Titled, item: Item): LeaseRecord {
  const { format, ...record } = parse(`record of ${place.title}`, RECORD, item);
  const { challenger } = record as { challenger?: Challenger };
  if (challenger !== undefined) record.challenger = { ...challenger, why: challenger.why ?? '' };
  return record as unknown as LeaseRecord;
}

/**
 * Reads the fence from its item.
 * @throws TenureError `MalformedRecord`, with the item in `details.item`
 */
export function parseFence(place: Titled, item: Item): FenceRecord {
  return parse(`fence of ${place.title}`, FENCE, item) as unknown as FenceRecord;
}
