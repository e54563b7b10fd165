/** The guardian and the deadline enforcer inherit no secrets, and cope with a container that has no init process. */

import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect } from 'vitest';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built } from '../../support/built.js';
import { argumentsOf, childrenOf, guardiansOf } from '../../support/guardians.js';
import type { Scene } from '../../support/scene.js';
import { ON_LINUX } from '../../support/skips.js';
import { until } from '../../support/until.js';
import { type Cli, linesOf, PROGRAM, Tenure, test } from './cli.js';

/** No lease here ends by expiring. */
const LEASE = ['--lease', '10m', '--heartbeat', '1s', '--grace', '5m'];

/** Adopts orphans as PID 1 does (PR_SET_CHILD_SUBREAPER), but reaps only the child that it started, as Node does. */
const NO_INIT = `
import ctypes, subprocess, sys
assert ctypes.CDLL(None).prctl(36, 1, 0, 0, 0) == 0
child = subprocess.Popen(sys.argv[1:], stdin=subprocess.DEVNULL)
print('started', child.pid, flush=True)
print('ended', child.wait(), flush=True)
sys.stdin.read()`;

/** Runs Node under such a supervisor. */
function withoutInit(cli: Cli, scene: Scene, args: readonly string[]): Subprocess {
  const options = { env: cli.env, stdin: 'pipe', group: true } as const;
  const supervisor = new Subprocess('python3', ['-c', NO_INIT, process.execPath, ...args], options);
  scene.afterwards(() => supervisor.end());
  return supervisor;
}

describe.concurrent('helper processes (these tests read /proc)', ON_LINUX, () => {
  test("get neither the application's variables nor its preloads", async ({ cli, scene }) => {
    const [preload, loaded] = [cli.file('preload.cjs'), cli.file('loaded')];
    writeFileSync(preload, `require('node:fs').appendFileSync(${JSON.stringify(loaded)}, process.pid + '\\n');`);
    const env = {
      ...cli.env,
      NODE_OPTIONS: `--require ${preload}`,
      DATABASE_PASSWORD: 'secret',
      RES_OPTIONS: 'ndots:1',
    };
    const run = new Tenure(
      [preload, PROGRAM, 'run', scene.name, ...LEASE, '--', 'sleep', '1000'],
      env,
      '',
      '--require',
    );
    scene.afterwards(() => run.stop());
    await run.waitForOutput('running sleep');
    const variablesOf = (pid: number | undefined) =>
      readFileSync(`/proc/${pid}/environ`, 'utf8')
        .split('\0')
        .filter(
          (variable) =>
            variable !== '' &&
            !/^(\w*LD_LIBRARY_PATH|\w*SSL_\w+|NODE_EXTRA_CA_CERTS|NODE_USE_SYSTEM_CA)=/.test(variable),
        );
    const enforcer = childrenOf(run.pid).find((pid) =>
      argumentsOf(pid).some((word) => word.includes('deadline-enforcer')),
    );
    expect(variablesOf(enforcer)).toEqual([]);
    expect(variablesOf(guardiansOf(new Set([run.pid]))[0])).toEqual(['RES_OPTIONS=ndots:1']);
    expect(linesOf(loaded)).toEqual([`${run.pid}`]);
  });

  test('the guardian has a name in the process list', async ({ cli, scene }) => {
    const run = cli.start(['run', scene.name, ...LEASE, '--', 'sleep', '1000']);
    const pid = await until('the guardian', () => guardiansOf(new Set([run.pid]))[0]);
    await until('its name', () => readFileSync(`/proc/${pid}/comm`, 'utf8') === 'tenure-guardian\n');
    expect(argumentsOf(pid).filter(Boolean)).toEqual([`tenure-guardian ${run.pid}`]);
  });

  test('a zombie is not reported as a process that was left behind', async ({ cli, scene }) => {
    const leaveZombie = 'import os; pid = os.fork(); pid and os.waitid(os.P_PID, pid, os.WEXITED | os.WNOWAIT)';
    const args = [PROGRAM, 'run', scene.name, '--once', ...LEASE, '--', 'python3', '-c', leaveZombie];
    const supervisor = withoutInit(cli, scene, args);
    await supervisor.waitFor('ended 0');
    expect(childrenOf(supervisor.pid)).toHaveLength(1);
    expect(supervisor.err).not.toContain('left processes');
  });

  test('are reaped by `tenure run`', async ({ cli, scene }) => {
    const supervisor = withoutInit(cli, scene, [PROGRAM, 'run', scene.name, '--once', ...LEASE, '--', 'true']);
    await supervisor.waitFor('ended 0');
    expect(childrenOf(supervisor.pid)).toEqual([]);
  });

  test.for([
    ['closes its election and exits at once', 'await election.close(); process.exit();'],
    ['ends without closing its election', ''],
  ])('are reaped by a program that %s', async ([, ending], { cli, scene }) => {
    const options = { name: scene.name, tableName: scene.table.tableName, leaseMs: 60_000, guardian: true };
    const program = `
      import { Election } from ${JSON.stringify(built('lib/index.ts'))};
      const election = new Election(${JSON.stringify(options)});
      await (await election.campaign()).resign();
      ${ending}`;
    const supervisor = withoutInit(cli, scene, ['--input-type=module', '-e', program]);
    await supervisor.waitFor('ended 0');
    expect(childrenOf(supervisor.pid)).toEqual([]);
  });

  test("a zombie in the command's group does not use up the grace period", async ({ cli, scene }) => {
    const args = [PROGRAM, 'run', scene.name, '--once', ...LEASE, '--', 'sh', '-c', 'sleep 1000 &'];
    const supervisor = withoutInit(cli, scene, args);
    await supervisor.waitFor('ended 0');
    expect(childrenOf(supervisor.pid)).toHaveLength(1); // the zombie of `sleep`
  });

  test('the guardian releases the lease although the killed command stays a zombie', async ({ cli, scene }) => {
    const supervisor = withoutInit(cli, scene, [PROGRAM, 'run', scene.name, ...LEASE, '--', 'sleep', '1000']);
    const [, pid] = await supervisor.waitFor(/started (\d+)/);
    await supervisor.waitFor('running sleep');
    await until('a heartbeat, which arms the guardian', async () => Number((await scene.item())?.beat?.N) >= 2);
    process.kill(Number(pid), 'SIGKILL');
    await until('the lease is released', async () => (await scene.item())?.reason?.S === 'crashed');
  });
});
