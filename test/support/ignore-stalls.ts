/** Runs a test file on the clock of `stall-free-clock.ts`. */
import { afterAll, beforeAll, inject } from 'vitest';
import { type StallFreeClock, startStallFreeClock } from './stall-free-clock.js';

/** Call it before the file's other hooks. */
export function ignoreStalls(): Pick<StallFreeClock, 'block'> {
  let clock: StallFreeClock;
  beforeAll(() => {
    const { main, dynoxide } = inject('engines');
    clock = startStallFreeClock([main.endpoint, dynoxide.endpoint ?? main.endpoint]);
  });
  afterAll(() => clock.stop());
  return { block: (ms) => clock.block(ms) };
}
