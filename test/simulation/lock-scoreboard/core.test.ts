/**
 * Who gets a lock, and when? Judge a change by all rows of this folder.
 * A row has its name, its duration in seconds, its loads and its bounds. A busy worker never pauses by itself.
 */
import { describe } from 'vitest';
import { library } from '../../support/simulation/lock-scoreboard/library.js';
import {
  arrivals,
  background,
  crashBefore,
  once,
  pause,
  repeat,
  rival,
  times,
  waiterThat,
  workers,
} from '../../support/simulation/lock-scoreboard/loads.js';
import { scoreboard } from '../../support/simulation/lock-scoreboard/rows.js';

const triesOnce = library({ triesOnce: true });
const oneOfTwo = library({ permits: 2 });
const reader = library({ side: 'readLock' });
const writer = library({ side: 'writeLock' });

describe('no caller starves', () => {
  scoreboard([
    [
      'a lone user, five times a second',
      20,
      [workers(1, { holdMs: 10, gapMs: 170 })],
      { waitMs: 20, perSecond: 4.3, writes: 4 },
    ],
    [
      'a rival whose requests take 70 ms',
      100,
      [background(1, { holdMs: 20, gapMs: 80 }), rival(library({ latencyMs: 70 }))],
      { waitMs: 5_000, perSecond: 6.9, writes: 4.3 },
    ],
    [
      'beside two workers that each hold it 44 % of the time',
      300,
      [background(2, { holdMs: 400, gapMs: 500 }), rival()],
      { waitMs: 5_000, perSecond: 1.8, writes: 4.3 },
    ],
    ['20 processes without a pause', 60, [workers(20, { holdMs: 50 })], { waitMs: 5_000, perSecond: 12, writes: 5.1 }],
    [
      'six new processes a second',
      100,
      [arrivals(6, { holdMs: 100, timeoutMs: 10_000 })],
      { waitMs: 5_000, perSecond: 5.1, writes: 4.6 },
    ],
  ]);
});

describe('the next call', () => {
  scoreboard([
    [
      'after a waiter has died',
      40,
      [repeat(waiterThat('dies'), once({ holdMs: 10 }))],
      { waitMs: 1_100, perSecond: 0.29, writes: 5.4 },
    ],
    [
      '2 s after a waiter has died',
      40,
      [repeat(waiterThat('dies'), pause(2_000), once({ holdMs: 10 }))],
      { waitMs: 20, perSecond: 0.24, writes: 5.4 },
    ],
    [
      'of tryAcquire() after a waiter has died',
      40,
      [repeat(waiterThat('dies'), once({ holdMs: 10 }, triesOnce))],
      { waitMs: 20, perSecond: 0.35, writes: 5.3 },
    ],
    [
      'after a waiter has given up',
      40,
      [repeat(waiterThat('gives up'), once({ holdMs: 10 }))],
      { waitMs: 20, perSecond: 0.35, writes: 5.8 },
    ],
    [
      'after the holder has crashed',
      120,
      [repeat(crashBefore(library(), library(), library()))],
      { waitMs: 11_500, perSecond: 0.27, writes: 4.4 },
    ],
  ]);
});

describe('a semaphore', () => {
  scoreboard([
    [
      '8 busy workers with 3 permits',
      60,
      [workers(8, { holdMs: 300 }, library({ permits: 3 }))],
      { waitMs: 4_500, perSecond: 7.8, writes: 4.5 },
    ],
    [
      'a rival of a stuck and a busy worker, with 2 permits',
      100,
      [background(1, { holdMs: 1_000_000 }, oneOfTwo), background(1, { holdMs: 200 }, oneOfTwo), rival(oneOfTwo)],
      { waitMs: 3_000, perSecond: 3.3, writes: 4.3 },
    ],
  ]);
});

describe('a read-write lock', () => {
  scoreboard([
    [
      '4 readers beside a busy writer',
      100,
      [background(1, { holdMs: 200 }, writer), times(4, rival(reader))],
      { waitMs: 3_500, perSecond: 3.7, writes: 3.8 },
    ],
    [
      'a reader beside 2 busy writers',
      100,
      [background(2, { holdMs: 200 }, writer), rival(reader)],
      { waitMs: 4_000, perSecond: 3.6, writes: 4.2 },
    ],
    [
      'a writer beside 3 busy readers',
      60,
      [background(3, { holdMs: 300 }, reader), rival(writer)],
      { waitMs: 1_000, perSecond: 7, writes: 2.2 },
    ],
    [
      'a slow reader beside a writer with short gaps',
      100,
      [background(1, { holdMs: 20, gapMs: 80 }, writer), rival(library({ side: 'readLock', latencyMs: 70 }))],
      { waitMs: 5_000, perSecond: 5.6, writes: 4.3 },
    ],
  ]);
});

describe('a MultiMutex, which can wait for a turn at each key', () => {
  scoreboard([
    [
      'a slow rival of a worker with short gaps on each key',
      60,
      [
        background(1, { holdMs: 20, gapMs: 80 }),
        background(1, { holdMs: 20, gapMs: 80 }, library({ keys: ['b'] })),
        rival(library({ keys: ['a', 'b'], latencyMs: 70 })),
      ],
      { waitMs: 7_000, perSecond: 12, writes: 4.3 },
    ],
    [
      '6 busy workers on the same two keys',
      60,
      [workers(6, { holdMs: 200 }, library({ keys: ['a', 'b'] }))],
      { waitMs: 5_000, perSecond: 3.6, writes: 9 },
    ],
    [
      '6 busy workers on overlapping pairs of keys',
      60,
      ['ab', 'bc', 'ca'].map((pair) => workers(2, { holdMs: 200 }, library({ keys: [...pair] }))),
      { waitMs: 12_000, perSecond: 3.2, writes: 8.8 },
    ],
  ]);
});
