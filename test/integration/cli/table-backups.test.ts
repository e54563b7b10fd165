/** `tenure table create` gives a new table point-in-time recovery. No local engine has that, so the requests are checked. */
import { describe, expect, inject } from 'vitest';
import { startProxy } from '../../support/fault-proxy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import type { Scene } from '../../support/scene.js';
import { type Cli, test } from './cli.js';

ignoreStalls();

const isForBackups = ({ op }: { op: string }) => op === 'UpdateContinuousBackups';

async function stage(cli: Cli, scene: Scene) {
  // DynamoDB Local refuses the Host header of the address below.
  const proxy = await startProxy({ target: inject('engines').dynoxide.endpoint! });
  scene.afterwards(() => proxy.stop());
  const TableName = `${scene.table.tableName}-${scene.name}`;
  // The same loopback address, in a form that the command does not take for a local engine.
  const remote = proxy.endpoint.replace('127.0.0.1', '[::ffff:127.0.0.1]');
  const create = (endpoint = remote) =>
    cli.run(['table', 'create', '--cells', '--table', TableName, '--endpoint', endpoint]);
  return { proxy, TableName, create, requests: () => proxy.log.filter(isForBackups).map(({ body }) => body) };
}

describe.concurrent('table create', () => {
  test('asks for backups until the new table is ready for them, and only warns of a refusal', async ({
    cli,
    scene,
  }) => {
    const { proxy, TableName, create, requests } = await stage(cli, scene);
    proxy.next(isForBackups, { kind: 'refuse', name: 'ContinuousBackupsUnavailableException' });
    proxy.on((request) => (isForBackups(request) ? { kind: 'refuse', name: 'AccessDeniedException' } : undefined));
    expect(await create()).toMatchObject({
      code: 0,
      err: expect.stringMatching(/no backups.*dynamodb:UpdateContinuousBackups/),
    });
    const request = { TableName, PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true } };
    expect(requests()).toEqual([request, request]);
  });

  test('leaves a local table and an existing one as they are', async ({ cli, scene }) => {
    const { proxy, create, requests } = await stage(cli, scene);
    expect([await create(proxy.endpoint), await create()]).toMatchObject([
      { code: 0, err: '' },
      { code: 0, err: '' },
    ]);
    expect(requests()).toEqual([]);
  });
});
