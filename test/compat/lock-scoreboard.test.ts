/** The rows of the locks' scoreboard in which some processes run release 0.8. */
import { describe } from 'vitest';
import { library } from '../support/simulation/lock-scoreboard/library.js';
import {
  background,
  inOrder,
  type Load,
  once,
  pause,
  rival,
  waiterThat,
  workers,
} from '../support/simulation/lock-scoreboard/loads.js';
import { scoreboard } from '../support/simulation/lock-scoreboard/rows.js';
import { buildRelease, load } from './builds.js';
import { commitOf } from './release-table.js';

const release = await load(await buildRelease(commitOf('0.8')), 'tenure/recipes');
const old = library({ release });
const oldReader = library({ release, side: 'readLock' });

/** As in a rolling deployment, the earlier release has held the lock before. */
const afterUpgrade = (next: Load, first = old): Load => inOrder(once({ holdMs: 10, isScored: false }, first), next);

describe('callers of 0.8, which wait unseen', () => {
  scoreboard([
    [
      'a rival of a busy worker',
      100,
      [afterUpgrade(background(1, { holdMs: 200 })), rival(old)],
      { waitMs: 3_000, perSecond: 3.2, writes: 4.2 },
    ],
    [
      'a rival that has never held the lock',
      60,
      [background(1, { holdMs: 200 }), rival(old)],
      { waitMs: 3_000, perSecond: 3.2, writes: 4.2 },
    ],
    [
      '2 busy workers beside 2 new ones',
      100,
      [afterUpgrade(background(2, { holdMs: 200 })), workers(2, { holdMs: 200 }, old)],
      { waitMs: 30_000, perSecond: 3.7, writes: 4.4 },
    ],
    [
      'a reader beside a busy writer',
      60,
      [afterUpgrade(background(1, { holdMs: 200 }, library({ side: 'writeLock' })), oldReader), rival(oldReader)],
      { waitMs: 3_000, perSecond: 3.1, writes: 4.1 },
    ],
  ]);
});

describe('new callers', () => {
  scoreboard([
    [
      'a rival of a busy worker of 0.8',
      100,
      [background(1, { holdMs: 200 }, old), rival()],
      { waitMs: 3_000, perSecond: 3.2, writes: 4.3 },
    ],
    [
      'a lone user, an hour after the upgrade',
      3_620,
      [afterUpgrade(inOrder(pause(3_600_000), workers(1, { holdMs: 50 })))],
      { waitMs: 800, perSecond: 0.051, writes: 4.2 },
    ],
  ]);
});

describe("a dead waiter's hint, which 0.8 does not remove", () => {
  scoreboard([
    [
      'a rival of a worker of 0.8 without a pause',
      60,
      [inOrder(waiterThat('dies'), background(1, { holdMs: 200 }, old), rival())],
      { waitMs: 3_000, perSecond: 3.1, writes: 4.2 },
    ],
    [
      'a rival of two workers of 0.8 whose gaps are shorter than a turn',
      60,
      [inOrder(waiterThat('dies'), background(2, { holdMs: 50, gapMs: 500 }, old), rival())],
      { waitMs: 2_000, perSecond: 3.2, writes: 4.3 },
    ],
  ]);
});
