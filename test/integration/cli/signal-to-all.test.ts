/** Whether a command's exit code counts, depending on which processes a supervisor has signalled. */
import { existsSync, writeFileSync } from 'node:fs';
import { beforeAll, describe, expect, inject } from 'vitest';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { createWorkTable } from '../../../lib/tasks/workforce/index.js';
import { childrenOf } from '../../support/guardians.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import type { Scene } from '../../support/scene.js';
import { ON_LINUX } from '../../support/skips.js';
import { until } from '../../support/until.js';
import { type Cli, isAlive, linesOf, PROGRAM, test } from './cli.js';

ignoreStalls();

const tasksTable = `signals-${process.pid}`;
beforeAll(() => createWorkTable({ client: engineClient(inject('engines').main.endpoint), tableName: tasksTable }));

/** Works until the file `go` exists. A task's key says what it does on SIGTERM. */
const SCRIPT = `
  kind=\${TENURE_TASK_KEY:-exits}
  [ $kind = exits ] && trap 'exit 0' TERM
  [ $kind = fails ] && trap 'exit 143' TERM
  [ $kind = ignores ] && trap '' TERM USR2
  [ $kind = postpones ] && trap 'exit 75' TERM
  echo $$ > $kind.pid
  until [ -e go ]; do sleep 0.1; done
  touch $kind.finished`;
const ADVICE = /SIGTERM may have gone to all processes.*KillMode=mixed.*treekill: false and kill_timeout/;

/** Starts `tenure` in its own process group, and waits for these kinds of command. */
async function service(cli: Cli, scene: Scene, args: string[], kinds: string[]) {
  const options = { env: cli.env, cwd: cli.file(''), detached: true };
  const main = new Subprocess(process.execPath, [PROGRAM, ...args, '--lease', '2m', '--', 'sh', '-c', SCRIPT], options);
  scene.afterwards(() => main.end());
  const pidOf = async (kind: string) => Number(await until(kind, () => linesOf(cli.file(`${kind}.pid`))[0]));
  const commands = await Promise.all(kinds.map(pidOf));
  const helpers = childrenOf(main.pid).filter((pid) => !commands.includes(pid));
  const stop = async (pids: number[]) => {
    for (const pid of pids) process.kill(pid, 'SIGTERM');
    await main.waitFor('SIGTERM: stopping');
    writeFileSync(cli.file('go'), '');
    return { ...(await main.closed), err: main.err };
  };
  const finished = () => kinds.filter((kind) => existsSync(cli.file(`${kind}.finished`)));
  return { pid: main.pid, helpers, commands, stop, finished };
}

async function worker(cli: Cli, scene: Scene, keys: string[]) {
  const pool = `${scene.name}/videos`;
  for (const key of keys)
    await cli.runInProcess(['submit', pool, '1', '--key', key, '--max-tries', '1', '--tasks-table', tasksTable]);
  const task = async (key: string) => JSON.parse((await cli.runInProcess(['task', 'show', pool, key, '--json'])).out);
  return { ...(await service(cli, scene, ['work', pool, '--concurrency', '5', '--postpone-code', '75'], keys)), task };
}

function job(cli: Cli, scene: Scene) {
  const flags = ['--cron', '0 0 29 2 *', '--once', '--timeout', '1h', '--finish-on-shutdown'];
  return service(cli, scene, ['run', scene.name, ...flags], ['exits']);
}

describe('a signal to all processes', ON_LINUX, () => {
  test('hands back the tasks that exit with 0, and any other end counts as usual', async ({ cli, scene }) => {
    const keys = ['exits', 'dies', 'fails', 'ignores', 'postpones'];
    const { pid, helpers, commands, stop, finished, task } = await worker(cli, scene, keys);
    const { code, err } = await stop([pid, ...helpers, ...commands]);
    expect(finished()).toEqual(['ignores']);
    for (const key of ['exits', 'ignores', 'postpones'])
      expect(await task(key)).toMatchObject({ state: 'open', tries: 0 });
    for (const key of ['dies', 'fails']) expect(await task(key)).toMatchObject({ state: 'failed', tries: 1 });
    expect(code).toBe(0);
    expect(err).toMatch(ADVICE);
    expect(err).toContain('postpones is postponed');
  });

  test("fails a job's try", async ({ cli, scene }) => {
    const { pid, helpers, commands, stop, finished } = await job(cli, scene);
    expect(await stop([pid, ...helpers, ...commands])).toMatchObject({ code: 75, err: expect.stringMatching(ADVICE) });
    expect(finished()).toEqual([]);
    expect((await cli.runInProcess(['job', 'status', scene.name])).out).toMatch(ADVICE);
  });

  test('leaves no command behind a worker that dies of SIGUSR2', async ({ cli, scene }) => {
    const { pid, helpers, commands } = await worker(cli, scene, ['ignores']);
    for (const target of [...helpers, ...commands, pid]) process.kill(target, 'SIGUSR2');
    await until('the end of the command', () => !commands.some(isAlive));
  });
});

describe("a signal to Tenure's process group", ON_LINUX, () => {
  test('lets a task finish, and does not excuse one whose command was killed', async ({ cli, scene }) => {
    const { pid, commands, stop, finished, task } = await worker(cli, scene, ['dies', 'exits']);
    await stop([-pid, commands[0]!]);
    expect(finished()).toEqual(['exits']);
    expect([await task('dies'), await task('exits')]).toMatchObject([{ state: 'failed' }, { state: 'done' }]);
  });

  test('lets a job finish', async ({ cli, scene }) => {
    const { pid, stop, finished } = await job(cli, scene);
    expect(await stop([-pid])).toMatchObject({ code: 0, err: expect.stringContaining('succeeded') });
    expect(finished()).toEqual(['exits']);
  });
});

test('a signal to the enforcer says nothing about later commands', ON_LINUX, async ({ cli, scene }) => {
  const { helpers, commands, task } = await worker(cli, scene, ['exits']);
  for (const pid of [...helpers, ...commands]) process.kill(pid, 'SIGTERM');
  writeFileSync(cli.file('go'), '');
  await until('the second run', async () => (await task('exits')).state === 'done');
  expect(existsSync(cli.file('exits.finished'))).toBe(true);
});
