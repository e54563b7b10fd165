/** Records a cell whose current snapshot is a delta. Its log has wrapped, so only snapshots have the early writes. */
import { createHash } from 'node:crypto';
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { writeSnapshot } from '../snapshots.js';
import type { Deployment } from './deployment.js';
import { startHttpGateway } from './http-cells.js';
import { findCellItem } from './tables.js';

const RING = 64;
/** A snapshot serves as a source only if it is expensive to write again, so this value does not compress. */
export const COLD_VALUE = createHash('shake256', { outputLength: 20_000 }).update('cold').digest('base64');

/**
 * Needs the cell `registry`, whose head it copies.
 * @param name `fallback` is the cell that a test damages, so its pointer must name a fallback
 */
export async function recordDelta(deployment: Deployment, release: string, name: 'delta' | 'fallback'): Promise<void> {
  const { build, client, tables } = deployment;
  await createWithShortRing(deployment, name);
  const gateway = await startHttpGateway(build, name, tables.cells);
  try {
    await gateway.write('before', 1);
    await gateway.call('PUT', '/v1/kv/app/cold', COLD_VALUE);
    for (let n = 0; n < 2 * RING; n += 1) await gateway.call('PUT', '/v1/kv/app/hot', `${n}`);
    await gateway.write('after', 2);
    writeSnapshot(release, name, await gateway.read());
  } finally {
    await gateway.stop('SIGKILL');
  }
  const pointer = await findCellItem(client, tables.cells, name, 'snapshot');
  if (pointer?.format?.N !== '2') throw new Error(`The current snapshot is not a delta: ${JSON.stringify(pointer)}`);
  if (name === 'fallback' && !pointer.fallback) throw new Error(`There is no fallback: ${JSON.stringify(pointer)}`);
}

/** No option sets the size of the ring, but a gateway accepts the head that it finds. */
async function createWithShortRing({ client, tables }: Deployment, name: string): Promise<void> {
  const head = await findCellItem(client, tables.cells, 'registry', 'head');
  const Item = { ...head, pk: { S: `cell#${name}` }, ring: { N: `${RING}` } };
  await client.send(new PutItemCommand({ TableName: tables.cells, Item }));
}
