/** `tenure dev`: a local DynamoDB with all tables, for development without an AWS account. */
import { type Command, Option } from 'commander';
import { show } from '../../../base/errors.js';
import { anySet } from '../../../base/latch.js';
import { ensureLeaseTable, ensureTable } from '../../../dynamo/table.js';
import type { StartableName } from '../../../local/engine/engine.js';
import { ENVIRONMENT } from '../../../names/environment.js';
import type { TableKind } from '../../../names/tables.js';
import { TABLES } from '../../../names/tables.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT, Failure, usage } from '../../failure.js';
import { addRules, needs, type Rule } from '../../option-rules.js';
import { parsePort } from '../../option-values.js';
import { terminationSignal } from '../../process/termination.js';
import { defaultTable } from '../../tables.js';
import { onceIndexFlag } from '../operations/once-index-flag.js';
import { addWorkFlags, settingsFromFlags, type WorkFlags } from './functions/flags.js';

const DEFAULT_PORT = 8000;
/** The SDK would prefer a profile to the dummy keys, and would send a stale session token with them. */
const UNSET = ['AWS_PROFILE', 'AWS_SESSION_TOKEN'];

type Tables = Readonly<Record<TableKind, string>>;

interface DevFlags extends WorkFlags {
  readonly port: number;
  readonly file?: string;
  readonly engine?: StartableName;
  readonly onceIndex?: boolean;
  readonly env?: boolean;
}

const RULES: readonly Rule[] = [
  { ignored: ['--endpoint'], reason: 'on this command, which starts its own DynamoDB: use --port', refuse: true },
  { ignored: ['--profile'], reason: 'on this command, which never contacts AWS' },
  needs('--work', '--election', '--candidates', '--mode', '--lease', '--timeout', '--guardian'),
  needs('--work', '--yield-to', '--watch', '--external', '--inspect'),
];

export function registerDev(program: Command, toAction: ToAction): void {
  const command = program
    .command('dev')
    .summary('start a local DynamoDB, and run Lambda candidates on it')
    .description(
      'Starts a DynamoDB on 127.0.0.1, creates the tables for elections, tasks and cells, and runs until Ctrl-C, ' +
        'SIGTERM or SIGHUP. It needs no AWS account and never contacts AWS. It prints shell commands that set the ' +
        'endpoint, a Region, dummy credentials and the table names; open a new terminal to use real AWS again.\n\n' +
        'With --work, it also runs an election of Lambda functions: your `lead()`, bundled as the construct does, with the ' +
        'watchdog and the publisher. Each execution environment is a process, which is frozen between invocations (except ' +
        'on Windows) and killed at its timeout. The tick, the expiry timers, the stream and the events are delivered ' +
        "locally, without AWS's delays. The work inherits your environment, except NODE_OPTIONS and the variables of AWS and " +
        'Tenure. Its DynamoDB requests go to the local engine, and its requests to other AWS services fail.',
    )
    .option('--port <port>', 'the port to listen on; 0 for a free port', parsePort, DEFAULT_PORT)
    .option('--file <path>', 'keep the data in this file (default: in memory)')
    .addOption(
      new Option(
        '--engine <name>',
        'the engine (default: the one that wrote --file, else dynoxide if installed)',
      ).choices(['dynoxide', 'dynamodb-local']),
    )
    .addOption(onceIndexFlag(['env']))
    .addOption(
      new Option('--env', 'only print the environment, and start nothing').conflicts(['file', 'engine', 'work']),
    );
  addWorkFlags(command)
    .addHelpText(
      'after',
      '\nExamples:\n  $ tenure dev\n  $ tenure dev --file dev.db --port 8001\n  $ eval "$(tenure dev --env)"\n' +
        '  $ tenure dev --work work.ts --watch --file dev.db\n' +
        '  $ tenure dev --work work.ts --external knex --inspect\n' +
        '  $ tenure dev --work work.ts --yield-to priority\n' +
        '  $ tenure dev --work work.ts --timeout 30s --guardian',
    )
    .action(toAction<DevFlags>(dev));
  addRules(command, RULES);
}

