/**
 * `npx tsx test/robustness/measurements/snapshot-pauses.ts`: measures how long a snapshot blocks a gateway's clients,
 * both in a worker thread (as on a table) and incrementally on the serving thread (as in memory).
 */
import '../../support/no-aws.js';
import { Latch } from '../../../lib/base/latch.js';
import { Cell } from '../../../lib/cell/cell.js';
import { effectsOf } from '../../../lib/cell/dynamodb.js';
import { UNPACED } from '../../../lib/cell/pace.js';
import { makeSnapshot } from '../../../lib/cell/snapshot/snapshotter.js';
import { inThread } from '../../../lib/cell/snapshot/thread.js';
import { createTable } from '../../../lib/dynamo/table.js';
import { engineClient, startEngine } from '../../../lib/local/engine/engine.js';
import { runnable } from '../../../lib/local/process/runnable.js';
import { zookeeper } from '../../../lib/zookeeper/machine/machine.js';
import { SNAPSHOT_PROGRAM } from '../../../lib/zookeeper/protocol.js';

const NODES = 34_000;
const AT_A_TIME = 1_000;
const HEAD = { machine: zookeeper.name, incarnation: 'first', ring: 65_536 };

const engine = await startEngine({ engine: 'dynoxide' });
const [client, tableName] = [engineClient(engine.endpoint), 'pauses'];
await createTable({ client, tableName, stream: false });
const place = { client, tableName, name: 'pauses' };
const context = {
  ...effectsOf(place, HEAD, zookeeper),
  title: 'the cell',
  machine: zookeeper,
  timings: { leaseMs: 60_000, drift: 0.01, pollMs: 250 },
  report: (error: Error) => console.error(error.message),
};
const cell = await Cell.open(context, { events() {}, sessionLost() {}, hangUp() {} });

const world = { scheme: 'world', id: 'anyone' };
const node = { acl: [{ ...world, perms: 31 }], kind: 'persistent', sequential: false, as: [world] } as const;
const create = (path: string, data: string): Promise<unknown> =>
  new Promise((resolve) => cell.write(0, { do: 'create', path, data, ...node }, resolve));
const data = Buffer.alloc(750).toString('base64');
for (let n = 0; n < NODES; n += AT_A_TIME) {
  await Promise.all(Array.from({ length: AT_A_TIME }, (_, more) => create(`/${n + more}`, data)));
}

const here = () => makeSnapshot(context, Number.MAX_SAFE_INTEGER, UNPACED);
const thread = inThread(runnable(SNAPSHOT_PROGRAM), place, () => HEAD, context.report);
const WAYS = Object.entries({
  'in a thread': () => thread(Number.MAX_SAFE_INTEGER, UNPACED, new Latch(), here),
  'in steps': here,
});
for (const [n, [way, make]] of [...WAYS, ...WAYS, ...WAYS].entries()) {
  await create(`/more-${n}`, data);
  const used = performance.eventLoopUtilization();
  let before = performance.now();
  let longest = 0;
  const looking = setInterval(() => {
    const now = performance.now();
    longest = Math.max(longest, now - before);
    before = now;
  }, 1);
  const from = performance.now();
  await make();
  const tookMs = performance.now() - from;
  clearInterval(looking);
  const megabytes = ((await context.snapshots.pointer())!.bytes / 1e6).toFixed(0);
  const busyMs = performance.eventLoopUtilization(used).active;
  console.log(
    `${way}: ${megabytes} MB in ${tookMs.toFixed(0)} ms, serving thread busy for ${busyMs.toFixed(0)} ms, longest pause ${longest.toFixed(0)} ms`,
  );
}
await engine.stop();
process.exit(0);
