/**
 * `npm run stalls -- [--ms 3000] [--seed N] [--project NAME | --script FILE] [--] [ARGUMENT ...]`: runs tests while pausing
 * their engines, their workers, the programs that they started, or all of these, to expose tests that would be flaky on
 * a busy machine. The arguments go to vitest, by default for the integration tier, or to the script.
 */
import { SeededRandom } from '../../lib/base/seeded-random.js';
import '../support/no-aws.js';
import { execFileSync, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { parseInteger } from '../../lib/local/process/arguments.js';

const ENGINES = /dynamodb-local\.xml|^\S*\/dynoxide /;
const WORKERS = /vitest\/dist\/workers/;
const isProgram = (command: string) => !ENGINES.test(command) && !WORKERS.test(command);
const TARGETS: ((command: string) => boolean)[] = [
  (command) => ENGINES.test(command),
  (command) => WORKERS.test(command),
  isProgram,
  () => true,
];
/** Linux's SIGSTOP in a mask of pending signals. */
const STOP_PENDING = 1n << 18n;

function processes() {
  const table = execFileSync('ps', ['-Awwo', 'pid=,ppid=,state=,pending=,args='], { encoding: 'utf8' });
  return [...table.matchAll(/^ *(\d+) +(\d+) +(\S+) +(\S+) +(.*)$/gm)].map(([, pid, ppid, state, pending, args]) => ({
    pid: Number(pid),
    parent: Number(ppid),
    command: args!,
    stopped: state!.startsWith('T'),
    stopPending: (BigInt(`0x${pending}`) & STOP_PENDING) !== 0n,
  }));
}

/** The descendants of `root` whose command line matches, except those that a test has stopped. */
function descendants(root: number, matches: (command: string) => boolean): number[] {
  const all = processes();
  const below = (pid: number): typeof all =>
    all.filter(({ parent }) => parent === pid).flatMap((child) => [child, ...below(child.pid)]);
  return below(root)
    .filter(({ command, stopped }) => matches(command) && !stopped)
    .map(({ pid }) => pid);
}

/** Leaves out the processes that a test has stopped during the pause. */
function resumable(pids: readonly number[]): number[] {
  const kept = processes().filter(({ stopped, stopPending }) => stopped && stopPending);
  return pids.filter((pid) => !kept.some((one) => one.pid === pid));
}

function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {} // it has exited
  }
}

const { values, positionals: rest } = parseArgs({
  allowPositionals: true,
  options: {
    ms: { type: 'string', default: '3000' },
    seed: { type: 'string', default: `${randomInt(1e9)}` },
    project: { type: 'string', default: 'integration' },
    script: { type: 'string' },
  },
});
const stallMs = parseInteger('--ms', values.ms, 1, 60_000);
const random = new SeededRandom(parseInteger('--seed', values.seed, 0, 1e9));
const { script, project } = values;
const tests =
  script === undefined
    ? spawn('vitest', ['run', '--project', project, ...rest], { stdio: 'inherit' })
    : spawn(process.execPath, ['--import', 'tsx', script, ...rest], { stdio: 'inherit' });
// Forward signals instead of exiting, so that no process stays paused.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => tests.kill(signal));

let stalls = 0;
while (tests.exitCode === null && tests.signalCode === null) {
  // Far enough apart that everything recovers from one pause before the next.
  await sleep(stallMs * random.between(1.5, 3.5));
  const pids = descendants(tests.pid!, random.pick(TARGETS));
  if (pids.length === 0) continue;
  signalAll(pids, 'SIGSTOP');
  await sleep(stallMs);
  signalAll(resumable(pids), 'SIGCONT');
  stalls += 1;
}
const what = script === undefined ? `--project '${project}'` : `--script ${script}`;
console.log(
  `${stalls} stalls. To repeat: npm run stalls -- --ms ${stallMs} --seed ${values.seed} ${what} -- ${rest.join(' ')}`,
);
process.exitCode = tests.exitCode ?? 1;
