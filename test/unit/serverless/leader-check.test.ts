/** The leader check tells a live leader from a dead one by changes of the record, whatever the leader's clock says. */
import { describe, expect, test } from 'vitest';
import type { Clock } from '../../../lib/base/clock.js';
import { leaderStatusOf } from '../../../lib/candidate/leader-status.js';
import type { LeaseRecord } from '../../../lib/lease/record.js';
import { fieldsOf, LeaderChecker } from '../../../lib/serverless/leader-check.js';

const MINUTE = 60_000;
const START = 1_000 * MINUTE;
const RECORD = { term: 1, beat: 0, attempt: 'a', leaseMs: 10_000, renewMs: 3_000, priority: 0, acquiredAt: 0 };

/** The record at a time since the first check. */
type History = (ms: number) => LeaseRecord | undefined;

/** The findings of one check a minute. */
async function findings(history: History, minutes: number, { isAlwaysCold = false } = {}): Promise<string> {
  let ms = 0;
  const clock: Clock = {
    now: () => ({ mono: ms, wall: START + ms }),
    after(delayMs, run) {
      ms += delayMs;
      queueMicrotask(run);
      return () => {};
    },
  };
  const start = () => new LeaderChecker(async () => leaderStatusOf('billing', history(ms), START + ms), clock, 0.01);
  const warm = start();
  const states: string[] = [];
  for (let minute = 0; minute < minutes; minute++) {
    ms = minute * MINUTE;
    states.push((await (isAlwaysCold ? start() : warm).check()).state);
  }
  return states.join(' ');
}

const leader =
  ({ leaseMs = 10_000, skewMs = 0, diesAt = Infinity }): History =>
  (ms) => {
    const renewMs = leaseMs * 0.3;
    const beat = Math.floor(Math.min(ms, diesAt) / renewMs);
    return { ...RECORD, holder: 'ada', leaseMs, renewMs, beat, renewedAt: START + beat * renewMs + skewMs };
  };

/** A term of a second, half a minute before each check. */
const runs =
  ({ reason = 'resigned', lastAt = Infinity, skewMs = 0 }): History =>
  (ms) => {
    const minute = Math.floor(Math.min(ms, lastAt) / MINUTE);
    const at = START + (minute - 0.5) * MINUTE + skewMs;
    return {
      ...RECORD,
      term: minute + 1,
      previous: 'ada',
      reason,
      acquiredAt: at,
      renewedAt: at,
      vacatedAt: at + 1_000,
    };
  };

describe.each([0, -60 * MINUTE, 60 * MINUTE])("with the leader's clock off by %i ms", (skewMs) => {
  test.each([false, true])('a holder is alive until it stops renewing (cold starts: %s)', async (isAlwaysCold) => {
    expect(await findings(leader({ skewMs, diesAt: 110_000 }), 4, { isAlwaysCold })).toBe('alive alive none none');
  });

  test('a long lease is judged over several ticks', async () => {
    const history = leader({ skewMs, leaseMs: 150_000, diesAt: 3 * MINUTE });
    expect(await findings(history, 8)).toMatch(/^\w+ (alive ){5}none none$/);
  });

  test('scheduled runs count until they stop', async () => {
    expect(await findings(runs({ skewMs, lastAt: 2 * MINUTE }), 5)).toMatch(/^\w+ ran ran none none$/);
  });
});

test('after a cold start, the timestamps decide about a long lease and about a run', async () => {
  const cold = { isAlwaysCold: true };
  expect(await findings(leader({ leaseMs: 150_000, diesAt: 0 }), 4, cold)).toBe('alive alive alive none');
  expect(await findings(runs({ lastAt: MINUTE }), 4, cold)).toBe('ran ran none none');
});

test('there is no leader in an empty table, or if every term expires', async () => {
  expect(await findings(() => undefined, 2)).toBe('none none');
  expect(await findings(runs({ reason: 'expired' }), 2)).toBe('none none');
});

test.each([
  ['alive', { holder: 'ada', previous: 'ben', reason: 'yielded' }, { at: 1, holder: 'ada', previous: 'ben' }],
  ['alive', { holder: 'ada', previous: 'ada', reason: 'expired' }, { at: 1, holder: 'ada', previous: 'ada' }],
  [
    'alive',
    { holder: 'ada', previous: 'ada', reason: 'yielded' },
    { at: 1, holder: 'ada', previous: 'ada', relay: true },
  ],
  ['ran', { previous: 'ada', reason: 'resigned', vacatedAt: 3 }, { at: 3, previous: 'ada', reason: 'resigned' }],
  ['none', { holder: 'ada', previous: 'ben', reason: 'resigned' }, { at: 2, previous: 'ada', reason: 'expired' }],
])('the log names a holder only if it is alive: %s, %j', (state, record, fields) => {
  const status = leaderStatusOf('billing', { ...RECORD, acquiredAt: 1, renewedAt: 2, ...record }, START);
  expect(fieldsOf({ state, status })).toEqual({ election: 'billing', term: 1, beat: 0, ...fields });
});
