/** When a standby tries to acquire: each kind of release, stagger delay, hold-off, expiry, and unreliable clocks. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Instant } from '../../../lib/base/clock.js';
import { Claims } from '../../../lib/candidate/campaign/claims.js';
import { advance, idlePollMs, isStillDue, nextPoll, periodMs } from '../../../lib/candidate/watch/poll-schedule.js';
import {
  type Contender,
  isFree,
  planTakeover,
  predictRelease,
  trustedSince,
} from '../../../lib/candidate/watch/takeover-plan.js';
import type { LeaseRecord } from '../../../lib/lease/record.js';

const WALL = 1_800_000_000_000;
const at = (mono: number, wall = mono): Instant => ({ mono, wall: WALL + wall });
const me: Contender = { id: 'me', priority: 0, staggerMs: 250, position: undefined, drift: 0.01, holdOffUntil: 0 };
const held: LeaseRecord = {
  term: 4,
  beat: 7,
  holder: 'leader',
  attempt: 'x',
  leaseMs: 10_000,
  renewMs: 3_000,
  priority: 0,
  acquiredAt: WALL,
  renewedAt: WALL,
};
const vacant = (change: Partial<LeaseRecord>): LeaseRecord => ({
  ...held,
  holder: undefined,
  previous: 'leader',
  ...change,
});
const since = at(1_000);
/** Finds the earliest time at which `me` tries to acquire. */
const from = (record: LeaseRecord | undefined, changes: Partial<Contender> = {}): number => {
  const answer = planTakeover(record, since, since, { ...me, ...changes }, 0);
  if (answer.do === 'contend') return since.mono;
  const then = at(answer.until);
  expect(planTakeover(record, since, then, { ...me, ...changes }, 0).do, 'at the predicted time').toBe('contend');
  expect(planTakeover(record, since, at(answer.until - 1e-6), { ...me, ...changes }, 0).do, 'and not earlier').toBe(
    'wait',
  );
  return answer.until;
};

describe('when a candidate tries to acquire', () => {
  test('no record: at once', () => {
    expect(planTakeover(undefined, since, at(9_999), me, 0.5)).toEqual({ do: 'contend', delayMs: 25 });
  });

  test.each<[string, LeaseRecord, number]>([
    ['a held record: a whole lease with drift', held, 10_100],
    ["the record's own lease counts, not the reader's", { ...held, leaseMs: 500 }, 505],
    ["an infinite lease: capped at the protocol's maximum", { ...held, leaseMs: 31_536_000_000 }, 909_000],
    ['resigned: at once', vacant({ reason: 'resigned' }), 0],
    ['expired: at once', vacant({ reason: 'expired' }), 0],
    ['revoked as dead: at once', vacant({ reason: 'revoked', dead: true }), 0],
    ['revoked, not dead: the old holder may still be working', vacant({ reason: 'revoked' }), 10_100],
    ['revoked with `dead` false', vacant({ reason: 'revoked', dead: false }), 10_100],
    ['`dead` without a revoke has no effect', vacant({ reason: 'yielded', dead: true }), 10_100],
    ['yielded, but without a holder', vacant({ reason: 'yielded' }), 10_100],
    ['a reason from another release', vacant({ reason: 'abdicated' }), 10_100],
    ['no reason', vacant({}), 10_100],
    ['reserved for another: two heartbeats', vacant({ reason: 'resigned', successor: 'other' }), 6_000],
    ['... never longer than a lease', vacant({ reason: 'resigned', successor: 'other', renewMs: 90_000 }), 10_100],
    ['reserved, and not free', vacant({ reason: 'revoked', successor: 'other' }), 10_100],
    ['reserved for me: at once', vacant({ reason: 'resigned', successor: 'me' }), 0],
    ['reserved for me, and not free', vacant({ reason: 'revoked', successor: 'me' }), 10_100],
  ])('%s', (_, record, ms) => {
    expect(from(record) - since.mono).toBe(ms);
    expect(isFree(record)).toBe(
      ms === 0 || record.successor === 'other' ? record.reason !== 'revoked' || !!record.dead : false,
    );
  });

  test.each<[string, LeaseRecord | undefined, number, number, boolean]>([
    ['a later version of the same term', held, 4, 8, true],
    ['the version that was seen', held, 4, 7, false],
    ['of another term', held, 5, 8, false],
    ['the release was already seen', vacant({ reason: 'resigned' }), 4, 9, false],
    ['nothing was seen', undefined, 4, 8, false],
  ])('whether an announced release is plausible: %s', (_, record, term, beat, may) => {
    const named = predictRelease(record, { term, beat });
    expect(named && from(named)).toBe(may ? since.mono : undefined);
  });

  test('the hold-off delays acquiring a released lease, but not one that is reserved for us or has expired', () => {
    const holdOffUntil = 60_000;
    expect(from(vacant({ reason: 'resigned' }), { holdOffUntil })).toBe(60_000);
    expect(from(vacant({ reason: 'revoked' }), { holdOffUntil: 5_000 })).toBe(11_100);
    expect(from(vacant({ reason: 'resigned', successor: 'me' }), { holdOffUntil })).toBe(since.mono);
    expect(from(held, { holdOffUntil })).toBe(11_100);
  });

  test('nobody tries to acquire a lease that may still be held', async () => {
    const reason = fc.constantFrom(undefined, 'revoked', 'yielded', 'abdicated', 'resigned', 'expired');
    const arb = fc.record({
      reason,
      dead: fc.boolean(),
      holder: fc.constantFrom(undefined, 'leader', 'me'),
      successor: fc.constantFrom(undefined, 'me', 'other'),
      leaseMs: fc.integer({ min: 1, max: 2_000_000 }),
      renewMs: fc.integer({ min: 1, max: 2_000_000 }),
      waited: fc.integer({ min: 0, max: 2_000_000 }),
    });
    await fc.assert(
      fc.property(arb, ({ waited, ...change }) => {
        const record = { ...held, ...change };
        if (planTakeover(record, since, at(since.mono + waited), me, 0).do === 'wait') return;
        const { holder, reason, dead, leaseMs } = record;
        const hasStopped = reason === 'resigned' || reason === 'expired' || (reason === 'revoked' && dead);
        if (holder === undefined && hasStopped) return;
        // The whole lease, which the protocol caps at 15 minutes, and 1 % for drift.
        expect(waited).toBeGreaterThanOrEqual(Math.min(leaseMs, 900_000) * 1.01 - 1e-6);
      }),
      { numRuns: 2_000 },
    );
  });
});

