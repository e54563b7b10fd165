/** The commands that copy a registry to Eureka, against a server that refuses one request. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { isOnPath } from '../../../lib/local/engine/dynamodb-local.js';
import { codeAt } from '../../support/markers.mjs';

const REGISTRY = { applications: { application: ['SHOP', 'WEB'].map((app) => ({ instance: [{ app }] })) } };

test.skipIf(!isOnPath('curl') || !isOnPath('jq')).for([
  ['nothing', true, ['SHOP', 'WEB']],
  ['apps', false, []],
  ['SHOP', false, []],
] as const)('the copy succeeds only if it is complete, with a refusal of %s', async ([refused, succeeds, expected]) => {
  const copied: string[] = [];
  await using server = createServer((request, response) => {
    const name = request.url!.split('/').at(-1)!;
    if (name === refused) return void response.writeHead(503).end();
    if (request.method === 'GET') return void response.end(JSON.stringify(REGISTRY));
    copied.push(name);
    response.writeHead(204).end();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const script = codeAt('leave-to-eureka').replaceAll(/(GATEWAY|EUREKA):8761/g, address);
  const [code] = await once(spawn('sh', ['-c', script], { env: { PATH: process.env.PATH }, stdio: 'ignore' }), 'close');
  expect([code === 0, copied]).toEqual([succeeds, expected]);
});
