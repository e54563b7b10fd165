/**
 * `npm run nemesis`: real processes under real faults, followed by builds with planted bugs that the same faults must
 * expose.
 *
 * The nemesis injects faults into real processes. They run on DynamoDB Local, with transaction conflicts, and each
 * process is behind its own fault proxy. The processes are killed, paused and partitioned, their requests are delayed,
 * duplicated or left unanswered, and libfaketime makes their clocks drift and step. A seed repeats the faults, but not
 * their exact timing.
 *
 * The runs check that there is one leader and no late write, that each task has one result and one effect, and that
 * cells keep their guarantees. Leaders are compared on the host's shared monotonic clock.
 *
 * Work can overlap or be lost around a correct lease, so six more runs judge by what the work itself has recorded.
 *
 * - locks. Work: holders of a keyed `Mutex` read a counter, and write the next number with `fence.check()`. Faults:
 *   those above, and writes that are sent after the release. What must hold: no acknowledged update is lost.
 * - PostgreSQL. Work: the same holders keep the counter in PostgreSQL, with `tenure/postgres`. Faults: those of locks,
 *   and transactions that stay open after the release. What must hold: no acknowledged update is lost.
 * - saves. Work: leaders add 1 to each message's count in a save's `items`, while operators set and reset the
 *   checkpoint. Faults: those above, saves that are rejected or sent after the term, and killed operators. What must
 *   hold: a message takes effect once, unless an operator skips or replays it; what is reported as saved has committed,
 *   and what is reported as failed has not.
 * - groups. Work: leaders make concurrent calls of `fence.write()` with `groupCommit`, some with failing conditions and
 *   some on one item. Faults: those above, and calls that are made after the term. What must hold: no call commits
 *   twice, or after a later leader's raise; a call that resolved has committed; a call whose condition failed in a
 *   shared transaction has not.
 * - containers. Work: a leader's child appends its steps to a file, in a PID namespace with the ECS example's entry
 *   script. Faults: the leader throws or is killed; its container is stopped or killed. What must hold: no step follows
 *   the successor's first.
 * - commands. Work: commands of `tenure work` and `tenure run --finish-on-shutdown` record their start and their end.
 *   Faults: a signal to Tenure or its group; a signal to every process; a kill of `tenure work` that only its guardian
 *   survives. What must hold: nothing is `done` that did not finish, a task spends a try if its command dies and not
 *   otherwise, and a command that got no signal runs once. A killed worker's tasks continue elsewhere without waiting
 *   for its lease, and no command takes a step after its retry's first.
 *
 * Each run must then catch a planted bug. The schedule leaves out these known limits:
 *
 * - A command that ends before the deadline enforcer is signalled counts as done. The nemesis always signals the
 *   enforcer first.
 * - A command that ignores a signal to every process runs again, even if it has finished. These commands exit with 0 or
 *   die.
 * - A leader's child keeps working if it is detached, or if the leader is paused. Neither happens in these containers.
 * - A proxy that repeats requests by itself can commit a grouped call twice. The nemesis therefore never duplicates the
 *   requests of these calls.
 *
 * The run of groups reads the order of commits and raises from the local engine's stream. It fails if too few grouped
 * calls were written, repeated, rejected, refused by the fence or left unconfirmed.
 *
 * In the run of saves, operators also pause and resume every second feed. Some operators are killed on the way, and
 * each pause gets a late resume of an earlier term. No term may start and no effect may commit during a pause, and the
 * work must go on after it. Other tests pause candidates of the last release, open a recorded table with a paused
 * election, and pause a Lambda leader on the emulator with only the role `operator`.
 *
 * Besides the nemesis, fuzz tests feed in malformed records and messages, and a load test floods the agent and the
 * console.
 */