describe('courtesy', () => {
  const staggerDelay = (record: LeaseRecord | undefined, changes: Partial<Contender> = {}, unit = 0) => {
    const answer = planTakeover(record, since, at(100_000), { ...me, ...changes }, unit);
    return answer.do === 'contend' ? answer.delayMs : Number.NaN;
  };

  test.each([
    [0, 0, 0],
    [1, 0, 250],
    [3, 1, 500],
    [5, 0, 1_250],
    [1_000_000, 0, 1_250],
    [0, 9, 0],
  ])('after a leader of priority %d, priority %d waits %d ms', (theirs, mine, ms) => {
    const record = vacant({ reason: 'resigned', priority: theirs });
    expect(staggerDelay(record, { priority: mine })).toBe(ms);
    expect(staggerDelay(held && { ...held, priority: theirs }, { priority: mine })).toBe(ms);
  });

  test('has up to 50 ms of jitter, except for the named successor', () => {
    expect(staggerDelay(vacant({ reason: 'expired' }), {}, 0.5)).toBe(25);
    expect(staggerDelay(vacant({ reason: 'resigned', successor: 'me', priority: 9 }), {}, 0.9)).toBe(0);
    expect(staggerDelay(held, { staggerMs: 0 }, 0.999)).toBeLessThan(50);
  });
});

describe('waiting for expiry', () => {
  test('continues while the clocks agree, and restarts if the monotonic clock ran ahead', () => {
    expect(trustedSince(held, since, at(9_000, 9_000), 0.01)).toBe(since);
    expect(trustedSince(held, since, at(9_000, 8_900), 0.01)).toBe(since);
    expect(trustedSince(held, since, at(9_000, 8_899), 0.01)).toEqual(at(9_000, 8_899));
    expect(trustedSince(held, since, at(9_000, 90_000), 0.01)).toBe(since);
  });
});

