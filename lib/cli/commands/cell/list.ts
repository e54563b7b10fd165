/** `tenure cell ls`: lists the cells of a table. */

import type { Command } from 'commander';
import { advised } from '../../../base/advised-command.js';
import { realClock } from '../../../base/clock.js';
import { formatDuration } from '../../../base/durations.js';
import { isTenureError, isTransient, show } from '../../../base/errors.js';
import { type Heartbeat, HeartbeatWatch } from '../../../cells/cell/liveness/heartbeats.js';
import { scanItems } from '../../../dynamo/scan.js';
import type { ProtocolName } from '../../../names/protocols.js';
import type { CommandCall, ToAction } from '../../command.js';
import type { Connection } from '../../connection.js';
import { EXIT, Failure } from '../../failure.js';
import { explainError } from '../../output/explain-error.js';
import { asTable } from '../../output/style.js';
import { PROTOCOL_CLIS, storedProtocol } from './protocols.js';

const MB = 1_000_000;
const PREFIX = 'cell#';

/** The `--json` output for one cell. */
interface CellSummary {
  readonly cell: string;
  readonly protocol: ProtocolName;
  readonly version: number;
  /** The version to which `tenure cell upgrade` would switch. */
  readonly latestVersion: number;
  /** The members, including those that have crashed and were not evicted. */
  readonly gateways: number;
  /** Whether any of them writes heartbeats. */
  readonly isServed: boolean;
  readonly heartbeats: readonly (Heartbeat & { readonly gateway: number })[];
  readonly sessions: number;
  /** Nodes or keys. */
  readonly nodes: number;
  /** Only for a cell with keys and leases. */
  readonly leases?: number;
  readonly revision?: number;
  /** Only for a registry. */
  readonly instances?: number;
  readonly usedBytes: number;
  readonly quotaBytes: number;
}

export function addListCommand(cell: Command, toAction: ToAction): void {
  cell
    .command('ls')
    .alias('list')
    .summary('list the cells of the table')
    .description(
      'Lists cells with their protocol, version, gateways, sessions or leases, nodes or keys, instances, quota usage, and the last heartbeat of each gateway. It loads each cell without joining it. ' +
        'If all gateways of a cell have crashed, they count until another one starts, and the cell is listed as not served. Confirming that takes a lease, or at most 10 s.',
    )
    .argument('[cell...]', 'cell names (default: all, by a scan that costs half a read unit per 4 KB in the table)')
    .setOptionValueWithSource('cells', true, 'default') // selects the default table for cells
    .addHelpText('after', '\nExamples:\n  $ tenure cell ls\n  $ tenure cell ls shop --json')
    .action(toAction(list));
}

async function list({ args, connection, options, print, note, json, style }: CommandCall<object>): Promise<number> {
  const names = args.length > 0 ? args : await cellNames(connection);
  const cells: CellSummary[] = [];
  // One at a time, because each is loaded into memory. A damaged cell does not hide the others.
  for (const name of names) {
    try {
      cells.push(await summaryOf(connection, name));
    } catch (error) {
      if (isTenureError(error, 'TableMissing') || isTransient(error)) throw error;
      note(`tenure: Cell ${show(name)}: ${explainError(error, connection).message}`);
    }
  }
  const column = (titleOf: (summary: CellSummary) => string) =>
    [...new Set(cells.map(titleOf))].sort().reverse().join('/');
  const hasInstances = cells.some(({ instances }) => instances !== undefined);
  const head = [
    'CELL',
    'PROTOCOL',
    'VERSION',
    'GATEWAYS',
    column(({ leases }) => (leases === undefined ? 'SESSIONS' : 'LEASES')),
    column(({ protocol }) => (protocol === 'zookeeper' ? 'NODES' : 'KEYS')),
    ...(hasInstances ? ['INSTANCES'] : []),
    'QUOTA',
    'LAST HEARTBEATS',
  ];
  const rows = cells.map((summary) => row(summary, hasInstances));
  if (options.json) json(cells);
  else if (names.length === 0) note(`There are no cells in table ${connection.tableName} ${connection.place}.`);
  else if (cells.length > 0) for (const line of asTable(head, rows, style)) print(line);
  return cells.length < names.length ? EXIT.failed : EXIT.done;
}

