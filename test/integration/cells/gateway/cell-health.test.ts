/** The metrics of the table, the snapshots and forwarding, wherever a gateway reports metrics. */
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { etcdProtocol } from '../../../../lib/cells/etcd/protocol.js';
import { type Gateway, startGateway } from '../../../../lib/cells/gateway/gateway.js';
import type { AnyProtocol } from '../../../../lib/cells/gateway/protocol.js';
import { registryProtocol } from '../../../../lib/cells/registry/protocol.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';

ignoreStalls();

const get = async (url: string) => (await fetch(`${url}/metrics`)).text();
const admin = ({ adminUrl }: Gateway) => get(adminUrl!);
const mntr = async ({ port }: Gateway) => {
  const socket = connect(port, '127.0.0.1');
  socket.write('mntr');
  return (await text(socket)).replace(/^zk_/gm, '');
};

async function samplesOf(page: Promise<string>): Promise<Record<string, number>> {
  const pairs = [...(await page).matchAll(/^(cell_(?!quota|leases|history)\w+)\s(\S+)$/gm)].map(([, name, value]) => [
    name,
    Number(value),
  ]);
  const samples = Object.fromEntries(pairs);
  expect(Object.keys(samples)).toHaveLength(pairs.length);
  return samples;
}

test.each<[string, AnyProtocol, object, typeof admin]>([
  ['ZooKeeper', zookeeperProtocol, { zookeeper: { port: 0 } }, mntr],
  ['etcd', etcdProtocol, { etcd: { port: 0 } }, ({ address }) => get(`http://${address}`)],
  ['Consul', registryProtocol, { registry: { consul: 0, advertise: '127.0.0.1' } }, admin],
])('%s', async (_, protocol, options, ownPage) => {
  const { tableName, client } = await freshTable();
  let refusals = 0;
  client.middlewareStack.add((next) => (args) => {
    if (refusals === 0) return next(args);
    refusals -= 1;
    throw Object.assign(new Error('Slow down'), { name: 'ThrottlingException' });
  });
  const gateway = await startGateway(protocol, {
    table: { tableName, client },
    leaseMs: 20_000,
    admin: { port: 0 },
    ...options,
  });
  onTestFinished(() => gateway.close());
  refusals = 2;
  await until('both refusals', async () => (await samplesOf(admin(gateway))).cell_table_throttles_total === 2);
  const positive = expect.toSatisfy((value) => value > 0);
  for (const page of [admin, ownPage]) {
    const samples = await samplesOf(page(gateway));
    expect(samples).toEqual({
      cell_table_requests_total: positive,
      cell_table_request_seconds_total: positive,
      cell_table_errors_total: 2,
      cell_table_throttles_total: 2,
      cell_table_consumed_read_units_total: positive,
      cell_table_consumed_write_units_total: positive,
      cell_snapshot_failures_total: 0,
      cell_snapshot_age_seconds: expect.any(Number),
      cell_ring_free_slots: expect.toSatisfy((free) => free > 65_000 && free < 65_536),
      cell_ring_slots: 65_536,
      cell_forwarding: 0,
      cell_relaying: 0,
      cell_unreachable_writers: 0,
    });
  }
  const RingUsage = expect.toSatisfy((percent) => percent > 0 && percent < 1);
  expect(gateway.meter()).toMatchObject({ TableErrors: 2, TableThrottles: 2, WriteUnits: positive, RingUsage });
  expect(gateway.meter()).toMatchObject({ TableErrors: 0, TableThrottles: 0, RingUsage });
});
