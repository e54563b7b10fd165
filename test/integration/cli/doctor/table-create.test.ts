/** `tenure table create` calls no table ready that is unsafe, or that an earlier run left unfinished. */
import { describe, expect } from 'vitest';
import { createTable, describeTable, ttlAttributeOf } from '../../../../lib/dynamo/table.js';
import { engineClient } from '../../../../lib/local/engine/engine.js';
import { createWorkTable } from '../../../../lib/tasks/workforce/store/work-table.js';
import { describedAs, GLOBAL_TABLE, refuses } from '../../../support/dynamo-rules/defects.js';
import { tenure } from '../in-process.js';
import { type Account, type Conditions, test } from './doctor.js';

const create = async (account: Account, flags: readonly string[], conditions?: Conditions) =>
  tenure('table', 'create', ...flags, '--table', account.table, '--endpoint', await account.endpoint(conditions));

test('--no-stream creates a table for locks: with the TTL, and without a stream', async ({ account }) => {
  const { client, table, engine } = account;
  const created = await tenure('table', 'create', '--no-stream', '--table', table, '--endpoint', engine);
  expect(created).toEqual({ code: 0, out: expect.stringContaining('is ready; it has no stream'), err: '' });
  expect((await describeTable(client, table))!.StreamSpecification?.StreamEnabled).toBeFalsy();
  expect(await ttlAttributeOf(client, table)).toBe('expiresAt');
});

describe.concurrent('global tables', () => {
  test.for([[[]], [['--tasks']], [['--cells']]])('an ordinary one is refused: %j', async ([flags], { account }) => {
    const { code, out, err } = await create(account, flags!, { defects: [describedAs(() => GLOBAL_TABLE)] });
    expect({ code, out, err }).toEqual({ code: 2, out: '', err: expect.stringContaining('allows two leaders') });
  });

  test.for([
    [{ ...GLOBAL_TABLE, MultiRegionConsistency: 'EVENTUAL' }, true],
    [{ GlobalTableVersion: '2017.11.29' }, true],
    [{ ...GLOBAL_TABLE, MultiRegionConsistency: 'STRONG' }, false],
    [{ ...GLOBAL_TABLE, TableArn: 'arn:aws:dynamodb:eu-central-1:123456789012:table/alone' }, false],
  ] as const)('the library, for %j', async ([description, isRefused], { account }) => {
    const client = engineClient(await account.endpoint({ defects: [describedAs(() => description)] }));
    const created = await Promise.allSettled([
      createTable({ client, tableName: account.table, stream: false }),
      createWorkTable({ client, tableName: account.tasksTable }),
    ]);
    const expected = isRefused ? { reason: { code: 'BadOption' } } : { status: 'fulfilled' };
    expect(created).toMatchObject([expected, expected]);
  });
});

describe.concurrent('after a run that could not enable the TTL', () => {
  const denied = (actions: RegExp) => ({ defects: [refuses(actions, 'AccessDeniedException')] });

  test('a tasks table fails again, until a run completes it', async ({ account }) => {
    for (const _ of [1, 2])
      expect(await create(account, ['--tasks'], denied(/UpdateTimeToLive/))).toMatchObject({ code: 1, out: '' });
    const blind = await create(account, ['--tasks'], denied(/TimeToLive/));
    expect([blind.out, blind.err]).toEqual([
      expect.not.stringContaining('ready'),
      expect.stringContaining('tasks will stay'),
    ]);
    expect(await create(account, ['--tasks'])).toMatchObject({
      code: 0,
      out: expect.stringContaining('ready'),
      err: '',
    });
    expect(await ttlAttributeOf(account.client, account.table)).toBe('expiresAt');
    expect(await create(account, ['--tasks'], denied(/DescribeTimeToLive/))).toMatchObject({ code: 0, err: '' });
  });

  test('an elections table is not called ready, and may hold other items, so its TTL stays off', async ({
    account,
  }) => {
    for (const conditions of [denied(/UpdateTimeToLive/), {}, denied(/TimeToLive/)]) {
      const { code, out, err } = await create(account, [], conditions);
      expect([code, out, err]).toEqual([
        0,
        expect.stringContaining('needs attention'),
        expect.stringContaining('expiresAt'),
      ]);
    }
    expect(await ttlAttributeOf(account.client, account.table)).toBeUndefined();
  });
});
