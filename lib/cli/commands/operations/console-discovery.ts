/** How `tenure console` finds what the tables hold. */
import { isClusterName, isElectionName } from '../../../base/option-checks.js';
import type { Discovered } from '../../../console/table-source.js';
import type { CellCatalog } from '../../../console/watched-cells.js';
import { scanItems } from '../../../dynamo/scan.js';
import { clusterKey, partitionKey } from '../../../lease/key.js';
import { KEYED_LOCK_PREFIX } from '../../../names/locks.js';
import type { Connection } from '../../connection.js';
import { scanCellNames } from '../cell/list.js';
import { PROTOCOL_CLIS, storedProtocol } from '../cell/protocols.js';
import { type ElectionItems, isRetired, RETIREMENT } from '../election/table-scan.js';

const ELECTION = partitionKey('');
const CLUSTER = clusterKey('');

/** One scan finds both. A cluster has no election until a member joins it, but its pools may already have tasks. */
export async function discover({ client, tableName }: Connection): Promise<Discovered> {
  const elections = new Map<string, ElectionItems>();
  const clusters = new Set<string>();
  const kind = { prefix: [ELECTION, CLUSTER], except: KEYED_LOCK_PREFIX, keysOnly: true, also: RETIREMENT };
  const tally = { items: 0, readUnits: 0 };
  for await (const item of scanItems(client, tableName, kind, tally)) {
    const pk = item.pk!.S!;
    const sk = item.sk?.S ?? '';
    if (pk.startsWith(ELECTION) && (sk === 'leader' || sk === 'run')) {
      const name = pk.slice(ELECTION.length);
      elections.set(name, { ...elections.get(name), [sk]: item });
    }
    if (pk.startsWith(CLUSTER) && sk.startsWith('pool#')) clusters.add(pk.slice(CLUSTER.length));
  }
  const names = [...elections.keys()].filter(isElectionName).sort();
  return {
    elections: names.filter((name) => !isRetired(elections.get(name)!)),
    removed: names.filter((name) => isRetired(elections.get(name)!)),
    clusters: [...clusters].filter(isClusterName).sort(),
    readUnits: tally.readUnits,
  };
}

export function cellCatalog({ client }: Connection, tableNames: readonly string[]): CellCatalog {
  return {
    tableNames,
    namesIn: (tableName) => scanCellNames({ client, tableName }),
    async protocolOf(tableName, cell) {
      const name = await storedProtocol({ client, tableName }, cell);
      return name && { name, load: PROTOCOL_CLIS[name].load };
    },
  };
}
