/**
 * Places local times in a time zone, so that each happens once when the clocks change. Croner does that only for some
 * expressions, and drops a time in a gap that ends at midnight.
 */

const DAY_MS = 86_400_000;
/** No zone has set its clocks back by more. */
const MAX_REPEATED_MS = 3 * 3_600_000;

/** A series of times in epoch ms, on whole seconds. */
export interface Times {
  /** The latest time at or before `time`. */
  latestAt(time: number): number | undefined;
  /** The first time after `time`. */
  nextAfter(time: number): number | undefined;
}

/** @param locals the local times, written as if they were UTC */
export function inTimeZone(locals: Times, timeZone: string): Times {
  const offsetAt = offsetsOf(timeZone);

  /** The first instant at which the clocks show `local` or later. */
  const instantOf = (local: number): number => {
    const before = offsetAt(local - DAY_MS);
    const after = offsetAt(local + DAY_MS);
    if (before === after || offsetAt(local - before) === before) return local - before;
    if (offsetAt(local - after) === after) return local - after;
    // The clocks skip this time, so search for the change.
    let unchanged = local - after;
    let changed = local - before;
    while (changed - unchanged > 1) {
      const middle = Math.floor((unchanged + changed) / 2);
      if (offsetAt(middle) === before) unchanged = middle;
      else changed = middle;
    }
    return changed;
  };

  return {
    latestAt(time) {
      let local = locals.latestAt(time + Math.max(offsetAt(time), offsetAt(time - MAX_REPEATED_MS)));
      while (local !== undefined && instantOf(local) > time) local = locals.latestAt(local - 1);
      return local === undefined ? undefined : instantOf(local);
    },
    nextAfter(time) {
      let local = locals.nextAfter(time + offsetAt(time));
      while (local !== undefined && instantOf(local) <= time) local = locals.nextAfter(local);
      return local === undefined ? undefined : instantOf(local);
    },
  };
}

/** Returns a function that tells how far the zone is ahead of UTC at an instant, in ms. */
function offsetsOf(timeZone: string): (time: number) => number {
  const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  return (time) => {
    const [, sign, hours = 0, minutes = 0] = /GMT(\D)(\d+):(\d+)/.exec(format.format(time)) ?? [];
    return (sign === '+' ? 60_000 : -60_000) * (Number(hours) * 60 + Number(minutes));
  };
}
