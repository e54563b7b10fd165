/** `tenure table create`: creates a table for development or a manual deployment. */
import { UpdateContinuousBackupsCommand, UpdateTableCommand } from '@aws-sdk/client-dynamodb';
import type { Command } from 'commander';
import { realClock, sleep } from '../../../base/clock.js';
import { plainText } from '../../../base/plain-text.js';
import { describeTable, ensureLeaseTable, ensureTable, sendTableCommand } from '../../../dynamo/table.js';
import { unreadyStatusOf } from '../../../dynamo/table-index.js';
import { ONCE_INDEX, TABLES, type TableKind } from '../../../names/tables.js';
import type { CommandCall, ToAction } from '../../command.js';
import type { Connection } from '../../connection.js';
import { EXIT, usage } from '../../failure.js';
import { addRules, type Rule } from '../../option-rules.js';
import { onceIndexFlag } from './once-index-flag.js';
import { registerPrint } from './print/print.js';

interface CreateOptions {
  readonly stream?: boolean;
  readonly onceIndex?: boolean;
  readonly tasks?: boolean;
  readonly cells?: boolean;
}

/** A table that exists and is active. */
interface Ensured {
  /** Completes "The table is ready". */
  readonly details: string;
  /** The problem with the table's TTL setting. */
  readonly warning?: string | undefined;
  readonly stream?: string | undefined;
}

/** A new table refuses to enable its backups for some seconds. */
const BACKUP_TRIES = 30;
const BACKUP_RETRY_MS = 2_000;

const RULES: readonly Rule[] = [
  {
    ignored: ['--stream'],
    withAny: ['--tasks', '--cells'],
    reason: 'with --tasks or --cells: those tables have no stream',
  },
];

export function registerTable(program: Command, toAction: ToAction): void {
  const table = program
    .command('table')
    .summary("create Tenure's tables, or print them as CloudFormation or Terraform")
    .description('Manages the tables for elections, tasks and cells.');
  const creation = table
    .command('create')
    .summary('create a table unless it exists')
    .description(
      'Creates the elections table (keys pk and sk, on-demand billing, with a stream) and waits until it is ' +
        'active. A new table gets point-in-time recovery, unless it is on a local engine. An existing table is only ' +
        'checked, unless you pass --stream or --once-index, and an eventually consistent global table is refused. ' +
        'For production, use `tenure table print` or the CDK constructs, which add deletion protection (see docs/elections/deploy.md).',
    )
    .option('--stream', 'enable the stream of an existing table, for `tenure history`')
    .option('--no-stream', 'create it without a stream, as for a table that holds only locks')
    .addOption(onceIndexFlag(['tasks', 'cells']))
    .option('--tasks', 'create the tasks table instead, without a stream')
    .option('--cells', 'create the cells table instead, without a stream')
    .addHelpText(
      'after',
      `\nExamples:\n  $ tenure table create --endpoint http://127.0.0.1:8000\n  $ tenure table create --table tenure --stream\n  $ tenure table create --table locks --no-stream\n  $ tenure table create --tasks`,
    );
  creation.action(toAction(create));
  registerPrint(table, toAction);
  addRules(creation, RULES);
}

async function create(call: CommandCall<CreateOptions>): Promise<number> {
  const { options, connection } = call;
  if (options.tasks && options.cells)
    throw usage('--tasks and --cells cannot be combined: each creates its own table.');
  const needsBackups = !connection.isLocal && (await isMissing(connection));
  const ensured = await ENSURE[connection.tableKind](connection, options);
  if (needsBackups) await enableBackups(call);
  report(call, ensured);
  return EXIT.done;
}

const ENSURE: Record<TableKind, (connection: Connection, options: CreateOptions) => Promise<Ensured>> = {
  async elections(connection, options) {
    const { client, tableName } = connection;
    const warning = await ensureLeaseTable(
      client,
      tableName,
      options.stream !== false,
      options.onceIndex ? 'add' : undefined,
    );
    let stream = await streamOf(connection);
    if (stream === undefined && options.stream) {
      const StreamSpecification = { StreamEnabled: true, StreamViewType: 'NEW_AND_OLD_IMAGES' } as const;
      await sendTableCommand(client, new UpdateTableCommand({ TableName: tableName, StreamSpecification }));
      await ensureTable(client, tableName, TABLES.elections); // waits until the table is active again
      stream = await streamOf(connection);
    }
    const ofStream = stream === undefined ? '; it has no stream' : `; its stream: ${stream}`;
    const ofIndex = options.onceIndex ? `; its index ${ONCE_INDEX.name} is ${await indexStatusOf(connection)}` : '';
    return { details: ofStream + ofIndex, warning, stream };
  },
  async tasks({ client, tableName }) {
    const { ensureWorkTable } = await import('../../../tasks/workforce/store/work-table.js'); // loaded lazily
    return { details: ' for tasks', warning: await ensureWorkTable(client, tableName) };
  },
  /** No stream: nothing reads it, and on a local engine every retained change slows later writes. */
  async cells({ client, tableName }) {
    await ensureTable(client, tableName, TABLES.cells);
    return { details: ' for cells' };
  },
};

async function isMissing({ client, tableName }: Connection): Promise<boolean> {
  try {
    await describeTable(client, tableName);
    return false;
  } catch (error) {
    if ((error as Error).name === 'ResourceNotFoundException') return true;
    throw error;
  }
}

/** DynamoDB then also keeps a deleted table for 35 days. The table works without backups, so a refusal only warns. */
async function enableBackups({ connection, warn }: CommandCall<CreateOptions>): Promise<void> {
  const { client, tableName } = connection;
  const input = { TableName: tableName, PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true } };
  for (let tries = 1; ; tries += 1) {
    try {
      await sendTableCommand(client, new UpdateContinuousBackupsCommand(input));
      return;
    } catch (error) {
      const { name } = error as Error;
      if (name !== 'ContinuousBackupsUnavailableException' || tries === BACKUP_TRIES) {
        const remedy = 'Enable its point-in-time recovery, which needs dynamodb:UpdateContinuousBackups';
        return warn(`Table ${tableName} has no backups (${plainText(name)}). ${remedy}.`);
      }
      await sleep(realClock, BACKUP_RETRY_MS);
    }
  }
}

/** A table with a warning works, but is not called ready. */
function report(call: CommandCall<CreateOptions>, { details, warning, stream }: Ensured): void {
  const { tableName, place } = call.connection;
  if (warning !== undefined) call.warn(warning);
  if (call.options.json) call.json({ tableName, stream: stream ?? null, ...(warning !== undefined && { warning }) });
  else if (warning === undefined) call.print(`Table ${tableName} ${place} is ready${details}.`);
  else call.print(`Table ${tableName} ${place} exists, but its TTL needs attention${details.replace(/^ .*/, '')}.`);
}

/** The stream's view type, or undefined if the stream is disabled. */
async function streamOf({ client, tableName }: Connection): Promise<string | undefined> {
  const Table = await describeTable(client, tableName);
  const { StreamEnabled, StreamViewType } = Table?.StreamSpecification ?? {};
  return StreamEnabled ? StreamViewType : undefined;
}

async function indexStatusOf({ client, tableName }: Connection): Promise<string> {
  return unreadyStatusOf((await describeTable(client, tableName)) ?? {}, ONCE_INDEX.name) ?? 'ACTIVE';
}
