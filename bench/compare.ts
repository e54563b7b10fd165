/** The comparison of elections. All systems run concurrently, so they see the same load. */
import { createTable } from '../lib/dynamo/table.js';
import { resolveTimings } from '../lib/lease/timing.js';
import { engineClient, startEngine } from '../lib/local/engine/engine.js';
import { startEtcd } from '../test/robustness/cells/etcd/server.js';
import { startZooKeeper } from '../test/robustness/cells/zookeeper/real/server.js';
import { canRunContainers, NO_CONTAINERS } from '../test/support/container.js';
import { type Crash, countTraffic, crash, handOver, loseReplies } from './failovers.js';
import type { Options } from './options.js';
import type { DefaultFailovers, Failovers, Parts, PerSystem } from './results.js';
import { bundle, installPeers, REAL_ZOOKEEPER } from './setup.js';
import { DYNAMODB_CLIENTS, HEADLINE_SYSTEMS, SYSTEMS, type SystemName } from './systems/system.js';
import { HEARTBEAT_MS, LEASE_MS, Team, type TeamTimings } from './team.js';

/** The sample sizes for each system. `lossyMs` is the period in which every heartbeat's reply is lost. */
const FULL = { crashes: 20, shutdowns: 16, resignations: 12, quietMs: 24_000, lossyMs: 70_000 };
const QUICK: typeof FULL = { crashes: 3, shutdowns: 2, resignations: 2, quietMs: 5_000, lossyMs: 12_000 };
/** Fewer, because each round takes twice as long. */
const DEFAULT_LEASE_SIZES = { crashes: 12, shutdowns: 8 };

const TABLE = 'bench';
/** ZooKeeper expires sessions at its ticks, and etcd looks for expired leases this often. */
const TICK_MS = 500;

export async function failover({ quick }: Options): Promise<Parts['failover']> {
  if (!canRunContainers()) throw new Error(NO_CONTAINERS);
  const etcd = await startEtcd();
  try {
    const compared = await compareAll(quick ? QUICK : FULL, etcd.port);
    return { ...compared, defaults: await withDefaults(quick ? QUICK : DEFAULT_LEASE_SIZES, etcd.port) };
  } finally {
    await etcd.stop();
  }
}

async function compareAll(sizes: typeof FULL, etcdPort: number): Promise<PerSystem<Failovers>> {
  const zookeeper = await startZooKeeper({ ...REAL_ZOOKEEPER, config: { tickTime: TICK_MS } });
  return withTeams(SYSTEMS, { etcd: etcdPort, zookeeper: zookeeper.port }, async (teams) => {
    const crashes = await crashesOf(teams, sizes.crashes);
    const shutdowns = await inRounds(teams, sizes.shutdowns, (team) => handOver(team, 'close'));
    const resignations = await inRounds(teams, sizes.resignations, (team) => handOver(team, 'resign'));
    return perTeam(teams, async (team) => ({
      crashes: crashes(team),
      shutdowns: shutdowns(team),
      resignations: resignations(team),
    }));
  }).finally(zookeeper.stop);
}

async function withDefaults(sizes: typeof DEFAULT_LEASE_SIZES, etcdPort: number): Promise<DefaultFailovers> {
  const { leaseMs, renewMs } = resolveTimings({});
  const timings: TeamTimings = { leaseMs, heartbeatMs: renewMs };
  const measure = async (teams: readonly Team[]): Promise<DefaultFailovers['systems']> => {
    const crashes = await crashesOf(teams, sizes.crashes);
    const shutdowns = await inRounds(teams, sizes.shutdowns, (team) => handOver(team, 'close'));
    return perTeam(teams, async (team) => ({ crashes: crashes(team), shutdowns: shutdowns(team) }));
  };
  return { ...timings, systems: await withTeams(HEADLINE_SYSTEMS, { etcd: etcdPort }, measure, timings) };
}

/** The times of the guardian's crashes as in {@link failover}, but with another lease. */
export function guardedCrashes({ quick }: Options, leaseMs: number): Promise<number[]> {
  const measure = async (teams: readonly Team[]): Promise<number[]> => {
    const crashes = await crashesOf(teams, (quick ? QUICK : FULL).crashes);
    return teams.flatMap(crashes).map(({ gapMs }) => gapMs);
  };
  return withTeams(['tenure-guardian'], {}, measure, { leaseMs, heartbeatMs: HEARTBEAT_MS });
}

export function idleRequests({ quick }: Options): Promise<Parts['requests']> {
  const { quietMs } = quick ? QUICK : FULL;
  return withTeams(DYNAMODB_CLIENTS, {}, (teams) => perTeam(teams, (team) => countTraffic(team, quietMs)));
}

export function lostReplies({ quick }: Options): Promise<Parts['lost-replies']> {
  const { lossyMs } = quick ? QUICK : FULL;
  return withTeams(DYNAMODB_CLIENTS, {}, (teams) => perTeam(teams, (team) => loseReplies(team, lossyMs)));
}

/** The crashes are spread evenly between two heartbeats, so that no system gets luckier moments. */
function crashesOf(teams: readonly Team[], count: number): Promise<(team: Team) => Crash[]> {
  return inRounds(teams, count, (team, n) => crash(team, (n + 0.5) / count));
}

/** @param ports of the systems that have a server of their own */
async function withTeams<T>(
  systems: readonly SystemName[],
  ports: PerSystem<number>,
  use: (teams: readonly Team[]) => Promise<T>,
  timings: TeamTimings = { leaseMs: LEASE_MS, heartbeatMs: HEARTBEAT_MS },
): Promise<T> {
  const peers = await installPeers(console.log);
  const program = await bundle('candidate-program', { splitting: true });
  const engine = await startEngine({ engine: 'dynamodb-local', onProgress: console.log });
  const stage = { engine: engine.endpoint, tableName: TABLE, program, peers, ...timings };
  const teams = systems.map((system) => new Team(system, { ...stage, port: ports[system] }));
  try {
    await createTable({ client: engineClient(engine.endpoint), tableName: TABLE, stream: false });
    await perTeam(teams, (team) => team.complete());
    return await use(teams);
  } finally {
    await Promise.all(teams.map((team) => team.end()));
    await engine.stop();
  }
}

async function perTeam<T>(teams: readonly Team[], measure: (team: Team) => Promise<T>): Promise<PerSystem<T>> {
  return Object.fromEntries(await Promise.all(teams.map(async (team) => [team.system, await measure(team)])));
}

/**
 * Measures every team once in each round, and returns a function that gives a team's results. Processes are replaced only
 * between rounds, because their starts would delay the other teams.
 */
async function inRounds<T>(
  teams: readonly Team[],
  count: number,
  measure: (team: Team, round: number) => Promise<T>,
): Promise<(team: Team) => T[]> {
  const rounds: PerSystem<T>[] = [];
  while (rounds.length < count) {
    await perTeam(teams, (team) => team.complete());
    rounds.push(await perTeam(teams, (team) => measure(team, rounds.length)));
  }
  return ({ system }) => rounds.map((round) => round[system]!);
}