import '../../support/no-aws.js';
import { setMaxListeners } from 'node:events';
import { installPeers } from '../../../bench/setup.js';
import { TITLES } from '../../../bench/systems/system.js';
import { type Engine, startEngine } from '../../../lib/local/engine/engine.js';
import { BadArguments } from '../../../lib/local/process/arguments.js';
import { type ConflictProxy, withConflicts } from '../../support/dynamo-rules/conflict-proxy.js';
import { collectInternalErrors, takeInternalErrors } from '../../support/internal-errors.js';
import { bundle } from '../../support/simulation/build.js';
import { Clocks, missingFaketime } from './clocks.js';
import { runGateways } from './gateways.js';
import type { Peer, PeerName } from './messages.js';
import { commandOf, HELP, parseOptions, type RunSize, type Settings } from './options.js';
import { catches, GATEWAY_PLANT, PLANTS, type Plant, WORK_PLANT, WORKLOAD_PLANTS } from './plants.js';
import { type Caught, counted, findings, table, violationsOf } from './report.js';
import { type Outcome, runElections } from './run.js';
import { electionsFor, leaseFor, STEADY_LEASE_MS } from './timings.js';
import { ROUNDS, warmUp } from './warm.js';
import { runCommands } from './work/commands.js';
import { runContainers } from './work/containers.js';
import { MAX_GROUP_ELECTIONS, runGroups } from './work/groups.js';
import { runLocks, runLocksOnPostgres } from './work/locks.js';
import { MAX_FEEDS, runSaves } from './work/saves.js';
import type { Workload } from './work/workload.js';
import { runWorkers } from './workforce.js';

const PROGRAM = 'test/robustness/nemesis/candidates.ts';
const PEER_PROGRAM = 'test/robustness/nemesis/peer.ts';
const WORKER_PROGRAM = 'test/integration/tasks/workforce/worker-program.ts';
const GATEWAY_PROGRAM = 'bench/gateway-program.ts';
/** A round of a planted bug has one fault of each kind. On a slow machine, few requests are hit in one round. */
const PLANT_ROUNDS = 10;
/** A planted bug usually shows within a few leases. The limit allows for a busy machine. */
const PLANT_LIMIT_SECONDS = 180;
/** Fewer than for the correct build, so that leaders emerge quickly on a busy machine too. */
const PLANT_PROCESSES = 4;
const PLANT_ELECTIONS = 8;

const WORKLOADS = {
  locks: runLocks,
  postgres: runLocksOnPostgres,
  saves: runSaves,
  groups: runGroups,
  containers: runContainers,
  commands: runCommands,
};

const MAX_ELECTIONS: Partial<Record<string, number>> = { saves: MAX_FEEDS, groups: MAX_GROUP_ELECTIONS };

/** The resources shared by all runs. */
interface Environment {
  readonly engine: Engine & ConflictProxy;
  readonly clocks: Clocks;
  readonly signal: AbortSignal;
}

async function main(argv: readonly string[]): Promise<number> {
  const settings = parseOptions(argv);
  if (settings.help) {
    console.log(HELP);
    return 0;
  }
  collectInternalErrors();
  const stop = new AbortController();
  setMaxListeners(0, stop.signal); // every run listens
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    // Not `once`: a terminal signals the whole group, and the parent process forwards the signal again.
    process.on(signal, () => stop.abort(new Interrupted(`Stopped by ${signal}: all processes are terminated.`)));
  }
  const missing = missingFaketime();
  if (missing !== undefined) console.log(missing);
  const engine = await withConflicts(await startEngine({ onProgress: console.log, engine: settings.engine }));
  console.log(engine.line);
  const clocks = await Clocks.open();
  try {
    const code = await runAndCheck(settings, { engine, clocks, signal: stop.signal });
    const { cancelled, refused } = engine.seen;
    console.log(`Conflicts cancelled ${cancelled} transactions, and refused ${refused} plain writes.`);
    const bugs = new Set(takeInternalErrors());
    for (const bug of bugs) console.log(`INTERNAL ERROR ${bug}`);
    return bugs.size > 0 ? 1 : code;
  } finally {
    await clocks.close();
    await engine.stop();
  }
}

async function runAndCheck(settings: Settings, environment: Environment): Promise<number> {
  const { subject } = settings;
  const size =
    subject === 'containers' || subject === 'commands'
      ? { elections: 1, leaseMs: settings.leaseMs ?? STEADY_LEASE_MS }
      : await sizeRun(settings, environment, ROUNDS, subject && MAX_ELECTIONS[subject]);
  console.log(commandOf(settings, size));
  if (subject === 'workers') return (await checkWorkers(settings, size, environment)) ? 0 : 1;
  if (subject === 'gateways') return (await checkGateways(settings, size, environment)) ? 0 : 1;
  if (subject !== undefined) return (await checkWorkload(subject, settings, size, environment)) ? 0 : 1;
  if (settings.peer !== undefined) return checkPeer(settings.peer, settings, size, environment);
  const outcome = await run(settings, size, environment);
  const caught: Caught[] = [];
  for (const plant of PLANTS) caught.push(await plantIn(plant, settings, environment));
  const found = findings(outcome);
  if (found !== '') console.log(`\n${found}`);
  console.log(`\n${table(outcome, size.elections, settings.processes, caught)}\n`);
  const blind = caught.some(({ seconds }) => seconds === undefined);
  if (blind) console.log('A planted bug was not caught, so this run proves nothing.');
  const isGood = violationsOf(outcome) === 0 && outcome.failures.length === 0;
  if (!isGood) console.log(`A guarantee was violated. To repeat the faults: ${commandOf(settings, size)}`);
  return isGood && !blind ? 0 : 1;
}

