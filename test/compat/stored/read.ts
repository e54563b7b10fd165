/** Reads what `programs/write-data.ts` has stored. The release's own answers are in its snapshot, for later builds to match. */
import { type Build, runProgram } from '../builds.js';
import { type Model, type Shape, shapeOfValue } from '../shapes.js';
import { type Deployment, PERIOD } from './deployment.js';

/** Fields that depend on the time of the read. */
const RELATIVE_TO_NOW = ['ageMs', 'present'];

/** Writes nothing. @param tableNames the tables of the dump: an early release has no pools or recipes */
export async function readData(deployment: Deployment, tableNames: string[]) {
  const { election, tables } = deployment;
  const hasPools = tableNames.includes(tables.tasks);
  const names = [
    'held',
    'resigned',
    'revoked',
    'revoked-dead',
    'handed-over',
    ...(hasPools ? ['woken', 'crashed'] : []),
  ];
  const data = {
    elections: await byKey(names, (name) => election(name).leader()),
    // The order of a roster depends on who is present now.
    roster: Object.fromEntries((await election('held').roster()).map((entry) => [entry.id, entry])),
    ...(hasPools && { ...(await readCluster(deployment)), ...(await readRecipes(deployment)) }),
  };
  return JSON.parse(JSON.stringify(data, (key, value) => (RELATIVE_TO_NOW.includes(key) ? undefined : value)));
}

async function readCluster({ pools, pool, ...deployment }: Deployment) {
  const cluster = deployment.cluster();
  const signal = AbortSignal.timeout(60_000);
  try {
    const changes = [];
    for await (const change of cluster.watch({ from: 0, signal })) {
      changes.push(change);
      if (change.member.id === 'last') break;
    }
    const ended = ['done', 'scattered', 'failed', 'cancelled', 'ordered-1'];
    return {
      changes,
      members: await cluster.members(),
      overrides: await cluster.overrides(),
      pools: await pools.listPools(cluster),
      laneOwners: await byKey(['sums', 'shards'], async (name) =>
        (await pool(cluster, name).lanes()).map(({ owner }) => owner),
      ),
      results: await byKey(ended, (key) => pool(cluster, 'sums').result(key, { signal })),
      deadTask: await pool(cluster, 'fatal').result('dead', { signal }),
    };
  } finally {
    await cluster.close();
  }
}

async function readRecipes({ recipes, place }: Deployment) {
  return {
    barrier: [...(await new recipes.Barrier({ ...place, name: 'phase', parties: 3 }).arrived())].sort(),
    agreement: await new recipes.Agreement({ ...place, name: 'key' }).read(),
    configuration: await new recipes.Configuration({ ...place, name: 'limits' }).read(),
  };
}

/** Why each periodic job does not run again in its period. Writes nothing. */
export function readJobs({ election }: Deployment) {
  return byKey(['job-done', 'job-failed', 'job-crashed'], async (name) => {
    const result = await election(name).runOnce(() => {}, PERIOD);
    return { ...result, period: result.period.toISOString() };
  });
}

/** The part of the cron job's status that does not depend on the time of the read. */
export async function readCronJob({ election }: Deployment) {
  const { state, schedule, runs, pausedAt, requestedAt } = (await election('job-cron').jobStatus())!;
  return { state, schedule, runs, pausedAt, requestedAt };
}

export async function readPause(deployment: Deployment) {
  const cluster = deployment.cluster();
  try {
    return { pausedAt: (await deployment.pool(cluster, 'paused').paused())?.pausedAt };
  } finally {
    await cluster.close();
  }
}

export async function readDismissed(deployment: Deployment) {
  const cluster = deployment.cluster();
  try {
    const sums = deployment.pool(cluster, 'sums');
    const { tasks } = await sums.list({ state: 'failed' });
    return JSON.parse(JSON.stringify({ task: await sums.get('dismissed'), listed: tasks.map(({ key }) => key) }));
  } finally {
    await cluster.close();
  }
}

async function byKey<T>(keys: string[], read: (key: string) => Promise<T>): Promise<Record<string, T>> {
  return Object.fromEntries(await Promise.all(keys.map(async (key) => [key, await read(key)])));
}

/** By command line, what `tenure <line> --json` prints. */
export type Outputs = Record<string, { exitCode: number; json: unknown }>;

/** Command lines that end by themselves. They change only the election `operated`. */
export const COMMAND_LINES = [
  'status held',
  'status resigned',
  'status handed-over',
  'status unknown',
  'ls',
  'challenge operated',
  'revoke operated --term 1 --yes',
  'simulate --seed 1 --fault kill',
  'members shop',
  'pools shop',
  'lanes shop/sums',
  'tasks shop/sums',
  'task show shop/idle delayed',
  'task show shop/sums done',
  'tasks shop/sums --failed',
  'task show shop/sums running',
  'task show shop/idle tuned',
  'cell quota --cell shop',
  'cell ls',
  'cell quota --cell etcd',
  'cell quota --cell registry',
  'cell limits --cell etcd-2',
];

export async function runCommands({ build, tables }: Deployment, lines: string[]): Promise<Outputs> {
  const tableOf = (line: string) => (line.startsWith('cell ') ? tables.cells : tables.leases);
  const complete = lines.map((line) => `--table ${tableOf(line)} ${line} --json`);
  const results = await runInTurn(build, complete);
  return Object.fromEntries(
    results.map(({ code, out }, index) => [lines[index], { exitCode: code, json: parse(out) }]),
  );
}

async function runInTurn(build: Build, lines: string[]): Promise<{ code: number; out: string }[]> {
  const { inProcess } = build;
  if (inProcess) return Array.fromAsync(lines, (line) => inProcess.run(line.split(' ')));
  const parts = (await runProgram('run-commands.ts', build, lines)).split('\0');
  return lines.map((_, index) => ({ code: Number(parts[2 * index + 1]), out: parts[2 * index]! }));
}

/** One document, or one for each line. */
function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line));
  }
}

export function modelOfOutputs(outputs: Outputs): Model {
  const values = Object.entries(outputs).flatMap(([line, { exitCode, json }]): [string, Shape][] => [
    [`tenure ${line}: exit code`, `${exitCode}`],
    [`tenure ${line}: output`, shapeOfValue(json)],
  ]);
  return { values: Object.fromEntries(values) };
}
