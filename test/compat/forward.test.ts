/** The question and its header are a protocol between releases. */
import { createServer } from 'node:http';
import { describe, expect } from 'vitest';
import { call, ignoreOwnStalls, ok, test } from '../integration/forward/servers.js';
import { freshTable } from '../support/table.js';
import { load } from './builds.js';
import { buildLastRelease } from './release-table.js';

ignoreOwnStalls();

const HEADER = 'tenure-forward-my-5f-41pp-2ev2';
const election = { name: 'my_App.v2', id: 'web 1' };

test('a follower sends the messages of the manual', async ({ servers }) => {
  const seen: unknown[] = [];
  const leader = createServer(({ method, url, headers }, res) => {
    seen.push([method, url, headers[HEADER]]);
    res.writeHead(204, { 'tenure-promise': `${headers[HEADER]}`.split(' ')[2] }).end();
  });
  const value = { address: `http://127.0.0.1:${await servers.listen(leader)}` };
  const leadership = await servers.election({ ...election, value }).campaign();
  const { port } = await servers.start(ok, { work: false, election: { name: election.name } });
  await call(port, { path: '/orders' });
  await leadership.resign();
  const [, ticket] = /^ask 1\/web%201 ([\w-]{1,64})$/.exec(seen[0]![2])!;
  expect(seen).toEqual([
    ['OPTIONS', '/.tenure', `ask 1/web%201 ${ticket}`],
    ['POST', '/orders', `run 1/web%201 ${ticket}`],
  ]);
});

test('a leader answers the messages of the manual, also with further words', async ({ servers }) => {
  const { port } = await servers.start(ok, { election });
  const question = { method: 'OPTIONS', path: '/.tenure', headers: { [HEADER]: 'ask 1/web%201 t-1 later' } };
  expect(await call(port, question)).toMatchObject({ status: 204, headers: { 'tenure-promise': 't-1' } });
  expect(await call(port, { headers: { [HEADER]: 'run 1/web%201 t-1 later' } })).toMatchObject({ body: 'ok' });
});

describe.for(['the working tree', 'the last release'])('beside %s', (other) => {
  test.for(['leads', 'follows'])('which %s first, requests get through a hand-over', async (role, { servers }) => {
    const built = other === 'the last release' ? await buildLastRelease() : undefined;
    const build = built && { core: await load(built, 'tenure'), forward: await load(built, 'tenure/forward') };
    // The builds share no store in memory, whose interface is not public.
    const { tableName, client } = await freshTable();
    const stored = { tableName, client, leaseMs: 60_000, renewMs: 2_000, requestTimeoutMs: 2_000 };
    const first = await servers.start(ok, { election: stored, build: role === 'leads' ? build : undefined });
    const second = await servers.start(ok, { election: stored, build: role === 'leads' ? undefined : build });
    await call(second.port, { path: '/before' });
    await first.election.close();
    await call(first.port, { path: '/after' });
    expect([first.calls, second.calls]).toEqual([['/before'], ['/after']]);
  });
});
