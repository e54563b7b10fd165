/**
 * `npm run bench`: runs the benchmarks and prints their tables. A full run, or `--save`, also updates the docs.
 *
 * It needs Linux with user namespaces, `tini`, JDK 25, Maven 3.10, Go 1.27, Python 3.15, `g++`, `xz`, `openssl`,
 * `redis-server`, nginx, PostgreSQL, and micromamba or conda. The first run downloads and builds the compared systems.
 * A run that saves first waits until the load average is at most a quarter of the cores, and fails if that takes ten
 * minutes. The parts `cpu` and `import` do not wait, because they compare the CPU times of two sides that alternate
 * under the same load. Neither do `once-requests` and `round-trips`, which only count.
 *
 * The failovers, idle requests and lost replies use DynamoDB Local. All other parts use dynoxide, which is faster.
 */
import '../test/support/no-aws.js';
import { failover, idleRequests, lostReplies } from './compare.js';
import { etcd } from './etcd/etcd.js';
import { forward } from './forward/forward.js';
import { functions } from './functions.js';
import { groupCommit } from './group-commit/group-commit.js';
import { guardian } from './guardian.js';
import { heartbeatCpu } from './heartbeat-cpu.js';
import { needsIdleMachine, untilIdle } from './idle.js';
import { imports } from './imports.js';
import { locks } from './locks/locks.js';
import { once } from './once/once.js';
import { onceRequests } from './once/requests.js';
import { type Options, readOptions } from './options.js';
import { PARTS, type Part } from './parts.js';
import { postgres } from './postgres.js';
import { postgresRaise } from './postgres-raise.js';
import { publish, publishedResults } from './publish.js';
import { python } from './python/python.js';
import { registry } from './registry/registry.js';
import { tables } from './report.js';
import type { Parts, Results } from './results.js';
import { roundTrips } from './round-trips/round-trips.js';
import { describeSetting } from './setup.js';
import { taskTargets } from './task-targets.js';
import { workers } from './workers/workers.js';
import { zookeeper } from './zookeeper.js';

const MEASURE: { readonly [Name in Part]: (options: Options) => Promise<Parts[Name]> } = {
  failover,
  guardian,
  functions,
  requests: idleRequests,
  'lost-replies': lostReplies,
  cpu: heartbeatCpu,
  import: imports,
  locks,
  once,
  'once-requests': onceRequests,
  python,
  postgres,
  'postgres-raise': postgresRaise,
  forward,
  'group-commit': groupCommit,
  'round-trips': roundTrips,
  tasks: taskTargets,
  workers,
  zookeeper,
  etcd,
  registry,
};

/** Returns the parts that failed. The others are measured and saved regardless. */
async function main(options: Options): Promise<Part[]> {
  if (options.save && options.only.some(needsIdleMachine)) await untilIdle(console.log);
  const setting = await describeSetting();
  const addsToLastRun = options.save && options.only.length < PARTS.length;
  const lastRun = addsToLastRun ? await publishedResults() : undefined;
  let results: Results = lastRun ?? { setting };
  const failed: Part[] = [];
  for (const part of options.only) {
    console.log(`${part} ...`);
    const began = performance.now();
    try {
      results = { ...results, [part]: await MEASURE[part](options) };
      if (lastRun !== undefined) results = { ...results, partSettings: { ...results.partSettings, [part]: setting } };
      if (options.save) await publish(results);
    } catch (error) {
      console.error(error);
      failed.push(part);
    }
    const seconds = Math.round((performance.now() - began) / 1000);
    console.log(`${part} ${failed.includes(part) ? 'failed after' : 'took'} ${seconds} s`);
  }
  console.log(`\n${tables(results)}\n`);
  return failed;
}

try {
  const options = readOptions(process.argv.slice(2));
  const failed = await main(options);
  const again = `npm run bench -- --only ${failed.join(',')}${options.save ? ' --save' : ''}`;
  if (failed.length > 0) console.error(`To repeat the parts that failed: ${again}`);
  process.exit(failed.length > 0 ? 1 : 0);
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}
