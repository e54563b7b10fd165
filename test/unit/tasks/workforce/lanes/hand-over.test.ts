/** A lane is reassigned only after its previous owner has stopped, at every timing and with the maximum clock drift. */
import { describe, expect, test } from 'vitest';
import type { Instant } from '../../../../../lib/base/clock.js';
import { AgeTracker } from '../../../../../lib/lease/observed-age.js';
import type { LeaseRecord } from '../../../../../lib/lease/record.js';
import { isFree, type OwnerState } from '../../../../../lib/tasks/workforce/lanes/assign.js';
import { laneRemainingMs, laneStatus } from '../../../../../lib/tasks/workforce/lanes/held-lane.js';
import { type Lane, STOPPED } from '../../../../../lib/tasks/workforce/store/plan.js';

const LEASE_MS = 10_000;
const DRIFT = 0.01;
const OWNED: Lane = { owner: 'm1.w', token: 3 };
const REVOKED: Lane = { ...OWNED, drain: 7 };

const leaseOf = (record: Partial<LeaseRecord>): LeaseRecord =>
  ({ term: 1, beat: 4, attempt: 'a', leaseMs: LEASE_MS, ...record }) as LeaseRecord;
const living = leaseOf({ holder: 'm' });
const at = (ms: number): Instant => ({ mono: ms, wall: ms });

describe('a lane is free', () => {
  const cases: [string, Lane, number, OwnerState['lease'], 'now' | 'after a lease' | 'never'][] = [
    ['if it was never assigned', { token: 0 }, 0, 'gone', 'now'],
    ['not while its owner is alive', OWNED, 0, living, 'never'],
    ['not because its owner acknowledged an earlier revocation', OWNED, 9, living, 'never'],
    ['if its owner has stopped permanently', OWNED, STOPPED, living, 'now'],
    ['if it was revoked, once its owner acknowledges', REVOKED, 7, living, 'now'],
    ['if it was revoked, and its owner does not acknowledge', REVOKED, 6, living, 'after a lease'],
    ['if its owner was expired', OWNED, 0, leaseOf({ reason: 'expired' }), 'now'],
    ['if its owner is known to have crashed', OWNED, 0, leaseOf({ reason: 'revoked', dead: true }), 'now'],
    ['if its owner was superseded, and may not know it', OWNED, 0, leaseOf({ reason: 'revoked' }), 'after a lease'],
    ['if its owner left without acknowledging', OWNED, 0, leaseOf({ reason: 'resigned' }), 'after a lease'],
    ['not while the item of its owner is malformed', OWNED, 0, 'unknown', 'never'],
    ['if it was revoked from an owner whose item is malformed', REVOKED, 0, 'unknown', 'after a lease'],
    ['if the item of its owner was deleted', OWNED, 0, 'gone', 'now'],
  ];
  test.each(cases)('%s', (_, lane, ackedRevision, lease, when) => {
    const waits = new AgeTracker(DRIFT);
    const free = (ms: number) =>
      isFree(lane, 0, { ack: { ackedRevision, busyLanes: [1] }, lease }, LEASE_MS, waits.beginRead(at(ms)));
    expect(free(5)).toBe(when === 'now');
    expect(free(5 + LEASE_MS)).toBe(when === 'now');
    expect(free(6 + LEASE_MS * (1 + DRIFT))).toBe(when !== 'never');
  });

  test('not while its owner is busy on it, even if other lanes are released', () => {
    const owner = { ack: { ackedRevision: 7, busyLanes: [3] }, lease: living };
    const free = (number: number) => isFree(REVOKED, number, owner, LEASE_MS, () => false);
    expect([free(3), free(4)]).toEqual([false, true]);
  });

  test('only after a whole lease of continuous observation', () => {
    const waits = new AgeTracker(DRIFT);
    const free = (ms: number, lane = REVOKED) =>
      isFree(lane, 0, { ack: undefined, lease: living }, LEASE_MS, waits.beginRead(at(ms)));
    free(0);
    free(5_000, OWNED);
    expect(free(11_000)).toBe(false);
    expect(free(22_000)).toBe(true);
  });

  test('not when only one of the two clocks has advanced', () => {
    const waits = new AgeTracker(DRIFT);
    const free = (now: Instant) =>
      isFree(REVOKED, 0, { ack: undefined, lease: living }, LEASE_MS, waits.beginRead(now));
    free(at(0));
    expect(free({ mono: 11_000, wall: 1_000 })).toBe(false);
  });
});

/**
 * The owner reads the plan every second, and the assigner polls it too. Each response is delayed by up to three
 * seconds. `t` is real time, and each clock runs at its own rate.
 */