async function checkWorkers(
  { seed, each }: Settings,
  { leaseMs }: RunSize,
  environment: Environment,
): Promise<boolean> {
  const { engine, ...rest } = environment;
  const shared = { endpoint: engine.endpoint, leaseMs, ...rest };
  const [correct, faulty] = await Promise.all([bundle(WORKER_PROGRAM), bundle(WORKER_PROGRAM, WORK_PLANT.patches)]);
  try {
    const outcome = await runWorkers({ ...shared, program: correct.file, seed, each, processes: 4 });
    const { tasks, again, faults, violations } = outcome;
    console.log(`\nworkers: ${tasks} tasks, ${again} started more than once\n  faults: ${counted(faults)}`);
    const isCorrect = reportViolations(violations);
    const isCaught = await hunt(WORK_PLANT, (round) =>
      runWorkers({ ...shared, program: faulty.file, seed: seed + round, each: 1, processes: 2 }),
    );
    return isCorrect && isCaught;
  } finally {
    await Promise.all([correct.remove(), faulty.remove()]);
  }
}

async function checkGateways(
  { seed, each }: Settings,
  { leaseMs }: RunSize,
  environment: Environment,
): Promise<boolean> {
  const { engine, ...rest } = environment;
  const shared = { endpoint: engine.endpoint, leaseMs, ...rest };
  const build = (plant?: Plant) => bundle(GATEWAY_PROGRAM, plant?.patches, ['lib/cells/zookeeper/snapshot-program.ts']);
  const [correct, faulty] = await Promise.all([build(), build(GATEWAY_PLANT)]);
  try {
    const outcome = await runGateways({ ...shared, program: correct.file, seed, each, processes: 3 });
    const { writes, sessions, faults, watches, peers, violations } = outcome;
    console.log(`\ngateways: ${writes} writes in ${sessions} sessions\n  faults: ${counted(faults)}`);
    console.log(`  watches: ${watches.fired} fired, ${watches.moved} moved`);
    console.log(
      `  between gateways: ${Object.entries(peers)
        .map(([what, count]) => `${count} ${what}`)
        .join(', ')}`,
    );
    const isCorrect = reportViolations(violations);
    const isCaught = await hunt(GATEWAY_PLANT, (round) =>
      runGateways({ ...shared, program: faulty.file, isPlanted: true, seed: seed + round, each: 1, processes: 2 }),
    );
    return isCorrect && isCaught;
  } finally {
    await Promise.all([correct.remove(), faulty.remove()]);
  }
}

async function checkWorkload(
  name: keyof typeof WORKLOADS,
  settings: Settings,
  size: RunSize,
  { engine, ...rest }: Environment,
): Promise<boolean> {
  const workload: Workload = WORKLOADS[name];
  const { seed, each } = settings;
  const on = ({ endpoint, seen }: ConflictProxy) => ({ endpoint, conflicts: seen, ...size, ...rest });
  const { summary, faults, violations } = await workload({ ...on(engine), patches: [], seed, each });
  console.log(`\n${name}: ${summary}\n  faults: ${counted(faults)}`);
  if (!reportViolations(violations)) return false;
  const caught: boolean[] = [];
  for (const plant of WORKLOAD_PLANTS[name]) {
    const hasStream = name === 'saves' || name === 'groups';
    const fresh = hasStream ? await startPlantEngine(settings) : undefined;
    const planted = { ...on(fresh ?? engine), patches: plant.patches, each: 1 };
    const hunting = hunt(plant, (round) => workload({ ...planted, seed: seed + round }));
    caught.push(await hunting.finally(() => fresh?.stop()));
  }
  return !caught.includes(false);
}

/** @returns whether there were none */
function reportViolations(violations: readonly string[]): boolean {
  console.log(`  violations: ${violations.length}`);
  for (const violation of violations.slice(0, 8)) console.log(`VIOLATION ${violation}`);
  return violations.length === 0;
}

