/** The rows of the locks' scoreboard with other loads on a mutex. */
import { describe } from 'vitest';
import { library } from '../../support/simulation/lock-scoreboard/library.js';
import {
  arrivals,
  background,
  once,
  provisioned,
  rival,
  server,
  times,
  workers,
} from '../../support/simulation/lock-scoreboard/loads.js';
import { scoreboard } from '../../support/simulation/lock-scoreboard/rows.js';

const triesOnce = library({ triesOnce: true });

describe('a lone user', () => {
  scoreboard([
    ['twice a second', 20, [workers(1, { holdMs: 10, gapMs: 470 })], { waitMs: 20, perSecond: 1.7, writes: 4 }],
    ['without a pause', 20, [workers(1, { holdMs: 50 })], { waitMs: 800, perSecond: 9.1, writes: 4.2 }],
  ]);
});

describe('a rival', () => {
  scoreboard([
    [
      'of a busy worker',
      100,
      [background(1, { holdMs: 100 }), rival()],
      { waitMs: 3_000, perSecond: 5.6, writes: 4.2 },
    ],
    [
      'whose requests take 200 ms',
      100,
      [background(1, { holdMs: 20, gapMs: 200 }), rival(library({ latencyMs: 200 }))],
      { waitMs: 5_000, perSecond: 3.2, writes: 4.3 },
    ],
    [
      'of three workers that hold it for 400 ms',
      150,
      [background(3, { holdMs: 400, gapMs: 500 }), rival()],
      { waitMs: 4_000, perSecond: 1.9, writes: 4.4 },
    ],
    [
      'of two workers that hold it for 300 ms',
      150,
      [background(2, { holdMs: 300, gapMs: 500 }), rival()],
      { waitMs: 3_500, perSecond: 2.2, writes: 4.3 },
    ],
    [
      'of three workers that hold it for 300 ms',
      150,
      [background(3, { holdMs: 300, gapMs: 500 }), rival()],
      { waitMs: 3_500, perSecond: 2.3, writes: 4.4 },
    ],
    [
      'of a loop of tryAcquire()',
      60,
      [background(1, { holdMs: 100 }, triesOnce), rival()],
      { waitMs: 3_000, perSecond: 5.6, writes: 4.2 },
    ],
    [
      'with a pollMs of 5 s',
      150,
      [background(1, { holdMs: 900 }, library({ pollMs: 5_000 })), rival(library({ pollMs: 5_000 }))],
      { waitMs: 8_000, perSecond: 0.5, writes: 4.3 },
    ],
  ]);
});

describe('a rival that gets no turn', () => {
  scoreboard([
    [
      'because it tries once',
      120,
      [background(1, { holdMs: 200 }), rival(triesOnce)],
      { waitMs: 30, failed: 0.85, perSecond: 3.1, writes: 4.2 },
    ],
    [
      'because it waits for 1 s',
      120,
      [background(1, { holdMs: 200 }), rival(library(), 1_000)],
      { waitMs: 1_050, failed: 0.65, perSecond: 3.1, writes: 4.2 },
    ],
    [
      'because its requests take 600 ms',
      100,
      [background(1, { holdMs: 200 }), rival(library({ latencyMs: 600 }))],
      { waitMs: 12_000, failed: 0.9, perSecond: 2.5, writes: 4.4 },
    ],
  ]);
});

describe('many callers', () => {
  scoreboard([
    ['4 processes without a pause', 60, [workers(4, { holdMs: 50 })], { waitMs: 4_500, perSecond: 12, writes: 4.3 }],
    [
      '20 processes that hold it for 1 s',
      120,
      [workers(20, { holdMs: 1_000 })],
      { waitMs: 25_000, perSecond: 0.78, writes: 7.9 },
    ],
    [
      '4 processes that hold it for 20 s',
      600,
      [workers(4, { holdMs: 20_000 })],
      { waitMs: 63_000, perSecond: 0.044, writes: 12 },
    ],
    [
      '4 processes with clocks that are hours apart',
      100,
      [0, 1, 2, 3].map((hours) => workers(1, { holdMs: 200 }, library({ skewMs: hours * 3_600_000 }))),
      { waitMs: 4_500, perSecond: 3.7, writes: 4.5 },
    ],
    [
      '4 servers with ten calls a second in all',
      60,
      [times(4, server(2.5, { holdMs: 50 }))],
      { waitMs: 6_000, perSecond: 8.8, writes: 4.3 },
    ],
    [
      'a server whose queued calls time out keeps its place beside 4 busy workers',
      150,
      [workers(4, { holdMs: 1_000, isScored: false }), server(1, { holdMs: 10, timeoutMs: 3_000 })],
      { waitMs: 3_100, failed: 0.46, perSecond: 0.9, writes: 7.4 },
    ],
    [
      'such a server keeps its place for the later key of a MultiMutex',
      150,
      [
        workers(3, { holdMs: 400, isScored: false }, library({ keys: ['b'] })),
        server(1, { holdMs: 10, timeoutMs: 3_000 }, library({ keys: ['a', 'b'] })),
      ],
      { waitMs: 3_100, failed: 0.55, perSecond: 2, writes: 7.4 },
    ],
    [
      'such a server keeps its place for the other permits of a semaphore',
      120,
      [
        workers(5, { holdMs: 800, isScored: false }, library({ permits: 3 })),
        server(2, { holdMs: 50, timeoutMs: 5_000 }, library({ permits: 3 })),
      ],
      { waitMs: 5_100, failed: 0.01, perSecond: 3, writes: 7.4 },
    ],
    [
      'two new processes a second',
      120,
      [arrivals(2, { holdMs: 100, timeoutMs: 10_000 })],
      { waitMs: 3_000, perSecond: 1.9, writes: 4.3 },
    ],
    [
      'more new processes than it can serve',
      100,
      [arrivals(3, { holdMs: 500, timeoutMs: 3_000 })],
      { waitMs: 3_050, failed: 0.5, perSecond: 1.5, writes: 6 },
    ],
    ['100 processes at once', 30, [times(100, once({ holdMs: 50 }))], { waitMs: 10_000, perSecond: 2.9, writes: 6.6 }],
  ]);
});

describe('a table with five writes a second', () => {
  scoreboard([
    [
      '10 processes that hold it for 1 s',
      100,
      [provisioned(5), workers(10, { holdMs: 1_000 })],
      { waitMs: 40_000, perSecond: 0.76, writes: 6.1 },
    ],
    [
      '20 processes that hold it for 12 s',
      300,
      [provisioned(5), workers(20, { holdMs: 12_000 })],
      { waitMs: 260_000, perSecond: 0.073, writes: 10.8 },
    ],
  ]);
});
