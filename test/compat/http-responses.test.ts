/** A client that was generated from the last release's OpenAPI document, and rejects anything unknown, can read the responses. */
import { randomUUID } from 'node:crypto';
import { describe, expect } from 'vitest';
import { openApiDocument } from '../../lib/http/openapi-document.js';
import { Cluster } from '../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../lib/tasks/workforce/index.js';
import { type ApiReply, agentHost } from '../integration/http/hosts.js';
import { ignoreStalls } from '../support/ignore-stalls.js';
import { strictValidator } from '../support/openapi.js';
import { type Scene, test } from '../support/scene.js';
import { until } from '../support/until.js';
import { responseAdditions } from './interfaces/response-additions.js';
import type { OpenApi } from './interfaces/schemas.js';
import { LAST_COMMIT } from './release-table.js';
import { readSnapshot } from './snapshots.js';

ignoreStalls();

/** The additions that only a request which asks for them gets, written as `Office.zone` or `Problem.code = Moved`. */
const ON_REQUEST: readonly string[] = [
  // Only the routes of a Once answer with these.
  'Problem.code = ResultNotStored',
  'Problem.code = OutcomeUnknown',
  'Problem.code = InputMismatch',
  'Problem.version',
  'Problem.holder',
  'Problem.term',
];

const leaseMs = 60_000;
const waitMs = 25_000;

/** Sends a POST if there is a body and otherwise a GET, checks the status, and returns the response's body. */
type Ask = (path: string, body?: object, status?: number) => Promise<ApiReply['body']>;

async function holdLease(
  ask: Ask,
  path: string,
  whileHeld?: (holder: { term: number }) => Promise<void>,
): Promise<void> {
  const candidate = { id: 'a', attempt: randomUUID() };
  const { term } = await ask(`${path}/acquire`, { ...candidate, leaseMs, value: { port: 80 } });
  const holder = { ...candidate, term };
  await ask(`${path}/heartbeat`, { ...holder, beat: 1 });
  await ask(`${path}/heartbeat`, { ...holder, beat: 1 }, 409);
  // Long enough to be recorded as a lock's waiter, which the later responses must not show.
  await ask(`${path}/acquire`, { id: 'b', attempt: randomUUID(), waitMs: 3_000 }, 409);
  await ask(`${path}/heartbeat`, { ...holder, beat: 2 });
  await whileHeld?.(holder);
  await ask(`${path}/resign`, { ...holder, beat: 10 });
  await ask(`${path}/heartbeat`, { ...holder, beat: 11 }, 409);
  await ask(`${path}/acquire`, {}, 400);
}

async function useElection(ask: Ask, name: string): Promise<void> {
  const path = `/elections/${name}`;
  await holdLease(ask, path, async (holder) => {
    await ask(`${path}/proclaim`, { ...holder, beat: 3, value: 1 });
    await ask(`${path}/fence/check`, { term: holder.term });
    await ask(`${path}/leader`);
  });
  await ask(`${path}/observe`);
  const program = randomUUID();
  await ask(`${path}/campaign`, { program, leaseMs });
  const { term } = await ask(`${path}/leadership?program=${program}&waitMs=${waitMs}`);
  await ask(`/leader?election=${name}`);
  await ask(`${path}/fence/check`, { term: term - 1 }, 409);
  await ask(`${path}/leadership/proclaim`, { program, term, value: 2 });
  await ask(`${path}/leadership/resign`, { program });
  await ask(`/leader?election=${name}`, undefined, 503);
}

async function useCluster(ask: Ask, name: string): Promise<void> {
  const path = `/clusters/${name}`;
  const program = randomUUID();
  await ask(`${path}/membership?program=${program}`, undefined, 404);
  await ask(`${path}/join`, { program, leaseMs, address: '127.0.0.1:80', zone: 'a' });
  await ask(`${path}/membership?program=${program}`);
  await ask(`${path}/membership/set`, { program, metadata: { build: '1' } });
  await until('a change', async () => (await ask(`${path}/changes?waitMs=${waitMs}`)).changes.length > 0);
  await ask(`${path}/members`);
  await ask(`${path}/discover`);
  await usePool(ask, `${path}/pools/sums`, program);
  await ask(`${path}/membership/leave`, { program });
}

