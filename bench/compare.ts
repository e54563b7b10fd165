/** The comparison of election libraries. All systems run concurrently on one engine, so they see the same load. */
import { createTable } from '../lib/dynamo/table.js';
import { engineClient, startEngine } from '../lib/local/engine/engine.js';
import { countTraffic, crash, handOver, loseReplies } from './failovers.js';
import type { Options, Part } from './options.js';
import type { Results } from './results.js';
import { bundle, describeSetting, installPeers, load } from './setup.js';
import { SYSTEMS, type SystemName } from './systems/system.js';
import { HEARTBEAT_MS, LEASE_MS, Team } from './team.js';

export const COMPARING: readonly Part[] = ['failover', 'handover', 'requests', 'lost-replies'];

const TABLE = 'bench';

export async function compare(
  options: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<Results> {
  const { amount, only } = options;
  const peers = await installPeers(log);
  const program = await bundle('candidate-program');
  const engine = await startEngine({ engine: 'dynamodb-local', onProgress: log });
  const results: Results = { leaseMs: LEASE_MS, heartbeatMs: HEARTBEAT_MS };
  const teams = SYSTEMS.map(
    (system) => new Team(system, { engine: engine.endpoint, tableName: TABLE, program, peers }),
  );
  try {
    await createTable({ client: engineClient(engine.endpoint), tableName: TABLE, stream: false });
    const setting = await describeSetting(args, engine.line);
    log(engine.line);
    log(`${teams.length} systems at once, each with one leader and two standbys in processes of their own`);

    /** Repeats one measurement on every team and collects the results. */
    const each = async <T>(title: string, times: number, measure: (team: Team) => Promise<T>) => {
      const began = Date.now();
      const entries = await Promise.all(
        teams.map(async (team): Promise<[SystemName, T[]]> => {
          const found: T[] = [];
          while (found.length < times) found.push(await measure(team));
          return [team.system, found];
        }),
      );
      log(`${title}: ${times} of each system, in ${Math.round((Date.now() - began) / 1000)} s`);
      return Object.fromEntries(entries) as Record<SystemName, T[]>;
    };

    if (only.includes('failover')) {
      results.failover = { setting, beyond: await each('crashes', amount.crashes, crash) };
    }
    if (only.includes('handover')) {
      const closes = await each('closes', amount.closes, (team) => handOver(team, 'close'));
      const resigns = await each('resignations', amount.resigns, (team) => handOver(team, 'resign'));
      results.handover = { setting, closes, resigns };
    }
    if (only.includes('requests')) {
      const traffic = await each('idle periods', 1, (team) => countTraffic(team, amount.quietMs));
      results.requests = { setting, traffic: ofFirst(traffic) };
    }
    if (only.includes('lost-replies')) {
      const found = await each('periods of lost replies', 1, (team) => loseReplies(team, amount.lossyMs));
      results.lostReplies = { setting, replies: ofFirst(found) };
    }
    setting.load.after = load();
    return results;
  } finally {
    await Promise.all(teams.map((team) => team.end()));
    await engine.stop();
  }
}

/** Unwraps a measurement that was taken once for each system. */
function ofFirst<T>(found: Record<SystemName, T[]>): Partial<Record<SystemName, T>> {
  return Object.fromEntries(Object.entries(found).map(([system, [first]]) => [system, first]));
}
