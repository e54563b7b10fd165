/**
 * A leader survives any outage shorter than `leaseMs - stepDownMs - renewMs - requestTimeoutMs`, whenever it starts.
 * The outages run in virtual time, with requests that either hang or fail at once.
 */

import { describe, expect, test } from 'vitest';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import type { Leadership } from '../../../lib/candidate/term/leadership.js';
import { withClassifiedErrors } from '../../../lib/dynamo/failure.js';
import { Election } from '../../../lib/election/election.js';
import { SimulatedStore } from '../../../lib/simulation/election/store.js';
import { Table } from '../../../lib/simulation/election/table.js';
import { SimulatedHost } from '../../../lib/simulation/kernel/machine.js';
import { Scheduler } from '../../../lib/simulation/kernel/scheduler.js';
import { NO_FAULT } from '../../support/required-faults.js';
import { requireScripts } from '../../support/simulation/election/directed.js';
import { CALM } from '../../support/simulation/election/scenarios.js';

const TIMINGS = [
  { leaseMs: 10_000, renewMs: 3_000, stepDownMs: 1_000, requestTimeoutMs: 1_500 },
  { leaseMs: 60_000, renewMs: 18_000, stepDownMs: 6_000, requestTimeoutMs: 9_000 },
  { leaseMs: 10_000, renewMs: 1_000, stepDownMs: 500, requestTimeoutMs: 1_000 },
];
const PHASES = 30;

interface Failures {
  /** Is given the outage's age. Says how soon a request fails, or returns undefined for one that hangs. */
  readonly afterMs: (sinceMs: number) => number | undefined;
  /** The SDK's error for a heartbeat. */
  readonly cause: Error;
}
type Outage = 'hangs' | 'fails' | Failures;

/** Runs a leader through one outage. Returns why it lost its term, if it did, and when its heartbeats landed. */
async function outageOf(
  timings: (typeof TIMINGS)[number],
  ms: number,
  phase: number,
  how: Outage,
  campaign: (election: Election) => unknown = (election) => election.campaign(),
) {
  const world = new Scheduler(new SeededRandom(1 + phase));
  const endings: (string | undefined)[] = [];
  const table = new Table(world, (_, is) => is?.holder === undefined && endings.push(is?.reason));
  const machine = new SimulatedHost(world, 1, 0);
  const network = { world, table, settings: CALM, ceased: { faults: true }, injected: {} };
  const store = new SimulatedStore(network, machine, { sends: true, hears: true });
  requireScripts(store);
  if (typeof how === 'object') {
    const renew = store.renew.bind(store);
    store.renew = (...call) =>
      withClassifiedErrors(
        () => 'A heartbeat',
        () => renew(...call).catch(() => Promise.reject(how.cause)),
      );
  }
  const election = new Election(
    { name: 'outage', tableName: 'none', id: 'a', ...timings },
    { store, clock: machine.clock, random: machine.random },
  );
  const lost: string[] = [];
  const landed: number[] = [];
  election.on('lost', ({ reason }) => lost.push(reason));
  const losses: object[] = [];
  election.on('error', ({ code, details }) => code === 'LeadershipLost' && losses.push(details));
  election.on('heartbeat', () => landed.push(world.now));
  void campaign(election);
  const beginsAt = 3 * timings.renewMs + (phase / PHASES) * timings.renewMs;
  await world.runUntil(beginsAt, () => {});
  store.script = () => {
    if (how === 'hangs') return { answers: false };
    const breaksAfterMs = how === 'fails' ? 1 : how.afterMs(world.now - beginsAt);
    return { answers: false, ...(breaksAfterMs !== undefined && { breaksAfterMs }) };
  };
  await world.runUntil(beginsAt + ms, () => {});
  store.script = NO_FAULT;
  await world.runUntil(beginsAt + ms + 2 * timings.leaseMs, () => {});
  return { lost, losses, landed, endings, endsAt: beginsAt + ms };
}

const promised = ({ leaseMs, renewMs, stepDownMs, requestTimeoutMs }: (typeof TIMINGS)[number]) =>
  leaseMs - stepDownMs - renewMs - requestTimeoutMs;