/** Injects rounds of faults into a build with a planted bug, until the guarantee that it breaks is violated. */
async function hunt(
  plant: Plant,
  runRound: (round: number) => Promise<{ violations: readonly string[] }>,
): Promise<boolean> {
  let caught: string | undefined;
  for (let round = 0; round < PLANT_ROUNDS && caught === undefined; round += 1) {
    caught = (await runRound(round)).violations.find((violation) => catches(plant, violation));
  }
  console.log(`planted ${plant.name}: ${caught ?? `NOT CAUGHT by ${plant.breaks}`}`);
  return caught !== undefined;
}

/** Runs another library under the same faults. Its violations are reported, and do not fail the run. */
async function checkPeer(
  system: PeerName,
  settings: Settings,
  size: RunSize,
  environment: Environment,
): Promise<number> {
  const packages = await installPeers(console.log);
  const outcome = await run(settings, size, environment, { system, packages });
  console.log(
    `\n${findings(outcome)}\n\n${TITLES[system]}\n${table(outcome, size.elections, settings.processes, [])}\n`,
  );
  return 0;
}

/**
 * The most elections and the shortest lease that this machine can sustain. Measured before each run, because the load
 * varies.
 */
async function sizeRun(
  given: Settings,
  { engine, signal }: Environment,
  rounds: number,
  maxElections?: number,
): Promise<RunSize> {
  const answersPerSecond = await warmUp(engine.endpoint, signal, rounds);
  const elections = Math.min(
    given.elections ?? electionsFor(answersPerSecond),
    maxElections ?? Number.POSITIVE_INFINITY,
  );
  const leaseMs = given.leaseMs ?? leaseFor(elections, answersPerSecond);
  const size = `${elections} elections with a lease of ${leaseMs} ms`;
  console.log(`${size}: the engine currently answers ${answersPerSecond.toFixed(0)} requests a second`);
  return { elections, leaseMs };
}

async function run(
  { seed, seconds, processes }: Settings,
  size: RunSize,
  environment: Environment,
  peer?: Peer,
): Promise<Outcome> {
  const { engine, ...rest } = environment;
  const program = await bundle(peer === undefined ? PROGRAM : PEER_PROGRAM);
  const log = (line: string) => console.log(`  ${line}`);
  const where = { program: program.file, endpoint: engine.endpoint, ...rest };
  try {
    return await runElections({ ...where, ...size, seed, seconds, processes, log, ...(peer && { peer }) });
  } finally {
    await program.remove();
  }
}

/**
 * A fresh engine, because retained stream records slow an engine down. A planted bug tests the nemesis itself, so it
 * can use dynoxide, which needs no warm-up.
 */
async function startPlantEngine({ engine }: Settings): Promise<Engine & ConflictProxy> {
  return withConflicts(await startEngine({ engine, prefer: 'dynoxide' }));
}

async function plantIn(plant: Plant, settings: Settings, environment: Environment): Promise<Caught> {
  const { name, patches } = plant;
  console.log(`\nplanted: ${name}`);
  const engine = await startPlantEngine(settings);
  const { engine: _, ...rest } = environment;
  const size = await sizeRun(settings, { ...rest, engine }, ROUNDS, PLANT_ELECTIONS);
  const program = await bundle(PROGRAM, patches);
  const { seed } = settings;
  const where = { program: program.file, endpoint: engine.endpoint, ...rest };
  const untilViolated = (violation: string) => catches(plant, violation);
  const effort = { seed, seconds: PLANT_LIMIT_SECONDS, processes: PLANT_PROCESSES, untilViolated };
  try {
    const outcome = await runElections({ ...where, ...size, ...effort });
    const first = outcome.shown[0]?.violation.sentence;
    const caught = { name, seconds: first === undefined ? undefined : outcome.seconds, by: first?.split(':')[0] ?? '' };
    // Shows the run's activity, to distinguish a blind nemesis from a stalled machine.
    if (first === undefined)
      console.log(`${findings(outcome)}\n${table(outcome, size.elections, PLANT_PROCESSES, [])}`);
    return caught;
  } finally {
    await program.remove();
    await engine.stop();
  }
}

class Interrupted extends Error {}

async function codeOf(argv: readonly string[]): Promise<number> {
  try {
    return await main(argv);
  } catch (error) {
    if (error instanceof BadArguments || error instanceof Interrupted) console.error(error.message);
    else console.error(error);
    return error instanceof Interrupted ? 130 : 1;
  }
}

const code = await codeOf(process.argv.slice(2));
// Exit explicitly: a leaked one of the many reset connections would keep the process alive.
process.stdout.write('', () => process.exit(code));
