/**
 * `npm run simulate` runs seeds on all cores. `npm run mutants` checks that every mutant is caught.
 *
 * The shipping code runs unchanged on virtual clocks and a seeded random source. Only an election's store is replaced.
 * A checker that knows the true time tests every invariant after every event. A seed repeats its run exactly.
 *
 * Each seed enables a random subset of the faults, which strike requests, the network, processes, clocks, timers and an
 * operator's actions. The faults include writes that are applied up to two leases late, one-way partitions, freezes,
 * clones, clock drift of up to 1 %, forged timers and a restored table. A third of the seeds are biased towards rare
 * schedules, such as late hand-overs. Every run ends with a fault-free period, in which liveness is checked.
 *
 * One seed in eight then goes on with a second period of faults, in which operators pause and resume the election, and
 * set its checkpoint during a pause. Their commands overlap, time out and are killed. Besides S28, no candidate may
 * contend for a paused record, a pause or a resume that is reported must be stored, and a leader must emerge after the
 * last resume.
 *
 * A job's backup thread has scenarios of its own, in which a model of the thread extends the lease of a blocked leader.
 * One of them runs 40 terms with lost, late and duplicated requests, revokes and challenges.
 *
 * A job's unfinished firings are simulated with the DynamoDB stores on a table in memory. Hosts fail, crash, lose
 * requests, change their options and have wrong clocks. An operator pauses, reruns, dismisses, damages the list and
 * restores the table. `test/support/simulation/jobs/firings-checker.ts` lists what must hold. A second form adds hosts
 * and operators of the last release, except for two things that leave no trace: two changes of the schedule in a row,
 * and a suspension within an operator's pause.
 *
 * Locks have a scoreboard, which sets limits for the longest wait, the throughput and the number of writes under
 * different loads. Its callers use the library or HTTP, and some of their rivals do not take turns.
 *
 * Clusters, pools and cells get the same process, network and clock faults, and have checkers for their own guarantees.
 * Cell logs have as few as 16 slots, so that they wrap often. Further runs fail a share of the requests, or have crash
 * loops and lost permissions.
 *
 * In a third of the seeds of clusters and pools, every member has a guardian and `wake`, and in another third some do.
 * A guardian's release can be late, lost or never sent. Datagrams can be lost, late, doubled or forged.
 *
 * The kind `shards` runs pollers that save their checkpoints with `items`, on a table with DynamoDB's rule for transaction
 * conflicts. Their work throws, returns, hangs and saves late, while two operators skip and replay records. Each other
 * record must take effect exactly once, tokens must never fall, and every lane must catch up in the end.
 *
 * etcd and the registry run on the simulated cell without their sockets. A naive model of each protocol follows the
 * cell's log. A response is correct if the model would give it in one of the states that the model passes through
 * between the request and the response.
 *
 * Group commit runs with the real SDK in virtual time, against a table with DynamoDB's rules for conflicts and tokens.
 * Each seed mixes lost requests and replies, late arrivals, failing conditions, invalid calls, aborts, a middleware
 * that hedges, and changes of leader. The outcomes are compared with a model that executes the calls one after the
 * other.
 *
 * The simulated table is itself compared with DynamoDB Local and dynoxide.
 */
import '../../support/no-aws.js';
import { parseArgs } from 'node:util';
import { formatDuration } from '../../../lib/base/durations.js';
import {
  failoverLines,
  grouped,
  IDLE_READS_VIOLATION,
  settingsLines,
  totalsLines,
} from '../../../lib/cli/commands/local/simulate/report.js';
import { runSeedRange } from '../../../lib/cli/commands/local/simulate/run-seeds.js';
import { startEngine } from '../../../lib/local/engine/engine.js';
import { FAULTS, type Fault } from '../../../lib/simulation/election/faults.js';
import { simulate } from '../../../lib/simulation/election/run.js';
import type { Violated } from '../../../lib/simulation/election/seeds.js';
import { inThreads } from '../../../lib/simulation/election/threads.js';
import type { Totals } from '../../../lib/simulation/election/totals.js';
import { lineOf } from '../../../lib/simulation/kernel/event-log.js';
import { sideBySide } from '../../../spec/programs.js';
import { bundle, joinPackages, type Packages } from '../../support/simulation/build.js';
import { isCaughtBy } from '../mutants/mutant.js';
import { FIXED, MUTANTS, type Mutant } from '../mutants/mutants.js';
import { BIASED_RUN_MUTANTS } from '../mutants/simulator.js';
import { KINDS, type SimulationKind } from './kinds.js';
import type { KillTask } from './worker.js';

