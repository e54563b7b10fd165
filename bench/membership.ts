/** Measures how soon a cluster's watcher sees members join and leave. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createTable } from '../lib/dynamo/table.js';
import { engineClient, startEngine } from '../lib/local/engine/engine.js';
import { Cluster } from '../lib/tasks/cluster/index.js';
import type { Options } from './options.js';
import type { Results } from './results.js';
import { describeSetting, FASTEST_ENGINE, load } from './setup.js';
import { between, spread } from './statistics.js';

const TABLE = 'bench-membership';

type Found = NonNullable<Results['membership']>;

export async function membership(
  { quick, engine: asked }: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<Found> {
  const engine = await startEngine({ engine: asked, prefer: FASTEST_ENGINE, onProgress: log });
  const setting = await describeSetting(args, engine.line);
  const client = engineClient(engine.endpoint);
  await createTable({ client, tableName: TABLE, stream: false });
  const clusterOf = () => new Cluster({ name: 'bench', tableName: TABLE, client });
  const registrar = clusterOf();
  const watcher = clusterOf();
  const others = clusterOf();
  try {
    await registrar.join({ id: 'registrar' });
    const heard = new Map<string, () => void>();
    const watching = (async () => {
      for await (const { what, member } of watcher.watch()) heard.get(`${member.id} ${what}`)?.();
    })();
    /** Milliseconds from now until the watcher yields the change. */
    const hears = (change: string): Promise<number> => {
      const began = performance.now();
      return new Promise((resolve) => heard.set(change, () => resolve(performance.now() - began)));
    };
    const joinedMs: number[] = [];
    const leftMs: number[] = [];
    for (let n = 0; n < (quick ? 3 : 40); n += 1) {
      const joined = hears(`m${n} joined`);
      const member = await others.join({ id: `m${n}`, registrar: false });
      joinedMs.push(await joined);
      await sleep(between(0, 1_000)); // avoids locking to the phase of a poll
      const left = hears(`m${n} left`);
      await member.leave();
      leftMs.push(await left);
    }
    log(`a watcher saw each join within ${Math.max(...joinedMs).toFixed(0)} ms`);
    await watcher.close();
    await watching;
    const silenced = await (quick ? silence(engine.endpoint, 30, 3_000) : silence(engine.endpoint, 1_000, 30_000));
    log(
      `a third of ${silenced.members} members were cut off: the last was reported after ${silenced.heardMs.max.toFixed(0)} ms`,
    );
    setting.load.after = load();
    return { setting, joinedMs, leftMs, silenced };
  } finally {
    await Promise.all([registrar, watcher, others].map((cluster) => cluster.close()));
    client.destroy();
    await engine.stop();
  }
}

/** Cuts a third of the members off from the table at once. */
async function silence(endpoint: string, members: number, leaseMs: number): Promise<Found['silenced']> {
  const client = engineClient(endpoint);
  const cutOff = engineClient(endpoint);
  let silentSince: number | undefined;
  cutOff.middlewareStack.add((next) => async (request) => {
    if (silentSince !== undefined) throw new Error('cut off');
    return next(request);
  });
  const clusterOn = (on: typeof client) => new Cluster({ name: 'large', tableName: TABLE, client: on, leaseMs });
  const living = clusterOn(client);
  const silent = clusterOn(cutOff);
  try {
    const doomed = new Set<string>();
    for (let n = 0; n < members; n += 1) {
      const { id } = await (n % 3 === 2 ? silent : living).join({ id: `m${n}`, registrar: n === 0 });
      if (n % 3 === 2) doomed.add(id);
    }
    const heardMs: number[] = [];
    let joined = 0;
    for await (const { what, member } of living.watch({ signal: AbortSignal.timeout(20 * leaseMs) })) {
      if (what === 'joined' && ++joined === members) silentSince = performance.now();
      if (what !== 'left') continue;
      if (!doomed.delete(member.id))
        throw new Error(`${member.id} was reported as gone, but is alive or was already reported.`);
      heardMs.push(performance.now() - silentSince!);
      if (doomed.size === 0) return { members, leaseMs, heardMs: spread(heardMs)! };
    }
    throw new Error(`${doomed.size} unresponsive members were never reported.`);
  } finally {
    await Promise.all([living.close(), silent.close()]);
    for (const one of [client, cutOff]) one.destroy();
  }
}
