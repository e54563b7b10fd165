/** An HTTP holder whose term was begun by release 0.1, which leaves the `mark` of an earlier term in the record. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type LeaseApi, leaseApi } from '../../lib/http/index.js';
import { ignoreStalls } from '../support/ignore-stalls.js';
import { freshTable, type TestTable } from '../support/table.js';

ignoreStalls();

const HOLDER = { id: 'python-1', term: 2, attempt: 'abcdefghijklmnop' };
const STALE_MARK = { S: 'mark-of-term-one' };

let table: TestTable;
let api: LeaseApi;
let elections = 0;

beforeAll(async () => {
  table = await freshTable();
  api = leaseApi({ tableName: table.tableName, client: table.client, requestTimeoutMs: 60_000 });
});
afterAll(() => api.close());

/** Stores the record as 0.1 leaves it after an acquire and one heartbeat. @returns the election's name */
async function heldThroughOldApi(id = HOLDER.id): Promise<string> {
  elections += 1;
  const name = `e${elections}`;
  const numbers = {
    format: 1,
    term: 2,
    beat: 1,
    leaseMs: 60_000,
    renewMs: 18_000,
    priority: 0,
    acquiredAt: 1,
    renewedAt: 2,
  };
  await table.put(name, {
    ...Object.fromEntries(Object.entries(numbers).map(([key, value]) => [key, { N: `${value}` }])),
    holder: { S: id },
    attempt: { S: HOLDER.attempt },
    mark: STALE_MARK,
  });
  return name;
}

async function post(name: string, route: string, body: object): Promise<string> {
  const answer = await api.app.request(`/elections/${name}/${route}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ ...HOLDER, ...body }),
  });
  return answer.ok ? 'ok' : ((await answer.json()) as { code: string }).code;
}

test.each(['heartbeat', 'proclaim', 'resign'])('its %s is applied, and replaces the stale mark', async (route) => {
  const name = await heldThroughOldApi();
  expect(await post(name, route, { beat: 2 })).toBe('ok');
  const item = await table.item(name);
  expect(item).toMatchObject({ term: { N: '2' }, beat: { N: '2' }, mark: { S: HOLDER.attempt } });
  expect(item?.holder?.S).toBe(route === 'resign' ? undefined : HOLDER.id);
});

test.each([
  ['a repeated beat', { beat: 1 }, 'BeatTaken'],
  ['another attempt', { beat: 2, attempt: 'ponmlkjihgfedcba' }, 'LeadershipLost'],
  ['another id', { beat: 2, id: 'python-2' }, 'LeadershipLost'],
  ['an earlier term', { beat: 2, term: 1 }, 'LeadershipLost'],
])('%s changes nothing', async (_, body, code) => {
  const name = await heldThroughOldApi();
  const before = await table.item(name);
  expect(await post(name, 'heartbeat', body)).toBe(code);
  await post(name, 'resign', body);
  expect(await table.item(name)).toEqual(before);
});

test('of several copies of one heartbeat, only one extends the lease', async () => {
  const name = await heldThroughOldApi();
  const answers = await Promise.all([1, 2, 3].map(() => post(name, 'heartbeat', { beat: 2 })));
  expect(answers.sort()).toEqual(['BeatTaken', 'BeatTaken', 'ok']);
});

test('an id that is no longer accepted for a new term keeps its present term', async () => {
  const id = 'python-1\n';
  const name = await heldThroughOldApi(id);
  expect(await post(name, 'heartbeat', { id, beat: 2 })).toBe('ok');
  expect(await post(name, 'resign', { id, beat: 3 })).toBe('ok');
  expect(await post(name, 'acquire', { id, term: undefined, attempt: 'ponmlkjihgfedcba' })).toBe('BadOption');
});
