/**
 * `npm run models`: checks the protocol models and their mutants. Quint runs random traces, which are replayed on the
 * shipping code. Spin explores every state within bounds.
 *
 * - `spec/tenure.qnt`: the election, as a readable Quint specification.
 * - `spec/tenure.pml`: the election with two candidates, for up to 5 requests and 2 faults.
 * - `spec/lanes.pml`: moving a lane between two workers, with two assigners.
 * - `spec/claims.pml`: two workers with stale plans that claim, take over and fence one task.
 * - `spec/cell.pml`: two gateways that append to a log or forward, and a moving session.
 *
 * Quint runs 1,800 random traces, of which 240 are replayed on the shipping store and a real engine. Spin checks the
 * other models exhaustively, but stores states as 4-byte hashes, so a collision can skip a few. Each model has mutants
 * that it must catch.
 *
 * The two election models cover the writes of an election (except `save` and `release crashed`), late and lost
 * messages, clock error, process pauses, crashes, revokes, challenges, an operator's pause and resume, clones and
 * fenced writes. The Spin model also covers the acquisition by proof. Both leave liveness, observers, events, request
 * counts, succession, restored tables and wall clocks to the simulator.
 *
 * The models' candidates contend even for a paused record. That shows that the table's conditions alone keep a term
 * from starting during a pause (S28), whatever release a candidate runs.
 *
 * A lock has one more write, `nameWaiter`, which needs no model. It creates no item, and changes only `waiter` and
 * `transition`. Neither attribute is part of the version, so the write cannot grant, extend or end a lease.
 *
 * Besides the safety guarantees, the models check these invariants:
 *
 * - K1: Of two clones of a leader, at most one renews the lease. Until then, a clone may lead beside the other, or
 *   beside their successor.
 * - K2: Of two clones, at most one starts the work of a term whose fence neither had raised.
 * - K3: A process without a clone is never taken for one, whatever replies it lost.
 * - K4: A leader that holds the lease is never fenced off (Spin only).
 * - W1: A candidate that has left never leads through a challenge that it withdrew.
 * - W2: A standby never mistakes a lease that its own claim won for another's.
 * - V1: Within a term, the record never returns to an older proclaimed value.
 */
import '../test/support/no-aws.js';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startEngine } from '../lib/local/engine/engine.js';
import { firstSeedOf } from '../test/runner/first-seed.mjs';
import { FOR_CI, FOR_NIGHT, MUTANTS } from './mutants.js';
import { CORES, coreSeconds, sideBySide } from './programs.js';
import { EXTRA_SHARE, EXTRA_STEPS, randomTraces, typeCheck, variants } from './quint.js';
import { replay } from './replay.js';
import { grouped, type Result, tableOf } from './result.js';
import { catchMutants, exhaust, missingPrograms } from './spin.js';
import { makeTraces } from './traces.js';

const PARTS = ['quint', 'replay', 'spin'] as const;
type Part = (typeof PARTS)[number];

const HELP = `npm run models -- [parts] [options]     checks the protocol models (docs/internals/verification.md)
  parts          ${PARTS.join(', ')}; all by default
  --traces N     Quint's random traces (default 1500)
  --replays N    traces to replay on the code (default 200, or 1000 with --nightly)
  --seed S       the first seed of both, and of Quint's mutants (default 1)
  --nightly      larger bounds for Spin, more mutants and replays for Quint, and traces from a seed that changes each day
  --only WHAT    only this mutant (by number) or Spin configuration (by name); repeatable
  --keep         keeps Spin's generated programs, and prints their folder\n`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    traces: { type: 'string', default: '1500' },
    replays: { type: 'string' },
    seed: { type: 'string' },
    nightly: { type: 'boolean', default: false },
    only: { type: 'string', multiple: true, default: [] },
    keep: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

function whole(name: string, text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new Error(`--${name} must be a whole number from 1 to 999999999, but is ${JSON.stringify(text)}.`);
}

function partsOf(names: readonly string[]): readonly Part[] {
  const unknown = names.find((name) => !(PARTS as readonly string[]).includes(name));
  if (unknown !== undefined)
    throw new Error(`There is no part ${JSON.stringify(unknown)}. There are: ${PARTS.join(', ')}.`);
  return names.length === 0 ? PARTS : (names as readonly Part[]);
}

/** Selects mutants by number and configurations by name, and rejects anything else. */
function chosen(only: readonly string[]) {
  const all = [...FOR_CI, ...FOR_NIGHT];
  const unknown = only.find(
    (what) => !MUTANTS.some(({ number }) => String(number) === what) && !all.some(({ name }) => name === what),
  );
  if (unknown !== undefined) {
    throw new Error(
      `There is no mutant or configuration ${JSON.stringify(unknown)}. Mutants: ${MUTANTS.map(({ number }) => number).join(', ')}. ` +
        `Configurations: ${all.map(({ name }) => JSON.stringify(name)).join(', ')}.`,
    );
  }
  return {
    numbers: MUTANTS.map(({ number }) => number).filter((number) => only.includes(String(number))),
    configurations: all.filter(({ name }) => only.includes(name)),
  };
}

