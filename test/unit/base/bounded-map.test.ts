import { expect, test } from 'vitest';
import { BoundedMap } from '../../../lib/base/bounded-map.js';

test('a full map drops the entry that was set longest ago, even if it was just read', () => {
  const map = new BoundedMap<string, number>(2);
  map.set('a', 1).set('b', 2).set('a', 3);
  expect(map.get('b')).toBe(2);
  map.set('c', 4);
  expect(Object.fromEntries(map)).toEqual({ a: 3, c: 4 });
});
