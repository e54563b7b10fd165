/** The containers' entry script, in the shells of Debian, Alpine and Amazon Linux. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import {
  AS_PID_1,
  BELOW_INIT,
  canRunContainers,
  descendantsOfProgram,
  NO_CONTAINERS,
  signalInside,
} from '../../support/container.js';
import { ON_LINUX } from '../../support/skips.js';
import { until } from '../../support/until.js';

const SCRIPT = 'examples/ecs-service/start.sh';
const SIGNALS = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2'] as const;

/** A program that prints `ready`, and runs until its input ends. */
const node = (code: string): string[] => [
  process.execPath,
  '-e',
  `${code}; process.stdin.resume(); console.log('ready')`,
];

async function untilReady(script: Subprocess): Promise<void> {
  await script.waitFor('ready', 'out');
  // BusyBox traces word by word, so the child's trace can come between `+` and `wait`. `PARENT` quotes a `wait` too.
  await script.waitFor(/wait(?!')/, 'err');
}

/** Starts a child and a grandchild that ignore SIGTERM, and then a detached child. */
const PARENT = `const { spawn } = require('node:child_process');
  spawn('sh', ['-c', 'trap "" TERM; tail -f /dev/null & echo grandchild; wait'], { stdio: 'inherit' });
  spawn('tail', ['-f', '/dev/null'], { detached: true });
  process.on('SIGTERM', () => console.log('draining'))`;

const exists = (pid: number): boolean => existsSync(`/proc/${pid}`);

function emptyFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'entry-script-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

describe.for(['dash', 'busybox sh', 'bash --posix'])('%s', ON_LINUX, (shell) => {
  const ifInstalled = test.skipIf(spawnSync('sh', ['-c', `${shell} -c true`]).status !== 0);

  /** The shell traces its commands, which shows without a clock whether it sleeps. */
  function start(command: string[], before: string[] = [], path = SCRIPT): Subprocess {
    const [file, ...args] = [...before, ...shell.split(' '), '-x', path, ...command];
    const script = new Subprocess(file!, args, { stdin: 'pipe', group: true });
    onTestFinished(async () => void (await script.end()));
    return script;
  }

  ifInstalled('passes on arguments and input, and does not delay a clean exit', async () => {
    const script = start(['sh', '-c', 'printf "[%s]" "$@"; cat', 'sh', 'a b', '', '*']);
    script.child.stdin!.end('input');
    expect((await script.closed).code).toBe(0);
    expect(script.out).toBe('[a b][][*]input');
    expect(script.err).not.toContain('+ sleep');
  });

  ifInstalled('passes on each signal once, and waits for the program', async () => {
    const script = start(
      node(`for (const name of ${JSON.stringify(SIGNALS)}) process.on(name, () => console.log(name))`),
    );
    await untilReady(script);
    for (const signal of SIGNALS) {
      script.child.kill(signal);
      await script.waitFor(signal, 'out');
    }
    script.child.stdin!.end();
    expect((await script.closed).code).toBe(0);
    expect(script.out.trim().split('\n')).toEqual(['ready', ...SIGNALS]);
  });

  ifInstalled('a signal to the process group reaches the program only through the script', async () => {
    const script = start(
      node(`process.on('SIGTERM', () => console.log('SIGTERM'));
        process.stdin.on('data', () => setImmediate(() => setImmediate(console.log, 'input')))`),
    );
    await untilReady(script);
    script.child.kill('SIGSTOP');
    script.kill('SIGTERM');
    script.child.stdin!.write('x');
    await script.waitFor('input', 'out');
    script.child.kill('SIGCONT');
    await script.waitFor('SIGTERM', 'out');
    script.child.stdin!.end();
    await script.closed;
    expect(script.out.trim().split('\n')).toEqual(['ready', 'input', 'SIGTERM']);
  });

  ifInstalled('an unhandled SIGINT ends Node, and a signal afterwards does not end the script', async () => {
    const script = start(node(''));
    await untilReady(script);
    script.child.kill('SIGINT');
    await script.waitFor('+ sleep', 'err');
    script.kill('SIGTERM');
    expect((await script.closed).code).toBe(130);
    expect(script.err).not.toContain('Terminated');
  });

  // Bash can reap the child and drop its status in this race, so no script can recover it. The manual says so.
  if (!shell.startsWith('bash'))
    ifInstalled("keeps the status if a signal arrives together with the program's exit", async () => {
      for (let round = 0; round < 50; round += 1) {
        const script = start(['sh', '-c', 'trap "" TERM; echo ready; read line; kill $PPID']);
        await untilReady(script);
        script.child.stdin!.end();
        expect((await script.closed).code, script.err).toBe(0);
      }
    });

  ifInstalled('fails without a command, and with one that does not exist', async () => {
    const [none, unknown] = [start([]), start(['./no-such-program'])];
    expect((await none.closed).code).toBeGreaterThan(0);
    expect(none.err).toContain('expected a command');
    expect((await unknown.closed).code).toBe(127);
  });

  ifInstalled("kills a crashed program's child and grandchild before it waits", async ({ skip }) => {
    skip(!canRunContainers(), NO_CONTAINERS);
    // This wait never ends, so the end of the container cannot be what kills them.
    const endless = join(emptyFolder(), 'start.sh');
    writeFileSync(endless, `sleep() { tail -f /dev/null; }; . ${SCRIPT}`);
    const script = start(node(PARENT), ['unshare', ...BELOW_INIT], endless);
    await untilReady(script);
    await script.waitFor('grandchild', 'out');
    const pids = descendantsOfProgram(script.pid);
    const [child, grandchild, detached] = pids;

    signalInside(script.pid, 'init', 'SIGTERM');
    await script.waitFor('draining', 'out');
    expect(pids.map(exists)).toEqual([true, true, true]);

    signalInside(script.pid, 'program', 'SIGKILL');
    await script.waitFor('+ sleep', 'err');
    await until('the child and the grandchild to end', () => !exists(child!) && !exists(grandchild!));
    expect(exists(detached!), 'a detached process, as the guardian is').toBe(true);
  });

  // BusyBox can have setsid built in.
  if (!shell.startsWith('busybox'))
    ifInstalled('without setsid, warns and ends the container at once', async () => {
      const [folder, name] = [emptyFolder(), shell.split(' ')[0]!];
      symlinkSync(execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim(), join(folder, name));
      const script = start([name, '-c', 'exit 3'], ['env', `PATH=${folder}`]);
      expect((await script.closed).code).toBe(3);
      expect(script.err).toMatch(/^start.sh: setsid is missing/m);
      expect(script.err).not.toContain('+ sleep');
    });

  ifInstalled('passes on SIGTERM as PID 1', async ({ skip }) => {
    skip(!canRunContainers(), NO_CONTAINERS);
    const script = start(node("process.on('SIGTERM', () => process.exit(0))"), ['unshare', ...AS_PID_1]);
    await untilReady(script);
    signalInside(script.pid, 'init', 'SIGTERM');
    expect((await script.closed).code).toBe(0);
  });
});

test('a checkout on Windows keeps its line endings', () => {
  expect(execFileSync('git', ['check-attr', 'eol', SCRIPT], { encoding: 'utf8' })).toContain('eol: lf');
});
