/**
 * Reads the host's clock in a candidate process. If its monotonic clock is faked, it reads `/proc/uptime`, which is
 * coarse but true.
 */
import { readFileSync } from 'node:fs';
import { hostMs } from '../../../lib/local/process/host-clock.js';
import type { Between, ClockTask } from './messages.js';

const HUNDREDTH_MS = 10;
const SAMPLES = 400;

const uptimeNow = () => Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]) * 1000;

/** Returns the most precise reader of the host's clock that this process has. */
export function hostClock(clock: ClockTask): () => Between {
  if (clock.by === 'hrtime') {
    return () => {
      const at = hostMs();
      return { min: at, max: at };
    };
  }
  const { aheadMs } = clock;
  return () => {
    const at = uptimeNow();
    return { min: at - aheadMs.max, max: at + HUNDREDTH_MS - aheadMs.min };
  };
}

/**
 * Measures the offset of `/proc/uptime` from the monotonic clock, which depends on how long the host has been
 * suspended. Each sample narrows the interval.
 */
export function measureAhead(): Between {
  let [min, max] = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];
  for (let n = 0; n < SAMPLES; n += 1) {
    const before = hostMs();
    const at = uptimeNow();
    const after = hostMs();
    min = Math.max(min, at - after);
    max = Math.min(max, at + HUNDREDTH_MS - before);
  }
  return { min, max };
}
