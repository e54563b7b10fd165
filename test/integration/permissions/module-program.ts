/**
 * Calls the functions of the example that its argument names. It is a process of its own, because examples use the
 * default client, whose endpoint a process reads only once.
 */
import assert from 'node:assert/strict';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { Election } from 'tenure';
import { Cluster } from 'tenure/cluster';
import { NonRetryableError, Workforce } from 'tenure/workforce';
import { until } from '../../support/until.js';

const tableName = process.env.TENURE_TABLE!;
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));
const context = { awsRequestId: 'request-1', getRemainingTimeInMillis: () => 600_000 };
const ignore = () => {};

const MODULES: Readonly<Record<string, () => Promise<unknown>>> = {
  async 'api.ts'() {
    const api = await import('../../../examples/api.js');
    const election = new Election({ name: 'billing', tableName, leaseMs: 4_000 });
    await api.byHand(election, async (leadership) => {
      await api.fenced(leadership, documents, tableName);
      void leadership.resign();
    });
    const stop = new AbortController();
    const running = [
      api.observing(election, stop.signal, ignore),
      api.withSuccession(tableName, '10.0.0.7:8080', stop.signal, ignore),
      api.guarded(tableName, stop.signal),
    ];
    await until('a leader', async () => (await election.roster()).length === 2 && !!(await election.leader()).holder);
    await api.operating(tableName, documents);
    stop.abort();
    await Promise.all(running);
  },
  async 'lambda.ts'() {
    const { handler } = await import('../../../examples/lambda.js');
    assert.deepEqual(await handler({ customers: ['ann'] }, context), { reminded: 1 });
  },
  async 'own-function.ts'() {
    const { handler } = await import('../../../examples/own-function.js');
    await handler({}, context);
  },
  async 'scheduled/handler.ts'() {
    const { handler } = await import('../../../examples/scheduled/handler.js');
    const result = await handler({ time: '2026-11-21T06:00:00Z' }, context);
    assert.deepEqual(result, { day: '2026-11-21', ran: true, sent: 1, term: 1 });
  },
  async 'scheduled-job/handler.ts'() {
    const { handler } = await import('../../../examples/scheduled-job/handler.js');
    assert.equal((await handler({ time: '2025-11-21T09:00:00Z' }, context)).ran, true);
  },
  async 'event-consumer.ts'() {
    const { handler } = await import('../../../examples/event-consumer.js');
    const detail = { election: 'billing', term: 1, beat: 0 };
    assert.equal(await handler({ 'detail-type': 'Leader Elected', detail }), 'kept');
  },
  async 'discovery/client.ts'() {
    const { LeaderClient } = await import('../../../examples/discovery/client.js');
    const client = new LeaderClient(new Election({ name: 'catalogue', tableName }));
    void client.follow(new AbortController().signal);
    await until('the leader to be known', () => client.leader.term > 0);
  },
  async 'workforce/submit.ts'() {
    const tasks = await import('../../../examples/workforce/submit.js');
    const cluster = new Cluster({ name: 'shop', tableName });
    const pool = new Workforce({ cluster, name: 'sums', tableName: `${tableName}-work`, lanes: 2 });
    const me = await cluster.join();
    const summing = pool.work(me, ({ payload }) => {
      if (payload === 'fails') throw new NonRetryableError('no');
    });
    await pool.result((await pool.submit('fails')).key);
    await summing.close();
    const paying = tasks.paying(pool, me, documents, `${tableName}-work`);
    assert.equal((await pool.result((await pool.submit({ account: 'ann', amount: 5 })).key)).value, 'paid');
    await paying.close();
    await tasks.ordering(pool, documents, `${tableName}-work`, { id: 17, body: 'books' });
    await tasks.retrying(pool, ignore);
    await pool.close();
    await cluster.close();
  },
  async 'recipes/recipes.ts'() {
    const recipes = await import('../../../examples/recipes/recipes.js');
    await recipes.oneAtATime(tableName, documents, tableName);
    await recipes.onceAtATime(tableName, async () => {})();
    await recipes.fiveAtATime(tableName, async () => '');
    await recipes.pricesAsAWhole(tableName, { read: async () => [], write: async () => {} });
    await Promise.all([1, 2, 3].map((shard) => recipes.together(tableName, shard)));
    await recipes.agreed(tableName, 'a');
    const { limits, double } = recipes.limited(tableName, ignore, AbortSignal.abort());
    await limits.set({ perSecond: 5 });
    assert.equal(await double(), true);
    await recipes.setByLeader(limits, { term: 1 });
  },
};

await MODULES[process.argv[2]!]!();
process.exit(0);
