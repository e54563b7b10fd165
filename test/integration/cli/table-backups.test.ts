/** `tenure table create` gives a new table point-in-time recovery. No local engine has that, so a proxy answers for it. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect } from 'vitest';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import type { Scene } from '../../support/scene.js';
import { type Cli, test } from './cli.js';

ignoreStalls();

/** Loopback, in a form that the command does not take for a local engine. */
const REMOTE = '[::ffff:127.0.0.1]';

/** @param refusals the errors with which the first requests for backups are answered */
async function stage(cli: Cli, scene: Scene, ...refusals: string[]) {
  const requests: unknown[] = [];
  const server = createServer(async (request, response) => {
    const body = await text(request);
    if (request.headers['x-amz-target']!.endsWith('.UpdateContinuousBackups')) {
      requests.push(JSON.parse(body));
      const __type = refusals.shift();
      return response.writeHead(__type ? 400 : 200).end(JSON.stringify({ __type }));
    }
    const reply = await fetch(scene.table.endpoint, { method: 'POST', headers: request.headers as never, body });
    return response.writeHead(reply.status).end(await reply.text());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  scene.afterwards(() => server.close());
  const { port } = server.address() as AddressInfo;
  const TableName = `${scene.table.tableName}-${scene.name}`;
  const create = (host: string) =>
    cli.run(['table', 'create', '--cells', '--table', TableName, '--endpoint', `http://${host}:${port}`]);
  return { TableName, create, requests };
}

describe.concurrent('table create', () => {
  test('asks for backups until the new table is ready for them', async ({ cli, scene }) => {
    const { TableName, create, requests } = await stage(cli, scene, 'ContinuousBackupsUnavailableException');
    expect(await create(REMOTE)).toMatchObject({ code: 0, err: '' });
    const request = { TableName, PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true } };
    expect(requests).toEqual([request, request]);
  });

  test('only warns if the role may not enable them', async ({ cli, scene }) => {
    const { create } = await stage(cli, scene, 'AccessDeniedException');
    const err = expect.stringMatching(/no backups.*dynamodb:UpdateContinuousBackups/);
    expect(await create(REMOTE)).toMatchObject({ code: 0, err });
  });

  test('leaves a local table and an existing one as they are', async ({ cli, scene }) => {
    const { create, requests } = await stage(cli, scene);
    for (const host of ['127.0.0.1', REMOTE]) expect(await create(host)).toMatchObject({ code: 0, err: '' });
    expect(requests).toEqual([]);
  });
});
