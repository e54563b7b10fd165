/** Runs the checks in order of risk, and cleans up. */
import { describeTable } from '../../../dynamo/table.js';
import type { Connection } from '../../connection.js';
import { cellChecks } from './cell-checks.js';
import { doctorClient } from './client.js';
import { failoverCheck } from './failover.js';
import { type Check, type Finding, isDenied, passed, resultOfError, unchecked } from './findings.js';
import { roleChecks } from './role-checks.js';
import { safetyChecks } from './safety-checks.js';
import { Scratch, type WrittenItem } from './scratch.js';
import type { Subject } from './subject.js';
import { type ExaminedTable, tableChecks } from './table-checks.js';
import { timingChecks } from './timing-checks.js';

export interface Examination {
  readonly connection: Connection;
  readonly subject: Subject;
  readonly failover: boolean;
  /** Ends the examination after the current check. */
  readonly signal: AbortSignal;
  onFinding(finding: Finding): void;
}

/** @returns the items that it wrote */
export async function examine({
  connection,
  subject,
  failover,
  signal,
  onFinding,
}: Examination): Promise<WrittenItem[]> {
  const { client, clockOffsetsMs } = doctorClient(connection);
  const tables = subject.tables.map(({ kind, name }) => {
    let description: ReturnType<ExaminedTable['describe']> | undefined;
    const describe = () => (description ??= describeTable(client, name).then((found) => found ?? {}));
    const access = subject.access.filter(({ table }) => table === kind);
    return { table: { kind, name, describe }, scratch: new Scratch(client, name, access) };
  });
  const leases = tables[0]!.scratch;
  const usesTransactions = ({ access }: Scratch) =>
    subject.kind === undefined || access.some(({ actions }) => actions.includes('dynamodb:ConditionCheckItem'));
  const checks = [
    ...tables.flatMap(({ table, scratch }) => [connectionCheck(scratch), ...tableChecks(client, table)]),
    ...tables.flatMap(({ scratch }) => safetyChecks(scratch, usesTransactions(scratch))),
    ...tables.flatMap(({ table, scratch }) => roleChecks(scratch, table.kind, subject)),
    ...timingChecks(leases, subject.leaseMs, clockOffsetsMs),
    ...(failover ? [failoverCheck(leases, connection.config, subject.leaseMs)] : []),
    ...(subject.kind === 'cell' ? cellChecks({ client, tableName: leases.tableName, name: subject.name! }) : []),
  ];
  const unusable = new Set<string>();
  for (const { id, table, run } of checks) {
    if (signal.aborted) break;
    const result = unusable.has(table) ? UNUSABLE : await run().catch(resultOfError);
    if (result === undefined) continue;
    if (id === CONNECTION && result.status === 'failed') unusable.add(table);
    onFinding({ id, table, ...result });
  }
  return (await Promise.all(tables.map(({ scratch }) => scratch.cleanUp()))).flat();
}

const CONNECTION = 'table.connection';
const UNUSABLE = unchecked('the table cannot be used', `Fix ${CONNECTION} first.`);

/** A denial is an answer too. The checks of the role judge it. */
const connectionCheck = (scratch: Scratch): Check => ({
  id: CONNECTION,
  table: scratch.tableName,
  async run() {
    await scratch.read(scratch.readableKey).catch((error) => isDenied(error) || Promise.reject(error));
    return passed('DynamoDB answers, and accepts the credentials');
  },
});