const WORKER = 'test/robustness/simulation/worker.ts';
/** The worker's imports that are bundled in advance. Any other loads from `node_modules`. */
const PACKAGES = ['@aws-sdk/client-dynamodb', '@aws-sdk/lib-dynamodb', '@aws-sdk/util-dynamodb', 'zod/mini'];
const HELP = `npm run simulate -- [options]     simulates the election, and checks its guarantees after every event
  --seeds N       the number of seeds (default 2000)
  --from S        the first seed (default 1)
  --fault NAME    enables only this fault; repeatable: ${FAULTS.join(', ')}
  --timeline      prints the events of one seed

npm run simulate -- KIND [--seeds N] [--from S]     simulates another part: ${KINDS.join(', ')}

npm run mutants -- [options]      checks that each mutant is caught, and prints how
  --only N        only this mutant; repeatable
  --fixed         the fixed set of the gate
  --in PATH       those that patch a file whose path starts with this
  --outside PATH  all others`;

async function simulateMany(seeds: number, from: number, only: readonly Fault[] | undefined): Promise<boolean> {
  const built = await bundle(WORKER);
  let totals: Totals;
  try {
    totals = await runSeedRange<KillTask>(built.file, { from, end: from + seeds, options: { only } }, console.log);
  } finally {
    await built.remove();
  }
  console.log(
    [`seeds ${from} to ${from + seeds - 1}`, ...totalsLines(totals), ...failoverLines(totals, false)].join('\n'),
  );
  for (const { seed, violations } of totals.violated.slice(0, 5)) {
    console.log(`\nseed ${seed}:\n  ${violations.join('\n  ')}`);
    const faults = (only ?? []).map((fault) => ` --fault ${JSON.stringify(fault)}`).join('');
    console.log(`  repeat it: npm run simulate -- --seeds 1 --from ${seed} --timeline${faults}`);
  }
  if (totals.readsTooOften) console.log(IDLE_READS_VIOLATION);
  return totals.violated.length === 0 && !totals.readsTooOften;
}

async function simulateKind(worlds: SimulationKind, seeds: number, from: number): Promise<boolean> {
  const built = await bundle(WORKER);
  try {
    const task = { from, end: from + seeds, worlds };
    const { sums, violated } = await runSeedRange<KillTask>(built.file, task, console.log);
    console.log(
      `seeds ${from} to ${from + seeds - 1}: ${grouped(sums.events)} events in ${formatDuration(sums.simulatedMs)}`,
    );
    const repeat = ({ seed }: Violated) => `  repeat it: npm run simulate -- ${worlds} --seeds 1 --from ${seed}`;
    console.log([`seeds with a violation: ${violated.length}`, ...violated.slice(0, 5).map(repeat)].join('\n'));
    return violated.length === 0;
  } finally {
    await built.remove();
  }
}

async function simulateOne(seed: number, only: readonly Fault[] | undefined): Promise<boolean> {
  const { settings, timeline, violations } = await simulate(seed, { only, timeline: true });
  console.log([`seed ${seed}`, ...settingsLines(settings), ...timeline.map(lineOf)].join('\n'));
  console.log(violations.length === 0 ? 'no violation' : violations.join('\n'));
  return violations.length === 0;
}

/** Whether and how a mutant was caught. */
type Verdict = { killed: boolean; how: string };

function verdictOf(mutant: Mutant, where: string, violations: readonly string[]): Verdict {
  if (violations.length === 0) return { killed: false, how: `SURVIVED ${where}` };
  const violation = violations.find((one) => isCaughtBy(mutant, one));
  if (violation === undefined) return { killed: false, how: `NOT BY "${mutant.breaks}": ${violations.join('; ')}` };
  return { killed: true, how: `${where}: ${violation}`.slice(0, 160) };
}

/** Runs one mutant. */
async function kill(mutant: Mutant, endpoint: string, packages: Packages): Promise<Verdict> {
  const { by } = mutant;
  if ('test' in by) {
    const { failuresOf } = await import('./patched-test.js'); // it loads vitest, which simulations do not need
    return verdictOf(mutant, `test "${by.test}"`, await failuresOf(by.file, by.test, mutant.patches, endpoint));
  }
  const built = await bundle(WORKER, mutant.patches, [], packages);
  let seeds = 0;
  let first: Violated | undefined;
  const task =
    'seeds' in by
      ? { from: by.from ?? 1, end: (by.from ?? 1) + by.seeds, untilViolated: true }
      : 'scenario' in by
        ? { from: 1, end: 2, untilViolated: true, scenario: by.scenario }
        : { from: 1, end: 2, untilViolated: true, scenario: 'a real engine', endpoint };
  try {
    await inThreads<KillTask>(
      built.file,
      task,
      (progress) => {
        seeds += progress.seeds;
        first ??= progress.violated[0];
      },
      { cores: 1 }, // the other cores run other mutants
    );
  } finally {
    await built.remove();
  }
  const tried = 'seeds' in by ? `${by.seeds} seeds` : 'scenario' in by ? `scenario "${by.scenario}"` : 'a real engine';
  const where = 'seeds' in by && first !== undefined ? `${seeds} seeds (seed ${first.seed})` : tried;
  return verdictOf(mutant, where, first?.violations ?? []);
}

