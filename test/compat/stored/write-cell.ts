/** Fills a cell with nodes of each kind, once before a snapshot and once after it. */
import { promisify } from 'node:util';
import zookeeper from 'node-zookeeper-client';
import { type Gateway, readTree, type StoredCell } from './gateway.js';

const { ACL, CreateMode, Id, Permission } = zookeeper;

/**
 * @param snapshotTaken resolves once the cell has a snapshot
 */
export async function writeCell(gateway: Gateway, snapshotTaken: () => Promise<unknown>): Promise<StoredCell> {
  await gateway.call('create', '/app');
  await writeNodes(gateway, '/app/before');
  await gateway.call('create', '/app/large');
  // More than a megabyte of log triggers a snapshot. Repeated bytes keep the dump small.
  for (const letter of 'abcd') await gateway.call('setData', '/app/large', Buffer.alloc(300_000, letter));
  await snapshotTaken();
  await writeNodes(gateway, '/app/after');
  return { session: gateway.session, tree: await readTree(gateway) };
}

async function writeNodes({ call, client }: Gateway, parent: string): Promise<void> {
  const data = Buffer.from([0, 10, 255]);
  await call('create', parent, data);
  await call('create', `${parent}/private`, data, ACL.CREATOR_ALL_ACL);
  await call('create', `${parent}/grüße`, data);
  const ofBen = [new ACL(Permission.ALL, new Id('sasl', 'ben')), ...ACL.CREATOR_ALL_ACL];
  await call('create', `${parent}/sasl`, data, ofBen);
  await call('create', `${parent}/ephemeral-`, data, CreateMode.EPHEMERAL_SEQUENTIAL);
  await call('create', `${parent}/item-`, data, CreateMode.PERSISTENT_SEQUENTIAL);
  const [last] = await call<[string]>('create', `${parent}/item-`, data, CreateMode.PERSISTENT_SEQUENTIAL);
  await call('remove', last, -1);
  await call('setACL', `${parent}/grüße`, ACL.READ_ACL_UNSAFE, -1);
  const transaction = client
    .transaction()
    .check(parent, 0)
    .setData(parent, Buffer.from('set'), -1)
    .create(`${parent}/multi`);
  await promisify(transaction.commit.bind(transaction))();
}
