/** Which sequences of reads mark an election's leader as changing. */
import { expect, test } from 'vitest';
import { Flapping } from '../../../lib/console/flapping.js';
import type { LeaderStatus } from '../../../lib/index.js';

type Read = [atS: number, term: number, rest?: Partial<LeaderStatus>];
const every = (seconds: number, rest = {}) => Array.from({ length: 8 }, (_, n): Read => [n * seconds, n + 1, rest]);

test.each<[string, Read[], boolean]>([
  ['a new term every 3 s', every(3), true],
  [
    'terms that are too short to see',
    [
      [0, 1],
      [1, 60],
    ],
    true,
  ],
  ['a new term every 20 s', every(20), false],
  ['a leader that has stayed for a minute since', [...every(3), [81, 8]], false],
  [
    'many terms while the console was suspended',
    [
      [0, 1],
      [3_600, 60],
    ],
    false,
  ],
  ['runs of one host', every(3, { previous: 'ada' }), false],
  ['runs of one host, seen between them', every(3, { holder: undefined, previous: 'ada' }), false],
  [
    'two hosts, seen between their terms',
    every(3).map(([atS, term]): Read => [atS, term, { holder: undefined, previous: ['ada', 'ben'][term % 2] }]),
    true,
  ],
  ['relays', every(3, { previous: 'ada', reason: 'yielded' }), false],
  ['good runs of a function', every(3, { holder: undefined, previous: 'ada', successor: 'ada' }), false],
])('%s', (_, reads, isOn) => {
  const flapping = new Flapping();
  for (const [atS, term, rest] of reads)
    flapping.see({ term, holder: 'ada', previous: 'ben', reason: 'resigned', ...rest } as LeaderStatus, 1_000 * atS);
  expect(flapping.isOn).toBe(isOn);
});