/** The mutants that the options select. */
function chosenMutants(): Mutant[] {
  const all = [...MUTANTS, ...BIASED_RUN_MUTANTS];
  const chosen = [...values.only, ...(values.fixed ? FIXED.map(String) : [])].map((number) => {
    const mutant = all.find((one) => String(one.number) === number);
    if (mutant === undefined) throw new Error(`There is no mutant ${number}.`);
    return mutant;
  });
  const isIn = (path: string, { patches }: Mutant) => patches.some(({ file }) => file.startsWith(path));
  const { in: path, outside } = values;
  if (outside !== undefined) return all.filter((mutant) => !isIn(outside, mutant));
  if (path === undefined) return chosen.length > 0 ? chosen : all;
  const inPath = all.filter((mutant) => isIn(path, mutant));
  if (inPath.length === 0) throw new Error(`No mutant patches a file in ${path}.`);
  return [...new Set([...chosen, ...inPath])];
}

async function killAll(chosen: readonly Mutant[]): Promise<boolean> {
  let killed = 0;
  const began = performance.now();
  const packages = await joinPackages(PACKAGES);
  const engine = await startEngine({ engine: 'dynoxide' });
  try {
    await sideBySide(chosen, async (mutant) => {
      // A mutant that cannot be built counts as a survivor, and the others still run.
      const result = await kill(mutant, engine.endpoint, packages).catch((error) => ({
        killed: false,
        how: error.message,
      }));
      if (result.killed) killed += 1;
      console.log(`${String(mutant.number).padStart(2)} ${mutant.name}\n     ${result.how}`);
    });
  } finally {
    await engine.stop();
    await packages.remove();
  }
  const seconds = ((performance.now() - began) / 1000).toFixed(1);
  console.log(`${killed} of ${chosen.length} mutants caught, in ${seconds} s`);
  return killed === chosen.length;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string', default: '2000' },
    from: { type: 'string', default: '1' },
    fault: { type: 'string', multiple: true },
    only: { type: 'string', multiple: true, default: [] },
    fixed: { type: 'boolean', default: false },
    in: { type: 'string' },
    outside: { type: 'string' },
    timeline: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});

function whole(name: string, text: string): number {
  if (/^\d{1,9}$/.test(text)) return Number(text);
  throw new Error(`--${name} must be a whole number from 0 to 999999999, but is ${JSON.stringify(text)}.`);
}

function kindOf(name: string): SimulationKind {
  const kind = KINDS.find((one) => one === name);
  if (kind === undefined)
    throw new Error(`There is no simulation of ${JSON.stringify(name)}. Choose one of: election, ${KINDS.join(', ')}.`);
  return kind;
}

function faultsOf(names: readonly string[] | undefined): readonly Fault[] | undefined {
  const unknown = names?.filter((name) => !(FAULTS as readonly string[]).includes(name)) ?? [];
  if (unknown.length > 0)
    throw new Error(`There is no fault ${JSON.stringify(unknown[0])}. There are: ${FAULTS.join(', ')}.`);
  return names as readonly Fault[] | undefined;
}

async function main(): Promise<boolean> {
  if (values.help) {
    console.log(HELP);
    return true;
  }
  if (positionals.length > 1) throw new Error(`Unexpected argument "${positionals[1]}". --help lists the options.`);
  if (positionals[0] === 'mutants') return killAll(chosenMutants());
  const [seeds, from] = [whole('seeds', values.seeds), whole('from', values.from)];
  const [kind = 'election'] = positionals;
  if (kind !== 'election') return simulateKind(kindOf(kind), seeds, from);
  const only = faultsOf(values.fault);
  return values.timeline ? simulateOne(from, only) : simulateMany(seeds, from, only);
}

main().then(
  (fine) => process.exit(fine ? 0 : 1),
  (error: Error) => {
    console.error(error.message);
    process.exit(1);
  },
);
