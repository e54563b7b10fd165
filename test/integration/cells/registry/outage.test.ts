/** Two gateways on DynamoDB Local, each behind its own broken network. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { RelayLinks } from '../../../../lib/cells/cell/peers/relay-links.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { registryProtocol } from '../../../../lib/cells/registry/protocol.js';
import { startProxy } from '../../../support/fault-proxy.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable, type TestTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';

ignoreStalls();

async function serve({ endpoint, tableName, clientAt }: TestTable) {
  const proxy = await startProxy({ target: endpoint });
  const gateway = await startGateway(registryProtocol, {
    leaseMs: 1_500,
    table: { tableName, client: clientAt(proxy.endpoint) },
    admin: { port: 0 },
    registry: { consul: 0, eureka: 0, maxStaleMs: 600_000 },
  });
  onTestFinished(() => gateway.close().finally(() => proxy.stop()));
  const { consul, eureka } = gateway.addresses;
  /** Undefined if the gateway has hung up. */
  const ask = (url: string) =>
    fetch(url).then(
      async (reply) =>
        `${reply.status} ${reply.headers.get('x-consul-knownleader')} ${(await reply.text()).slice(0, 5)}`,
      () => undefined,
    );
  return {
    proxy,
    put: () => fetch(`http://${consul}/v1/kv/a`, { method: 'PUT', body: 'value' }),
    read: () => ask(`http://${consul}/v1/kv/a?raw&stale`),
    fetchApps: () => ask(`http://${eureka}/eureka/apps`),
    health: () => ask(`${gateway.adminUrl}/health`),
    inService: () => ask(`${gateway.adminUrl}/in-service`),
  };
}

test('a gateway that is cut off alone refuses, and answers stale reads once all are cut off', async () => {
  // No gateway relays for another.
  const ignoring = vi.spyOn(RelayLinks.prototype, 'receive').mockImplementation(() => {});
  onTestFinished(() => ignoring.mockRestore());
  const table = await freshTable();
  const [a, b] = [await serve(table), await serve(table)];
  await a.put();
  await until('the key', async () => (await b.read()) === '200 true value');

  a.proxy.partition(true);
  await until('a refusal', async () => (await a.read()) === '500 null No cl');
  await until("Eureka's refusal", async () => (await a.fetchApps())?.startsWith('503'));
  await until('its own health check to fail', async () => (await a.inService())?.startsWith('503'));

  b.proxy.partition(true);
  for (const gateway of [a, b]) {
    await until('a stale answer', async () => (await gateway.read()) === '200 false value');
    expect(await gateway.fetchApps()).toMatch(/^200 false/);
    expect(await gateway.health()).toMatch(/^503/);
    expect(await gateway.inService()).toMatch(/^200/);
  }

  for (const { proxy } of [a, b]) proxy.partition(false);
  for (const gateway of [a, b]) await until('recovery', async () => (await gateway.read()) === '200 true value');
});
