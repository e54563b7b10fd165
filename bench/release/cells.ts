/** Measures the cost of a build's polls and snapshots from outside its gateways. */
import { randomBytes } from 'node:crypto';
import { RING } from '../../lib/cells/cell/storage/dynamodb.js';
import type { WireClient } from '../../lib/cells/zookeeper/wire/client.js';
import { ERROR } from '../../lib/cells/zookeeper/wire/codes.js';
import type { Build } from '../../test/compat/builds.js';
import { sleep } from '../../test/support/until.js';
import { cpuMsOf } from '../setup.js';
import { answered, create, set } from '../zookeeper-client.js';
import { type ServedCell, withCell } from './served-cell.js';

const NODE_BYTES = 1_000;
const HOT_NODES = 10;
const WRITE_EVERY_MS = 20;
/** Snapshots come once in five eighths of the ring, so a short one brings them sooner. */
const ringOf = (isQuick: boolean): number => (isQuick ? 256 : 1_024);

export function idleReads(build: Build, endpoint: string, isQuick: boolean): Promise<number> {
  return withCell(endpoint, RING, async ({ serve, usage }) => {
    await serve(build);
    await serve(build);
    await sleep(6_000); // they find each other
    const before = usage();
    // Whole rounds of the periodic check of the cell's items, which comes every three leases.
    const seconds = isQuick ? 9 : 18;
    await sleep(1_000 * seconds);
    return (usage().reads - before.reads) / seconds;
  });
}

/** In percent. The state is as large against its ring as one of 48 MB that does not compress is against the usual ring. */
export function snapshotShare(build: Build, endpoint: string, isQuick: boolean): Promise<number> {
  const ring = ringOf(isQuick);
  return withCell(endpoint, ring, async (cell) => {
    const client = await (await cell.serve(build)).connect();
    const nodes = await fill(client, Math.round((48_000 * ring) / RING), () => randomBytes(NODE_BYTES));
    // The first lap overwrites the large slots of the filling, which is billed again, and deletes no snapshot yet.
    await writeUntilSnapshot(cell, client, nodes, ring);
    const before = cell.usage();
    await writeUntilSnapshot(cell, client, nodes, (isQuick ? 0.5 : 1.5) * ring);
    const after = cell.usage();
    const snapshotUnits = after.snapshotUnits - before.snapshotUnits;
    return (100 * snapshotUnits) / (snapshotUnits + after.logUnits - before.logUnits);
  });
}

interface SnapshotCpuMs {
  readonly ordinary: number;
  /** Of a snapshot that is also rebuilt from the table, to check it. */
  readonly checked: number;
}

const snapshotCpuTimes = new Map<string, Promise<SnapshotCpuMs>>();

/**
 * The gateway's CPU time from the end of one snapshot to the end of the next, including the small writes that make it due. Each
 * pair of builds is measured once.
 * @param creator the build that creates the cell, and so decides its format
 */
export function snapshotCpuMs(
  build: Build,
  endpoint: string,
  isQuick: boolean,
  creator = build,
): Promise<SnapshotCpuMs> {
  const measure = async (cell: ServedCell) => {
    if (creator !== build) await (await cell.serve(creator)).process.end('SIGTERM');
    const gateway = await cell.serve(build);
    const client = await gateway.connect();
    const compressible = () => Buffer.concat([randomBytes(NODE_BYTES / 10)], NODE_BYTES);
    const nodes = await fill(client, isQuick ? 1_000 : Number.POSITIVE_INFINITY, compressible);
    await writeUntilSnapshot(cell, client, nodes); // may have begun before the cell was full
    await writeUntilSnapshot(cell, client, nodes);
    const cpuMsOfNext = async () => {
      const before = cpuMsOf(gateway.process.pid);
      await writeUntilSnapshot(cell, client, nodes);
      return cpuMsOf(gateway.process.pid) - before;
    };
    const ordinary = await cpuMsOfNext();
    const isCheckedNext = creator === build && (await cell.makeCheckDue());
    return { ordinary, checked: isCheckedNext ? await cpuMsOfNext() : ordinary };
  };
  const pair = `${build.root} ${creator.root}`;
  if (!snapshotCpuTimes.has(pair)) snapshotCpuTimes.set(pair, withCell(endpoint, ringOf(isQuick), measure));
  return snapshotCpuTimes.get(pair)!;
}

/** Creates `/0`, `/1` and so on, up to `limit` nodes or the quota. Returns the number before the first that was refused. */
async function fill(client: WireClient, limit: number, data: () => Buffer): Promise<number> {
  let next = 0;
  let end = limit;
  const creator = async () => {
    while (next < end) {
      const node = next++;
      const request = create(client, `/${node}`, 0, data());
      if ((await request).error === ERROR.SYSTEMERROR) end = Math.min(end, node);
      else await answered(request);
    }
  };
  await Promise.all(Array.from({ length: 500 }, creator));
  return end;
}

/** Writes to a few nodes that are spread over the tree, `atLeast` times, and then until the next snapshot is complete. */
async function writeUntilSnapshot(cell: ServedCell, client: WireClient, nodes: number, atLeast = 0): Promise<void> {
  const write = (n: number) => {
    const path = `/${Math.floor(((n % HOT_NODES) * nodes) / HOT_NODES)}`;
    return Promise.all([answered(set(client, path, randomBytes(100))), sleep(WRITE_EVERY_MS)]);
  };
  for (let n = 0; n < atLeast; n += 1) await write(n);
  const { snapshots } = cell.usage();
  for (let n = 0; cell.usage().snapshots === snapshots; n += 1) {
    if (n > 2 * ringOf(false)) throw new Error('No snapshot was seen in two laps of the ring.');
    await write(n);
  }
}
