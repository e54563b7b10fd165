/** The index of `Once`: the commands that add, check and read it. */
import { CreateTableCommand } from '@aws-sdk/client-dynamodb';
import { parse as parseHcl } from '@cdktf/hcl2json';
import { expect } from 'vitest';
import { createTable } from '../../../../lib/dynamo/table.js';
import { launchEngine } from '../../../../lib/local/engine/engine.js';
import { ONCE_INDEX, tableSchema } from '../../../../lib/names/tables.js';
import { Once } from '../../../../lib/recipes/index.js';
import { describedAs } from '../../../support/dynamo-rules/defects.js';
import { until } from '../../../support/until.js';
import { tenure } from '../in-process.js';
import { Account, test } from './doctor.js';

const NEVER = { safeToRepeat: false };
const [INDEX] = tableSchema({ index: ONCE_INDEX }).GlobalSecondaryIndexes!;

const run = ({ table, engine }: Account, line: string) =>
  tenure(...line.split(' '), '--table', table, '--endpoint', engine);
const onceOf = ({ table, client }: Account, key: string, name = 'charges') =>
  new Once({ name, key, tableName: table, client, leaseMs: 600_000 });
const block = (once: Once) => expect(once.run(() => Promise.reject(new Error('lost')), NEVER)).rejects.toThrow('lost');
const unknownOf = ({ table, client }: Account) =>
  Array.fromAsync(Once.listUnknown({ name: 'charges', tableName: table, client }));

test('a new table with the index passes the doctor, and lists only the unknown outcomes of a name', async ({
  account,
}) => {
  expect(await run(account, 'table create --no-stream --once-index')).toMatchObject({ code: 0, err: '' });
  const { findings, found } = await account.doctor(['--lock', 'charges', '--role', 'lock', '--role', 'once-lister']);
  expect([findings, found('table.once-index')]).toEqual([{}, 'the index once is ready']);
  await onceOf(account, 'paid').run(() => 'secret', NEVER);
  await block(onceOf(account, 'a#b'));
  await block(onceOf(account, 'other', 'charges.old'));
  await onceOf(account, 'running').run(async () => {
    const listed = await run(account, 'once ls charges --indexed --json');
    expect(JSON.parse(listed.out)).toMatchObject([{ name: 'charges', key: 'a#b', state: 'unknown' }]);
    expect(listed.err).toContain('Scanned 3 items');
    expect(await unknownOf(account)).toEqual(JSON.parse(listed.out));
  }, NEVER);
  expect(await onceOf(account, 'a#b').resolve((await unknownOf(account))[0]!, 1)).toBe(true);
  expect(await unknownOf(account)).toEqual([]);
});

test('an existing table gets the index only from `table create --once-index`, with its earlier keys', async ({
  onTestFinished,
}) => {
  // DynamoDB Local fills a new index in the background, which can stall on the engine that all other tests have used.
  const engine = await launchEngine({});
  onTestFinished(() => engine.stop());
  const account = new Account(engine.endpoint);
  onTestFinished(async () => void (await Promise.all(account.cleanups.map((cleanup) => cleanup()))));
  const { client, table } = account;
  await account.createTables();
  await block(onceOf(account, 'earlier'));
  await expect(createTable({ client, tableName: table, onceIndex: true })).rejects.toThrow('--once-index');
  await expect(unknownOf(account)).rejects.toThrow('If the table lacks the index');
  expect((await run(account, 'once ls charges --indexed')).err).toContain('table create --once-index');
  expect((await account.doctor(['--lock', 'charges', '--once-index'])).findings).toEqual({
    'table.once-index': 'failed',
  });
  expect(await run(account, 'table create --once-index')).toMatchObject({ code: 0, err: '' });
  await until('the index', async () =>
    (await run(account, 'table create --once-index')).out.includes('once is ACTIVE'),
  );
  expect(await unknownOf(account)).toMatchObject([{ key: 'earlier' }]);
});

test('an index that lacks attributes is refused, and one that copies the results is a warning', async ({ account }) => {
  const schema = tableSchema({ index: { ...ONCE_INDEX, attributes: ['term'] } });
  await account.client.send(new CreateTableCommand({ TableName: account.table, ...schema }));
  const refused = await run(account, 'table create --once-index');
  expect(refused).toMatchObject({ code: 2, err: expect.stringContaining('lacks the attributes format, beat') });
  const whole = describedAs(() => ({ GlobalSecondaryIndexes: [{ ...INDEX, Projection: { ProjectionType: 'ALL' } }] }));
  for (const [defects, status] of [
    [[], 'failed'],
    [[whole], 'warning'],
  ] as const) {
    const { findings } = await account.doctor(['--lock', 'charges', '--once-index'], { defects });
    expect(findings['table.once-index']).toBe(status);
  }
});

test('`table print --once-index` has the index in both formats', async () => {
  const print = async (...flags: string[]) => (await tenure('table', 'print', '--once-index', ...flags)).out;
  expect(JSON.parse(await print('--json')).Resources.ElectionsTable.Properties.GlobalSecondaryIndexes).toEqual([INDEX]);
  const { resource } = await parseHcl('main.tf', await print('--format', 'terraform'));
  expect(resource.aws_dynamodb_table.tenure_elections[0].global_secondary_index).toMatchObject([
    { name: 'once', projection_type: 'INCLUDE', non_key_attributes: ONCE_INDEX.attributes },
  ]);
  expect((await tenure('table', 'print', '--once-index', '--tasks')).code).toBe(2);
});
