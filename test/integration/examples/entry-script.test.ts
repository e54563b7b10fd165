/** The containers' entry script, in the shells of Debian, Alpine and Amazon Linux. */
import { execFileSync, spawnSync } from 'node:child_process';
import { describe, expect, onTestFinished, test } from 'vitest';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { AS_PID_1, canRunContainers, NO_CONTAINERS, signalInside } from '../../support/container.js';
import { ON_LINUX } from '../../support/skips.js';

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
  await script.waitFor('+ wait', 'err');
}

describe.for(['dash', 'busybox sh', 'bash --posix'])('%s', ON_LINUX, (shell) => {
  const ifInstalled = test.skipIf(spawnSync('sh', ['-c', `${shell} -c true`]).status !== 0);

  /** The shell traces its commands, which shows without a clock whether it sleeps. */
  function start(command: string[], before: string[] = []): Subprocess {
    const [file, ...args] = [...before, ...shell.split(' '), '-x', SCRIPT, ...command];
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
