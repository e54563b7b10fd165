/** A command that npx or npm runs in the foreground stops with it. One that was detached does not. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { describe, expect } from 'vitest';
import type { Scene } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { type Cli, isAlive, linesOf, PROGRAM, test } from './cli.js';

/** Records the pid of `tenure run`. After SIGTERM it finishes once the file `go` exists. */
const WORKER = `echo $PPID > pid
trap 'until [ -e go ]; do sleep 0.05; done; echo finished > end; exit' TERM
while :; do sleep 0.05; done`;

/** Starts npx or npm in a project that has the command, and waits until `tenure run` leads. `RUN` stands for its arguments. */
async function started(cli: Cli, scene: Scene, [program, ...args]: readonly string[]) {
  const run = `run ${scene.name} --lease 30s --heartbeat 1s -- sh worker.sh`;
  const script = (name: string, text: string) => writeFileSync(cli.file(name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  mkdirSync(cli.file('node_modules/.bin'), { recursive: true });
  script('node_modules/.bin/tenure', `exec "${process.execPath}" "${PROGRAM}" "$@"`);
  script('node_modules/.bin/deploy', `nohup tenure ${run} & until [ -e pid ]; do sleep 0.05; done`);
  script('worker.sh', WORKER);
  writeFileSync(cli.file('package.json'), JSON.stringify({ scripts: { start: `true 'a&b' && tenure ${run} 2>&1` } }));
  const words = args.flatMap((arg) => (arg === 'RUN' ? run.split(' ') : arg.replace('RUN', run)));
  const env = { ...cli.env, npm_config_offline: 'true', npm_config_update_notifier: 'false' };
  const npm = spawn(program!, words, { cwd: cli.file('.'), env, stdio: 'ignore', detached: true });
  const exited = once(npm, 'exit');
  const pid = Number(await until('the command', () => linesOf(cli.file('pid'))[0]));
  scene.afterwards(() => isAlive(pid) && process.kill(pid, 'SIGKILL'));
  return { npm, exited, pid };
}

async function heartbeats(scene: Scene, pid: number): Promise<void> {
  const beat = async () => Number((await scene.item())?.beat?.N);
  const from = await beat();
  await until('two heartbeats', async () => !isAlive(pid) || (await beat()) >= from + 2);
}

describe.concurrent('a leader', () => {
  test.for([
    ['npx tenure RUN', 'SIGTERM', 'npm'],
    ['npx tenure RUN', 'SIGKILL', 'npm'],
    ['npx tenure RUN', 'SIGTERM', 'its process group'],
    ['npm start', 'SIGTERM', 'npm'],
  ] as const)('of `%s` finishes and resigns after %s to %s', async ([line, signal, to], { cli, scene }) => {
    const { npm, pid } = await started(cli, scene, line.split(' '));
    process.kill(to === 'npm' ? npm.pid! : -npm.pid!, signal);
    await heartbeats(scene, pid); // the exit of npm must not count as a second signal
    writeFileSync(cli.file('go'), '');
    await until('tenure to exit', () => !isAlive(pid));
    expect(linesOf(cli.file('end'))).toEqual(['finished']);
    expect((await scene.item())?.reason?.S).toBe('resigned');
  });

  test('whose parent is npm keeps draining after one Ctrl-C, and is killed by a second', async ({ cli, scene }) => {
    const { npm, exited, pid } = await started(cli, scene, ['npx', '--script-shell=bash', 'tenure', 'RUN']);
    process.kill(-npm.pid!, 'SIGINT');
    await heartbeats(scene, pid);
    await heartbeats(scene, pid);
    expect(isAlive(pid)).toBe(true);
    process.kill(-npm.pid!, 'SIGINT');
    expect(await exited).toEqual([130, null]);
  });

  test.for([
    ["npx's own script", ['npx', '--call', 'nohup tenure RUN & until [ -e pid ]; do sleep 0.05; done']],
    ['a program that npx runs', ['npx', 'deploy']],
  ] as const)('that %s has detached keeps leading', async ([, line], { cli, scene }) => {
    const { exited, pid } = await started(cli, scene, line);
    await exited;
    writeFileSync(cli.file('go'), '');
    await heartbeats(scene, pid);
    await heartbeats(scene, pid);
    expect(isAlive(pid)).toBe(true);
  });
});
