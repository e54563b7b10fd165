import { expect, test } from 'vitest';
import { TenureError } from '../../../../lib/base/errors.js';
import { cellInMemory } from '../../../../lib/cell/options.js';
import { carryOut } from '../../../../lib/cell/peers/relay-messages.js';
import type { SlotRange } from '../../../../lib/log/store.js';

test('a relayed read of many large slots fits into a frame, and does not claim to be the end of the log', async () => {
  const stores = cellInMemory();
  for (let slot = 1; slot <= 30; slot += 1) await stores.log.put({ slot, by: 'a', body: 'x'.repeat(200_000) });
  const { value } = await carryOut(stores, { do: 'readOn', slot: 1, max: 64, eventual: false });
  const { slots, ...rest } = value as SlotRange;
  expect(slots.map(({ slot }) => slot)).toEqual([1, 2, 3]);
  expect(rest).toEqual({ lapped: false, isEnd: false });
});

test('a gateway tells the one that it relays for that the table throttles', async () => {
  const stores = cellInMemory();
  const name = 'ThrottlingException';
  stores.log.put = () => Promise.reject(new TenureError('RequestFailed', 'Too fast.', { details: { name } }));
  const outcome = await carryOut(stores, { do: 'put', slot: { slot: 1, by: 'a', body: {} } });
  expect(outcome).toEqual({ ok: false, throttled: { name, message: 'Too fast.' } });
});
