/** Waits for a condition instead of for a time: tests are quick when all is well, and patient when the machine is slow. */
import { inspect } from 'node:util';

/** Uses the global timer, which the virtual clock replaces; `node:timers/promises` always waits in real time. */
export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

export interface UntilOptions {
  /** How long to wait before giving up. Default: 120,000. */
  readonly limitMs?: number;
  /** How long to wait between two probes. Default: 20, and in a long wait up to 100: many a probe is a request to an engine. */
  readonly everyMs?: number;
}

/**
 * Probes until the answer is truthy, and returns it. An answer that never comes fails with an error that names `what`
 * and the last thing seen; a probe that throws is asked again, its error being the last thing seen.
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
