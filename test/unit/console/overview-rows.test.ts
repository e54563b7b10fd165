/** The overview's marks and counts for clusters and keys. */
import { expect, test } from 'vitest';
import { cardsOf } from '../../../lib/console/public/overview-rows.js';

function rowsOf(id: string, overview: object) {
  const cards = cardsOf({ scan: { value: 0 }, elections: [], clusters: [], cellTables: [], ...overview });
  return cards.find((card) => card.id === id).rows;
}

const POOL = { name: 'feed', activity: { workers: { live: 1, ready: 1 }, due: 0 } };

test.each([
  [3, 0, [], undefined, '3 live members'],
  [3, 1, [], 'silent', '2 live members'],
  [3, 3, [POOL], 'down', '0 live members'],
  [0, 0, [], 'down', '0 live members'],
  [0, 0, [POOL], undefined, '0 live members'],
])('a cluster of %i members, of which %i are silent (%#)', (all, silent, pools, status, text) => {
  const clusters = [{ name: 'shop', members: { value: { all, silent } }, pools: { value: pools } }];
  const [row] = rowsOf('pools', { clusters });
  expect([row.status, row.text]).toEqual([status, expect.stringContaining(text)]);
});

test('counts the unresolved keys that the list omits', () => {
  const omitted = { held: 0, keys: 35, unresolved: 30, malformed: 0 };
  const locks = { value: { held: 0, silent: 0, unknown: 200, malformed: 0, scan: 'complete', omitted, at: 0 } };
  expect(rowsOf('locks', { locks })).toMatchObject([{ counted: '230 unresolved keys' }]);
});

test.each([
  [true, 1, 'up', 'No lane is failing'],
  [true, 0, 'down', 'No worker owns its lanes'],
  [false, 0, 'up', 'No failed or dead tasks'],
])('a pool (shards: %s) with %i live workers is %s', (runsShards, live, status, text) => {
  const pool = { name: 'feed', runsShards, activity: { workers: { live, ready: live }, due: 0 } };
  const clusters = [{ name: 'shop', members: {}, pools: { value: [pool] } }];
  expect(rowsOf('pools', { clusters })[1]).toMatchObject({ status, text });
});
