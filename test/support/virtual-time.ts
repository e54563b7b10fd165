/** A virtual clock for code that uses the global timers, `Date` and `performance`, such as the library's default clock. */
import { setImmediate } from 'node:timers/promises';
import { vi } from 'vitest';

/** A test that waits for something that never happens stops using the processor after this much virtual time. */
const LIMIT_MS = 4 * 3_600_000;

/**
 * Replaces the global clocks and timers. Whenever nothing is left to run, time jumps to the next timer, so a test awaits as it
 * would in real time. Real I/O would lose every race against such timers, and the tests of one file cannot run concurrently.
 *
 * @returns a function that restores the real clock
 */
export function startVirtualTime(): () => void {
  if (vi.isFakeTimers()) throw new Error('The virtual clock is already in use: do not run these tests concurrently.');
  vi.useFakeTimers({
    now: Date.UTC(2030, 0, 1),
    toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'],
  });
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => {
    const controller = new AbortController();
    setTimeout(
      () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
      ms,
    );
    return controller.signal;
  });
  let running = true;
  const advance = async () => {
    await setImmediate();
    while (running && performance.now() < LIMIT_MS) {
      vi.advanceTimersToNextTimer();
      await setImmediate();
    }
  };
  void advance();
  return () => {
    running = false;
    timeout.mockRestore();
    vi.useRealTimers();
  };
}