async function dev(call: CommandCall<DevFlags>): Promise<number> {
  const { options, connection, note, json } = call;
  const { port, file, engine, region = 'us-east-1' } = options;
  const tables = tablesOf(connection.tableName);
  // The Region is printed for a shell to evaluate. The table names have been validated already.
  if (!/^[\w-]+$/.test(region)) {
    throw usage(`--region must be a name such as us-east-1, but is ${show(region)}.`);
  }
  if (options.env) {
    if (port === 0) throw usage('--env needs the port that `tenure dev` listens on, but --port is 0.');
    const env = environment(`http://127.0.0.1:${port}`, region, tables);
    if (options.json) json({ env, unset: UNSET });
    else printForShell(env, call);
    return EXIT.done;
  }

  const settings = settingsFromFlags(options);
  // Loaded here to keep the start-up of other commands short.
  const { startDatabase } = await import('../../../local/engine/database.js');
  const { createWorkTable } = await import('../../../tasks/workforce/store/work-table.js');
  const work = settings && (await (await import('./functions/dev-work.js')).prepareWork(settings, call));
  const database = await startDatabase({ engine, port: port || undefined, file, note }).catch((error: Error) => {
    throw new Failure(error.message.replace(/\s+/g, ' '));
  });
  const terminated = terminationSignal();
  try {
    const { client, endpoint, title, pid } = database;
    const warning = await ensureLeaseTable(client, tables.elections, true, options.onceIndex ? 'add' : undefined);
    if (warning !== undefined) call.warn(warning);
    await createWorkTable({ client, tableName: tables.tasks });
    await ensureTable(client, tables.cells, TABLES.cells);

    const env = environment(endpoint, region, tables);
    if (options.json) json({ endpoint, engine: database.engine, pid, file: file ?? null, tables, env, unset: UNSET });
    else {
      note(`DynamoDB (${title}) is listening on ${endpoint}, with its data in ${file ?? 'memory'}.`);
      note(`Tables: ${Object.values(tables).join(', ')}. Ctrl-C stops it. In other terminals, set:`);
      printForShell(env, call);
    }
    const running = work?.run({ client, endpoint, region, tableName: tables.elections, environment: env });
    const crash = await Promise.race([anySet(terminated), database.untilExit(), ...(running ? [running] : [])]);
    if (typeof crash === 'string') throw new Failure(crash.replace(/\s+/g, ' '));
    return EXIT.done;
  } finally {
    await work?.stop();
    await database.stop();
  }
}

/** The tables that the other commands use when TENURE_TABLE is `elections`. */
function tablesOf(elections: string): Tables {
  const env = { ...process.env, [ENVIRONMENT.table]: elections };
  const tables = { elections, tasks: defaultTable('tasks', env), cells: defaultTable('cells', env) };
  const arn = Object.values(tables).find((name) => name.startsWith('arn:'));
  if (arn === undefined) return tables;
  throw usage(`A local table needs a name, but --table, TENURE_TABLE or TENURE_WORK_TABLE is the ARN ${show(arn)}.`);
}

function environment(endpoint: string, region: string, tables: Tables): Record<string, string> {
  return {
    AWS_ENDPOINT_URL_DYNAMODB: endpoint,
    AWS_ENDPOINT_URL_DYNAMODB_STREAMS: endpoint,
    AWS_REGION: region,
    AWS_ACCESS_KEY_ID: 'local',
    AWS_SECRET_ACCESS_KEY: 'local',
    // These override settings in the user's environment or ~/.aws/config that would bypass or reject the endpoint.
    AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: 'false',
    AWS_USE_FIPS_ENDPOINT: 'false',
    AWS_USE_DUALSTACK_ENDPOINT: 'false',
    AWS_EC2_METADATA_DISABLED: 'true',
    [ENVIRONMENT.table]: tables.elections,
    [ENVIRONMENT.workTable]: tables.tasks,
  };
}

/** Prints commands for a POSIX shell, or for PowerShell on Windows unless SHELL names a shell such as Git Bash. */
function printForShell(env: Record<string, string>, { print }: CommandCall<DevFlags>): void {
  const entries = Object.entries(env);
  const lines =
    process.platform === 'win32' && !process.env.SHELL
      ? [...UNSET.map((name) => `$env:${name} = $null`), ...entries.map(([name, value]) => `$env:${name} = '${value}'`)]
      : [`unset ${UNSET.join(' ')}`, ...entries.map(([name, value]) => `export ${name}=${value}`)];
  for (const line of lines) print(line);
}
