/** The arithmetic of the ring, and the search for the newest slot, against a ring that is written out. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { findNewest, judgeFound, placeIn, slotBefore } from '../../../lib/log/ring.js';

/** What stands in each place after so many slots. */
function ringAfter(ring: number, slots: number): (number | undefined)[] {
  const places: (number | undefined)[] = Array.from({ length: ring });
  for (let slot = 1; slot <= slots; slot += 1) {
    expect(places[placeIn(ring, slot)]).toBe(slotBefore(ring, slot));
    places[placeIn(ring, slot)] = slot;
  }
  return places;
}

test('each slot is written over the one a lap before, and the newest is found from any state', async () => {
  await fc.assert(
    fc.asyncProperty(fc.integer({ min: 1, max: 40 }), fc.nat(200), async (ring, slots) => {
      const places = ringAfter(ring, slots);
      expect(await findNewest(ring, async (place) => places[place])).toBe(slots);
    }),
  );
});

test('the newest is found although slots are added meanwhile: one that was there, and none that came before the search', async () => {
  await fc.assert(
    fc.asyncProperty(fc.integer({ min: 2, max: 40 }), fc.nat(120), fc.nat(9), async (ring, slots, added) => {
      let last = slots;
      const found = await findNewest(ring, async (place) => {
        const slot = ringAfter(ring, last)[place];
        last += added;
        return slot;
      });
      expect(found).toBeLessThanOrEqual(last);
      expect(found).toBeGreaterThanOrEqual(slots);
    }),
  );
});

test('a search takes a read for each halving', async () => {
  const places = ringAfter(4096, 5000);
  let reads = 0;
  await findNewest(4096, async (place) => {
    reads += 1;
    return places[place];
  });
  expect(reads).toBe(13);
});

test.each([
  [7, undefined, 'not yet'],
  [7, 3, 'not yet'],
  [7, 7, 'there'],
  [7, 11, 'lapped'],
])('who waits for slot %s and finds %s: %s', (awaited, found, verdict) => {
  expect(judgeFound(awaited, found)).toBe(verdict);
});