describe('at every timing of a drain, the owner has stopped before the lane is free', () => {
  const lates = [0, 1, 900, 3_000];
  const rates = [1 - DRIFT, 1, 1 + DRIFT];
  const grid = rates.flatMap((owner) => rates.map((leader) => ({ owner, leader })));

  test.each(grid)('owner at $owner, leader at $leader', (rate) => {
    let minSlack = Number.POSITIVE_INFINITY;
    for (let drainedAt = 0; drainedAt <= 2_000; drainedAt += 125) {
      for (const owner of lates)
        for (const leader of lates) minSlack = Math.min(minSlack, slack(drainedAt, rate, owner, leader));
    }
    expect(minSlack).toBeGreaterThanOrEqual(0);
    expect(minSlack).toBeLessThan(4_000); // the wait is no longer than necessary
  });

  /** How long the lane is idle between the two owners, in ms of real time. */
  function slack(drainedAt: number, rate: { owner: number; leader: number }, ownerLate: number, leaderLate: number) {
    const served = (t: number): Lane => (t >= drainedAt ? REVOKED : OWNED);
    let readAt = at(0);
    for (let sent = 0; sent <= 20_000; sent += 1_000) {
      if (laneStatus('m1.w', served(sent + ownerLate)) === 'mine') readAt = at(sent * rate.owner);
    }
    let stopsAt = 0;
    while (laneRemainingMs(readAt, at(stopsAt * rate.owner), { leaseMs: LEASE_MS, drift: DRIFT }, 1e9) > 0)
      stopsAt += 100;
    const waits = new AgeTracker(DRIFT);
    for (let sent = 0; ; sent += 100) {
      const now = at((sent + leaderLate) * rate.leader);
      const lane = served(sent + leaderLate / 2);
      if (isFree(lane, 0, { ack: undefined, lease: living }, LEASE_MS, waits.beginRead(now)))
        return sent + leaderLate - stopsAt + 100;
    }
  }
});

/**
 * A lane is revoked at time 0, just after its owner read that it owns it. Then these follow in every order: the next
 * read is served, its response arrives, the acknowledgement lands, the lease expires.
 */
describe('a free lane has no running work, in any order of read, response, acknowledgement and expiry', () => {
  const FREE_AT = LEASE_MS * (1 + DRIFT);
  const orders: [string, { served: number; answered: number; stops: number; lands: number; free: number }][] = [
    [
      'read, response, acknowledgement, expiry',
      { served: 900, answered: 1_000, stops: 1_500, lands: 1_600, free: 1_600 },
    ],
    [
      'read, response, expiry, acknowledgement',
      { served: 900, answered: 1_000, stops: 99_000, lands: 99_100, free: FREE_AT },
    ],
    [
      'the same, with only the acknowledgement delayed',
      { served: 900, answered: 1_000, stops: 1_500, lands: 99_100, free: FREE_AT },
    ],
    [
      'read, expiry, response, acknowledgement',
      { served: 900, answered: 12_000, stops: 0, lands: 12_100, free: FREE_AT },
    ],
    [
      'expiry, read, response, acknowledgement',
      { served: 11_000, answered: 12_000, stops: 0, lands: 12_100, free: FREE_AT },
    ],
  ];
  const rates = [1 - DRIFT, 1, 1 + DRIFT];

  test.each(orders)('%s', (_, { served, answered, stops, lands, free }) => {
    expect(served < answered && answered < lands).toBe(true);
    for (const owner of rates) {
      for (const leader of rates) {
        const left = (t: number) =>
          laneRemainingMs(at(0), at(t * owner), { leaseMs: LEASE_MS, drift: DRIFT }, Number.POSITIVE_INFINITY);
        const isBusy = (t: number) => left(t) > 0 && (t < answered || t < stops);
        const waits = new AgeTracker(DRIFT);
        const isFreeAt = (t: number) => {
          const ack = { ackedRevision: t < lands ? 0 : 7, busyLanes: [] };
          return isFree(REVOKED, 0, { ack, lease: living }, LEASE_MS, waits.beginRead(at(t * leader)));
        };
        let t = 0;
        for (; !isFreeAt(t); t += 50) expect(t).toBeLessThan(1.1 * FREE_AT);
        expect(isBusy(t)).toBe(false);
        expect(Math.abs(t - free)).toBeLessThanOrEqual(2 * DRIFT * LEASE_MS);
      }
    }
  });
});

test('a worker owns a lane no longer than it is a member', () => {
  const timings = { leaseMs: LEASE_MS, drift: DRIFT };
  expect(laneRemainingMs(at(0), at(1_000), timings, 500)).toBe(500);
  expect(laneRemainingMs(at(0), at(1_000), timings, 1e9)).toBe(8_900);
  expect(laneRemainingMs(at(0), { mono: 0, wall: 11_000 }, timings, 1e9)).toBeLessThan(0); // the machine was suspended
});