async function usePool(ask: Ask, pool: string, program: string): Promise<void> {
  const task = `${pool}/tasks/one`;
  const nextClaim = (): Promise<string> =>
    until('a task', async () => (await ask(`${pool}/claim`, { program, waitMs })).task?.claim);
  await ask(`${pool}/tasks`, { key: 'one', payload: 1 });
  await ask(`${pool}/tasks`, { key: 'one', payload: 2 });
  await ask(`${task}/reschedule`, { priority: 1 });
  await ask(`${pool}/tasks`);
  const claim = await nextClaim();
  await ask(`${task}/claim?program=${program}&claim=${claim}`);
  await ask(`${task}/progress`, { program, claim, progress: 0.5 });
  await ask(`${task}/fail`, { program, claim, error: 'broken', retry: false });
  await ask(`${task}?details=true&waitMs=${waitMs}`);
  await ask(`${task}/retry`, {});
  await ask(`${task}/postpone`, { program, claim: await nextClaim(), delayMs: 0 });
  await ask(`${task}/complete`, { program, claim: await nextClaim(), value: 1 });
  await ask(`${task}?details=true`);
  await ask(`${task}/cancel`, {});
  await ask(`${pool}/retry`, { state: 'failed' });
  await ask(`${pool}/counts`);
  await ask(`${pool}/pause`, {});
  await ask(`${pool}/pause`);
  await ask(`${pool}/resume`, {});
}

async function createPool({ name, table: { client, tableName } }: Scene): Promise<void> {
  const tasksTable = `tasks-${randomUUID()}`;
  await createWorkTable({ client, tableName: tasksTable });
  const cluster = new Cluster({ name, tableName, client });
  const pool = new Workforce({ cluster, name: 'sums', tableName: tasksTable, lanes: 1 });
  await pool.submit(0, { delayMs: 3_600_000 });
  await pool.close();
  await cluster.close();
}

const current = openApiDocument({ agent: true }) as unknown as OpenApi;

describe('the document of the last release', () => {
  const released: OpenApi = readSnapshot(LAST_COMMIT, 'openapi');

  test('has each field and enum value of the responses, except those that a request must ask for', () => {
    expect(responseAdditions(released, current).filter((addition) => !ON_REQUEST.includes(addition))).toEqual([]);
  });

  test('allows the real responses of all its routes', async ({ scene }) => {
    const { name } = scene;
    const host = await agentHost(scene, { elections: [name], locks: [name], clusters: [name] });
    const validate = strictValidator(released);
    const succeeded = new Set<string | undefined>();
    const ask: Ask = async (path, body, status = 200) => {
      const method = body ? 'POST' : 'GET';
      const reply = await host.ask(method, path, body);
      expect(reply.status, `${method} ${path}: ${reply.body.detail}`).toBe(status);
      const operation = validate(method, path, reply);
      if (status === 200) succeeded.add(operation);
      return reply.body;
    };

    await createPool(scene);
    await ask('/openapi.json');
    await Promise.all([useElection(ask, name), holdLease(ask, `/locks/${name}`), useCluster(ask, name)]);

    const operations = Object.values(released.paths).flatMap((methods) => Object.values(methods));
    expect(succeeded).toEqual(new Set(operations.map(({ operationId }) => operationId)));
  });
});

describe('the checks themselves', () => {
  test('report a new field of a response, and not the schema of a new route', () => {
    const earlier = structuredClone(current);
    delete earlier.components!.schemas!.InOffice!.properties!.fence;
    delete earlier.components!.schemas!.PauseState;
    expect(responseAdditions(earlier, current)).toEqual(['InOffice.fence']);
  });

  test.each([
    ['"Held"', '"Held","Moved"', 'Problem.code = Moved'],
    ['"retriedAt":', '"by":{},"retriedAt":', 'TaskDetails.earlier[].by'],
    ['"N":', '"B":{},"N":', 'Fence.ConditionCheck.Key[key].B'],
    ['"x-const":true', '"title":""', 'Released.released = anything'],
  ])('report a change from %s to %s', (from, to, reported) => {
    expect(responseAdditions(current, JSON.parse(JSON.stringify(current).replace(from, to)))).toEqual([reported]);
  });

  test.each([
    [{ extra: 1 }, 'must NOT have additional properties'],
    [{ released: false }, 'must be equal to constant'],
  ])('reject a response with %o, which the document tolerates', (change, error) => {
    const body = { election: 'a', term: 1, released: true, ...change };
    const reply = { status: 200, headers: new Headers({ 'content-type': 'application/json' }), body };
    expect(() => strictValidator(current)('POST', '/locks/a/resign', reply)).toThrow(error);
  });
});
