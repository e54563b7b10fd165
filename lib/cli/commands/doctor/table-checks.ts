/** The table's settings. These checks only describe it. */

import { DescribeContinuousBackupsCommand, type TableDescription } from '@aws-sdk/client-dynamodb';
import { advised } from '../../../base/advised-command.js';
import { show } from '../../../base/errors.js';
import type { Sender } from '../../../dynamo/send.js';
import {
  isEventuallyConsistent,
  replicaRegionsOf,
  sendTableCommand,
  ttlAttributeOf,
  wrongKeyOf,
} from '../../../dynamo/table.js';
import { indexFaultOf, indexOf, unreadyStatusOf } from '../../../dynamo/table-index.js';
import { WRITE_BUDGET_RANGE } from '../../../names/limits.js';
import { type IndexDefinition, ONCE_INDEX, TABLES, type TableKind } from '../../../names/tables.js';
import { type Check, failed, passed, type Result, warning } from './findings.js';

export interface ExaminedTable {
  readonly kind: TableKind;
  readonly name: string;
  /** Whether it is examined for locks, which need a TTL and no stream. */
  readonly isForLocks: boolean;
  readonly needsOnceIndex: boolean;
  /** Rejects if the role may not describe it. */
  describe(): Promise<TableDescription>;
}

export function tableChecks(client: Sender, table: ExaminedTable): Check[] {
  const { kind, name, isForLocks, describe } = table;
  const described = (judge: (description: TableDescription, kind: TableKind) => Result) => async () =>
    judge(await describe(), kind);
  const checks: Record<string, Check['run']> = {
    keys: described(keys),
    replicas: described(replicas),
    ttl: () => ttl(client, table),
    ...(kind === 'tasks' && { index: described(tasksIndex) }),
    ...(kind === 'elections' && table.needsOnceIndex && { 'once-index': described(onceIndex) }),
    ...(kind === 'elections' && !isForLocks && { stream: described(stream) }),
    backups: () => backups(client, name),
    'deletion-protection': described(deletionProtection),
    throughput: described(throughput),
  };
  return Object.entries(checks).map(([id, run]) => ({ id: `table.${id}`, table: name, run }));
}

function keys(table: TableDescription): Result {
  const found = wrongKeyOf(table);
  if (found === undefined) return passed('the keys are the strings pk and sk');
  return failed(
    `the keys are ${found}`,
    'They must be the strings pk and sk. Create a table with `tenure table print`.',
  );
}

function replicas(table: TableDescription): Result {
  const regions = replicaRegionsOf(table).join(', ');
  if (isEventuallyConsistent(table)) {
    return failed(
      `it is an eventually consistent global table${regions && `, replicated to ${regions}`}`,
      'Each Region evaluates conditions on its own replica, which allows two leaders. Remove the replicas, or use a ' +
        'table with multi-Region strong consistency.',
    );
  }
  return passed(regions === '' ? 'it is in one Region' : `it is strongly consistent with ${regions}`);
}

async function ttl(client: Sender, table: ExaminedTable): Promise<Result> {
  const expected = TABLES.elections.ttlAttribute;
  const { MultiRegionConsistency } = await table.describe().catch((): TableDescription => ({}));
  if (MultiRegionConsistency === 'STRONG') {
    const fact = 'a multi-Region strongly consistent table has no TTL';
    const remedy = 'Unused locks will stay. If they have many keys, give them a table in one Region.';
    return table.isForLocks ? warning(fact, remedy) : passed(fact);
  }
  const found = await ttlAttributeOf(client, table.name);
  if (found === expected) return passed(`the TTL is on ${expected}`);
  if (found !== undefined)
    return failed(`the TTL is on ${show(found)}`, `It could delete live items. Move it to ${expected}.`);
  if (table.kind === 'cells') return passed('there is no TTL, and a cell needs none');
  const items = table.kind === 'tasks' ? 'Finished tasks' : 'Unused locks and barriers';
  const ofOnce = table.isForLocks ? ', and `retentionMs` of a Once has no effect' : '';
  return warning('the TTL is off', `${items} will stay${ofOnce}. Enable it on ${expected}.`);
}

