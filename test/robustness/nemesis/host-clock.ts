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
      return { least: at, most: at };
    };
  }
  const { aheadMs } = clock;
  return () => {
    const at = uptimeNow();
    return { least: at - aheadMs.most, most: at + HUNDREDTH_MS - aheadMs.least };
  };
}

/**
 * Measures the offset of `/proc/uptime` from the monotonic clock, which depends on how long the host has been
 * suspended. Each sample narrows the interval.
 */
export function measureAhead(): Between {
  let [least, most] = [Number.NEGATIVE_INFINITY, Number.POSITIVE_INFINITY];
  for (let n = 0; n < SAMPLES; n += 1) {
    const before = hostMs();
    const at = uptimeNow();
    const after = hostMs();
    least = Math.max(least, at - after);
    most = Math.min(most, at + HUNDREDTH_MS - before);
  }
  return { least, most };
}
