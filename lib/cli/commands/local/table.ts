/** `tenure table create`: creates a table for development or a manual deployment. */
import { UpdateTableCommand } from '@aws-sdk/client-dynamodb';
import type { Command } from 'commander';
import { describeTable, ensureLeaseTable, ensureTable, sendTableCommand } from '../../../dynamo/table.js';
import { TABLES } from '../../../names/tables.js';
import type { CommandCall, ToAction } from '../../command.js';
import type { Connection } from '../../connection.js';
import { EXIT, usage } from '../../failure.js';
import { registerPrint } from './print/print.js';

interface CreateOptions {
  readonly stream?: boolean;
  readonly tasks?: boolean;
  readonly cells?: boolean;
}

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
        'active. An existing table is checked, and an eventually consistent global table is refused. For production, use `tenure table print` or the CDK ' +
        'constructs, which add backups and deletion protection (see docs/reference/deployment.md).',
    )
    .option('--stream', 'enable the stream of an existing table, for `tenure history`')
    .option('--no-stream', 'create it without a stream, as for a table that holds only locks')
    .option('--tasks', 'create the tasks table instead, without a stream')
    .option('--cells', 'create the cells table instead, without a stream')
    .addHelpText(
      'after',
      `\nExamples:\n  $ tenure table create --endpoint http://127.0.0.1:8000\n  $ tenure table create --table tenure --stream\n  $ tenure table create --table locks --no-stream\n  $ tenure table create --tasks`,
    );
  creation.action(
    toAction<CreateOptions>((call) => {
      const { tasks, cells } = call.options;
      if (tasks && cells) throw usage('--tasks and --cells cannot be combined: each creates its own table.');
      if (cells) return createForCells(call);
      return tasks ? createForTasks(call) : create(call);
    }),
  );
  registerPrint(table, toAction);
}

/** Tasks and elections never share a table. */
async function createForTasks(call: CommandCall<CreateOptions>): Promise<number> {
  const { ensureWorkTable } = await import('../../../tasks/workforce/tasks/work-table.js'); // loaded lazily
  return report(call, ' for tasks', await ensureWorkTable(call.connection.client, call.connection.tableName));
}

/** No stream: nothing reads it, and on a local engine every retained change slows later writes. */
async function createForCells(call: CommandCall<CreateOptions>): Promise<number> {
  await ensureTable(call.connection.client, call.connection.tableName, TABLES.cells);
  return report(call, ' for cells');
}

async function create(call: CommandCall<CreateOptions>): Promise<number> {
  const { options, connection } = call;
  const { client, tableName } = connection;
  const warning = await ensureLeaseTable(client, tableName, options.stream !== false);
  let stream = await streamOf(connection);
  if (stream === undefined && options.stream) {
    const StreamSpecification = { StreamEnabled: true, StreamViewType: 'NEW_AND_OLD_IMAGES' } as const;
    await sendTableCommand(client, new UpdateTableCommand({ TableName: tableName, StreamSpecification }));
    await ensureTable(client, tableName, TABLES.elections); // waits until the table is active again
    stream = await streamOf(connection);
  }
  return report(call, stream === undefined ? '; it has no stream' : `; its stream: ${stream}`, warning, stream);
}

/** A table with a warning works, but is not called ready. */
function report(call: CommandCall<CreateOptions>, details: string, warning?: string, stream?: string): number {
  const { tableName, place } = call.connection;
  if (warning !== undefined) call.warn(warning);
  if (call.options.json) call.json({ tableName, stream: stream ?? null, ...(warning !== undefined && { warning }) });
  else if (warning === undefined) call.print(`Table ${tableName} ${place} is ready${details}.`);
  else call.print(`Table ${tableName} ${place} exists, but its TTL needs attention${details.replace(/^ .*/, '')}.`);
  return EXIT.done;
}

/** The stream's view type, or undefined if the stream is disabled. */
async function streamOf({ client, tableName }: Connection): Promise<string | undefined> {
  const Table = await describeTable(client, tableName);
  const { StreamEnabled, StreamViewType } = Table?.StreamSpecification ?? {};
  return StreamEnabled ? StreamViewType : undefined;
}
