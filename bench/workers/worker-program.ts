/** One process of `workers.ts`. It reports the work that it holds, and when it learns that another process is gone. */
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { WireClient } from '../../lib/cells/zookeeper/wire/client.js';
import { OPERATION } from '../../lib/cells/zookeeper/wire/codes.js';
import { hostMs } from '../../lib/local/process/host-clock.js';
import { givenTask, SupervisorChannel } from '../../lib/local/process/supervisor-channel.js';
import { Cluster } from '../../lib/tasks/cluster/index.js';
import { Workforce } from '../../lib/tasks/workforce/index.js';
import { TABLES } from '../queues/tenure.js';
import { answered, create } from '../zookeeper-client.js';
import { LANES, LEASE_MS, type Report, type WorkerTask } from './protocol.js';

const { system, isGuarded, name, index, port, peers } = givenTask<WorkerTask>();
const channel = new SupervisorChannel<Report, never>();
const report = (is: Report['is'], unit = '') => channel.report({ is, unit, at: hostMs() });
const HEARTBEAT_MS = LEASE_MS / 3;
const EPHEMERAL = 1;

async function hold(unit: string, signal: AbortSignal): Promise<void> {
  report('holds', unit);
  if (!signal.aborted) await once(signal, 'abort');
  report('drops', unit);
}

async function member(work: (pool: Workforce, me: Awaited<ReturnType<Cluster['join']>>) => unknown): Promise<void> {
  const cluster = new Cluster({ name, tableName: TABLES.leases, leaseMs: LEASE_MS });
  const me = await cluster.join(isGuarded ? { guardian: true, wake: {} } : {});
  await work(new Workforce({ cluster, name: 'work', tableName: TABLES.tasks, lanes: LANES }), me);
  void (async () => {
    for await (const { what } of cluster.watch()) if (what === 'left') report('noticed');
  })();
}

const SYSTEMS: Record<WorkerTask['system'], () => Promise<unknown>> = {
  lanes: () => member((pool, me) => pool.own(me, ({ number, signal }) => hold(`${number}`, signal))),

  // A process takes a task that it submits itself, once it has a lane.
  tasks: () =>
    member(async (pool, me) => {
      const worker = pool.work(me, ({ key, signal }) => hold(key, signal));
      const timer = setInterval(() => {
        if (worker.lanes.length === 0) return;
        clearInterval(timer);
        setTimeout(() => void pool.submit({}), 1_500); // until it has polled
      }, 50);
    }),

  async zookeeper() {
    const client = await WireClient.connect(port, { timeoutMs: LEASE_MS });
    setInterval(() => client.request(OPERATION.ping), HEARTBEAT_MS);
    await answered(create(client, `/${name}-${index}`, EPHEMERAL));
    client.onEvent = () => report('noticed');
    await answered(client.request(OPERATION.addWatch, (body) => body.text(`/${name}-0`).int(0)));
  },

  async etcd() {
    const post = (path: string, body: object) =>
      fetch(`http://127.0.0.1:${port}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
    const { ID } = (await (await post('lease/grant', { TTL: LEASE_MS / 1000 })).json()) as { ID: string };
    setInterval(() => post('lease/keepalive', { ID }).then((response) => response.text()), HEARTBEAT_MS);
    await post('kv/put', { key: btoa(`${name}-${index}`), lease: ID });
    const { body } = await post('watch', { create_request: { key: btoa(`${name}-0`) } });
    createInterface({ input: Readable.from(body!) }).on('line', (line) => line.includes('DELETE') && report('noticed'));
  },

  // Its lock on a job lasts 30 s by default, and it looks for stalled jobs as often.
  async bullmq() {
    const { Queue, Worker } = createRequire(join(peers, 'package.json'))('bullmq');
    const connection = { host: '127.0.0.1', port, maxRetriesPerRequest: null };
    const work = ({ id }: { id: string }) => hold(id, new AbortController().signal);
    await new Worker(name, work, { connection }).waitUntilReady();
    if (index === 0) await new Queue(name, { connection }).add('task', {});
  },
};

await SYSTEMS[system]();
report('ready');
