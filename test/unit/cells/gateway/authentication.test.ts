/** Which gateways would admit anonymous clients of other machines. */
import { expect, test } from 'vitest';
import type { EtcdTypes } from '../../../../lib/cells/etcd/machine/machine.js';
import type { EtcdOptions } from '../../../../lib/cells/etcd/options.js';
import { etcdProtocol } from '../../../../lib/cells/etcd/protocol.js';
import type { ZooKeeperOptions } from '../../../../lib/cells/zookeeper/options.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';

const ALL = '0.0.0.0';
const tls = { port: 1, key: Buffer.from('key'), cert: Buffer.from('cert') };
const mutual = { ...tls, ca: Buffer.from('ca') };
const users = new Map([['kafka', 'secret']]);

test.each<[string, string, ZooKeeperOptions, boolean]>([
  ['IPv4 loopback', '127.0.0.2', {}, false],
  ['IPv6 loopback', '::1', {}, false],
  ['localhost', 'localhost', {}, false],
  ['all IPv4 addresses', ALL, {}, true],
  ['all IPv6 addresses', '::', {}, true],
  ['a name', '127.0.0.1.example', {}, true],
  ['optional SASL', ALL, { sasl: { users } }, true],
  ['required SASL', ALL, { sasl: { users, isRequired: true } }, false],
  ['TLS without a CA', ALL, { tls }, true],
  ['client certificates', ALL, { tls: mutual }, false],
  ['those beside a plain port', ALL, { tls: mutual, port: 0 }, true],
  ['those beside a local plain port', ALL, { tls: mutual, port: 0, hosts: { plain: '127.0.0.1' } }, false],
  ['only the TLS port on the network', '127.0.0.1', { tls, port: 0, hosts: { tls: ALL } }, true],
])('ZooKeeper with %s', (_, host, zookeeper, isOpen) => {
  const remedy = zookeeperProtocol.missingAuthentication!({ zookeeper }, host, undefined as never);
  expect(remedy).toEqual(isOpen ? expect.stringContaining('--require-sasl') : undefined);
});

test.each<[string, string, EtcdOptions, { isEnabled: boolean; isOpen: boolean }]>([
  ['loopback', '127.0.0.1', {}, { isEnabled: false, isOpen: false }],
  ['no users', ALL, {}, { isEnabled: false, isOpen: true }],
  ['authentication', ALL, {}, { isEnabled: true, isOpen: false }],
  ['TLS without a CA', ALL, { tls }, { isEnabled: false, isOpen: true }],
  ['client certificates', ALL, { tls: mutual }, { isEnabled: false, isOpen: false }],
  ['those beside a plain port', ALL, { tls: mutual, port: 0 }, { isEnabled: false, isOpen: true }],
])('etcd with %s', (_, host, etcd, { isEnabled, isOpen }) => {
  const remedy = etcdProtocol.missingAuthentication!({ etcd }, host, { auth: { isEnabled } } as EtcdTypes['state']);
  expect(remedy).toEqual(isOpen ? expect.stringContaining('etcdctl auth enable') : undefined);
});
