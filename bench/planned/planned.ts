/**
 * Measures planned hand-overs of Tenure with `wake`, etcd and ZooKeeper, one after the other. Between two hand-overs,
 * the leader times one conditional write, so that both are measured in the same processes under the same load.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createTable } from '../../lib/dynamo/table.js';
import { engineClient, startEngine } from '../../lib/local/engine/engine.js';
import { freePort } from '../../lib/local/engine/server.js';
import { Subprocess } from '../../lib/local/process/subprocess.js';
import { SupervisedProcess } from '../../lib/local/process/supervised-process.js';
import { missingHere, startZooKeeper } from '../../test/robustness/cells/zookeeper/real/server.js';
import { until } from '../../test/support/until.js';
import type { Options } from '../options.js';
import type { Results } from '../results.js';
import { bundle, describeSetting, load } from '../setup.js';
import { between } from '../statistics.js';
import { CANDIDATES, TABLE, type Task } from './contender.js';
import type { Order, Report } from './contender-program.js';
import { post } from './etcd.js';

type Found = NonNullable<Results['planned']>;
type Row = Found['rows'][number];

/** `endpoint` is DynamoDB's, `port` is that of etcd or ZooKeeper, and `entry` is passed to the candidates. */
export interface Server {
  readonly system: Task['system'];
  readonly title: string;
  readonly endpoint?: string;
  readonly port?: number;
  readonly entry?: string;
}

type Running = Server & { stop(): Promise<unknown> };

/** The hand-overs between a group's first one and those that count as later ones: two for each process. */
export const WARM_UP = 2 * CANDIDATES;
const HOST = '127.0.0.1';

export async function planned(
  { amount }: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<Found> {
  const program = await bundle('planned/contender-program');
  const setting = await describeSetting(args, 'dynoxide and DynamoDB Local');
  const rows: Row[] = [];
  const missing: string[] = [];
  for (const start of [() => engine('dynoxide'), () => engine('dynamodb-local'), etcd, zookeeper]) {
    const server = await start();
    if (typeof server === 'string') {
      missing.push(server);
      continue;
    }
    try {
      rows.push(...(await measure(server, program, amount.handOvers)));
      log(`planned hand-overs of ${server.title}: measured`);
    } finally {
      await server.stop();
    }
  }
  setting.load.after = load();
  return { setting, rows, missing };
}

/** Carries out one hand-over, and times it and the write before it. */
type Round = (how: Order) => Promise<{ gapMs: number; writeMs: number }>;

async function measure(server: Server, program: string, count: number): Promise<Row[]> {
  const row = async (how: Row['how'], sample: (n: number) => ReturnType<Round>): Promise<Row> => {
    const samples = how === 'first' ? Math.ceil(count / 2) : count; // each takes several seconds
    const rounds = [];
    while (rounds.length < samples) rounds.push(await sample(rounds.length));
    const gapMs = rounds.map((one) => one.gapMs);
    const writeMs = rounds.map((one) => one.writeMs);
    return { title: server.title, how, gapMs, writeMs };
  };
  return withGroup(server, program, 'planned', async (round) => {
    for (let n = 0; n < WARM_UP; n += 1) await round('resign'); // also warms the server
    // In a deployment every standby is new, so each of these samples has its own processes.
    const rows = [await row('first', (n) => withGroup(server, program, `first-${n}`, (first) => first('resign')))];
    for (const how of server.system === 'tenure' ? (['resign', 'challenge'] as const) : (['resign'] as const))
      rows.push(await row(how, () => round(how)));
    return rows;
  });
}

/** Starts the candidates of a new election, and calls `use` once one leads and the others are in line. */
export async function withGroup<T>(
  server: Server,
  program: string,
  name: string,
  use: (round: Round) => Promise<T>,
): Promise<T> {
  const { system, title, endpoint = `http://${HOST}:1`, port = 0, entry } = server;
  const reports: Report[] = [];
  const onReport = (report: Report) => reports.push(report);
  const members = Array.from({ length: CANDIDATES }, (_, n) => {
    const task: Task = { system, id: `c${n}`, name, port, entry };
    const options = { program, task, endpoint, output: 'show errors', onReport } as const;
    return { id: task.id, process: new SupervisedProcess<Report, Order>(options) };
  });
  const next = (is: Report['is'], from: number) =>
    until(`${title} to report "${is}"`, () => reports.slice(from).find((report) => report.is === is));

  const round: Round = async (how) => {
    const { id } = reports.findLast(({ is }) => is === 'elected')!;
    const leader = members.find((member) => member.id === id)!;
    const from = reports.length;
    await sleep(between(100, 200));
    leader.process.send('write');
    const writeMs = (await next('wrote', from)).ms;
    await sleep(between(0, 100));
    (how === 'resign' ? leader : members.find((member) => member !== leader)!).process.send(how);
    return { writeMs, gapMs: (await next('elected', from)).ms - (await next('lost', from)).ms };
  };

  try {
    await next('elected', 0);
    await until('every candidate', () =>
      members.every(({ id }) => reports.some((r) => r.is === 'ready' && r.id === id)),
    );
    return await use(round);
  } finally {
    await Promise.all(members.map(({ process }) => process.end()));
  }
}

async function engine(name: 'dynoxide' | 'dynamodb-local'): Promise<Running> {
  const { endpoint, stop } = await startEngine({ engine: name });
  await createTable({ client: engineClient(endpoint), tableName: TABLE, stream: false });
  return { system: 'tenure', title: `Tenure on ${name === 'dynoxide' ? name : 'DynamoDB Local'}`, endpoint, stop };
}

/** One member on loopback, or why there is none. */
async function etcd(): Promise<Running | string> {
  const folder = await mkdtemp(join(tmpdir(), 'tenure-etcd-'));
  const port = await freePort(HOST);
  const [clients, peers] = [port, await freePort(HOST)].map((one) => `http://${HOST}:${one}`);
  const args = [
    `--data-dir=${folder}`,
    `--listen-client-urls=${clients}`,
    `--advertise-client-urls=${clients}`,
    `--listen-peer-urls=${peers}`,
    `--initial-advertise-peer-urls=${peers}`,
    `--initial-cluster=default=${peers}`,
  ];
  // Without the environment, whose ETCD_ variables could make it join a real cluster.
  const server = new Subprocess('etcd', args, { env: { PATH: process.env.PATH }, output: 'ignore' });
  const stop = () => server.end().then(() => rm(folder, { recursive: true }));
  if (server.pid === 0) return stop().then(() => 'etcd is left out: there is no `etcd` on the PATH.');
  await until('etcd to serve', () => post(port, 'lease/grant', { TTL: 1 }));
  const { version } = await post<{ version: string }>(port, 'maintenance/status', {});
  return { system: 'etcd', title: `etcd ${version}, one member`, port, stop };
}

/** With ZooKeeper's own JVM settings and fsync, or why there is none. */
async function zookeeper(): Promise<Running | string> {
  const missing = await missingHere();
  if (missing !== undefined) return `ZooKeeper is left out: ${missing}`;
  const { port, stop } = await startZooKeeper({ java: [], properties: { forceSync: 'yes' } });
  return { system: 'zookeeper', title: 'ZooKeeper 3.9, one server', port, stop };
}
