/** The pace at which a tour's lines are printed in a terminal. */
import { beforeEach, expect, test } from 'vitest';
import { Pacer } from '../../../demo/terminal/pacer.js';
import { realClock, sleep } from '../../../lib/base/clock.js';
import { startVirtualTime } from '../../support/virtual-time.js';

beforeEach(startVirtualTime);

/** Ten words. */
const LINE = 'word '.repeat(10).trim();

/** The times at which three lines are printed, if `act` is called after 100 ms. */
async function timesOf(act: (pacer: Pacer) => void): Promise<number[]> {
  const startedAt = Date.now();
  const times: number[] = [];
  const pacer = new Pacer(realClock, () => times.push(Date.now() - startedAt));
  for (let count = 0; count < 3; count++) pacer.add(LINE);
  await sleep(realClock, 100);
  act(pacer);
  await pacer.printed;
  return times;
}

test('lines come at 150 to 350 words a minute', async () => {
  const [first, , third] = await timesOf(() => {});
  const wordsPerMinute = (20 * 60_000) / third!;
  expect(first).toBe(0);
  expect(wordsPerMinute).toBeGreaterThan(150);
  expect(wordsPerMinute).toBeLessThan(350);
});

test('skip() ends one pause, hurry() ends all, and stop() drops the rest', async () => {
  const [, pauseMs] = await timesOf(() => {});
  expect(await timesOf((pacer) => pacer.skip())).toEqual([0, 100, 100 + pauseMs!]);
  expect(await timesOf((pacer) => pacer.hurry())).toEqual([0, 100, 100]);
  expect(await timesOf((pacer) => pacer.stop())).toEqual([0]);
});
