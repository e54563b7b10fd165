/** The comparison of elections. All systems run concurrently, so they see the same load. */
import { createTable } from '../lib/dynamo/table.js';
import { engineClient, startEngine } from '../lib/local/engine/engine.js';
import { startEtcd } from '../test/robustness/cells/etcd/server.js';
import { startZooKeeper } from '../test/robustness/cells/zookeeper/real/server.js';
import { countTraffic, crash, handOver, loseReplies } from './failovers.js';
import type { Options } from './options.js';
import type { Parts, PerSystem } from './results.js';
import { bundle, installPeers, REAL_ZOOKEEPER } from './setup.js';
import { DYNAMODB_CLIENTS, SYSTEMS, type SystemName } from './systems/system.js';
import { Team } from './team.js';

/** The sample sizes for each system. `lossyMs` is the period in which every heartbeat's reply is lost. */
const FULL = { crashes: 24, handOvers: 20, quietMs: 30_000, lossyMs: 100_000 };
const QUICK: typeof FULL = { crashes: 3, handOvers: 2, quietMs: 5_000, lossyMs: 10_000 };

const TABLE = 'bench';
/** ZooKeeper expires sessions at its ticks, and etcd looks for expired leases this often. */
const TICK_MS = 500;

export async function failover({ quick }: Options): Promise<Parts['failover']> {
  const { crashes: count, handOvers } = quick ? QUICK : FULL;
  const etcd = await startEtcd();
  try {
    const zookeeper = await startZooKeeper({ ...REAL_ZOOKEEPER, config: { tickTime: TICK_MS } });
    const ports = { etcd: etcd.port, zookeeper: zookeeper.port };
    return await withTeams(SYSTEMS, ports, async (teams) => {
      // The crashes are spread evenly between two heartbeats, so that no system gets luckier moments.
      const crashes = await perTeam(teams, (team) => repeat(count, (n) => crash(team, (n + 0.5) / count)));
      const shutdowns = await perTeam(teams, (team) => repeat(handOvers, () => handOver(team, 'close')));
      return perTeam(teams, async (team) => ({
        crashes: crashes[team.system]!,
        shutdowns: shutdowns[team.system]!,
        resignations: await repeat(handOvers, () => handOver(team, 'resign')),
      }));
    }).finally(zookeeper.stop);
  } finally {
    await etcd.stop();
  }
}

export function idleRequests({ quick }: Options): Promise<Parts['requests']> {
  const { quietMs } = quick ? QUICK : FULL;
  return withTeams(DYNAMODB_CLIENTS, {}, (teams) => perTeam(teams, (team) => countTraffic(team, quietMs)));
}

export function lostReplies({ quick }: Options): Promise<Parts['lost-replies']> {
  const { lossyMs } = quick ? QUICK : FULL;
  return withTeams(DYNAMODB_CLIENTS, {}, (teams) => perTeam(teams, (team) => loseReplies(team, lossyMs)));
}

/** @param ports of the systems that have a server of their own */
async function withTeams<T>(
  systems: readonly SystemName[],
  ports: PerSystem<number>,
  use: (teams: readonly Team[]) => Promise<T>,
): Promise<T> {
  const peers = await installPeers(console.log);
  const program = await bundle('candidate-program');
  const engine = await startEngine({ engine: 'dynamodb-local', onProgress: console.log });
  const stage = { engine: engine.endpoint, tableName: TABLE, program, peers };
  const teams = systems.map((system) => new Team(system, { ...stage, port: ports[system] }));
  try {
    await createTable({ client: engineClient(engine.endpoint), tableName: TABLE, stream: false });
    return await use(teams);
  } finally {
    await Promise.all(teams.map((team) => team.end()));
    await engine.stop();
  }
}

async function perTeam<T>(teams: readonly Team[], measure: (team: Team) => Promise<T>): Promise<PerSystem<T>> {
  return Object.fromEntries(await Promise.all(teams.map(async (team) => [team.system, await measure(team)])));
}

async function repeat<T>(times: number, measure: (n: number) => Promise<T>): Promise<T[]> {
  const found: T[] = [];
  while (found.length < times) found.push(await measure(found.length));
  return found;
}
