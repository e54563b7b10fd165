/** The item `wait` of `leaderOnly()` beside the last release, and the item `turn` that release 0.6 has stored. */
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
import { load } from './builds.js';
import { buildLastRelease } from './release-table.js';

ignoreStalls();

const NAME = 'remind';
const CURRENT = { Election, leaderOnly };
const release = await buildLastRelease();
const RELEASED: typeof CURRENT = { ...(await load(release, 'tenure')), ...(await load(release, 'tenure/lambda')) };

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
async function tableWithRotation(build = CURRENT): Promise<TestTable> {
  const table = await freshTable();
  const failFirstRun = await hang(table, build, 'a');
  await failFirstRun();
  const failRetry = await hang(table, build, 'a');
  expect(await invoke(table, build, 'b')).toBe('skipped');
  await failRetry();
  return table;
}

test('both releases record a rotation in the same way', async () => {
  const rotations = [await tableWithRotation(CURRENT), await tableWithRotation(RELEASED)].map((table) =>
    table.item(NAME, 'wait'),
  );
  const [ours, theirs] = await Promise.all(rotations);
  expect(ours).toMatchObject({ term: { N: '2' }, waits: { N: '0' }, failing: theirs!.failing });
  expect(Object.keys(ours!).sort()).toEqual(Object.keys(theirs!).sort());
});

test.each([
  ['released', RELEASED, CURRENT],
  ['current', CURRENT, RELEASED],
])('while a function of the %s build runs, one of the other does not', async (_, running, other) => {
  const table = await freshTable();
  const fail = await hang(table, running, 'a');
  expect(await invoke(table, other, 'b')).toBe('skipped');
  await fail();
  expect(await invoke(table, other, 'b')).toBe('ran');
});

test('an item `turn` stops no run', async () => {
  const table = await tableWithRotation();
  const { pk, sk, ...rotation } = (await table.item(NAME, 'wait'))!;
  await table.put(NAME, rotation, 'turn');
  await table.client.send(new DeleteItemCommand({ TableName: table.tableName, Key: { pk: pk!, sk: sk! } }));
  expect(await invoke(table, CURRENT, 'a')).toBe('ran');
});

test('both releases list the election once, and a rotation record that outlives its record stops no run', async () => {
  const table = await tableWithRotation();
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
