/** Compares gateways with a real etcd, with etcd's Go client on the same machine. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startEngine } from '../../lib/local/engine/engine.js';
import { ensureGoProgram, ensureKubernetes } from '../../test/robustness/cells/etcd/install.js';
import { withApiServer } from '../../test/robustness/cells/etcd/kubernetes/apiserver.js';
import { startEtcd } from '../../test/robustness/cells/etcd/server.js';
import type { FaultProxy } from '../../test/support/fault-proxy.js';
import { missingGo } from '../../test/support/go.js';
import { UnavailableError } from '../../test/support/python.js';
import { Cells, type Server, writeUnitsSince } from '../cells.js';
import type { Options } from '../options.js';
import { bundle, cpuMsOf, describeSetting, FASTEST_ENGINE, load } from '../setup.js';
import { spread } from '../statistics.js';
import { type Run, withDriver } from './driver.js';
import type { BesideEtcd, Pair } from './report.js';

const FULL = {
  requests: 10_000,
  rounds: 3,
  leases: 10_000,
  idleLeases: 100_000,
  idleWatches: 10_000,
  crashes: 24,
  windowMs: 15_000,
};
const QUICK: typeof FULL = {
  requests: 2_000,
  rounds: 1,
  leases: 500,
  idleLeases: 2_000,
  idleWatches: 200,
  crashes: 3,
  windowMs: 3_000,
};

const WAITING_READS = 1_000;
/** How long the table takes for a query while those reads arrive. */
const SLOW_QUERY_MS = 500;
const LARGE_BYTES = Math.floor(1.4 * 2 ** 20);

interface Bench {
  readonly cells: Cells;
  readonly driver: string;
  readonly amounts: typeof FULL;
}

/** A server with a client that is connected to it. */
interface Side extends Server {
  readonly run: Run;
}

