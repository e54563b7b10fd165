/** Leaders make concurrent fenced writes with group commit. The checker counts each call's effects. */
import { randomBytes } from 'node:crypto';
import {
  DeleteTableCommand,
  DescribeTableCommand,
  type DynamoDBClient,
  PutItemCommand,
} from '@aws-sdk/client-dynamodb';
import { createTable } from '../../../../lib/dynamo/table.js';
import { partitionKey } from '../../../../lib/lease/key.js';
import { engineClient } from '../../../../lib/local/engine/engine.js';
import type { SeenRequest } from '../../../support/fault-proxy.js';
import { until } from '../../../support/until.js';
import { type Change, Stream } from '../stream.js';
import { Fleet } from './fleet.js';
import {
  type CallReport,
  type Effect,
  type GroupHistory,
  groupCoverageOf,
  judgeGroupCoverage,
  judgeGroups,
} from './group-checker.js';
import type { GroupTask } from './group-program.js';
import { type WorkloadOptions, type WorkloadOutcome, waitFor } from './workload.js';

const PROGRAM = 'test/robustness/nemesis/work/group-program.ts';
/** Each has up to 28 calls at once. */
export const MAX_GROUP_ELECTIONS = 3;

const hasCalls = ({ body }: SeenRequest): boolean => JSON.stringify(body).includes('ADD effects');

export async function runGroups(options: WorkloadOptions): Promise<WorkloadOutcome> {
  const client = engineClient(options.endpoint);
  const tableName = `nemesis-${randomBytes(4).toString('hex')}`;
  await createTable({ client, tableName });
  try {
    return await runOnTable(options, client, tableName);
  } finally {
    // The stream would slow the engine down for the next run.
    await client.send(new DeleteTableCommand({ TableName: tableName }));
    client.destroy();
  }
}

async function runOnTable(
  options: WorkloadOptions,
  client: DynamoDBClient,
  tableName: string,
): Promise<WorkloadOutcome> {
  const { endpoint, leaseMs, signal } = options;
  const elections = Array.from({ length: options.elections }, (_, n) => `seats-${n + 1}`);
  const calls: CallReport[] = [];
  await using fleet = await Fleet.start<CallReport>(options, {
    program: PROGRAM,
    taskOf: (seed): GroupTask => ({ tableName, elections, leaseMs, seed }),
    onReport: (call) => calls.push(call),
    isTargeted: hasCalls,
    // Group commit's guarantee excludes a proxy that repeats requests by itself.
    isNeverDuplicated: hasCalls,
  });
  const awaitProgress = (): Promise<void> => {
    const from = calls.length;
    const hasWritten = () => calls.slice(from).some(({ outcome }) => outcome === 'written');
    return waitFor('a grouped write', () => fleet.exits.length > 0 || hasWritten(), signal);
  };

  await awaitProgress();
  const faults = await fleet.injectFaults();
  await awaitProgress();
  await fleet.stop();

  const changes = await readChanges(endpoint, client, tableName);
  const history: GroupHistory = { calls, ...effectsOf(changes) };
  const coverage = groupCoverageOf(history);
  const sizes = new Map(calls.flatMap(({ requests }) => requests.map(({ token, calls }) => [token, calls] as const)));
  const groups = [...sizes.values()].filter((size) => size > 1);
  const terms = changes.filter(({ sk }) => sk === 'fence').length;
  const amounts = `${history.effects.length} effects of ${calls.length} calls in ${terms} terms`;
  const largest = groups.reduce((max, size) => Math.max(max, size), 0);
  const situations = Object.entries(coverage).map(([situation, count]) => `${situation} ${count}`);
  return {
    summary: `${amounts}, ${groups.length} groups of up to ${largest}\n  calls in groups: ${situations.join(', ')}`,
    faults,
    violations: [...fleet.exits, ...judgeGroups(history), ...judgeGroupCoverage(coverage)],
  };
}

/** Every change of the table. Unlike DynamoDB's, a local engine's stream also orders the changes of different items. */
async function readChanges(endpoint: string, client: DynamoDBClient, TableName: string): Promise<Change[]> {
  await client.send(new PutItemCommand({ TableName, Item: { pk: { S: 'end' }, sk: { S: 'end' } } }));
  const { Table } = await client.send(new DescribeTableCommand({ TableName }));
  const stream = new Stream(endpoint, Table!.LatestStreamArn!);
  const changes: Change[] = [];
  try {
    await until('the end of the stream', async () => {
      for (const change of await stream.read()) changes.push(change);
      return changes.some(({ pk }) => pk === 'end');
    });
    return changes;
  } finally {
    stream.close();
  }
}

function effectsOf(changes: readonly Change[]): Pick<GroupHistory, 'effects' | 'total'> {
  const fenceTerms = new Map<string, number>();
  const effects: Effect[] = [];
  let total = 0;
  for (const { pk, sk, item = {} } of changes) {
    const term = Number(item.term?.N);
    if (sk === 'fence') fenceTerms.set(pk, term);
    if (pk === 'total') total = Number(item.effects!.N);
    if (pk !== 'call') continue;
    const fenceTerm = fenceTerms.get(partitionKey(item.election!.S!));
    if (fenceTerm === undefined || fenceTerm < term) throw new Error(`The stream has call ${sk} before its raise.`);
    effects.push({ id: sk, term, fenceTerm, isHot: item.isHot!.BOOL! });
  }
  return { effects, total };
}
