/** Several watches of one `Configuration`. */
import { expect, test } from 'vitest';
import { Configuration } from '../../../lib/recipes/index.js';
import { RecipeSimulation } from '../../support/simulation/recipes/simulation.js';

const POLL_MS = 500;
const MINUTE = 60_000;

function scene(count) {
  const sim = new RecipeSimulation(1);
  const { effects } = sim.start();
  let reads = 0;
  const send = (command) => {
    if (command.constructor.name === 'GetItemCommand') reads += 1;
    return effects.client.send(command);
  };
  const limits = new Configuration({ name: 'limits', tableName: 'in-memory' }, { ...effects, client: { send } });
  const watches = Array.from({ length: count }, () => {
    const watch = { stop: new AbortController(), values: [] };
    watch.ended = (async () => {
      for await (const { value } of limits.watch({ signal: watch.stop.signal })) watch.values.push(value);
    })();
    return watch;
  });
  const pass = (ms) => sim.world.runUntil(sim.world.now + ms, () => {});
  async function readsInAMinute() {
    await pass(5_000);
    reads = 0;
    await pass(MINUTE);
    return reads;
  }
  return { sim, limits, watches, pass, readsInAMinute };
}

test('a hundred watches poll as one, and each gets its own copy of every value', async () => {
  const { sim, limits, watches, readsInAMinute } = scene(100);
  for (const n of [1, 2]) {
    expect(await readsInAMinute()).toBeLessThanOrEqual(MINUTE / (POLL_MS / 2));
    await sim.answer(limits.set({ n }));
  }
  await readsInAMinute();
  for (const { values } of watches) expect(values).toEqual([{ n: 1 }, { n: 2 }]);
  expect(watches[0].values[1]).not.toBe(watches[1].values[1]);
});

test('the end of one watch does not end another, and the end of the last one ends the polls', async () => {
  const { sim, limits, watches, readsInAMinute } = scene(2);
  await readsInAMinute();
  watches[0].stop.abort();
  await sim.answer(watches[0].ended);
  await sim.answer(limits.set(1));
  await readsInAMinute();
  expect(watches.map(({ values }) => values)).toEqual([[], [1]]);
  watches[1].stop.abort();
  expect(await readsInAMinute()).toBe(0);
});

test('a new watch starts with the latest write, while the others are still between two polls', async () => {
  const { sim, limits, pass } = scene(1);
  for (const n of [1, 2, 3]) {
    await sim.answer(limits.set(n));
    expect((await sim.answer(limits.watch().next())).value.value).toBe(n);
    await pass(5_000);
  }
});
