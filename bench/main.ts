/** `npm run bench`: runs the benchmarks and prints their tables. A full run, or `--save`, also updates the docs. */
import '../test/support/no-aws.js';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { COMPARING, compare } from './compare.js';
import { etcd } from './etcd/etcd.js';
import { guardian } from './guardian.js';
import { heartbeatCpu } from './heartbeat-cpu.js';
import { imports } from './imports.js';
import { manyGateways } from './many-gateways.js';
import { membership } from './membership.js';
import { readOptions, USAGE } from './options.js';
import { picture } from './picture.js';
import { planned } from './planned/planned.js';
import { queues } from './queues.js';
import { registryDns } from './registry/dns.js';
import { registryLifetimes, registryReads } from './registry/registry.js';
import { besideRelease } from './release/release.js';
import { tables } from './report.js';
import { type Results, saveResults } from './results.js';
import { scale } from './scale.js';
import { ROOT } from './setup.js';
import { taskScaling } from './task-scaling.js';
import { taskTargets } from './task-targets.js';
import { HEARTBEAT_MS, LEASE_MS } from './team.js';
import { workforce } from './workforce.js';
import { zookeeper } from './zookeeper.js';

const log = (line: string) => console.log(line);

async function main(args: readonly string[]): Promise<void> {
  const options = readOptions(args);
  let found: Results = { leaseMs: LEASE_MS, heartbeatMs: HEARTBEAT_MS };
  if (options.only.some((part) => COMPARING.includes(part))) {
    found = { ...found, ...(await compare(options, args, log)) };
  }
  if (options.only.includes('scale')) found.scale = await scale(options, args, log);
  if (options.only.includes('cpu')) found.heartbeatCpu = await heartbeatCpu(options, args, log);
  if (options.only.includes('guardian')) found.guardian = await guardian(options, args, log);
  if (options.only.includes('wake')) found.planned = await planned(options, args, log);
  if (options.only.includes('import')) found.imports = await imports(options, args, log);
  if (options.only.includes('workforce')) found.workforce = await workforce(options, args, log);
  if (options.only.includes('membership')) found.membership = await membership(options, args, log);
  if (options.only.includes('queues')) found.queues = await queues(options, args, log);
  if (options.only.includes('tasks')) found.taskTargets = await taskTargets(options, args, log);
  if (options.only.includes('task-scaling')) found.taskScaling = await taskScaling(options, args, log);
  if (options.only.includes('zookeeper')) found.zookeeper = await zookeeper(options, args, log);
  if (options.only.includes('gateways')) found.manyGateways = await manyGateways(options, args, log);
  const besideEtcd = options.only.includes('etcd') ? await etcd(options, args, log) : undefined;
  if (besideEtcd !== undefined) found.etcd = besideEtcd;
  const reads = options.only.includes('registry-reads') ? await registryReads(options, args, log) : undefined;
  if (reads !== undefined) found.registryReads = reads;
  const dns = options.only.includes('registry-dns') ? await registryDns(options, args, log) : undefined;
  if (dns !== undefined) found.registryDns = dns;
  const lifetimes = options.only.includes('registry-lifetimes')
    ? await registryLifetimes(options, args, log)
    : undefined;
  if (lifetimes !== undefined) found.registryLifetimes = lifetimes;
  if (options.only.some((part) => part.startsWith('release-'))) found.release = await besideRelease(options, args, log);
  log(`\n${tables(found)}\n`);
  if (!options.save) return;
  // Each table comes from one run. The parts that were not measured keep their results.
  const file = join(ROOT, 'bench', 'results.json');
  found = { ...(JSON.parse(await readFile(file, 'utf8')) as Results), ...found };
  await saveResults(file, found);
  const drawn = picture(found);
  if (drawn !== undefined) await writeFile(join(ROOT, 'docs', 'img', 'bench.svg'), drawn);
  await putTables(join(ROOT, 'docs', 'reference', 'benchmarks.md'), tables(found));
}

/** Replaces the generated tables of a page. */
async function putTables(document: string, found: string): Promise<void> {
  const whole = await readFile(document, 'utf8');
  const between = /(<!-- tables: [^>]*-->\n)[\s\S]*(\n<!-- end of the tables -->)/;
  await writeFile(
    document,
    whole.replace(between, (_, begin: string, end: string) => `${begin}\n${found}\n${end}`),
  );
}

try {
  await main(process.argv.slice(2));
  process.exit();
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  console.error(`Usage: ${USAGE}`);
  process.exit(1);
}