test('the loss of a term tells a table that hangs from one that fails', async () => {
  const lossIn = async (how: 'hangs' | 'fails') => (await outageOf(TIMINGS[0]!, 20_000, 1, how)).losses;
  const above = (least: number) => expect.toSatisfy((value: number) => value > least);
  expect(await lossIn('hangs')).toMatchObject([{ unansweredMs: above(5_000), failedRequests: 0, stalledMs: 0 }]);
  expect(await lossIn('fails')).toMatchObject([{ failedRequests: above(5), stalledMs: 0 }]);
});

describe('the time without a reply', () => {
  const THROTTLED = Object.assign(new Error('Rate exceeded'), { $metadata: { httpStatusCode: 400 } });
  const TIMED_OUT = Object.assign(new Error('Socket timed out'), { name: 'TimeoutError', $metadata: { attempts: 1 } });
  const RESET = Object.assign(new Error('socket hang up'), { code: 'ECONNRESET' });
  const unansweredIn = async (cause: Error, afterMs: Failures['afterMs']): Promise<number> => {
    const { losses } = await outageOf(TIMINGS[0]!, 20_000, 1, { cause, afterMs });
    return (losses[0] as { unansweredMs: number }).unansweredMs;
  };

  test.each([20, 100, 400, 700, 1_000, 2_000])(
    'is none if each heartbeat is throttled after %i ms',
    async (latencyMs) => {
      expect(await unansweredIn(THROTTLED, () => latencyMs)).toBe(0);
    },
  );

  test.each<[string, Failures['afterMs']]>([
    ['before', (sinceMs) => (sinceMs < 5_000 ? undefined : 100)],
    ['after', (sinceMs) => (sinceMs < 4_000 ? 100 : undefined)],
  ])('includes a hang %s the throttling', async (_, afterMs) => {
    expect(await unansweredIn(THROTTLED, afterMs)).toBeGreaterThan(2_000);
  });

  test.each<[string, number, Error]>([
    ["the SDK's timeout", 1_000, TIMED_OUT],
    ["the SDK's timeout", 3_000, TIMED_OUT],
    ['a reset', 4_000, RESET],
  ])('includes a wait that ends in %s after %i ms', async (_, latencyMs, cause) => {
    expect(await unansweredIn(cause, () => latencyMs)).toBeGreaterThan(2_000);
  });
});

describe.each(TIMINGS)('with $leaseMs / $renewMs ms', (timings) => {
  test.each(['hangs', 'fails'] as const)(
    'a table that %s for just under the limit costs no term, whenever the outage starts',
    async (how) => {
      for (let phase = 0; phase < PHASES; phase += 1) {
        const { lost, landed, endsAt } = await outageOf(timings, promised(timings) - 1, phase, how);
        expect(landed.at(-1)).toBeGreaterThan(endsAt);
        expect(lost, `phase ${phase} of ${PHASES}`).toEqual([]);
      }
    },
  );

  test('an outage as long as a lease does cost the term', async () => {
    expect((await outageOf(timings, timings.leaseMs, 0, 'hangs')).lost).toEqual(['expired']);
  });

  test('a leader that can still release after an outage records the reason `expired`', async () => {
    const { leaseMs, renewMs, stepDownMs } = timings;
    const untilItSteppedDown = leaseMs * 0.99 - stepDownMs / 2 - renewMs / 2;
    const work = ({ signal }: Leadership) =>
      new Promise<void>((done) => signal.addEventListener('abort', () => done()));
    const campaign = (election: Election) => election.run(work);
    const { endings } = await outageOf(timings, untilItSteppedDown, PHASES / 2, 'fails', campaign);
    expect(endings[0]).toBe('expired');
  });

  test('heartbeats keep their schedule after an outage', async () => {
    const { landed, endsAt } = await outageOf(timings, promised(timings) - 1, 7, 'fails');
    const dueTimes = landed.map((at) => at % timings.renewMs);
    const after = dueTimes.filter((_, n) => landed[n]! > endsAt + timings.renewMs);
    expect(after.length).toBeGreaterThan(0);
    for (const place of after) expect(Math.abs(place - dueTimes[0]!)).toBeLessThan(20);
  });
});