function tasksIndex(table: TableDescription): Result {
  const { partitionKey, sortKey } = TABLES.tasks.index;
  const remedy = `It needs the string keys ${partitionKey} and ${sortKey}.`;
  return index(table, TABLES.tasks.index, 'Workers find no tasks', remedy);
}

function onceIndex(table: TableDescription): Result {
  const remedy = `Add it with \`onceIndex\` or ${advised('table create --once-index')}, after deleting any other of that name.`;
  const result = index(table, ONCE_INDEX, 'Unknown outcomes cannot be listed', remedy);
  if (result.status !== 'passed' || indexOf(table, ONCE_INDEX.name)!.Projection?.ProjectionType !== 'ALL')
    return result;
  return warning(
    `the index ${ONCE_INDEX.name} has all attributes`,
    `Each result is stored and billed twice. Project only ${ONCE_INDEX.attributes.join(', ')}.`,
  );
}

function index(table: TableDescription, definition: IndexDefinition, harm: string, remedy: string): Result {
  const { name } = definition;
  const fault = indexFaultOf(table, definition);
  if (fault !== undefined) return failed(fault, `${harm} without it. ${remedy}`);
  const status = unreadyStatusOf(table, name);
  if (status === undefined) return passed(`the index ${name} is ready`);
  return failed(`the index ${name} is ${status}`, `${harm} until it is active.`);
}

function stream({ StreamSpecification }: TableDescription): Result {
  const { StreamEnabled, StreamViewType } = StreamSpecification ?? {};
  const expected = TABLES.elections.stream;
  if (StreamEnabled && StreamViewType === expected) return passed('the stream has new and old images');
  return warning(
    StreamEnabled ? `the stream has ${StreamViewType}` : 'there is no stream',
    `Events and ${advised('history')} need a stream of ${expected}.`,
  );
}

async function backups(client: Sender, TableName: string): Promise<Result> {
  const reply = await sendTableCommand(client, new DescribeContinuousBackupsCommand({ TableName }));
  const status = reply.ContinuousBackupsDescription?.PointInTimeRecoveryDescription?.PointInTimeRecoveryStatus;
  if (status === 'ENABLED') return passed('point-in-time recovery is on');
  return warning('point-in-time recovery is off', 'Enable it, unless you back the table up in another way.');
}

function deletionProtection({ DeletionProtectionEnabled }: TableDescription, kind: TableKind): Result {
  if (DeletionProtectionEnabled) return passed('deletion protection is on');
  const loss = kind === 'elections' ? 'Terms would restart at 1 in a new table, which defeats fencing. ' : '';
  return warning('deletion protection is off', `${loss}Enable it.`);
}

/** The limits of the table and of its indexes, which throttle its writes too. */
function throughput(table: TableDescription, kind: TableKind): Result {
  const parts = [table, ...(table.GlobalSecondaryIndexes ?? [])];
  const isOnDemand = table.BillingModeSummary?.BillingMode === 'PAY_PER_REQUEST';
  const lowest = (units: 'Read' | 'Write') =>
    Math.min(
      ...parts
        .map((part) =>
          isOnDemand
            ? part.OnDemandThroughput?.[`Max${units}RequestUnits`]
            : part.ProvisionedThroughput?.[`${units}CapacityUnits`],
        )
        .map((limit = 0) => (limit > 0 ? limit : Number.POSITIVE_INFINITY)),
    );
  const limits = (['Write', 'Read'] as const)
    .filter((units) => Number.isFinite(lowest(units)))
    .map((units) => `${lowest(units)} ${units.toLowerCase()}`);
  if (limits.length === 0) return passed('it is billed on demand, without a limit');
  const found = `it is ${isOnDemand ? 'limited to' : 'provisioned with'} ${limits.join(' and ')} units a second`;
  const remedy = 'Throttled heartbeats lose leases. Bill on demand without a limit, or leave room above your peak';
  if (kind !== 'cells') return warning(found, `${remedy}.`);
  const [least] = WRITE_BUDGET_RANGE;
  if (lowest('Write') < least) return failed(found, `A cell needs at least ${least} write units. Raise the limit.`);
  return warning(found, `${remedy}, and give the gateways a --write-budget below the limit.`);
}
