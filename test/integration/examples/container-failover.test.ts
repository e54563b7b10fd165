/** The failover of each of the manual's set-ups for containers, in a PID namespace below a real init process. */
import { CreateTableCommand } from '@aws-sdk/client-dynamodb';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built } from '../../support/built.js';
import { BELOW_INIT, canRunContainers, NO_CONTAINERS, signalInside } from '../../support/container.js';
import { read } from '../../support/markdown.js';
import { ON_LINUX } from '../../support/skips.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';

const EXAMPLE = 'examples/ecs-service';
const THROW_ON_SIGUSR2 = "--import=data:text/javascript,process.on('SIGUSR2',()=>{throw Error('a bug')})";
const CMD: string[] = JSON.parse(/^CMD (.*)/m.exec(read(`${EXAMPLE}/Dockerfile`))![1]!);
const SERVICE = CMD.flatMap((word) =>
  word === 'server.mjs' ? [THROW_ON_SIGUSR2, built(`${EXAMPLE}/server.ts`)] : word,
);
/** No lease expires during a test. Port 0 is a free one on loopback, because these containers share a network. */
const SETTINGS = { TENURE_LEASE_MS: '600000', TENURE_RENEW_MS: '1000', TENURE_WAKE_PORT: '0', PORT: '0' };

/** Starts a container, and waits until it has led for two heartbeats. */
async function leading(command: readonly string[], settings: NodeJS.ProcessEnv) {
  const table = await freshTable();
  const names = { TENURE_ELECTION: 'orders', TENURE_TABLE: table.tableName, WORK_TABLE: `${table.tableName}-work` };
  await table.client.send(
    new CreateTableCommand({
      TableName: names.WORK_TABLE,
      KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
      BillingMode: 'PAY_PER_REQUEST',
    }),
  );
  const env = { ...process.env, ...engineEnv(table.endpoint), ...names, ...settings };
  const start = (): Subprocess => {
    const container = new Subprocess('unshare', [...BELOW_INIT, ...command], { cwd: EXAMPLE, env });
    onTestFinished(async () => void (await container.end()));
    return container;
  };
  const leader = start();
  const lease = () => table.item('orders');
  await leader.waitFor('elected');
  await until('two heartbeats', async () => Number((await lease())!.beat!.N) >= 2);
  return { leader, start, lease };
}

describe('in a container', ON_LINUX, () => {
  beforeEach(({ skip }) => skip(!canRunContainers(), NO_CONTAINERS));

  test.for([
    { cause: 'an exception', target: 'program', signal: 'SIGUSR2', code: 1, reason: 'crashed' },
    { cause: 'SIGKILL', target: 'program', signal: 'SIGKILL', code: 137, reason: 'crashed' },
    { cause: 'SIGTERM', target: 'init', signal: 'SIGTERM', code: 0, reason: 'resigned' },
  ] as const)("the ECS example's standby takes over after $cause", async ({ target, signal, code, reason }) => {
    const { leader, start, lease } = await leading(SERVICE, SETTINGS);
    const standby = start();
    await standby.waitFor('"listening"');
    signalInside(leader.pid, target, signal);
    expect((await leader.closed).code, leader.output).toBe(code);
    expect(await lease()).toMatchObject({ reason: { S: reason } });
    await standby.waitFor('"elected"');
  });

  test('`tenure run` releases its lease if it is killed', async () => {
    const run = ['node', built('bin/tenure.ts'), 'run', 'orders', '--lease', '10m', '--heartbeat', '1s'];
    const { leader, lease } = await leading(['sh', 'start.sh', ...run, '--', 'sleep', '600'], {});
    signalInside(leader.pid, 'program', 'SIGKILL');
    expect((await leader.closed).code, leader.output).toBe(137);
    expect(await lease()).toMatchObject({ reason: { S: 'crashed' } });
  });

  test('the lease stays held if the whole container is killed', async () => {
    const { leader, lease } = await leading(SERVICE, SETTINGS);
    signalInside(leader.pid, 'init', 'SIGKILL');
    await leader.closed;
    expect(await lease()).toHaveProperty('holder');
  });
});
