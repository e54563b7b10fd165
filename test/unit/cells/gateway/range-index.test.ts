import { randomInt } from 'node:crypto';
import { expect, test } from 'vitest';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { type Interval, RangeIndex } from '../../../../lib/cells/gateway/range-index.js';

test('it finds exactly the ranges that contain one of some keys, once each, while ranges come and go', () => {
  const seed = Number(process.env.TENURE_SEED ?? randomInt(1_000_000));
  const random = new SeededRandom(seed);
  const letters = () => Array.from({ length: random.pick([0, 1, 2, 3]) }, () => random.pick([...'\0ab\xff'])).join('');
  const text = () => random.pick(['', 'x'.repeat(255), 'x'.repeat(300)]) + letters();
  const [index, ranges] = [new RangeIndex<Interval>(), new Set<Interval>()];
  for (let step = 0; step < 2_000; step += 1) {
    const key = text();
    if (ranges.size < 50) {
      const range = { key, end: random.pick([`${key}\0`, '\u0100', text()]) };
      index.add(range);
      ranges.add(range);
    } else {
      const range = random.pick([...ranges]);
      index.delete(range);
      ranges.delete(range);
    }
    const found: Interval[] = [];
    const keys = [key, ...Array.from({ length: random.pick([0, 1, 5]) }, text)].sort();
    index.visit(keys, (range) => found.push(range));
    const expected = [...ranges].filter((range) => keys.some((one) => range.key <= one && one < range.end));
    expect(found.length === expected.length && expected.every((range) => found.includes(range)), `seed ${seed}`).toBe(
      true,
    );
  }
  for (const range of [...index]) index.delete(range);
  expect(index.isEmpty).toBe(true);
});
