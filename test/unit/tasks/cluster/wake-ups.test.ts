/** Anyone can send a datagram, so a flood must not become a flood of reads. */
import { expect, test } from 'vitest';
import { anySet } from '../../../../lib/base/latch.js';
import { ClusterSimulation } from '../../../support/simulation/tasks/cluster/simulation.js';

function scene() {
  const sim = new ClusterSimulation(1);
  return { sim, wakeUps: sim.observer().cluster.context.wakeUps };
}

test('a flood wakes a loop twenty times at once, and then five times a second', async () => {
  const { sim, wakeUps } = scene();
  let rounds = 0;
  void (async () => {
    for (;;) rounds += await anySet(wakeUps.next).then(() => 1);
  })();
  for (let ms = 0; ms < 10_000; ms += 10) {
    wakeUps.wake();
    await sim.pass(10);
  }
  expect(rounds).toBe(20 + 50);
});

test('datagrams that arrive together count once, so the next one is not delayed', () => {
  const { wakeUps } = scene();
  const first = wakeUps.next;
  for (let n = 0; n < 100; n += 1) wakeUps.wake();
  const second = wakeUps.next;
  expect([first.isSet, second.isSet]).toEqual([true, false]);
  wakeUps.wake();
  expect(second.isSet).toBe(true);
});
