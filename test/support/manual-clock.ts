/** A clock that stands still until the test moves it: no lease and no request runs out, however slow the machine is. */
import { setImmediate } from 'node:timers/promises';
import type { Clock } from '../../lib/base/clock.js';

export function manualClock() {
  const beganAt = Date.now();
  let now = 0;
  const timers = new Set<{ readonly due: number; readonly run: () => void }>();
  const clock: Clock = {
    now: () => ({ mono: now, wall: beganAt + now }),
    after(ms, run) {
      const timer = { due: now + ms, run };
      timers.add(timer);
      return () => timers.delete(timer);
    },
  };
  /** Moves the clock in one step, rings the timers that are due, and lets what waited for them run. */
  const pass = async (ms: number) => {
    now += ms;
    for (const timer of [...timers]) if (timer.due <= now && timers.delete(timer)) timer.run();
    await setImmediate();
  };
  return { clock, timers, pass };
}
