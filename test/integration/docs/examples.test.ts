/** Runs the library's examples against a local DynamoDB. */

import { DynamoDBDocumentClient, GetCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb';
import { afterEach, beforeAll, expect, test, vi } from 'vitest';
import {
  byHand,
  configured,
  consuming,
  fenced,
  guarded,
  logEvents,
  observing,
  operating,
  roleOf,
  withSuccession,
} from '../../../examples/api.js';
import { Election } from '../../../lib/index.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { TestWorld } from '../../../lib/testing/index.js';
import { built } from '../../support/built.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { until } from '../../support/until.js';

ignoreStalls();

let table: TestTable;
let documents: DynamoDBDocumentClient;
const children: Subprocess[] = [];

beforeAll(async () => {
  table = await freshTable();
  documents = DynamoDBDocumentClient.from(table.client);
});
afterEach(() => {
  vi.unstubAllEnvs();
  for (const child of children.splice(0)) child.kill('SIGKILL');
});

test('leader.ts: leads, makes fenced writes, and releases the lease on SIGTERM', async () => {
  const child = new Subprocess(process.execPath, [built('examples/leader.ts')], {
    env: { ...process.env, ...engineEnv(table.endpoint), TENURE_TABLE: table.tableName },
  });
  children.push(child);
  await child.waitFor('leading term 1');
  const key = { pk: 'work#billing', sk: 'invoices' };
  const work = async () => (await documents.send(new GetCommand({ TableName: table.tableName, Key: key }))).Item;
  await until('a charge', work);
  // Heartbeats do not read the fence, so only a fenced write can end the term after this.
  await documents.send(
    new UpdateCommand({
      TableName: table.tableName,
      Key: { pk: 'election#billing', sk: 'fence' },
      UpdateExpression: 'SET attempt = :other',
      ExpressionAttributeValues: { ':other': 'another' },
    }),
  );
  await child.waitFor('ConditionalCheckFailed');
  await child.waitFor('leading term 2');
  child.kill('SIGTERM');
  expect((await child.closed).code).toBe(0);
  expect(child.output).toContain('term 2 is over: closed');
  const record = await table.item('billing');
  expect(record?.holder).toBeUndefined();
  expect(record?.reason?.S).toBe('resigned');
});

test('api.ts: campaign, fenced writes and observe', async () => {
  const { tableName, client } = table;
  const election = new Election({ name: 'by-hand', tableName, client, id: 'worker-1', leaseMs: 6_000 });
  const stop = new AbortController();
  const lines: string[] = [];
  const watching = observing(new Election({ name: 'by-hand', tableName, client }), stop.signal, (line) =>
    lines.push(line),
  );
  await until('the first observation', () => lines.length >= 2);
  let steps = 0;
  const { term, released } = await byHand(election, async (leadership) => {
    await fenced(leadership, documents, tableName);
    steps += 1;
    if (steps === 2) void leadership.resign();
  });
  expect({ term, released }).toEqual({ term: 1, released: true });
  await until('the resignation is observed', () => lines.some((line) => line.includes('(resigned)')));
  expect(lines[0]).toBe('no leader');
  stop.abort();
  await watching;
  await election.close();
});

test('api.ts: an operator challenges, and revokes', async () => {
  const { tableName, client } = table;
  await using leader = new Election({ name: 'billing', tableName, client, id: 'worker-1', leaseMs: 6_000 });
  const leadership = await leader.campaign();
  const status = await operating(tableName, documents);
  expect(status.holder).toBeUndefined();
  expect(status.reason).toBe('revoked');
  await until('the leader has to stop', () => leadership.signal.aborted);
});

test('api.ts: a candidate with a guardian and wake-ups is on the roster while it runs', async () => {
  const { tableName, client } = table;
  await using outside = new Election({ name: 'billing', tableName, client, id: 'outside' });
  const stop = new AbortController();
  for (const [name, value] of Object.entries(engineEnv(table.endpoint))) vi.stubEnv(name, value);
  const running = guarded(tableName, stop.signal);
  await until('it is listed', async () => (await outside.roster()).length > 0);
  stop.abort();
  await running;
  expect(await outside.roster()).toEqual([]);
});

test('api.ts: the roster shows the order of succession', async () => {
  const { tableName, client } = table;
  const lines: string[] = [];
  await using outside = new Election({ name: 'billing', tableName, client, id: 'outside', leaseMs: 30_000 });
  const stop = new AbortController();
  for (const [name, value] of Object.entries(engineEnv(table.endpoint))) vi.stubEnv(name, value);
  const running = withSuccession(tableName, '10.0.0.7:8080', stop.signal, (line) => lines.push(line));
  const [member] = await until('it is listed', async () => {
    const roster = await outside.roster();
    return roster.length > 0 ? roster : undefined;
  });
  expect(member).toMatchObject({ present: true, value: { address: '10.0.0.7:8080' } });
  await until('the line is printed', () =>
    lines.some((line) => line.startsWith(`next: ${member!.id} (+${member!.id} -)`)),
  );
  stop.abort();
  await running;
  expect(await outside.roster()).toEqual([]);
});

test('api.ts: a paused leader stops calling itself the leader before it notices, and then logs its loss', async () => {
  const world = new TestWorld();
  const ada = world.candidate('ada');
  const lines: string[] = [];
  logEvents(ada.election, (line) => lines.push(line));
  expect(roleOf(ada.election)).toBe('not the leader');
  await world.settle(ada.election.campaign());
  expect(roleOf(ada.election)).toBe('the leader');
  ada.pause();
  await world.pass(10_000);
  expect(roleOf(ada.election)).toBe('not the leader');
  ada.resume();
  await world.pass(1_000);
  expect(lines).toEqual(['leading term 1', 'term 1 is over: expired', expect.stringMatching(/^LeadershipLost: /)]);
});

test('api.ts: a name replaces the one in the environment', async () => {
  vi.stubEnv('TENURE_ELECTION', 'billing');
  vi.stubEnv('TENURE_TABLE', table.tableName);
  const elections = configured();
  expect(elections.map(({ name }) => name)).toEqual(['billing', 'invoices']);
  await Promise.all(elections.map((election) => election.close()));
});

test.each([
  ['while it runs', 0],
  ['while it starts', 120_000],
])('api.ts: a consumer keeps one term, and is stopped by a shutdown %s', async (_, startMs) => {
  const world = new TestWorld();
  const { election, wait } = world.candidate('ada', { drainMs: 300_000 });
  const calls: string[] = [];
  void consuming(election, async () => {
    calls.push('start');
    await wait(startMs);
    return { stop: async () => void calls.push('stop') };
  });
  await world.pass(60_000);
  expect(calls).toEqual(['start']);
  await world.settle(election.close());
  expect(calls).toEqual(['start', 'stop']);
});
