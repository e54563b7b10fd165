/** The rows of the locks' scoreboard with callers of the lease API. Callers without a kind use the library. */
import { describe } from 'vitest';
import { longPolls, shortRequests } from '../../support/simulation/lock-scoreboard/http.js';
import { library } from '../../support/simulation/lock-scoreboard/library.js';
import {
  arrivals,
  background,
  crashBefore,
  once,
  repeat,
  rival,
  waiterThat,
  workers,
} from '../../support/simulation/lock-scoreboard/loads.js';
import { scoreboard } from '../../support/simulation/lock-scoreboard/rows.js';

describe('short requests', () => {
  scoreboard([
    [
      'short requests: a lone user',
      20,
      [workers(1, { holdMs: 10, gapMs: 170 }, shortRequests())],
      { waitMs: 50, perSecond: 3.7, writes: 5.3 },
    ],
    [
      'short requests: a distant rival of a worker with short gaps',
      60,
      [background(1, { holdMs: 20, gapMs: 80 }), rival(shortRequests(70))],
      { waitMs: 5_000, perSecond: 6.6, writes: 4.3 },
    ],
    [
      'short requests: a rival of three workers',
      150,
      [background(3, { holdMs: 400, gapMs: 500 }), rival(shortRequests())],
      { waitMs: 5_000, perSecond: 1.9, writes: 4.5 },
    ],
    [
      'short requests: a busy worker and a slow rival in the library',
      60,
      [background(1, { holdMs: 100 }, shortRequests()), rival(library({ latencyMs: 70 }))],
      { waitMs: 5_000, perSecond: 5.4, writes: 5.3 },
    ],
    [
      'short requests: 20 processes without a pause',
      40,
      [workers(20, { holdMs: 50 }, shortRequests())],
      { waitMs: 5_000, perSecond: 8.1, writes: 6.5 },
    ],
    [
      'short requests: six new processes a second',
      60,
      [arrivals(6, { holdMs: 100, timeoutMs: 10_000 }, shortRequests())],
      { waitMs: 5_000, perSecond: 5, writes: 5.8 },
    ],
    [
      'short requests: the next call after a waiter has given up',
      20,
      [repeat(waiterThat('gives up', shortRequests()), once({ holdMs: 10 }))],
      { waitMs: 20, perSecond: 0.35, writes: 5.8 },
    ],
    [
      'short requests: the next call after a waiter has died',
      20,
      [repeat(waiterThat('dies', shortRequests()), once({ holdMs: 10 }, shortRequests()))],
      { waitMs: 1_100, perSecond: 0.31, writes: 5.3 },
    ],
  ]);
});

describe('long polls', () => {
  scoreboard([
    [
      'long polls: a lone user',
      20,
      [workers(1, { holdMs: 10, gapMs: 170 }, longPolls())],
      { waitMs: 50, perSecond: 3.7, writes: 5.3 },
    ],
    [
      'long polls: a distant rival of a worker with short gaps',
      60,
      [background(1, { holdMs: 20, gapMs: 80 }), rival(longPolls(70))],
      { waitMs: 5_000, perSecond: 6.5, writes: 4.3 },
    ],
    [
      'long polls: a rival of three workers',
      150,
      [background(3, { holdMs: 400, gapMs: 500 }), rival(longPolls())],
      { waitMs: 5_000, perSecond: 2, writes: 4.6 },
    ],
    [
      'long polls: a busy worker and a slow rival in the library',
      60,
      [background(1, { holdMs: 100 }, longPolls()), rival(library({ latencyMs: 70 }))],
      { waitMs: 5_000, perSecond: 4.7, writes: 5.3 },
    ],
    [
      'long polls: 20 processes without a pause',
      40,
      [workers(20, { holdMs: 50 }, longPolls())],
      { waitMs: 5_000, perSecond: 8.7, writes: 6.3 },
    ],
    [
      'long polls: six new processes a second',
      60,
      [arrivals(6, { holdMs: 100, timeoutMs: 10_000 }, longPolls())],
      { waitMs: 5_000, perSecond: 5.1, writes: 5.6 },
    ],
    [
      'long polls: the next call after a waiter has given up',
      20,
      [repeat(waiterThat('gives up', longPolls()), once({ holdMs: 10 }))],
      { waitMs: 20, perSecond: 0.35, writes: 5.8 },
    ],
  ]);
});

describe('all three kinds', () => {
  scoreboard([
    [
      '6 busy workers of each',
      40,
      [library(), shortRequests(), longPolls()].map((kind) => workers(6, { holdMs: 50 }, kind)),
      { waitMs: 5_000, perSecond: 9.3, writes: 5.9 },
    ],
    [
      'a waiter of each after the holder has crashed',
      40,
      [repeat(crashBefore(library(), shortRequests(), longPolls()))],
      { waitMs: 11_500, perSecond: 0.29, writes: 4.7 },
    ],
  ]);
});

describe('a round of 32 s, which is longer than a long poll', () => {
  scoreboard([
    [
      '1 with short requests, 7 in the library',
      200,
      [workers(1, { holdMs: 4_000 }, shortRequests()), workers(7, { holdMs: 4_000 })],
      { waitMs: 35_000, perSecond: 0.21, writes: 7.8 },
    ],
    [
      '7 with short requests, 1 in the library',
      120,
      [workers(7, { holdMs: 4_000 }, shortRequests()), workers(1, { holdMs: 4_000 })],
      { waitMs: 35_000, perSecond: 0.21, writes: 8.6 },
    ],
    [
      '1 with long polls, 7 in the library',
      300,
      [workers(1, { holdMs: 4_000 }, longPolls()), workers(7, { holdMs: 4_000 })],
      { waitMs: 65_000, perSecond: 0.21, writes: 8.8 },
    ],
    [
      '7 with long polls, 1 in the library',
      600,
      [workers(7, { holdMs: 4_000 }, longPolls()), workers(1, { holdMs: 4_000 })],
      { waitMs: 45_000, longPollMs: 200_000, perSecond: 0.21, writes: 8.7 },
    ],
    [
      '4 with long polls, 4 with short requests',
      300,
      [workers(4, { holdMs: 4_000 }, longPolls()), workers(4, { holdMs: 4_000 }, shortRequests())],
      { waitMs: 65_000, longPollMs: 200_000, perSecond: 0.21, writes: 8.7 },
    ],
    [
      '8 with long polls',
      600,
      [workers(8, { holdMs: 4_000 }, longPolls())],
      { waitMs: 200_000, perSecond: 0.21, writes: 8.7 },
    ],
  ]);
});

scoreboard([
  [
    'requests that wait for 1 s, without the headers, beside 8 busy workers',
    300,
    [workers(8, { holdMs: 500, isScored: false }), workers(1, { holdMs: 10, gapMs: 2_500 }, longPolls(10, 1_000))],
    { waitMs: 15_000, perSecond: 1.6, writes: 7.4 },
  ],
]);
