/** The costs of locks, barriers and shared values in the manual match their requests. */
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { expect, onTestFinished, test } from 'vitest';
import { Barrier, Configuration, Mutex, Once } from '../../../lib/recipes/index.js';
import { expectRow } from '../../support/cost-page.js';
import { dollars, onceUnits, priceOf } from '../../support/costs.js';
import { startRulesProxy } from '../../support/dynamo-rules/proxy.js';
import { startProxy } from '../../support/fault-proxy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { onEachEngine } from '../../support/lease.js';
import { freshTable } from '../../support/table.js';

ignoreStalls();

onEachEngine('recipes', (endpoint) => {
  test('the requests and the price of a million uses', async () => {
    const table = await freshTable(endpoint);
    const proxy = await startProxy({ target: endpoint });
    onTestFinished(() => proxy.stop());
    const options = { name: 'orders', tableName: table.tableName, client: table.clientAt(proxy.endpoint), pollMs: 50 };
    const mutex = new Mutex(options);
    const once = new Once({ ...options, key: 'order-17' });
    const barrier = new Barrier({ ...options, parties: 2 });
    const uses: [string, () => Promise<unknown>][] = [
      ['acquire a mutex and release it', () => mutex.run(() => {})],
      ['run work once', () => once.run(() => 'paid', { safeToRepeat: false })],
      ['get its result later', () => once.run(() => 'paid', { safeToRepeat: false })],
      ['arrive at a barrier', () => barrier.arrive('a')],
      ['set a value with `ifVersion`', () => new Configuration(options).set(1, { ifVersion: 0 })],
    ];
    await mutex.run(() => {}); // the first acquisition takes one more read
    for (const [label, use] of uses) {
      const before = { ...proxy.requests };
      await use();
      const sent = (op: string) => (proxy.requests[op] ?? 0) - (before[op] ?? 0);
      const [writes, reads] = [sent('UpdateItem'), sent('GetItem')];
      expectRow(label, [`${writes}`, `${reads}`, dollars(Math.round(priceOf({ writes, reads }) * 1e8) / 100)], 0);
    }
  });

  test.each([600, 10_000, 100_000])('the units of a Once with a result of %i bytes', async (bytes) => {
    const table = await freshTable(endpoint);
    const proxy = await startRulesProxy({ target: endpoint, seed: 1 });
    onTestFinished(() => proxy.stop());
    const client = table.clientAt(proxy.endpoint);
    const documents = DynamoDBDocumentClient.from(client);
    const result = 'x'.repeat(bytes - 2);
    const unitsOf = async (key: string, work: Parameters<Once['run']>[0]) => {
      const { writes, reads } = proxy.billed;
      const once = new Once({ name: 'charges', key, id: 'ada', tableName: table.tableName, client, leaseMs: 600_000 });
      await once.run(work, { safeToRepeat: true, input: { cents: 3_000 } });
      return { writes: proxy.billed.writes - writes, reads: proxy.billed.reads - reads };
    };
    expect({
      run: await unitsOf('order-17', () => result),
      withComplete: await unitsOf('order-18', (lease) => lease.fence.write(documents, [lease.complete(result)])),
      duplicate: await unitsOf('order-17', () => result),
    }).toEqual(onceUnits(bytes));
  });
});
