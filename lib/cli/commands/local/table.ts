/** `tenure table create`: the table of the elections, for development and for deployments by hand. */
import { DescribeTableCommand, UpdateTableCommand } from '@aws-sdk/client-dynamodb';
import type { Command } from 'commander';
import { createTable } from '../../../dynamo/table.js';
import type { CommandCall, ToAction } from '../../command.js';
import type { Connection } from '../../connection.js';
import { EXIT, usage } from '../../failure.js';

interface CreateOptions {
  readonly stream?: boolean;
  readonly tasks?: boolean;
  readonly cells?: boolean;
}

export function registerTable(program: Command, toAction: ToAction): void {
  const table = program
    .command('table')
    .summary('the table of the elections')
    .description('The table of the elections.');
  const creation = table
    .command('create')
    .summary('make the table, unless it is there')
    .description(
      'Makes the table (keys pk and sk, on demand, with a stream) and waits until it can be used. A table that is there is ' +
        'left as it is, after its keys were checked; with --stream, its stream is turned on if it is off.\n\nFor production, ' +
        'the CDK app makes a table with backups and protection: docs/operating/deploy.md.',
    )
    .option('--stream', 'turn the stream on, if the table was there without: `tenure history` reads it')
    .option(
      '--tasks',
      'make a table of tasks, for a workforce; without --table: TENURE_WORK_TABLE, or that of the elections with -work',
    )
    .option('--cells', 'make a table of cells, for `tenure serve`; without --table: that of the elections with -cells')
    .addHelpText(
      'after',
      `\nExamples:\n  $ tenure table create --endpoint http://127.0.0.1:8000\n  $ tenure table create --table tenure --stream\n  $ tenure table create --tasks`,
    );
  creation.action(
    toAction<CreateOptions>((call) => {
      const { tasks, cells } = call.options;
      if (tasks && cells) throw usage('--tasks and --cells exclude each other: each makes a table of its own.');
      if (cells) return createForCells(call);
      return tasks ? createForTasks(call) : create(call);
    }),
  );
}

/** Tasks and elections never share a table. */
async function createForTasks({ options, connection, print, json }: CommandCall<CreateOptions>): Promise<number> {
  const { client, tableName, place } = connection;
  const { createWorkTable } = await import('../../../workforce/tasks/work-table.js'); // no other command has use for it
  await createWorkTable({ client, tableName });
  if (options.json) json({ tableName, stream: null });
  else print(`Table ${tableName} ${place} is ready for tasks.`);
  return EXIT.done;
}

/** Nobody reads a stream of them, and on an engine of this machine each change that a stream keeps makes every later write slower. */
async function createForCells({ options, connection, print, json }: CommandCall<CreateOptions>): Promise<number> {
  const { tableName } = connection;
  await createTable({ client: connection.client, tableName, stream: false });
  if (options.json) json({ tableName, stream: null });
  else print(`Table ${tableName} ${connection.place} is ready for cells.`);
  return EXIT.done;
}

async function create({ options, connection, print, json }: CommandCall<CreateOptions>): Promise<number> {
  const { client, tableName, place } = connection;
  await createTable({ client, tableName });
  let stream = await streamOf(connection);
  if (stream === undefined && options.stream) {
    const StreamSpecification = { StreamEnabled: true, StreamViewType: 'NEW_AND_OLD_IMAGES' } as const;
    await client.send(new UpdateTableCommand({ TableName: tableName, StreamSpecification }));
    await createTable({ client, tableName }); // it waits until the table is active again
    stream = await streamOf(connection);
  }
  if (options.json) json({ tableName, stream: stream ?? null });
  else
    print(
      `Table ${tableName} ${place} is ready; ${stream === undefined ? 'it has no stream' : `its stream: ${stream}`}.`,
    );
  return EXIT.done;
}

/** What the stream shows of each change; undefined if it is off. */
async function streamOf({ client, tableName }: Connection): Promise<string | undefined> {
  const { Table } = await client.send(new DescribeTableCommand({ TableName: tableName }));
  const { StreamEnabled, StreamViewType } = Table?.StreamSpecification ?? {};
  return StreamEnabled ? StreamViewType : undefined;
}
