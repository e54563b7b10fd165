/** A clock that only the test advances, so no lease or request times out on a slow machine. */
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
  /** Advances the clock in one step, fires the due timers, and lets their continuations run. */
  const pass = async (ms: number) => {
    now += ms;
    for (const timer of [...timers]) if (timer.due <= now && timers.delete(timer)) timer.run();
    await setImmediate();
  };
  return { clock, timers, pass };
}