describe('the next poll', () => {
  const poll = (mono: number, change = {}) => ({ sent: at(mono), unchangedMono: undefined, reread: false, ...change });
  const seen = { ...held, renewedAt: WALL + 900 };
  const phase = advance(undefined, seen, poll(1_000));

  test('uses renewedAt for a first estimate, if it is consistent with the polls', () => {
    expect(phase.anchor).toBe(900);
    expect(nextPoll(phase, seen, 1_000, 0)).toEqual({ at: 3_900, reread: false });
    const ahead = { ...held, renewedAt: WALL + 99_000 };
    expect(advance(undefined, ahead, poll(1_000)).anchor).toBe(1_000);
    const ancient = { ...held, renewedAt: WALL - 3_600_000 };
    expect(advance(undefined, ancient, poll(1_000)).anchor).toBe(1_000);
  });

  test('is the next scheduled time in the future, however late the poller is', () => {
    expect(nextPoll(phase, seen, 3_900, 0).at).toBe(6_900);
    expect(nextPoll(phase, seen, 33_000, 0).at).toBe(33_900);
  });

  test('is repeated after 50, 100, 200 ... ms, but never past the next scheduled time', () => {
    const gaps: number[] = [];
    let sent = 3_900;
    for (let rereads = 1; ; rereads += 1) {
      const next = nextPoll(phase, seen, sent, rereads);
      gaps.push(next.at - sent);
      sent = next.at;
      if (!next.reread) break;
    }
    expect(gaps).toEqual([50, 100, 200, 400, 800, 1_450]);
    expect(sent).toBe(6_900);
  });

  test('moves earlier while it finds the heartbeat, and to the middle of the gap after it was too early', () => {
    const next = { ...held, beat: 8, renewedAt: WALL + 3_900 };
    const early = advance(phase, next, poll(3_960, { unchangedMono: 3_910, reread: true }));
    expect(early.anchor).toBe(3_935);
    const late = advance(phase, next, poll(3_950, { unchangedMono: 1_000 }));
    expect(late.anchor).toBe(3_900 - phase.stepMs);
  });

  test('a new leader has its own schedule', () => {
    const other = { ...held, term: 5, beat: 0, attempt: 'y', renewedAt: WALL + 5_000 };
    expect(advance(phase, other, poll(5_100)).steps).toEqual([]);
  });

  test('a stray heartbeat does not shift the schedule, and the scheduled one is still expected', () => {
    const second = { ...held, beat: 8, renewedAt: WALL + 3_900 };
    const usual = advance(phase, second, poll(3_910, { unchangedMono: 1_000 }));
    const proclaimed = { ...held, beat: 9, renewedAt: WALL + 5_900 };
    const place = nextPoll(usual, second, 3_910, 0).at;
    const stray = advance(usual, proclaimed, poll(place, { unchangedMono: 3_910 }));
    expect(stray.anchor).toBe(usual.anchor);
    expect(isStillDue(stray, 3_000, place)).toBe(true);
    expect(isStillDue(stray, 3_000, place - 100), 'nothing is expected before the scheduled time').toBe(false);
    const inTurn = { ...held, beat: 10, renewedAt: WALL + 6_900 };
    const back = advance(stray, inTurn, poll(place + 50, { unchangedMono: place }));
    expect(Math.abs(back.anchor - 6_900)).toBeLessThan(100);
    expect(isStillDue(back, 3_000, place + 50)).toBe(false);
  });

  test('follows a leader whose schedule has changed permanently', () => {
    let schedule = phase;
    for (const [index, landed] of [3_900, 6_900, 9_900, 14_400, 17_400, 20_400].entries()) {
      const next = { ...held, beat: 8 + index, renewedAt: WALL + landed };
      schedule = advance(schedule, next, poll(landed + 20, { unchangedMono: landed - 20, reread: true }));
    }
    expect(Math.abs(nextPoll(schedule, held, 20_420, 0).at - 23_400)).toBeLessThan(100);
  });

  test('a burst of proclamations is not taken for the schedule', () => {
    let schedule = phase;
    for (const [index, ms] of [2, 4, 7].entries()) {
      const next = { ...held, beat: 8 + index, renewedAt: WALL + 900 + ms };
      schedule = advance(schedule, next, poll(1_000 + 20 * ms));
      expect(nextPoll(schedule, next, 2_000, 1).at - 2_000).toBeGreaterThanOrEqual(50);
      expect(periodMs(schedule, next)).toBe(750);
    }
  });

  test('whatever a record declares, polls neither flood the table nor drop below two per lease', async () => {
    const arb = fc.record({ leaseMs: fc.integer({ min: 1, max: 1e12 }), renewMs: fc.integer({ min: 1, max: 1e12 }) });
    await fc.assert(
      fc.property(arb, (declared) => {
        const record = { ...seen, ...declared };
        const max = Math.max(10, Math.min(declared.leaseMs, 900_000) / 2);
        for (const ms of [
          periodMs(advance(undefined, record, poll(1_000)), record),
          idlePollMs(record, 0),
          idlePollMs(record, Infinity),
        ]) {
          expect(ms).toBeGreaterThanOrEqual(10);
          expect(ms).toBeLessThanOrEqual(max);
        }
      }),
    );
  });
});

test('keeps every bid that may still land, and reports when there are too many', () => {
  const claims = new Claims();
  const bids = Array.from({ length: 60 }, (_, n) => claims.bid(vacant({ beat: n }), () => ({ attempt: `bid ${n}` })));
  expect(bids.filter(({ attempt }) => claims.wonBy({ ...held, holder: 'me', attempt }, 'me'))).toEqual(bids);
  expect(claims.hasTooManyBids).toBe(true);
  claims.dropDeadBids(vacant({ beat: 58 }));
  expect(claims.hasTooManyBids).toBe(false);
});
