/**
 * Measures how long a killed worker goes unnoticed, and how long its work waits, with a lease of 30 s.
 *
 * Each trial has three new processes, and one `SIGKILL`. A time ends when the last survivor has noticed, or when the last
 * lane, task or job has started elsewhere. ZooKeeper's workers have an ephemeral node, etcd's a key with a lease, and
 * BullMQ's their default settings. The kills of the systems that wait for a timeout are spread evenly between two
 * heartbeats, and those trials overlap. Tenure runs on dynoxide.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { hostMs } from '../../lib/local/process/host-clock.js';
import { SupervisedProcess } from '../../lib/local/process/supervised-process.js';
import { startEtcd } from '../../test/robustness/cells/etcd/server.js';
import { startZooKeeper } from '../../test/robustness/cells/zookeeper/real/server.js';
import type { Options } from '../options.js';
import { startRedis, startTables } from '../queues/servers.js';
import { bundle, installPeers, REAL_ZOOKEEPER } from '../setup.js';
import { LANES, LEASE_MS, type Report, type WorkerTask } from './protocol.js';
import type { Kill, Row, WorkerKills } from './report.js';

const PROCESSES = 3;
const MAX_WAIT_MS = 150_000;
/** For the guardians to start, and for the standbys to learn who leads. */
const SETTLE_MS = 2_500;

interface Trial extends Pick<WorkerTask, 'system' | 'isGuarded'> {
  /** The index of the process to kill. In Tenure, the first is the registrar and the assigner. */
  readonly victim: number;
}

const TRIALS: Record<Row, Trial> = {
  lanes: { system: 'lanes', isGuarded: true, victim: 2 },
  leader: { system: 'lanes', isGuarded: true, victim: 0 },
  tasks: { system: 'tasks', isGuarded: true, victim: 2 },
  unguarded: { system: 'lanes', isGuarded: false, victim: 2 },
  zookeeper: { system: 'zookeeper', isGuarded: false, victim: 0 },
  etcd: { system: 'etcd', isGuarded: false, victim: 0 },
  bullmq: { system: 'bullmq', isGuarded: false, victim: 0 },
};

interface Stage {
  readonly program: string;
  readonly peers: string;
  readonly endpoint: string;
  readonly ports: Partial<Record<Trial['system'], number | undefined>>;
}

export async function workers({ quick, engine }: Options): Promise<WorkerKills> {
  await using servers = new AsyncDisposableStack();
  const started = <Server extends { stop(): Promise<unknown> }>(server: Server) =>
    servers.adopt(server, async () => void (await server.stop()));
  const stage: Stage = {
    peers: await installPeers(console.log),
    program: await bundle('workers/worker-program'),
    endpoint: started(await startTables(engine)).endpoint!,
    ports: {
      etcd: started(await startEtcd()).port,
      zookeeper: started(await startZooKeeper({ ...REAL_ZOOKEEPER, config: { tickTime: 2_000 } })).port,
      bullmq: started(await startRedis()).redisPort,
    },
  };
  const kills: [Row, Promise<Kill>][] = [];
  for (const [row, trial] of Object.entries(TRIALS) as [Row, Trial][]) {
    const count = quick ? 1 : trial.isGuarded ? 10 : 4;
    for (let n = 0; n < count; n += 1) {
      const team = await Team.start(stage, trial, `${row}-${n}`);
      const killed = team.kill(trial.isGuarded ? 0 : (((n + 0.5) / count) * LEASE_MS) / 3);
      kills.push([row, killed]);
      if (trial.isGuarded) await killed;
    }
  }
  const results: WorkerKills = { lanes: [], leader: [], tasks: [], unguarded: [], zookeeper: [], etcd: [], bullmq: [] };
  for (const [row, killed] of kills) results[row].push(await killed);
  return results;
}

interface Worker {
  readonly process: SupervisedProcess<Report, never>;
  readonly reports: readonly Report[];
}

function unitsOf({ reports }: Worker): string[] {
  const held = new Set<string>();
  for (const { is, unit } of reports) {
    if (is === 'holds') held.add(unit);
    else if (is === 'drops') held.delete(unit);
  }
  return [...held];
}

class Team {
  readonly #workers: Worker[] = [];

  private constructor(private readonly trial: Trial) {}

  /** Starts one process after the other, and waits until they have shared the work. */
  static async start({ program, peers, endpoint, ports }: Stage, trial: Trial, name: string): Promise<Team> {
    const { system, isGuarded } = trial;
    const team = new Team(trial);
    for (let index = 0; index < PROCESSES; index += 1) {
      const reports: Report[] = [];
      const task: WorkerTask = { system, isGuarded, name, index, peers, port: ports[system] ?? 0 };
      const onReport = (report: Report) => reports.push(report);
      const worker = { reports, process: new SupervisedProcess<Report, never>({ program, task, endpoint, onReport }) };
      team.#workers.push(worker);
      const getsWork = system === 'lanes' || system === 'tasks' || (system === 'bullmq' && index === 0);
      await team.#until('a start', () => (getsWork ? unitsOf(worker).length > 0 : reports.length > 0));
    }
    const isBalanced = () => team.#workers.every((worker) => unitsOf(worker).length === LANES / PROCESSES);
    if (system === 'lanes') await team.#until('the lanes', isBalanced);
    if (isGuarded) await sleep(SETTLE_MS);
    return team;
  }

  /** Kills one process after a delay, measures the effect, and ends the others. */
  async kill(delayMs: number): Promise<Kill> {
    await sleep(delayMs);
    const victim = this.#workers[this.trial.victim]!;
    const survivors = this.#workers.filter((worker) => worker !== victim);
    const units = unitsOf(victim);
    const from = hostMs();
    victim.process.child.kill('SIGKILL');
    const timeOf = (among: readonly Worker[], is: Report['is'], unit = '') => {
      const all = among.flatMap(({ reports }) => reports);
      const found = all.find((report) => report.at > from && report.is === is && report.unit === unit);
      return (found?.at ?? Number.POSITIVE_INFINITY) - from;
    };
    const watchers = this.trial.system === 'bullmq' ? [] : survivors;
    const times = (): Kill => ({
      ...(watchers.length > 0 && { noticedMs: Math.max(...watchers.map((worker) => timeOf([worker], 'noticed'))) }),
      ...(units.length > 0 && { continuedMs: Math.max(...units.map((unit) => timeOf(survivors, 'holds', unit))) }),
    });
    try {
      await this.#until('the takeover', () => Object.values(times()).every(Number.isFinite));
      return times();
    } finally {
      await Promise.all(this.#workers.map((worker) => worker.process.end()));
    }
  }

  async #until(what: string, isDone: () => boolean): Promise<void> {
    for (const end = hostMs() + MAX_WAIT_MS; !isDone(); await sleep(50)) {
      if (hostMs() < end) continue;
      const output = this.#workers.map((worker) => worker.process.lastOutput).join('\n');
      throw new Error(`The workers of ${this.trial.system} have waited too long for ${what}. ${output}`);
    }
  }
}
