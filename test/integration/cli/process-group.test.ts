/** The environment that a command gets, and the warning about processes that it leaves behind. */
import { once } from 'node:events';
import { symlinkSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { describe, expect, type TestContext } from 'vitest';
import { statOf } from '../../../lib/base/proc.js';
import { ProcessGroup } from '../../../lib/cli/process/process-group.js';
import { signalProcess } from '../../../lib/cli/process/session.js';
import { warnOfLostVariables } from '../../../lib/cli/process/shell-environment.js';
import { argumentsOf } from '../../support/guardians.js';
import { ON_LINUX } from '../../support/skips.js';
import { until } from '../../support/until.js';
import { test } from './cli.js';

type OnFinished = TestContext['onTestFinished'];

/** It takes the test's own hook, because the global one cannot tell which of several running tests has called it. */
function groupOf(
  onTestFinished: OnFinished,
  command: readonly string[],
  env: NodeJS.ProcessEnv = { PATH: process.env.PATH },
) {
  const warnings: string[] = [];
  const group = new ProcessGroup(command, env, (sentence) => warnings.push(sentence), 'pipe');
  onTestFinished(() => group.signal('SIGKILL'));
  return { group, warnings };
}

describe('the environment', () => {
  const GIVEN = {
    '-i': '',
    'spring.profiles.active': 'secret',
    "1 'größe' #": `a  "b" \\n\n$(false) \${PLAIN} =`,
    IFS: ':',
    OPTIND: 'none',
    PLAIN: 'secret',
  };

  test.for(['node', 'day=1'])(
    'reaches a program called %s whole, with no process in between',
    async (name, { cli, onTestFinished }) => {
      symlinkSync(process.execPath, cli.file(name));
      const print = 'JSON.stringify({ env: process.env, pid: process.pid, args: process.argv.slice(1) })';
      const args = ['a=b c', '', '$PLAIN'];
      const { group } = groupOf(onTestFinished, [cli.file(name), '-p', print, ...args], GIVEN);
      group.start();
      const output = await text(group.piped.stdout);
      expect(JSON.parse(output)).toMatchObject({ env: { ...GIVEN, PWD: process.cwd() }, pid: group.pid, args });
      expect(output).not.toContain('_TENURE_');
    },
  );

  test('has no value in the process list', ON_LINUX, async ({ onTestFinished }) => {
    const { group } = groupOf(onTestFinished, ['true'], GIVEN);
    await until('the shell', () => argumentsOf(group.pid).includes('true'));
    expect(argumentsOf(group.pid).join(' ')).not.toContain('secret');
  });

  test('causes no warning if nothing is lost', () => {
    const warnings: string[] = [];
    warnOfLostVariables((message) => warnings.push(message), GIVEN);
    expect(warnings).toEqual([]);
  });
});

describe('stopping a command', () => {
  /** A script that starts one child under `timeout`, and one in a session of its own. */
  async function withChildren(onTestFinished: OnFinished) {
    const child = `sh -c 'echo $$; exec sleep 1000'`;
    const { group } = groupOf(onTestFinished, ['sh', '-c', `setsid ${child} >&2 & timeout 1000 ${child}; :`]);
    group.start();
    const pidOn = async (stream) => Number(await once(stream, 'data'));
    const [timed, daemon] = await Promise.all([pidOn(group.piped.stdout), pidOn(group.piped.stderr)]);
    onTestFinished(() => void [timed, daemon].map((pid) => signalProcess(pid, 'SIGKILL')));
    return { group, running: () => [timed, daemon].map((pid) => statOf(pid)?.isZombie === false) };
  }

  test.for([0, 60_000])(
    'ends a child under `timeout`, but no daemon (grace period %i ms)',
    ON_LINUX,
    async (ms, { onTestFinished }) => {
      const { group, running } = await withChildren(onTestFinished);
      await group.end(ms);
      expect(running()).toEqual([false, true]);
    },
  );

  test('leaves such a child alone if the command succeeds by itself', ON_LINUX, async ({ onTestFinished }) => {
    const { group } = groupOf(onTestFinished, [
      'sh',
      '-c',
      `timeout 1000 sh -c 'echo $$; exec sleep 1000' & read -r _`,
    ]);
    group.start();
    const child = Number(await once(group.piped.stdout, 'data'));
    onTestFinished(() => void signalProcess(child, 'SIGKILL'));
    group.piped.stdin.end('\n');
    await group.ended;
    await group.end(0);
    expect([group.isAlive(), statOf(child)?.isZombie]).toEqual([false, false]);
  });

  test.for([
    ['waits for it', 'sleep 0.3; kill -USR1 $!; wait'],
    ['exits at once', 'kill -USR1 $!; exit'],
  ])(
    'sends no signal to the child of a wrapper that tells it to stop, and %s',
    ON_LINUX,
    async ([, onTerm], { onTestFinished }) => {
      const child = `sh -c 'trap "echo TERM" TERM; trap "sleep 0.3; echo USR1; exit" USR1; echo; while :; do sleep 0.05; done'`;
      const { group } = groupOf(onTestFinished, ['bash', '-c', `set -m; trap '${onTerm}' TERM; ${child} & wait`]);
      group.start();
      await once(group.piped.stdout, 'readable');
      const [isKilled, output] = await Promise.all([group.end(60_000), text(group.piped.stdout)]);
      expect([isKilled, output.trim()]).toEqual([false, 'USR1']);
    },
  );

  test('finds that child after the command has been killed', ON_LINUX, async ({ onTestFinished }) => {
    const { group } = await withChildren(onTestFinished);
    group.signalCommand('SIGKILL');
    await group.ended;
    expect(group.isAlive()).toBe(true);
  });

  test('warns once if a process outlives it and must be killed', async ({ onTestFinished }) => {
    const { group, warnings } = groupOf(onTestFinished, ['sh', '-c', `(trap '' TERM; echo; exec sleep 1000) & wait`]);
    group.start();
    await once(group.piped.stdout, 'data');
    group.signal('SIGTERM');
    await group.ended;
    expect(warnings).toEqual([]);
    await group.end(1);
    expect(warnings).toEqual([expect.stringContaining('left processes')]);
  });

  test.for([0, 60_000])(
    'with a grace period of %i ms is silent if its children end with it',
    async (graceMs, { onTestFinished }) => {
      const { group, warnings } = groupOf(onTestFinished, ['sh', '-c', 'sleep 1000 & echo; wait']);
      group.start();
      await once(group.piped.stdout, 'data');
      await group.end(graceMs);
      expect(warnings).toEqual([]);
    },
  );
});
