/** Waits for conditions instead of fixed times, so that tests are fast normally and still pass on a slow machine. */
import { inspect } from 'node:util';

/** Uses the global timer, which the virtual clock replaces; `node:timers/promises` always waits in real time. */
export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

export interface UntilOptions {
  /** How long to wait before giving up. Default: 120,000. */
  readonly limitMs?: number;
  /** The interval between probes. Default: 20, growing to 100, because many probes are requests to an engine. */
  readonly everyMs?: number;
}

/**
 * Polls until the probe returns a truthy value, and returns it. A probe that throws is retried. On timeout, the error
 * names `what` and the last result or error.
 *
 * @example
 * const leader = await until('a leader', () => election.leader());
 */
export async function until<T>(
  what: string,
  probe: () => T | Promise<T>,
  { limitMs = 120_000, everyMs }: UntilOptions = {},
): Promise<NonNullable<T>> {
  const beganAt = performance.now();
  for (;;) {
    let seen: unknown;
    try {
      const value = await probe();
      if (value) return value;
      seen = value;
    } catch (error) {
      seen = error;
    }
    const waitedMs = performance.now() - beganAt;
    if (waitedMs >= limitMs) {
      throw new Error(`waited ${limitMs} ms for ${what}; last seen: ${inspect(seen, { depth: 4 })}`);
    }
    await sleep(everyMs ?? Math.min(100, Math.max(20, waitedMs / 20)));
  }
}
