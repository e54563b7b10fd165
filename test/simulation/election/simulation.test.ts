/**
 * The first seeds of the simulation. A failing seed prints its violations, the events before them, and the command that
 * repeats it.
 */
import { describe, expect, test } from 'vitest';
import { simulate } from '../../../lib/simulation/election/run.js';
import { lineOf } from '../../../lib/simulation/kernel/event-log.js';

const FIRST_SEED = Number(process.env.SIMULATION_SEED ?? 1);
const SEEDS = Number(process.env.SIMULATION_SEEDS ?? 100);
const PER_TEST = 50;

describe('no fault breaks an invariant', () => {
  const starts = Array.from({ length: Math.ceil(SEEDS / PER_TEST) }, (_, index) => FIRST_SEED + index * PER_TEST);
  test.each(starts)('seeds from %i', async (start) => {
    let elections = 0;
    for (let seed = start; seed < Math.min(start + PER_TEST, FIRST_SEED + SEEDS); seed += 1) {
      const outcome = await simulate(seed);
      elections += outcome.elections;
      if (outcome.violations.length === 0) continue;
      const { timeline } = await simulate(seed, { timeline: true });
      const repeat = `SIMULATION_SEED=${seed} SIMULATION_SEEDS=1 npx vitest run test/simulation/election/simulation.test.ts`;
      expect(
        outcome.violations,
        `seed ${seed}; repeat it with: ${repeat}\n${timeline.slice(-40).map(lineOf).join('\n')}`,
      ).toEqual([]);
    }
    expect(elections).toBeGreaterThan(0);
  });
});

test('broken hosts do not keep a healthy one from leading', async () => {
  let failures = 0;
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS / 2; seed += 1) {
    const { violations, injected } = await simulate(seed, { only: ['broken hosts'] });
    failures += injected['broken hosts'] ?? 0;
    const repeat = `npm run simulate -- --seeds 1 --from ${seed} --timeline --fault 'broken hosts'`;
    expect(violations, `${violations[0]}; repeat it with: ${repeat}`).toEqual([]);
  }
  expect(failures).toBeGreaterThan(0);
});

test('a seed gives the same run twice, with or without a timeline', async () => {
  const [first, again, withTimeline] = [await simulate(7), await simulate(7), await simulate(7, { timeline: true })];
  expect(again).toEqual(first);
  expect({ ...withTimeline, timeline: [] }).toEqual(first);
  expect(first.events).toBeGreaterThan(300);
});

// Regression: a challenger took a read in flight for a refusal and waited a heartbeat; a leader released just after its
// heartbeat, when no standby polls for a whole period.
test("an operator's challenge leaves no gap as long as a heartbeat", async () => {
  const timings = { leaseMs: 10_000, renewMs: 3_000, stepDownMs: 1_000, requestTimeoutMs: 1_500, drift: 0.01 };
  const plan = { timings, candidates: 3, maxDelayMs: 50, paceMs: 60_000 };
  const gaps: { seed: number; withoutLeaderMs: number }[] = [];
  for (let seed = 1; seed <= 60; seed += 1) {
    const { failovers } = await simulate(seed, { only: ['challenge'], plan });
    gaps.push(...failovers.map(({ withoutLeaderMs }) => ({ seed, withoutLeaderMs })));
  }
  expect(gaps.length).toBeGreaterThan(50);
  expect(gaps.filter(({ withoutLeaderMs }) => withoutLeaderMs > 600)).toEqual([]);
});
