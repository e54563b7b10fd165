/** The command line and the library under the real Bun. */
import { describe, expect } from 'vitest';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { bunRelease } from '../../e2e/package/nodes.js';
import { built } from '../../support/built.js';
import type { Scene } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { type Cli, isAlive, PROGRAM, test } from './cli.js';

const BUN = await bunRelease(console.log);
/** No lease here ends by expiring. */
const LEASE = ['--lease', '10m', '--heartbeat', '1s'];

function bun(cli: Cli, scene: Scene, ...args: string[]): Subprocess {
  const env = { ...cli.env, DO_NOT_TRACK: '1' }; // no crash reports
  const started = new Subprocess(BUN, ['--no-install', ...args], { env });
  scene.afterwards(() => started.end());
  return started;
}

describe.concurrent('under Bun', () => {
  test('`tenure run` runs the command, and exits with its code', async ({ cli, scene }) => {
    const command = ['sh', '-c', 'echo term $TENURE_TERM; exit 7'];
    const run = bun(cli, scene, PROGRAM, 'run', scene.name, '--once', ...LEASE, '--', ...command);
    expect(await run.closed, run.err).toMatchObject({ code: 7 });
    expect(run.out).toBe('term 1\n');
  });

  test('the command ends with a killed `tenure run`, and the guardian releases the lease', async ({ cli, scene }) => {
    const run = bun(cli, scene, PROGRAM, 'run', scene.name, ...LEASE, '--', 'sleep', '1000');
    const [, pid] = await run.waitFor(/running sleep \(process (\d+)\)/);
    await until('a heartbeat, which arms the guardian', async () => Number((await scene.item())?.beat?.N) >= 2);
    run.kill('SIGKILL');
    await until('the lease is released', async () => (await scene.item())?.reason?.S === 'crashed');
    expect(isAlive(Number(pid))).toBe(false);
  });

  test('processes share the clock on which a deadline is enforced', async ({ cli, scene }) => {
    const clock = JSON.stringify(built('lib/local/process/host-clock.ts'));
    const print = `console.log(String((await import(${clock})).hostMs()));`;
    const later = `Bun.spawnSync([process.execPath, '-e', ${JSON.stringify(print)}], { stdout: 'inherit' });`;
    const parent = bun(cli, scene, '-e', `await Bun.sleep(1000); ${print} ${later}`);
    await parent.closed;
    const [before, after] = parent.out.trim().split('\n').map(Number);
    expect(after).toBeGreaterThan(before!);
  });

  test('`tenure work` runs a task', async ({ cli, scene }) => {
    const tasks = `${scene.table.tableName}-tasks`;
    await cli.runInProcess(['table', 'create', '--tasks'], tasks);
    const pool = [`${scene.name}/echo`, '--tasks-table', tasks];
    const work = bun(cli, scene, PROGRAM, 'work', ...pool, '--lease', '30s', '--', 'cat');
    const submit = bun(cli, scene, PROGRAM, 'submit', ...pool, '[1,2]', '--wait');
    expect(await submit.closed, submit.err).toMatchObject({ code: 0 });
    expect(submit.out).toContain('[1,2]');
    expect(await work.end('SIGTERM'), work.err).toMatchObject({ code: 0 });
  });

  test('a leader wakes its successor, and the program ends once both have closed', async ({ cli, scene }) => {
    const slow = { leaseMs: 600_000, renewMs: 180_000, requestTimeoutMs: 10_000 }; // polling alone cannot pass
    const options = { name: scene.name, tableName: scene.table.tableName, ...slow, guardian: true, wake: {} };
    const program = `
      import { Election } from ${JSON.stringify(built('lib/index.ts'))};
      const [a, b] = ['a', 'b'].map((id) => new Election({ ...${JSON.stringify(options)}, id }));
      for (const election of [a, b]) election.on('error', (error) => console.log(error.code));
      const known = new Promise((resolve) => a.on('roster', ({ line }) => line.includes('b') && resolve()));
      const first = await a.campaign();
      const second = b.campaign();
      await known;
      await first.resign();
      console.log('term ' + (await second).term);
      await (await second).resign();
      await Promise.all([a.close(), b.close()]);`;
    const run = bun(cli, scene, '-e', program);
    expect(await run.closed, run.output).toMatchObject({ code: 0 });
    expect(run.out).toBe('term 2\n');
  });
});
