/** The poller of the manual's page on shards, as a real process. */
import { randomBytes } from 'node:crypto';
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import { afterEach, expect, test } from 'vitest';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../lib/tasks/workforce/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable } from '../../support/table.js';
import { endPrograms, Program } from './program.js';

ignoreStalls();

afterEach(endPrograms);

test("a second poller continues where the first has stopped, and each total matches its lane's checkpoint", async () => {
  const { client, tableName, endpoint } = await freshTable();
  const work = `work-${randomBytes(4).toString('hex')}`;
  await createWorkTable({ client, tableName: work });
  await using cluster = new Cluster({ name: 'shop', tableName, client });
  await using pool = new Workforce({ cluster, name: 'feed', tableName: work });
  const cursorOf = async (lane: number) => ((await pool.lane(lane).checkpointStatus()).value as number) ?? 0;

  for (const _deployment of [1, 2]) {
    const cursor = await cursorOf(31);
    const poller = new Program('shards/poller.ts', endpoint, { TENURE_TABLE: tableName, TENURE_WORK_TABLE: work });
    await poller.waitFor(`partition 31 is at ${cursor + 1}`);
    poller.child.kill('SIGTERM');
    expect(await poller.closed, poller.output).toEqual({ code: 0, signal: null });
    expect(/partition 31 is at (\d+)/.exec(poller.output)?.[1]).toBe(`${cursor}`);
  }

  const documents = DynamoDBDocumentClient.from(client);
  for (let lane = 0; lane < 32; lane++) {
    const Key = { pk: `total#${lane}`, sk: 'v1' };
    const { Item } = await documents.send(new GetCommand({ TableName: work, Key, ConsistentRead: true }));
    expect(Item?.amount ?? 0).toBe(5 * (await cursorOf(lane)));
  }
});
