/** The schemas of the lease record and the fence, used both to parse them and in the conditions of their writes. */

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
/** An owner token or a write nonce. Clients of the lease API choose up to 64 characters. */
const drawn = text(1, 128);
/** A reason or transition. Later versions may add new ones. */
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
  // No upper bound: readers cap a lease at MAX_LEASE_MS, so an absurd value cannot stall the election.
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

/** The name of a lease in messages. */
export type Titled = Pick<Place, 'title'>;

/**
 * Parses a lease record.
 * @throws TenureError `NewerFormat` or `MalformedRecord`, with the item in `details.item`
 */
export function parseRecord(place: Titled, item: Item): LeaseRecord {
  const { format, ...record } = parse(`record of ${place.title}`, RECORD, item);
  const { challenger } = record as { challenger?: Challenger };
  if (challenger !== undefined) record.challenger = { ...challenger, why: challenger.why ?? '' };
  return record as unknown as LeaseRecord;
}

/**
 * Parses a fence.
 * @throws TenureError `MalformedRecord`, with the item in `details.item`
 */
export function parseFence(place: Titled, item: Item): FenceRecord {
  return parse(`fence of ${place.title}`, FENCE, item) as unknown as FenceRecord;
}
