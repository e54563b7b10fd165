/** `election.state` judges the lease by the clock, even if no timer has run. */
import { expect, test } from 'vitest';
import { TestWorld } from '../../../lib/testing/index.js';
import { untilAborted } from '../../support/scene.js';

test.each([
  [2_000, ['leading', 'standby']],
  [30_000, ['stepping down', 'leading']],
])('%i ms into a pause of the leader, the states are %j', async (pauseMs, states) => {
  const world = new TestWorld();
  const [ada, ben] = [world.candidate('ada'), world.candidate('ben')];
  void ada.election.run(untilAborted);
  await world.nextLeader();
  void ben.election.run(untilAborted);
  const lost: unknown[] = [];
  ada.election.on('lost', (event) => lost.push(event));
  ada.pause();
  await world.pass(pauseMs);
  expect([ada.election.state, ben.election.state]).toEqual(states);
  expect(lost, 'reading the state runs no listener').toEqual([]);
});
