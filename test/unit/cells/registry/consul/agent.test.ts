/** The data that Consul's tools expect of their agent: its node in the catalog, and the hashes of its services. */
import { expect, test } from 'vitest';
import { startVirtualConsul } from '../../../../support/cells/registry/virtual-consul.js';
import type { VirtualReply } from '../../../../support/cells/registry/virtual-registry.js';

const OTHER = { caller: '192.0.2.99' };

test.for(['127.0.0.1', '192.0.2.7'])('only the caller %s finds its empty node, whoever reads first', async (caller) => {
  const { read, indexOf } = await startVirtualConsul();
  const before = await indexOf('catalog/nodes');
  const { Config, Member } = await read('agent/self', { caller });
  const Node = expect.objectContaining({ ID: Config.NodeID, Node: Config.NodeName, Address: Member.Addr });
  expect(await read(`catalog/node/${Config.NodeName}`, { caller })).toEqual({ Node, Services: {} });
  expect(await read(`catalog/node/${Config.NodeName}`, OTHER)).toBeNull();
  expect(await read(`catalog/node-services/${Config.NodeName}`, OTHER)).toEqual({ Node: null, Services: null });
  expect(await read(`catalog/node-services/${Config.NodeName}`, { caller })).toEqual({ Node, Services: null });
  expect(await indexOf('catalog/nodes')).toBe(before);
});

test('a watcher of its own node sees the first service come and the last one go', async () => {
  const { watch, write, pass } = await startVirtualConsul();
  const servicesAfter = async (path: string, body?: object) => {
    const query = await watch('catalog/node/192.0.2.7');
    await write(path, body);
    await pass(2_000);
    return Object.keys(JSON.parse(query.reply!.text).Services);
  };
  expect(await servicesAfter('agent/service/register', { Name: 'shop' })).toEqual(['shop']);
  expect(await servicesAfter('agent/service/deregister/shop')).toEqual([]);
});

/** Takes a service's hash from the first gateway, and blocks on it at the second. */
async function blockOnHash() {
  const consul = await startVirtualConsul();
  await consul.write('agent/service/register', { Name: 'shop', Check: { TTL: '1h' } });
  const service = await consul.read('agent/service/shop', { gateway: 0 });
  const replies: VirtualReply[] = [];
  const url = `/v1/agent/service/shop?hash=${service.ContentHash}&wait=30s`;
  void consul.send(`GET ${url}`, { gateway: 1 }).then((reply) => replies.push(reply));
  await consul.pass(10_000);
  expect(replies).toEqual([]);
  return { ...consul, service, replies };
}

test('checks and other instances neither end nor prolong the wait on a hash', async () => {
  const { write, pass, service, replies } = await blockOnHash();
  await write('agent/check/pass/service:shop');
  await write('agent/service/register', { Name: 'shop', Port: 1 }, OTHER);
  await pass(15_000);
  expect(replies).toEqual([]);
  await pass(7_000);
  expect(JSON.parse(replies[0]!.text)).toEqual(service);
});

test.for([{ Port: 1 }, { Name: 'store' }])('sending the service back with %j ends the wait', async (change) => {
  const { write, pass, service, replies } = await blockOnHash();
  const { Service: Name, ...fields } = service;
  await write('agent/service/register', { Name, ...fields, ...change });
  await pass(2_000);
  expect(replies).toMatchObject([{ status: 200, text: expect.not.stringContaining(service.ContentHash) }]);
});

test('a gateway that stops answers those who wait on a hash', async () => {
  const { contexts, pass, replies } = await blockOnHash();
  contexts[1]!.drain();
  await pass(100);
  expect(replies).toMatchObject([{ status: 200 }]);
});

test('a route without a hash refuses one, so that no client spins on it', async () => {
  const { get } = await startVirtualConsul();
  expect(await get('agent/services?hash=1')).toMatchObject({ status: 400, text: expect.stringContaining('?index') });
});
