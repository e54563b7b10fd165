/**
 * Ring arithmetic. In a ring of K items, slot n overwrites slot n - K and nothing is deleted. An item's slot number
 * only increases, so a delayed write can never win a slot that has already passed.
 */

/** A slot's zero-based position in the ring. Slot numbers start at 1. */
export const positionOf = (ring: number, slot: number): number => (slot - 1) % ring;

/** The slot that this one overwrites; undefined in the first lap. */
export const slotBefore = (ring: number, slot: number): number | undefined => (slot > ring ? slot - ring : undefined);

/** The state of an awaited slot. `lapped` means that a later lap has overwritten it. */
export type SlotState = 'there' | 'not yet' | 'lapped';

export function slotState(awaited: number, found: number | undefined): SlotState {
  if (found === undefined || found < awaited) return 'not yet';
  return found === awaited ? 'there' : 'lapped';
}

/**
 * Finds the newest slot by binary search: positions up to the newest belong to the current lap, and the rest to the
 * previous one. With concurrent appends, the result was the newest slot at some time during the search.
 *
 * @param slotAt reads the slot number at a position, strongly consistent
 * @returns 0 for an empty log
 */
export async function findNewest(
  ring: number,
  slotAt: (position: number) => Promise<number | undefined>,
): Promise<number> {
  const first = await slotAt(0);
  if (first === undefined) return 0;
  let newest = 0;
  let end = ring;
  while (end - newest > 1) {
    const middle = (newest + end) >> 1;
    const slot = await slotAt(middle);
    if (slot !== undefined && slot >= first + middle) newest = middle;
    else end = middle;
  }
  return first + newest;
}
