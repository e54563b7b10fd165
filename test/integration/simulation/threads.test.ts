/** Runs of many seeds: results do not depend on the number of threads, and constraints change only what they name. */

import { describe, expect, onTestFinished, test } from 'vitest';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { resolveTimings } from '../../../lib/lease/timing.js';
import type { Cause } from '../../../lib/simulation/election/failovers.js';
import { FAULTS, type Fault, SLOW_CONDITIONS } from '../../../lib/simulation/election/faults.js';
import { type SimulationOptions, simulate } from '../../../lib/simulation/election/run.js';
import type { SeedRange } from '../../../lib/simulation/election/seeds.js';
import { NEVER_PLANNED, settingsOf } from '../../../lib/simulation/election/settings.js';
import { inThreads } from '../../../lib/simulation/election/threads.js';
import { Totals } from '../../../lib/simulation/election/totals.js';
import { bundle } from '../../support/simulation/build.js';

const plan = {
  timings: resolveTimings({ leaseMs: 5_000, renewMs: 1_000, drift: 0.02 }),
  candidates: 4,
  maxDelayMs: 30,
  paceMs: 20_000,
};

async function tallied(file: string, options: SimulationOptions, cores: number) {
  const totals = new Totals();
  await inThreads<SeedRange>(file, { from: 50, end: 74, options }, (progress) => totals.add(progress), { cores });
  const { sums, injected, violated, spreads, rest } = totals;
  return { sums, injected, violated, spreads, rest };
}

test('the result is the same on one thread and on three', async () => {
  const built = await bundle('lib/simulation/election/worker.ts');
  onTestFinished(built.remove);
  for (const options of [{}, { plan }]) {
    const alone = await tallied(built.file, options, 1);
    expect(alone.sums.seeds).toBe(24);
    expect(alone.spreads.length).toBeGreaterThan(2);
    expect(await tallied(built.file, options, 3)).toEqual(alone);
  }
});

/** Whether the run has only short outages or broken hosts, or only the faults that go with a slow table or a slow shutdown. */
const isSpecialRun = (faults: Readonly<Record<Fault, number>>) =>
  (['short outage', 'broken hosts', ...SLOW_CONDITIONS] as const).some((fault) => faults[fault] === 1);

describe('a constraint changes no other setting', () => {
  const settings = (seed: number, asked?: SimulationOptions) => settingsOf(new SeededRandom(seed), asked);

  test('the named faults are enabled in every run, and no others', () => {
    for (let seed = 1; seed <= 50; seed += 1) {
      const only: readonly Fault[] = ['kill', 'reply lost'];
      const { faults, quiet, bias, wakes, saves, pauses, ...others } = settings(seed, { only });
      expect(FAULTS.filter((fault) => faults[fault] > 0).sort()).toEqual([...only].sort());
      expect([quiet, bias, wakes, saves, pauses]).toEqual([false, undefined, false, false, false]);
      const { faults: drawn, quiet: _, bias: leaning, wakes: __, saves: ___, pauses: ____, ...same } = settings(seed);
      if (isSpecialRun(drawn)) continue; // it has its own network settings
      // That bias sets its own lease and network, and a run with named faults has no bias.
      const { leaseMs, maxDelayMs } = leaning === 'clocks at the margin' ? others : same;
      expect(others).toEqual({ ...same, leaseMs, maxDelayMs });
      if (drawn.kill > 0) expect(faults.kill).toBe(drawn.kill);
    }
  });

  test('an empty list of faults makes every run fault-free', () => {
    for (let seed = 1; seed <= 50; seed += 1) {
      const { faults, quiet } = settings(seed, { only: [] });
      expect([quiet, Object.values(faults).some((rate) => rate > 0)]).toEqual([true, false]);
    }
  });

  test('a plan replaces timings and candidates, and leaves the other faults of the seed', () => {
    for (let seed = 1; seed <= 50; seed += 1) {
      const planned = settings(seed, { plan });
      expect(planned).toMatchObject({ leaseMs: 5_000, renewMs: 1_000, drift: 0.02, processes: 4, functions: 0 });
      const drawn = settings(seed);
      if (isSpecialRun(drawn.faults)) continue; // a plan never has one
      for (const fault of FAULTS) {
        expect(planned.faults[fault]).toBe(NEVER_PLANNED.includes(fault) ? 0 : drawn.faults[fault]);
      }
    }
  });
});

test.each([
  ['kill', 'crash'],
  ['freeze', 'standstill', 'expired'], // one that resumes just before its lease ends can still record the expiry
  ['suspend', 'standstill', 'expired'],
  ['partition', 'expired'],
  ['close', 'resigned'],
  ['revoke', 'revoked'],
  ['challenge', 'handed over', 'resigned'], // to the requested successor
] as const)('after a %s, the reported cause is: %s', async (fault, cause, besides?: Cause) => {
  const found: string[] = [];
  for (let seed = 1; seed <= 6; seed += 1) {
    const { failovers } = await simulate(seed, { plan, only: [fault] });
    found.push(...failovers.map((one) => one.cause));
    for (const { withoutLeaderMs } of failovers) expect(withoutLeaderMs).toBeGreaterThan(0);
  }
  expect(found).toContain(cause);
  const expected: readonly (string | undefined)[] = [cause, besides];
  expect(found.filter((one) => !expected.includes(one))).toEqual([]);
});

test('a planned deployment keeps the guarantees and the given timings', async () => {
  for (let seed = 1; seed <= 12; seed += 1) {
    const { violations, timeline, simulatedMs } = await simulate(seed, { plan, timeline: true });
    expect(violations, `tenure simulate --seed ${seed} --lease 5s --heartbeat 1s`).toEqual([]);
    expect(timeline.length).toBeGreaterThan(1);
    expect(simulatedMs).toBeGreaterThan(5 * plan.paceMs);
  }
});
