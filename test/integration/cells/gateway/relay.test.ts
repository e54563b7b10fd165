/** Two gateways on DynamoDB Local, one of which cannot reach the table. The simulation covers the timing. */
import { randomBytes } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import type { TenureError } from '../../../../lib/base/errors.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { registryProtocol } from '../../../../lib/cells/registry/protocol.js';
import { type FaultProxy, startProxy } from '../../../support/fault-proxy.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable, type TestTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';

ignoreStalls();

async function serve({ endpoint, tableName, clientAt }: TestTable) {
  const proxy = await startProxy({ target: endpoint });
  const errors: TenureError[] = [];
  const gateway = await startGateway(registryProtocol, {
    table: { tableName, client: clientAt(proxy.endpoint) },
    leaseMs: 6_000, // a relayed request may take a quarter of it
    admin: { port: 0 },
    registry: { consul: 0 },
    report: (error) => errors.push(error),
  });
  onTestFinished(() => gateway.close().finally(() => proxy.stop()));
  const url = `http://${gateway.addresses.consul}/v1/kv/a`;
  return {
    proxy,
    errors,
    put: async (body: string) => (await fetch(url, { method: 'PUT', body })).json(),
    get: async () => (await fetch(`${url}?raw&consistent`)).text(),
    has: async (metric: string) => (await (await fetch(`${gateway.adminUrl}/metrics`)).text()).includes(metric),
    inService: async () => (await fetch(`${gateway.adminUrl}/in-service`)).status,
  };
}

/** Each starts a failure, and returns the function that ends it. */
const FAILURES: Record<string, (proxy: FaultProxy) => () => void> = {
  'it cannot reach the table': (proxy) => {
    proxy.partition(true);
    return () => proxy.partition(false);
  },
  'its credentials are refused': (proxy) => proxy.on(() => ({ kind: 'refuse', name: 'ExpiredTokenException' })),
};

test.each(Object.entries(FAILURES))('the writer relays through the other gateway while %s', async (_, fail) => {
  const table = await freshTable();
  const writer = await serve(table);
  const other = await serve(table);
  await until('forwarding', () => other.has('cell_forwarding 1'));

  const recover = fail(writer.proxy);
  await until('relaying', () => writer.has('cell_relaying 1'));
  for (const [from, to] of [
    [writer, other],
    [other, writer],
  ] as const) {
    const value = randomBytes(200_000).toString('hex');
    expect(await from.put(value)).toBe(true);
    expect((await to.get()) === value).toBe(true);
  }
  expect(await writer.inService()).toBe(200);
  expect(writer.errors.filter(({ message }) => message.includes('relays its requests through gateway'))).toHaveLength(
    1,
  );
  expect([...writer.errors, ...other.errors].map(({ code }) => code)).not.toContain('MembershipLost');

  recover();
  await until('its return to the table', () => writer.has('cell_relaying 0'));
});
