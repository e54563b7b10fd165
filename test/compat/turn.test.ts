/** The item `wait` of `leaderOnly()` beside releases 0.5 and 0.6, which do not know it. Release 0.6 has the item `turn`. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { DeleteItemCommand } from '@aws-sdk/client-dynamodb';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { allElections } from '../../lib/cli/commands/election/table-scan.js';
import { Election } from '../../lib/index.js';
import { engineEnv } from '../../lib/local/engine/engine.js';
import { leaderOnly } from '../../lib/serverless/index.js';
import { ignoreStalls } from '../support/ignore-stalls.js';
import { latch } from '../support/scene.js';
import { freshTable, type TestTable } from '../support/table.js';
import { buildRelease, load } from './builds.js';
import { commitOf } from './release-table.js';

ignoreStalls();

const NAME = 'remind';
const CURRENT = { Election, leaderOnly };
const release = await buildRelease(commitOf('0.5'));
const RELEASED: typeof CURRENT = { ...(await load(release, 'tenure')), ...(await load(release, 'tenure/lambda')) };
const skipping = await buildRelease(commitOf('0.6'));
const SKIPPING: typeof CURRENT = { ...(await load(skipping, 'tenure')), ...(await load(skipping, 'tenure/lambda')) };

beforeEach(() => void vi.spyOn(process.stdout, 'write').mockReturnValue(true)); // the functions' log
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

/** One invocation after a cold start. It returns `skipped` if it does not lead. */
async function invoke(table: TestTable, build: typeof CURRENT, name: string, work: () => unknown = () => 'ran') {
  vi.stubEnv('AWS_LAMBDA_FUNCTION_NAME', name);
  await using election = new build.Election({ name: NAME, tableName: table.tableName, client: table.client });
  const handler = build.leaderOnly(election, work, { otherwise: () => 'skipped' });
  return await handler({}, { getRemainingTimeInMillis: () => 10_000 });
}

/** Starts a run that hangs. Resolves with a function that makes it fail. */
async function hang(table: TestTable, build: typeof CURRENT, name: string): Promise<() => Promise<void>> {
  const [started, failing] = [latch(), latch()];
  const run = invoke(table, build, name, async () => {
    started.open();
    await failing.release;
    throw new Error('hung');
  });
  expect(await Promise.race([started.release, run])).toBeUndefined();
  return () => {
    failing.open();
    return expect(run).rejects.toThrow('hung');
  };
}

/** A table in which the retry of function `a` has kept `b` out, and failed. */
async function tableWithTurn(build = CURRENT): Promise<TestTable> {
  const table = await freshTable();
  const failFirstRun = await hang(table, build, 'a');
  await failFirstRun();
  const failRetry = await hang(table, build, 'a');
  expect(await invoke(table, RELEASED, 'b')).toBe('skipped');
  expect(await table.item(NAME, 'wait')).toBeUndefined();
  expect(await invoke(table, build, 'b')).toBe('skipped');
  await failRetry();
  return table;
}

test('after a rollback to 0.5, a function ignores the turn, and neither release runs beside the other', async () => {
  const table = await tableWithTurn();
  const turn = await table.item(NAME, 'wait');
  expect(turn).toMatchObject({ term: { N: '2' }, waits: { N: '0' } });

  const fail = await hang(table, RELEASED, 'a');
  expect(await invoke(table, CURRENT, 'b')).toBe('skipped');
  await fail();
  expect(await invoke(table, CURRENT, 'b')).toBe('ran');
  expect(await table.item(NAME, 'wait')).toEqual(turn);
});

test('a function of 0.6 drops no trigger for a turn that this release has recorded', async () => {
  expect(await invoke(await tableWithTurn(), SKIPPING, 'a')).toBe('ran');
});

test('a turn that 0.6 has recorded stops no run', async () => {
  const table = await tableWithTurn(SKIPPING);
  expect(await table.item(NAME, 'turn')).toMatchObject({ term: { N: '2' } });
  expect(await invoke(table, CURRENT, 'a')).toBe('ran');
});

test('both releases list the election once, and a turn that outlives its record stops no run', async () => {
  const table = await tableWithTurn();
  const { client, tableName, endpoint } = table;
  const expectListed = async (expected: readonly object[]) => {
    const ls = [release.cli, 'ls', '--json', '--table', tableName];
    const env = { ...process.env, ...engineEnv(endpoint) };
    const { stdout } = await promisify(execFile)(process.execPath, ls, { env });
    expect(JSON.parse(stdout)).toMatchObject(expected);
    expect(await allElections(client, tableName)).toMatchObject({
      statuses: expected,
      malformed: [],
      malformedJobs: [],
    });
  };
  await expectListed([{ election: NAME, term: 2 }]);

  const Key = { pk: { S: `election#${NAME}` }, sk: { S: 'leader' } };
  await client.send(new DeleteItemCommand({ TableName: tableName, Key }));
  await expectListed([]);
  expect(await invoke(table, CURRENT, 'a')).toBe('ran');
});
