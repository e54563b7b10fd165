/**
 * Compares gateways with a real etcd, with etcd's Go client on the same machine. It uses one connection, and its Ranges
 * are linearizable. With a new random value for each Put, the gateway holds its writes below the limit of a DynamoDB
 * partition, as it does on AWS.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { startEngine } from '../../lib/local/engine/engine.js';
import { ensureGoProgram } from '../../test/robustness/cells/etcd/install.js';
import { startEtcd } from '../../test/robustness/cells/etcd/server.js';
import { Cells, type Server, writeUnitsSince } from '../cells.js';
import type { Options } from '../options.js';
import { bundle, cpuMsOf, FASTEST_ENGINE } from '../setup.js';
import { spread } from '../statistics.js';
import { type Run, withDriver } from './driver.js';
import type { BesideEtcd, Pair } from './report.js';

const FULL = { requests: 6_000, rounds: 3, leases: 10_000, windowMs: 15_000 };
const QUICK: typeof FULL = { requests: 2_000, rounds: 1, leases: 500, windowMs: 3_000 };

interface Bench {
  readonly cells: Cells;
  readonly driver: string;
  readonly amounts: typeof FULL;
}

/** A server with a client that is connected to it. */
interface Side extends Server {
  readonly run: Run;
}

export async function etcd({ quick, engine: asked }: Options): Promise<BesideEtcd> {
  const driver = await ensureGoProgram('bench');
  const program = await bundle('etcd/etcd-gateway-program');
  await bundle('../lib/cells/etcd/etcd-snapshot-program'); // a gateway looks for it beside its own program
  const engine = await startEngine({ engine: asked, prefer: FASTEST_ENGINE, onProgress: console.log });
  const bench: Bench = { cells: new Cells(engine, program), driver, amounts: quick ? QUICK : FULL };
  try {
    return { ...(await requests(bench)), leases: await keptLeases(bench) };
  } finally {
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
