/** The long-running commands, when their token expires. */
import { DeleteTableCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { createWorkTable } from '../../../lib/tasks/workforce/store/work-table.js';
import { rotatingKeys } from '../../support/rotating-keys.js';
import type { Scene } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { type Cli, type Tenure, test } from './cli.js';

/** Makes each SIGURG move a program's monotonic clock on by five minutes. */
const JUMPING_CLOCK = `
  const now = performance.now.bind(performance);
  let aheadMs = 0;
  performance.now = () => now() + aheadMs;
  process.on('SIGURG', () => (aheadMs += 300_000));`;

const FIXED_KEYS = {
  AWS_ACCESS_KEY_ID: 'local',
  AWS_SECRET_ACCESS_KEY: 'x',
  AWS_SESSION_TOKEN: 'first',
  NODE_OPTIONS: `--import="data:text/javascript,${encodeURIComponent(JUMPING_CLOCK)}"`,
};

type Start = (...args: string[]) => Tenure;

interface Running {
  readonly tenure: Tenure;
  /** Whether the command does new work on the table. */
  works(): Promise<boolean>;
}

const COMMANDS = {
  async run(start, { name }) {
    const tenure = start('run', name, '--period', '2s', '--', 'echo', 'ran');
    await tenure.waitForOutput('ran', 'out');
    return { tenure, works: async () => tenure.out.includes('ran\n'.repeat(3)) };
  },
  async work(start, scene, cli) {
    const pool = `${scene.name}/sums`;
    const client = scene.client(undefined, 60_000);
    await createWorkTable({ client, tableName: scene.name });
    scene.afterwards(() => client.send(new DeleteTableCommand({ TableName: scene.name })));
    const tenure = start('work', pool, '--tasks-table', scene.name, '--lease', '10s', '--', 'cat');
    await tenure.waitForOutput('working as');
    return { tenure, works: async () => (await cli.run(['submit', pool, '1', '--wait'])).code === 0 };
  },
  async agent(start, { name }) {
    const tenure = start('agent', '--no-token', '--port', '0', '--json');
    await tenure.waitForOutput('url', 'out');
    const url = `${JSON.parse(tenure.out).url}/elections/${name}`;
    const body = JSON.stringify({ program: '0123456789abcdef', contactMs: 600_000 });
    await fetch(`${url}/campaign`, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
    return { tenure, works: async () => (await fetch(`${url}/leader`)).ok };
  },
  async serve(start, { name, table }) {
    const tenure = start('serve', '--table', table.tableName, '--cell', name, '--consul', '0', '--json');
    await tenure.waitForOutput('consul', 'out');
    const url = `http://${JSON.parse(tenure.out).consul}/v1/kv/key`;
    return { tenure, works: async () => (await fetch(url, { method: 'PUT', body: 'value' })).ok };
  },
} satisfies Record<string, (start: Start, scene: Scene, cli: Cli) => Promise<Running>>;

describe.concurrent('an expired token', () => {
  test.for(['run', 'work', 'agent', 'serve'] as const)('in a file is replaced by %s', async (name, { cli, scene }) => {
    const { env, rotate, seen } = await rotatingKeys(scene, 'staging');
    const start: Start = (...args) => cli.start(['--profile', 'staging', ...args], { env });
    const { works } = await COMMANDS[name](start, scene, cli);
    rotate('second');
    await until('the new token', () => seen.includes('second'));
    expect(await until('new work', works)).toBe(true);
  });

  test.for(['run', 'work', 'agent'] as const)('in the environment ends %s', async (name, { cli, scene }) => {
    const { env, rotate } = await rotatingKeys(scene);
    const start: Start = (...args) => cli.start(args, { env: { ...env, ...FIXED_KEYS } });
    const { tenure, works } = await COMMANDS[name](start, scene, cli);
    rotate('second');
    const givesUp = async () => {
      if (tenure.err.includes('for five minutes')) return true;
      tenure.child.kill('SIGURG');
      if (name === 'agent') await works();
      return false;
    };
    await until('the reason for the exit', givesUp, { everyMs: 1_000 });
    expect(await tenure.ended).toMatchObject({ code: 1 });
  });

  test('in the environment does not end a gateway', async ({ cli, scene }) => {
    const { env, rotate, seen } = await rotatingKeys(scene);
    const { tenure, works } = await COMMANDS.serve(
      (...args) => cli.start(args, { env: { ...env, ...FIXED_KEYS } }),
      scene,
    );
    const refusals = (before = seen.length) => until('refusals', () => seen.length >= before + 6);
    rotate('second');
    await refusals();
    tenure.child.kill('SIGURG');
    await refusals();
    rotate('first');
    expect(await until('new work', works)).toBe(true);
  });
});