function row(summary: CellSummary, hasInstances: boolean): string[] {
  const { cell, protocol, version, latestVersion, gateways, sessions, leases, nodes, usedBytes, quotaBytes } = summary;
  return [
    cell,
    protocol,
    version < latestVersion ? `${version} (latest: ${latestVersion})` : String(version),
    ...[gateways, leases ?? sessions, nodes].map(String),
    ...(hasInstances ? [`${summary.instances ?? '-'}`] : []),
    `${(usedBytes / MB).toFixed(1)} of ${quotaBytes / MB} MB (${Math.floor((100 * usedBytes) / quotaBytes)}%)`,
    heartbeatsOf(summary),
  ];
}

function heartbeatsOf({ isServed, heartbeats }: CellSummary): string {
  const ages = heartbeats.map(({ heartbeatAgeMs }) => formatDuration(heartbeatAgeMs));
  const text = ages.length === 0 ? 'no gateway' : `${ages.join(', ')} ago`;
  return isServed ? text : `not served: ${text}`;
}

async function summaryOf(connection: Connection, name: string): Promise<CellSummary> {
  const { client, tableName } = connection;
  const missing = new Failure(`There is no such cell in table ${show(tableName)}.`);
  const protocol = await storedProtocol(connection, name);
  if (protocol === undefined) throw missing;
  const { machine, inspector } = await PROTOCOL_CLIS[protocol].load();
  const { observeCell } = await import('../../../cells/cell/options.js');
  const observed = await observeCell({ name, tableName, client }, machine);
  if (observed === undefined) throw missing;
  const watch = new HeartbeatWatch(observed.observer, realClock);
  const { replicated, isServed, heartbeats: byId } = await watch.settle().finally(observed.close);
  const { version, gateways, sessions, state } = replicated;
  const heartbeats = [...gateways.keys()].map((gateway) => ({ gateway, ...byId.get(gateway)! }));
  const { nodes, usedBytes, quotaBytes } = inspector.size(state);
  const ofKeys = 'leases' in inspector && {
    leases: inspector.leases(state).size,
    revision: inspector.revisions(state).revision,
  };
  const ofRegistry = 'instances' in inspector && {
    sessions: inspector.sessions(state).length,
    instances: inspector.instances(state).length,
  };
  const counts = { gateways: gateways.size, sessions: sessions.size, nodes, ...ofKeys, ...ofRegistry };
  return {
    cell: name,
    protocol,
    version,
    latestVersion: machine.version,
    ...counts,
    usedBytes,
    quotaBytes,
    isServed,
    heartbeats,
  };
}

export async function scanCellNames({
  client,
  tableName,
}: Pick<Connection, 'client' | 'tableName'>): Promise<string[]> {
  const names = new Set<string>();
  // The other two items show a cell that has lost its head.
  const kind = { prefix: PREFIX, sk: ['head', 'identity', 'snapshot'], keysOnly: true };
  for await (const { pk } of scanItems(client, tableName, kind)) names.add(pk!.S!.slice(PREFIX.length));
  return [...names].sort();
}

async function cellNames({ client, tableName }: Connection): Promise<string[]> {
  try {
    return await scanCellNames({ client, tableName });
  } catch (error) {
    const { name, message } = error as Error;
    if (name !== 'AccessDeniedException') throw error;
    throw new Failure(
      `Listing all cells needs dynamodb:Scan on table ${show(tableName)}, which a gateway's role lacks. Allow that action, ` +
        `or name the cells: ${advised('cell ls NAME')} needs only GetItem and Query. DynamoDB said: ${message}`,
    );
  }
}
