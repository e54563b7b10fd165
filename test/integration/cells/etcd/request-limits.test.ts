/** `--max-txn-ops` and `--max-request-bytes`, which hold for a whole cell. */
import { Etcd3 } from 'etcd3';
import { expect, onTestFinished, test } from 'vitest';
import { Import } from '../../../../lib/cells/etcd/import/import.js';
import { etcd } from '../../../../lib/cells/etcd/machine/machine.js';
import { etcdProtocol } from '../../../../lib/cells/etcd/protocol.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { serveEtcd } from '../../../support/cells/etcd/cell.js';
import { JsonApi } from '../../../support/cells/etcd/json-api.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { freshTable, type TestTable } from '../../../support/table.js';
import { tenure } from '../../cli/in-process.js';

ignoreStalls();

const cell = (words: string, { tableName, endpoint }: TestTable) =>
  tenure('cell', ...words.split(' '), '--cell', 'c', '--table', tableName, '--endpoint', endpoint);
const puts = (length: number) => ({
  success: Array.from({ length }, (_, i) => ({ request_put: { key: btoa(`k${i}`), value: 'eA==' } })),
});
const reads = (length: number) => ({
  success: Array.from({ length }, () => ({ request_range: { key: 'YQ==', range_end: 'Yg==' } })),
});

async function serve(table: TestTable | undefined, options: object, version = etcd.version) {
  const protocol = { ...etcdProtocol, machine: { ...etcd, version } };
  const gateway = await startGateway(protocol, { name: 'c', leaseMs: 20_000, table, etcd: { port: 0, ...options } });
  onTestFinished(() => gateway.close());
  return new JsonApi(`http://${gateway.address}`);
}

test('`cell limits` raises and lowers them at a running gateway', async () => {
  const table = await freshTable();
  const api = await serveEtcd('c', table);
  const large = 'x'.repeat(3 << 20);
  await expect(api.post('kv/txn', reads(129))).rejects.toThrow('too many operations');
  await expect(api.put('large', large)).rejects.toThrow('larger than max');

  expect(await cell('limits --max-txn-ops 500 --max-request-bytes 4000000', table)).toMatchObject({
    out: 'A transaction may have 500 operations, and a write 4000000 bytes.\n',
  });
  await api.all();
  expect((await api.post('kv/txn', reads(500))).responses).toHaveLength(500);
  expect((await api.post('kv/txn', puts(500))).responses).toHaveLength(500);
  await expect(api.post('kv/txn', puts(501))).rejects.toThrow('too many operations');
  const client = new Etcd3({ hosts: api.url });
  onTestFinished(() => client.close());
  await client.put('large').value(large);
  await expect(api.put('large', 'x'.repeat(4_000_000))).rejects.toThrow('request is too large');

  const { out } = await cell('limits --max-txn-ops 128 --json', table);
  expect(JSON.parse(out)).toEqual({ maxTxnOps: 128, maxRequestBytes: 4_000_000 });
  await expect(api.post('kv/txn', puts(129))).rejects.toThrow('too many operations');
  expect(await cell('limits --max-txn-ops 16385', table)).toMatchObject({ code: 2 });
});

test('a gateway raises them for the others, and lowers none', async () => {
  const table = await freshTable();
  const plain = await serve(table, {});
  await serve(table, { maxTxnOps: 16_384 });
  await serve(table, { maxTxnOps: 200, maxRequestBytes: 2_000_000 });
  await plain.all();
  expect((await plain.post('kv/txn', puts(16_384))).responses).toHaveLength(16_384);
  expect(JSON.parse((await cell('limits --json', table)).out)).toEqual({ maxTxnOps: 16_384, maxRequestBytes: 2e6 });
});

test('a snapshot keeps them', () => {
  const [store, copy] = [etcd.create(), etcd.create()];
  etcd.apply(store, { do: 'limits', maxTxnOps: 300 }, { index: 1, at: 0, session: 0, version: 2 });
  for (const part of etcd.save(store)) etcd.restore(copy, JSON.parse(JSON.stringify(part)));
  expect(copy.limits).toEqual({ maxTxnOps: 300, maxRequestBytes: 1_572_864 });
});

test('a cell of version 1 must be upgraded first', async () => {
  const table = await freshTable();
  await serve(table, {}, 1);
  await expect(serve(table, { maxTxnOps: 200 })).rejects.toThrow('tenure cell upgrade');
  expect(await cell('limits --max-txn-ops 200', table)).toMatchObject({
    code: 2,
    err: expect.stringContaining('tenure cell upgrade'),
  });
});

test('an import warns of writes that the cell would refuse, and copies their keys', async () => {
  const table = await freshTable();
  const source = await serve(undefined, { maxTxnOps: 200, maxRequestBytes: 2_000_000 });
  await source.post('kv/txn', puts(200));
  await source.put('large', 'x'.repeat(1_600_000));
  const warnings: string[] = [];
  const options = { block: false, warn: (message: string) => void warnings.push(message) };
  const migration = await Import.open({ url: source.url, tls: {} }, { name: 'c', leaseMs: 20_000, table }, options);
  onTestFinished(() => migration.close());
  expect(await migration.cutOver()).toMatchObject({ nodes: 201 });
  expect(warnings).toEqual([
    expect.stringMatching(/a transaction of 200 keys.*`tenure cell limits --max-txn-ops N --cell c`/),
    expect.stringMatching(/a request of 1600005 bytes.*--max-request-bytes N/),
  ]);
});
