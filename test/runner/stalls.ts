/**
 * `npm run stalls -- [--ms 750] [--seed N] [--project NAME] [FILE ...]`: runs tests while pausing their engines or
 * workers every few seconds, to expose tests that would be flaky on a busy machine. Defaults to the integration tier.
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

/** The descendants of `root` whose command line matches, except those that a test has stopped. */
function descendants(root: number, command: RegExp): number[] {
  const table = execFileSync('ps', ['-Awwo', 'pid=,ppid=,state=,args='], { encoding: 'utf8' });
  const all = [...table.matchAll(/^ *(\d+) +(\d+) +(\S+) +(.*)$/gm)];
  const below = (parent: number): number[] =>
    all.flatMap(([, pid, ppid, state, args]) => {
      if (Number(ppid) !== parent) return [];
      return [...(command.test(args!) && !state!.startsWith('T') ? [Number(pid)] : []), ...below(Number(pid))];
    });
  return below(root);
}

function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {} // it has exited
  }
}

const { values, positionals: files } = parseArgs({
  allowPositionals: true,
  options: {
    ms: { type: 'string', default: '750' },
    seed: { type: 'string', default: `${randomInt(1e9)}` },
    project: { type: 'string', default: 'integration' },
  },
});
const stallMs = parseInteger('--ms', values.ms, 1, 60_000);
const random = new SeededRandom(parseInteger('--seed', values.seed, 0, 1e9));
const tests = spawn('vitest', ['run', '--project', values.project, ...files], { stdio: 'inherit' });
// Forward signals instead of exiting, so that no process stays paused.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => tests.kill(signal));

let stalls = 0;
while (tests.exitCode === null && tests.signalCode === null) {
  await sleep(random.between(1_200, 2_800));
  const pids = descendants(tests.pid!, random.withProbability(0.6) ? ENGINES : WORKERS);
  signalAll(pids, 'SIGSTOP');
  await sleep(stallMs);
  signalAll(pids, 'SIGCONT');
  if (pids.length > 0) stalls += 1;
}
console.log(
  `${stalls} stalls. To repeat: npm run stalls -- --ms ${stallMs} --seed ${values.seed} --project '${values.project}' ${files.join(' ')}`,
);
process.exitCode = tests.exitCode ?? 1;
