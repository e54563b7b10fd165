/** etcd, through the npm package `etcd3`. */
import { Etcd3, type IOptions } from 'etcd3';
import type { Client, Connection, ProtocolClients } from './client.js';

const ONCE = { execute: async (call: () => unknown) => call() };

async function connect({ host, ports, onDisconnect }: Connection): Promise<Client> {
  const etcd = new Etcd3({
    hosts: `${host}:${ports[0]}`,
    faultHandling: { host: () => ONCE, global: ONCE } as IOptions['faultHandling'],
    // Without a pool of its own, it would share its connection with the other clients.
    grpcOptions: { 'grpc.max_receive_message_length': -1, 'grpc.use_local_subchannel_pool': 1 },
  });
  await etcd.get('own/none');
  const put = (key: string, value: string) => etcd.put(key).value(value).exec();
  return {
    create: put,
    put,
    remove: (key) => etcd.delete().key(key).exec(),
    readAll: async () => (await etcd.getAll().prefix('data/').exec()).kvs.length,
    async watch(key, onValue) {
      const watcher = await etcd.watch().key(key).create();
      watcher.on('put', ({ value }) => onValue(`${value}`)).on('disconnected', (why) => onDisconnect?.(why));
    },
    async lock(key, ttlS) {
      const lease = etcd.lease(ttlS, { autoKeepAlive: false });
      const id = await lease.grant();
      await etcd.put(key).value(Buffer.alloc(200)).lease(id);
      return {
        renew: () => lease.keepaliveOnce(),
        async write(value) {
          const { succeeded } = await etcd
            .if(key, 'Lease', '==', id)
            .then(etcd.put(key).value(value).lease(id))
            .commit();
          if (!succeeded) throw new Error('the lock is gone');
        },
      };
    },
    close: () => etcd.close(),
  };
}

export const clients: ProtocolClients = {
  connect,
  isFull: (error) => /database space exceeded/.test(`${error}`),
  // After a refusal, etcd3 closes its channel, and with it the calls that it has not sent yet.
  // Any other error that makes it do so still fails the call that got it.
  isBusy: (error) => /too many requests|Channel closed before call started/.test(`${error}`),
  readers: 8,
  smallKeys: 10_000,
  documentBytes: 6_000,
};
