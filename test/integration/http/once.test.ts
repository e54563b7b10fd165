/** The routes of a `Once` through the agent, beside the library. `test/unit/http/once.test.ts` has their rules. */
import { TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb';
import { expect } from 'vitest';
import { Once } from '../../../lib/recipes/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { type Scene, test } from '../../support/scene.js';
import { agentHost } from './hosts.js';

ignoreStalls();

const NEVER = { safeToRepeat: false };

async function started(scene: Scene, more: object = {}) {
  const host = await agentHost(scene, { once: [scene.name] });
  const call = { key: 'order 17/é', id: 'go' };
  const post = async (route: string, body: object) =>
    (await host.ask('POST', `/once/${scene.name}/${route}`, { ...call, ...body })).body;
  const { attempt } = await post('start', { ...NEVER, ...more });
  const { grant } = await post('start', { ...NEVER, ...more, attempt });
  const { tableName, client } = scene.table;
  const once = new Once({ name: scene.name, key: call.key, tableName, client });
  return { post, attempt, grant, once };
}

test('the library gets the largest result, for the same input', async ({ scene }) => {
  const { post, attempt, grant, once } = await started(scene, { inputJson: '{"to": "é", "cents": 30.0}' });
  const result = '"'.repeat(49_000);
  expect(await post('finish', { attempt, term: grant.term, resultJson: JSON.stringify(result) })).toMatchObject({
    state: 'done',
  });
  expect(await once.run(expect.unreachable, { ...NEVER, input: { cents: 30, to: 'é' } })).toBe(result);
});

test("a grant's completion stores the result in a transaction, once", async ({ scene }) => {
  const { post, attempt, grant, once } = await started(scene);
  const transact = (item) => scene.table.client.send(new TransactWriteItemsCommand({ TransactItems: [item] }));
  await transact(grant.fence);
  grant.completion.Update.ExpressionAttributeValues[':result'] = { S: '"paid"' };
  await transact(grant.completion);
  expect(await post('finish', { attempt, term: grant.term, inTransaction: true })).toEqual({
    state: 'done',
    resultJson: '"paid"',
  });
  await expect(transact(grant.completion)).rejects.toMatchObject({ name: 'TransactionCanceledException' });
  expect(await once.run(expect.unreachable, NEVER)).toBe('paid');
});

test('a server of a lock or of another name serves no result', async ({ scene }) => {
  for (const options of [{}, { locks: [scene.name] }, { once: ['other'] }]) {
    const host = await agentHost(scene, options);
    const { status } = await host.ask('POST', `/once/${scene.name}/start`, { key: 'a', id: 'go', ...NEVER });
    expect(status).toBe(404);
  }
});
