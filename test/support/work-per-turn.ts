/** Counts work, not time, in each turn of the event loop, so a test of slicing gives the same result on any machine. */
import { onTestFinished } from 'vitest';
import { type Clock, realClock } from '../../lib/base/clock.js';

/**
 * @param unitsPerMs the work that {@link clock} takes for a millisecond. A scheduler on that clock does about four times
 *   as much in a turn.
 */
export function workPerTurn(unitsPerMs = 1_000) {
  let [total, inTurn, most] = [0, 0, 0];
  const endTurn = () => {
    inTurn = 0;
    ticker = setImmediate(endTurn).unref();
  };
  let ticker = setImmediate(endTurn).unref();
  onTestFinished(() => clearImmediate(ticker));

  const count = (units = 1): void => {
    total += units;
    inTurn += units;
    most = Math.max(most, inTurn);
  };
  /** Only counted work advances it. Its timers are real. */
  const clock: Clock = { now: () => ({ mono: total / unitsPerMs, wall: total / unitsPerMs }), after: realClock.after };
  return {
    clock,
    count,
    /** Counts each read of a property, such as the value of every key in a state. Returns the same object. */
    countReads<T extends object>(object: T, property: keyof T, units = 1): T {
      let value = object[property];
      return Object.defineProperty(object, property, {
        enumerable: true,
        configurable: true,
        get() {
          count(units);
          return value;
        },
        set(next) {
          value = next;
        },
      });
    },
    /** Runs `action` from a new turn on. Returns its result, all work that was counted meanwhile, and the most in one turn. */
    async measure<T>(action: () => T | Promise<T>): Promise<{ result: T; total: number; most: number }> {
      await new Promise(setImmediate);
      const before = total;
      [inTurn, most] = [0, 0];
      const result = await action();
      return { result, total: total - before, most };
    },
  };
}
