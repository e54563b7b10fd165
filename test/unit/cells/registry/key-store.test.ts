import { expect, test } from 'vitest';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { KeyStore } from '../../../../lib/cells/registry/machine/key-store.js';
import { Waiters } from '../../../../lib/cells/registry/server/waiters.js';
import { manualClock } from '../../../support/manual-clock.js';

const wordsOf = (letters: string, length: number): string[] =>
  length === 0
    ? ['']
    : ['', ...[...letters].flatMap((first) => wordsOf(letters, length - 1).map((rest) => first + rest))];

test.each([1, 2, 3, 4, 5])(
  'a prefix with keys has the index of the last write or deletion under it (seed %i)',
  (seed) => {
    const random = new SeededRandom(seed);
    const words = wordsOf('ab/', 3);
    const store = new KeyStore();
    /** A model with a tombstone for every key. */
    const changedAt = new Map<string, number>();
    for (let index = 1; index <= 400; index += 1) {
      const key = words[Math.floor(random.between(1, words.length))]!;
      if (store.get(key)) store.delete(key, index);
      else if (random.unit() > 0.4) continue;
      else store.set({ key, value: '', flags: '0', lockIndex: 0, createIndex: index, modifyIndex: index });
      changedAt.set(key, index);
      const expected = words.map((prefix) => {
        const under = [...changedAt].filter(([one]) => one.startsWith(prefix));
        return under.some(([one]) => store.get(one)) ? Math.max(...under.map(([, at]) => at)) : undefined;
      });
      expect(words.map((prefix) => store.indexOf(prefix))).toEqual(expected);
    }
    for (const { key } of [...store.list('')]) store.delete(key, 401);
    expect([store.deletions.size, store.weight]).toEqual([0, 0]);
  },
);

test('the index of a prefix stays exact in a tree of several levels (seed 1)', () => {
  const random = new SeededRandom(1);
  const words = wordsOf('abc', 7);
  const prefixes = wordsOf('abc', 2);
  const store = new KeyStore();
  const changedAt = new Map(prefixes.map((prefix) => [prefix, 0]));
  for (let index = 1; index <= 8_000; index += 1) {
    const key = random.pick(words);
    if (store.get(key) && random.withProbability(0.7)) store.delete(key, index);
    else store.set({ key, value: '', flags: '0', lockIndex: 0, createIndex: index, modifyIndex: index });
    for (const prefix of prefixes) if (key.startsWith(prefix)) changedAt.set(prefix, index);
    if (index > 1_000 && index % 10 === 0)
      expect(prefixes.map((prefix) => store.indexOf(prefix))).toEqual([...changedAt.values()]);
  }
  expect(store.entries.height).toBeGreaterThan(1);
});

test('a change of a key wakes the queries of exactly its prefixes, also at the end of the alphabet', () => {
  const words = wordsOf('a\ufffe\uffff', 3);
  for (const key of words.slice(1)) {
    const waiters = new Waiters(manualClock().clock);
    const woken: string[] = [];
    for (const prefix of words) waiters.add({ prefix }, () => woken.push(prefix));
    waiters.notify([`key:${key}`, 'keys']);
    expect(woken.sort()).toEqual(words.filter((prefix) => key.startsWith(prefix)).sort());
    expect(waiters.size).toBe(words.length - woken.length);
  }
});

test('many queries are woken in time slices, so that heartbeats run in between', async () => {
  const { clock, pass } = manualClock();
  const waiters = new Waiters(clock);
  let woken = 0;
  for (let n = 0; n < 250; n += 1) waiters.add({ topics: ['nodes', 'checks'] }, () => woken++);
  waiters.notify(['checks', 'nodes']);
  expect(woken).toBe(100);
  await pass(0);
  await pass(0);
  expect([woken, waiters.size]).toEqual([250, 0]);
});
