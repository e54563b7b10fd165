/** The costs of locks, barriers and shared values in the manual match their requests. */
import { onTestFinished, test } from 'vitest';
import { Barrier, Configuration, Mutex, Once } from '../../../lib/recipes/index.js';
import { expectRow } from '../../support/cost-page.js';
import { dollars, priceOf } from '../../support/costs.js';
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
});
