/** `tenure table print`: a production table and its policies, for deployments without the CDK. It sends no request. */
import { type Command, Option } from 'commander';
import { plainTableName } from '../../../../dynamo/table-name.js';
import { ONCE_INDEX, TABLES } from '../../../../names/tables.js';
import type { ToAction } from '../../../command.js';
import { EXIT, usage } from '../../../failure.js';
import { addRules, needs, type Rule } from '../../../option-rules.js';
import { checkTableName, defaultTable } from '../../../tables.js';
import { onceIndexFlag } from '../once-index-flag.js';
import { cloudFormationOf, yamlLines } from './cloudformation.js';
import { DEFAULT_GRANTS, policyOf, ROLES_TEXT, type Template } from './template.js';
import { terraformLines } from './terraform.js';

interface PrintOptions {
  readonly format: 'cloudformation' | 'terraform';
  readonly grant?: readonly string[];
  readonly stream: boolean;
  readonly onceIndex?: boolean;
  readonly tasks?: boolean;
  readonly cells?: boolean;
  readonly electionsTable?: string;
}

const RULES: readonly Rule<PrintOptions>[] = [
  { ignored: ['--region', '--endpoint'], reason: 'on this command, which sends no request' },
  needs('--tasks', '--elections-table'),
  { ignored: ['--json'], when: ({ options }) => options.format === 'terraform', reason: 'with --format terraform' },
];

export function registerPrint(table: Command, toAction: ToAction): void {
  const command = table
    .command('print')
    .summary('print a table and its IAM policies as CloudFormation or Terraform')
    .description(
      'Prints the table that the CDK constructs create, with backups and deletion protection, and a least-privilege ' +
        'managed policy for each --grant. The elections table has the TTL for unused locks, as with `expireLocks` of ' +
        '`LeaseTable`. CloudFormation is YAML, or JSON with --json, and also works in SAM. Needs ' +
        `no credentials. The roles: ${ROLES_TEXT}.`,
    )
    .addOption(
      new Option('--format <format>', 'the format').choices(['cloudformation', 'terraform']).default('cloudformation'),
    )
    .option(
      '--grant <role[=name]>',
      'add a policy for this role, in one election, lock, cluster, pool or cell, or in all; repeatable (default: candidate; ' +
        'worker and submitter with --tasks; gateway with --cells)',
      (grant: string, earlier: readonly string[] = []) => [...earlier, grant],
    )
    .option('--no-stream', 'leave out the stream, as for a table that holds only locks')
    .addOption(onceIndexFlag(['tasks', 'cells']))
    .option('--tasks', 'print the tasks table instead')
    .option('--cells', 'print the cells table instead')
    .option(
      '--elections-table <name>',
      "with --tasks: the table of the pools' cluster (default: TENURE_TABLE or tenure)",
    )
    .addHelpText(
      'after',
      `
Examples:
  $ tenure table print --grant candidate=billing > tenure.new && mv tenure.new tenure.yaml
  $ tenure table print --format terraform --grant candidate=billing --grant observer > tenure.new && mv tenure.new tenure.tf
  $ tenure table print --table locks --no-stream --grant lock=orders
  $ tenure table print --tasks --grant worker=shop/sums --grant submitter=shop/sums`,
    )
    .action(
      toAction<PrintOptions>(async ({ options, connection: { tableKind: kind, tableName }, print, json }) => {
        const { format, stream, onceIndex, tasks, cells, grant = DEFAULT_GRANTS[kind] } = options;
        if (tasks && cells) throw usage('--tasks and --cells cannot be combined: each prints its own table.');
        const template: Template = {
          kind,
          definition: {
            ...TABLES[kind],
            ...(!stream && { stream: undefined }),
            ...(onceIndex && { index: ONCE_INDEX }),
          },
          tableName: plainTableName(tableName),
          electionsTable: tasks ? electionsTableOf(options, tableName) : tableName,
          policies: [...new Set(grant)].map((one) => policyOf(one, kind)),
        };
        if (format === 'cloudformation' && options.json) json(cloudFormationOf(template));
        else {
          const lines = format === 'terraform' ? terraformLines(template) : yamlLines(cloudFormationOf(template));
          for (const line of lines) print(line);
        }
        return EXIT.done;
      }),
    );
  addRules(command, RULES);
}

function electionsTableOf({ electionsTable }: PrintOptions, tasksTable: string): string {
  const name =
    electionsTable === undefined ? defaultTable('elections') : checkTableName('--elections-table', electionsTable);
  if (plainTableName(name) !== plainTableName(tasksTable)) return name;
  throw usage(
    `Tasks and elections cannot share the table ${name}: a flood of tasks would delay heartbeats. With --tasks, ` +
      '--table names the tasks table, and --elections-table the other.',
  );
}