export async function etcd(
  { quick, engine: asked }: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<BesideEtcd | undefined> {
  if (missingGo() !== undefined) return void log(`etcd is left out: ${missingGo()}`);
  log('building etcd and its client (minutes, the first time) ...');
  const driver = await ensureGoProgram('bench');
  const program = await bundle('etcd/etcd-gateway-program');
  await bundle('../lib/cells/etcd/etcd-snapshot-program'); // a gateway looks for it beside its own program
  const kubernetes = await ensureKubernetes().catch((error) => {
    if (!(error instanceof UnavailableError)) throw error;
    return void log(`kube-apiserver is left out: ${error.message}`);
  });
  const engine = await startEngine({ engine: asked, prefer: FASTEST_ENGINE, onProgress: log });
  const setting = await describeSetting(args, engine.line);
  const bench: Bench = { cells: new Cells(engine, program), driver, amounts: quick ? QUICK : FULL };
  const part = async <T>(title: string, measure: (bench: Bench) => Promise<T>) => {
    log(`${title} ...`);
    return measure(bench);
  };
  try {
    return {
      setting,
      ...(await part('Put and Range', requests)),
      waitingReads: await part('waiting reads', waitingReads),
      leases: await part('leases that are kept alive', keptLeases),
      idle: await part('idle leases and watches', idle),
      ...(await part('crashed leaders, and large Puts', expiries)),
      kubernetes:
        kubernetes === undefined ? undefined : await part('kube-apiserver', () => apiServer(bench, kubernetes)),
    };
  } finally {
    setting.load.after = load();
    await engine.stop();
  }
}

async function onEtcd<T>(use: (server: Server) => Promise<T>): Promise<T> {
  const { url, pid, stop } = await startEtcd();
  return use({ urls: [url], pid }).finally(stop);
}

/** Starts etcd and one gateway, each with a client. */
function onBoth<T>({ cells, driver }: Bench, use: (sides: Pair<Side>) => Promise<T>): Promise<T> {
  const connected = <R>(server: Server, next: (side: Side) => Promise<R>) =>
    withDriver(driver, server.urls, (run) => next({ ...server, run }));
  return onEtcd((real) =>
    connected(real, (etcd) => cells.direct(1, (cell) => connected(cell, (tenure) => use({ etcd, tenure })))),
  );
}

const inTurn = async <T>({ etcd, tenure }: Pair<Side>, measure: (side: Side) => Promise<T>): Promise<Pair<T>> => ({
  tenure: await measure(tenure),
  etcd: await measure(etcd),
});

/** For measurements that mostly wait. */
async function together<T>(sides: Pair<Side>, measure: (side: Side) => Promise<T>): Promise<Pair<T>> {
  const [etcd, tenure] = await Promise.all([measure(sides.etcd), measure(sides.tenure)]);
  return { etcd, tenure };
}

function requests(bench: Bench) {
  const { requests: count, rounds } = bench.amounts;
  return onBoth(bench, async (sides) => {
    /** The servers take turns, so that a change in the machine's speed affects both. The first round warms them up. */
    const median = async (measure: (side: Side) => Promise<number>): Promise<Pair<number>> => {
      const found: Pair<number>[] = [];
      for (let round = 0; round <= rounds; round++) found.push(await inTurn(sides, measure));
      const of = (name: keyof Pair<number>) => spread(found.slice(1).map((pair) => pair[name]))!.p50;
      return { etcd: of('etcd'), tenure: of('tenure') };
    };
    const cpuUs = (command: string, outstanding: number, times: number) =>
      median(async ({ run, pid }) => {
        const before = cpuMsOf(pid);
        await run(command, outstanding, times);
        return (1_000 * (cpuMsOf(pid) - before)) / times;
      });
    return {
      putsPerSecond: await median(({ run }) => run('put', 100, count)),
      distinctPutsPerSecond: await median(({ run }) => run('put-distinct', 100, count / 4)),
      putUs: await cpuUs('put', 50, count),
      rangeUs: await cpuUs('range', 50, count),
      listUs: await cpuUs('list', 4, count / 50),
    };
  });
}

function waitingReads({ cells, driver }: Bench): Promise<BesideEtcd['waitingReads']> {
  return cells.counted(1, ({ urls }, proxy) =>
    withDriver(driver, urls, async (run) => {
      await run('put', 100, WAITING_READS);
      await run('range', 100, 3 * WAITING_READS);
      proxy.on(({ op }) => (op === 'Query' ? { kind: 'delay', afterMs: SLOW_QUERY_MS } : undefined));
      const from = proxy.log.length;
      await run('range', WAITING_READS, WAITING_READS);
      // The gateway's polls go on regardless, and are eventually consistent.
      const queries = proxy.log.slice(from).filter(({ op, body }) => op === 'Query' && body.ConsistentRead);
      return { reads: WAITING_READS, queries: queries.length };
    }),
  );
}

function keptLeases({ cells, driver, amounts: { leases: count, windowMs } }: Bench): Promise<BesideEtcd['leases']> {
  return cells.counted(3, ({ urls }, proxy) =>
    onEtcd((real) =>
      withDriver(driver, real.urls, (onReal) =>
        withDriver(driver, urls, async (onCell) => {
          for (const run of [onReal, onCell]) await run('keep', count, 10);
          await sleep(windowMs / 3);
          const from = proxy.log.length;
          await sleep(windowMs);
          const unitsPerSecond = writeUnitsSince(proxy, from) / (windowMs / 1_000);
          return { count, unitsPerSecond, lost: { etcd: await onReal('lost'), tenure: await onCell('lost') } };
        }),
      ),
    ),
  );
}

function idle(bench: Bench): Promise<BesideEtcd['idle']> {
  const { idleLeases: leases, idleWatches: watches, windowMs } = bench.amounts;
  return onBoth(bench, async (sides) => {
    await inTurn(sides, ({ run }) => run('grant', leases).then(() => run('watch', watches)));
    await sleep(windowMs / 2); // for the snapshot and the garbage collection that follow the load
    const corePercent = await together(sides, async ({ pid }) => {
      const before = cpuMsOf(pid);
      await sleep(windowMs);
      return (100 * (cpuMsOf(pid) - before)) / windowMs;
    });
    return { leases, watches, corePercent };
  });
}

function expiries(bench: Bench) {
  return onBoth(bench, async (sides) => ({
    beyondTtlMs: await together(sides, ({ run }) => run<number[]>('crash', bench.amounts.crashes, 5)),
    outlivesLargePuts: await inTurn(sides, async ({ run }) => {
      await run('keep', 1, 2);
      await run('put-large', 10, LARGE_BYTES);
      await sleep(3_000); // a renewal that came too late shows within a TTL
      return (await run('lost')) === 0;
    }),
  }));
}

async function apiServer({ cells, amounts: { windowMs } }: Bench, bin: string): Promise<BesideEtcd['kubernetes']> {
  const folder = await mkdtemp(join(tmpdir(), 'tenure-bench-'));
  const readyMs = ({ urls }: Server) => withApiServer(bin, folder, urls, async (server) => server.readyMs);
  const requestsPerSecond = async ({ log }: FaultProxy, ms: number) => {
    const before = log.length;
    await sleep(ms);
    return (log.length - before) / (ms / 1_000);
  };
  try {
    await onEtcd(readyMs); // the first start reads the program from disk
    const ready = { etcd: await onEtcd(readyMs), tenure: await cells.direct(3, readyMs) };
    return await cells.counted(3, async ({ urls }, proxy) => {
      return withApiServer(bin, folder, urls, async () => {
        await sleep(windowMs / 3);
        const idleRequests = await requestsPerSecond(proxy, windowMs);
        return { readyMs: ready, idleRequests };
      });
    });
  } finally {
    await rm(folder, { recursive: true });
  }
}
