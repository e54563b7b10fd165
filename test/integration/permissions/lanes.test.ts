/** The roles of one pool reach the checkpoints of its lanes, and nothing beside them. */
import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { expect, test } from 'vitest';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { Workforce } from '../../../lib/tasks/workforce/index.js';
import { tableArn } from '../../support/dynamo-rules/policy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { tenure } from '../cli/in-process.js';
import { Account } from './account.js';
import { policyOfGrant, TABLES } from './page.js';

ignoreStalls();

test.concurrent("an operator changes its pool's checkpoints, but not those of another pool, or the plan", async () => {
  await using account = await Account.open(policyOfGrant('pool-operator=shop/feed'));
  const others = ['feed2', 'feed-2', 'fee'];
  for (const name of ['feed', ...others]) await account.pool('shop', name).pool.context.ensureLanes(); // creates the plan
  await account.expectAllowed(() => account.run('checkpoint set shop/feed/15 42 --yes'));
  await account.sent('UpdateItem', 'pool#feed#plan');

  for (const name of others) {
    const lane = account.pool('shop', name).pool.lane(0);
    await lane.setCheckpoint(1);
    const denied = await tenure('checkpoint', 'get', `shop/${name}/0`, '--endpoint', account.endpoint);
    expect(denied).toMatchObject({ code: 1, out: '', err: expect.stringContaining('Access was denied') });
  }

  const client = engineClient(account.endpoint);
  account.afterwards(() => client.destroy());
  const outcomeOf = (pk: string, sk: string, UpdateExpression: string) => {
    const [Key, ExpressionAttributeValues] = [{ pk: { S: pk }, sk: { S: sk } }, { ':new': { S: 'x' } }];
    const update = new UpdateItemCommand({
      TableName: TABLES.elections,
      Key,
      UpdateExpression,
      ExpressionAttributeValues,
    });
    return client.send(update).then(
      () => 'allowed',
      ({ name }) => name,
    );
  };
  const onPlan = (update: string) => outcomeOf('cluster#shop', 'pool#feed#plan', update);
  expect(await onPlan('SET checkpointsMark = :new')).toBe('allowed');
  const forbidden = [
    onPlan('SET lanes = :new'),
    onPlan('SET checkpointsMark = :new, rev = :new'),
    onPlan('SET checkpointsMark = :new REMOVE lanes'),
    outcomeOf('cluster#shop2', 'pool#feed#plan', 'SET checkpointsMark = :new'),
    outcomeOf('election#work.shop.feed', 'lease', 'SET holder = :new'),
    ...others.map((name) => outcomeOf(`election#lane.shop.${name}.0`, 'fence', 'SET checkpoint = :new')),
  ];
  expect(await Promise.all(forbidden)).toEqual(forbidden.map(() => 'AccessDeniedException'));
});

test.concurrent("a worker saves a checkpoint alone and with its own items, and follows an operator's change", async () => {
  const ownData = { Effect: 'Allow', Action: 'dynamodb:PutItem', Resource: tableArn(TABLES.own) };
  await using account = await Account.open([...policyOfGrant('worker=shop/feed'), ownData]);
  const client = engineClient(account.endpoint);
  const documents = DynamoDBDocumentClient.from(client);
  await using cluster = new Cluster({ name: 'shop', tableName: TABLES.elections, client, pollMs: 100 });
  await using pool = new Workforce({ cluster, name: 'feed', tableName: TABLES.tasks, lanes: 16 });
  const starts: unknown[] = [];
  await account.expectAllowed(async () => {
    pool.own(await cluster.join(), async (lane) => {
      const { number, checkpoint } = lane;
      if (number === 3) {
        const { value } = checkpoint;
        await checkpoint.save(1);
        await checkpoint.save(2, { documents, items: [{ Put: { TableName: TABLES.own, Item: { id: 'order' } } }] });
        starts.push(value);
      }
      await untilAborted(lane);
    });
    await until('the first call', () => starts.length === 1);
    await account.pool('shop', 'feed').pool.lane(3).setCheckpoint(42, { expect: 2 });
    await until('the second call', () => starts.length === 2);
    await pool.close();
  });
  expect(starts).toEqual([undefined, 42]);
});
