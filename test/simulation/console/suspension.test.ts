import { expect, vi } from 'vitest';
import { realClock, sleep } from '../../../lib/base/clock.js';
import { WatchedElection } from '../../../lib/console/watched-election.js';
import { test } from '../../support/virtual-scene.js';

test.for([
  [0, true],
  [600_000, false],
])('a console that was suspended for %d ms times a hand-over: %s', async ([suspendedMs, isTimed], { scene }) => {
  const watched = new WatchedElection(scene.candidate().election, {});
  scene.afterwards(() => watched.close());
  const events = [];
  const first = await scene.candidate().lead();
  watched.start((event) => events.push(event));
  await sleep(realClock, 3_000);
  await first.resign();
  await sleep(realClock, 3_000);
  await scene.candidate({ leaseMs: 900_000 }).lead();
  vi.setSystemTime(Date.now() + suspendedMs);
  await sleep(realClock, 3_000);
  expect(events.find(({ is, term }) => is === 'term' && term === 2).passed !== undefined).toBe(isTimed);
});
