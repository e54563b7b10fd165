/** Concurrent calls of `Configuration.set()` in one process. */
import { expect, test } from 'vitest';
import { Configuration } from '../../../lib/recipes/index.js';
import { RecipeSimulation } from '../../support/simulation/recipes/simulation.js';

function scene() {
  const sim = new RecipeSimulation(1);
  const { effects } = sim.start();
  const sent: string[] = [];
  const client = { send: (command) => sent.push(command.constructor.name) && effects.client.send(command) };
  const open = () => new Configuration({ name: 'limits', tableName: 'in-memory' }, { ...effects, client } as never);
  return { sim, sent, setAll: () => Promise.allSettled(Array.from({ length: 100 }, (_, n) => open().set(n))) };
}

test('a hundred calls send one write each, in their order', async () => {
  const { sim, sent, setAll } = scene();
  const ends = await sim.answer(setAll());
  expect(ends.map(({ value }) => value.current)).toEqual(ends.map((_, n) => ({ value: n, version: n + 1 })));
  expect(sent.length).toBe(101);
});

test('in an outage they fail together, and later calls succeed', async () => {
  const { sim, setAll } = scene();
  sim.outage = true;
  expect((await sim.answer(setAll())).every(({ status }) => status === 'rejected')).toBe(true);
  expect(sim.world.now).toBeLessThan(3_000);
  sim.outage = false;
  expect((await sim.answer(setAll())).every(({ value }) => value.applied)).toBe(true);
});