/** Traces per Quint process, which keeps them all in memory. */
const BATCH = 125;

async function replayAll(traces: number, seed: number): Promise<Result> {
  const began = performance.now();
  const engine = await startEngine({ prefer: 'dynoxide' });
  try {
    const batches = Array.from({ length: Math.ceil(traces / BATCH) }, (_, index) => ({
      seed: seed + index,
      traces: Math.min(BATCH, traces - index * BATCH),
    }));
    const extra = Math.ceil(traces * EXTRA_SHARE);
    const extras = Object.values(EXTRA_STEPS).map((step) => ({ seed, traces: extra, step }));
    const done = await sideBySide(
      [...batches, ...extras],
      async (batch) => replay(await makeTraces(batch), engine.endpoint),
      CORES,
    );
    const differences = done.flatMap((batch) => batch.differences);
    const writes = done.reduce((sum, { steps }) => sum + steps, 0);
    return {
      part: 'replay on the code',
      checked: `${grouped(traces + extra * extras.length)} traces, ${grouped(writes)} writes`,
      seconds: (performance.now() - began) / 1000,
      fine: differences.length === 0,
      detail:
        differences.length === 0
          ? `the same on ${engine.name}`
          : `${differences.length} differ, e.g.\n${differences.slice(0, 3).join('\n')}\n` +
            `  repeat it: npm run models -- replay --seed ${seed} --replays ${traces}`,
    };
  } finally {
    await engine.stop();
  }
}

/** The mutants whose traces must differ from the code. The others only change which requests are sent. */
const TOLD_APART = [
  { variant: 1, seed: 7 },
  { variant: 5, seed: 7 },
  { variant: 104, seed: 3 },
];

async function replayVariants(): Promise<Result> {
  const began = performance.now();
  const engine = await startEngine({ prefer: 'dynoxide' });
  try {
    const alive = await sideBySide(TOLD_APART, async ({ variant, seed }) => {
      const { differences } = await replay(await makeTraces({ traces: 6, seed, variants: [variant] }), engine.endpoint);
      return differences.length === 0 ? [variant] : [];
    });
    return {
      part: 'replay of mutants',
      checked: `${TOLD_APART.length} mutants`,
      seconds: (performance.now() - began) / 1000,
      fine: alive.flat().length === 0,
      detail:
        alive.flat().length === 0 ? 'all differ from the code' : `no difference with mutant ${alive.flat().join(', ')}`,
    };
  } finally {
    await engine.stop();
  }
}

async function main(): Promise<boolean> {
  if (values.help) {
    console.log(HELP);
    return true;
  }
  const parts = partsOf(positionals);
  const { numbers, configurations } = chosen(values.only);
  const { nightly } = values;
  // Mutants keep the seed that is known to catch them.
  const mutantSeed = whole('seed', values.seed ?? '1');
  const seed = nightly && values.seed === undefined ? firstSeedOf(new Date()) : mutantSeed;
  console.log(`first seed: ${seed}`);
  const traces = whole('traces', values.traces);
  const replays = whole('replays', values.replays ?? (nightly ? '1000' : '200'));
  const everything = values.only.length === 0;
  const folder = await mkdtemp(join(tmpdir(), 'tenure-models-'));
  const results: Result[] = [];
  const report = (...found: readonly Result[]) => {
    results.push(...found);
    for (const { part, checked, seconds, fine } of found)
      console.log(`${fine ? 'holds ' : 'FAILED'} ${part}: ${checked}, ${seconds.toFixed(1)} s`);
    const busy = coreSeconds();
    if (busy !== undefined) console.log(`       ${busy.toFixed(0)} s of CPU so far`);
  };
  try {
    if (parts.includes('spin')) {
      const missing = await missingPrograms();
      if (missing !== undefined) throw new Error(missing);
    }
    if (parts.includes('quint')) {
      if (everything) report(await typeCheck());
      if (everything) report(...(await randomTraces(traces, seed)));
      if (everything || numbers.length > 0)
        report(await variants(folder, { nightly, only: numbers, seed: mutantSeed }));
    }
    if (parts.includes('replay') && everything) report(await replayAll(replays, seed), await replayVariants());
    if (parts.includes('spin')) {
      const ours = everything ? [...FOR_CI, ...(nightly ? FOR_NIGHT : [])] : configurations;
      report(...(await exhaust(ours, folder)));
      if (everything || numbers.length > 0) report(await catchMutants(folder, numbers));
    }
  } finally {
    if (values.keep) console.log(`kept: ${folder}`);
    else await rm(folder, { recursive: true, force: true });
  }
  console.log(`\n${tableOf(results)}`);
  if (results.length === 0) throw new Error('Nothing was run: --only names nothing that these parts have.');
  return results.every(({ fine }) => fine);
}

main().then(
  (fine) => process.exit(fine ? 0 : 1),
  (error: Error) => {
    console.error(error.message);
    process.exit(1);
  },
);
