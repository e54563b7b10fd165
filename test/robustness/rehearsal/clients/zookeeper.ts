/** ZooKeeper, through the npm package `node-zookeeper-client`. */
import { once } from 'node:events';
import { promisify } from 'node:util';
import zookeeper from 'node-zookeeper-client';
import { type Client, type Connection, FOLDERS, type ProtocolClients } from './client.js';
import { inParallel } from './in-parallel.js';

const { CreateMode, Exception } = zookeeper;
const codeOf = (error: unknown) => (error as { code?: number }).code;

async function connect({ host, ports, ttlS, onDisconnect }: Connection): Promise<Client> {
  // As in the construct's connect string, the address is there three times.
  const zk = zookeeper.createClient(Array(3).fill(`${host}:${ports[0]}`).join(), { sessionTimeout: 1_000 * ttlS });
  const call = (method: keyof typeof zk, ...args: unknown[]) =>
    promisify(zk[method] as (...all: unknown[]) => void).call(zk, ...args) as Promise<unknown>;
  zk.on('disconnected', () => onDisconnect?.('the connection of its session was closed'));
  zk.connect();
  await once(zk, 'connected');
  for (const folder of FOLDERS) await call('mkdirp', `/${folder}`);
  const put = (key: string, value: string) => call('setData', `/${key}`, Buffer.from(value));
  return {
    create: (key, value) => call('create', `/${key}`, Buffer.from(value)),
    put,
    remove: (key) => call('remove', `/${key}`),
    // As a cache of the tree does.
    async readAll() {
      const names = (await call('getChildren', '/data')) as string[];
      await inParallel(names.length, 1_000, (n) => call('getData', `/data/${names[n]}`));
      return names.length;
    },
    watch(key, onValue) {
      const read = async (): Promise<void> => onValue(`${await call('getData', `/${key}`, readAgain)}`);
      const readAgain = (): void => void read().catch(() => setTimeout(readAgain, 100));
      return read();
    },
    async lock(key) {
      await call('create', `/${key}`, Buffer.alloc(200), CreateMode.EPHEMERAL);
      // Any request renews the session, and the node exists only as long as that does.
      return { renew: () => call('getData', `/${key}`), write: (value) => put(key, value) };
    },
    close: () => zk.close(),
  };
}

export const clients: ProtocolClients = {
  connect,
  isFull: (error) => codeOf(error) === Exception.SYSTEM_ERROR,
  isBusy: (error) => codeOf(error) === Exception.OPERATION_TIMEOUT,
  readers: 2,
  smallKeys: 10_000,
  documentBytes: 6_000,
};
