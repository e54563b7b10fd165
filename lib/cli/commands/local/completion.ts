/**
 * `tenure completion <shell>` prints a completion script, which calls the hidden `tenure complete` for suggestions.
 * Suggestions are derived from the command definitions.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { Argument, type Command } from 'commander';
import type { CommandCall, ToAction } from '../../command.js';
import { Connection, type SharedOptions } from '../../connection.js';
import { EXIT } from '../../failure.js';
import { writeOut } from '../../output/terminal.js';
import { electionNames } from '../election/table-scan.js';
import { COMPLETION_SCRIPTS } from './completion-scripts.js';
import { type Names, suggest } from './completion-suggestions.js';

/** The time limit for fetching names from the table. */
const PATIENCE_MS = 1_500;
export function registerCompletion(program: Command, toAction: ToAction): void {
  program
    .command('completion')
    .summary('print a shell completion script')
    .description(
      'Prints a script that completes commands, options, the names of elections, clusters and pools, and the ' +
        'standbys for `transfer --to`. Names are omitted if the table takes more than 1.5 s.',
    )
    .addArgument(new Argument('<shell>', 'your shell').choices(Object.keys(COMPLETION_SCRIPTS)))
    .addHelpText(
      'after',
      `
Examples:
  $ source <(tenure completion bash)   # in ~/.bashrc
  $ source <(tenure completion zsh)    # in ~/.zshrc, after compinit
  $ tenure completion fish > ~/.config/fish/completions/tenure.fish
  > tenure completion powershell | Out-String | Invoke-Expression`,
    )
    .action(toAction(completion));
  program
    .command('complete', { hidden: true })
    .description('Prints suggestions for the completion scripts: `complete -- words...`.')
    .argument('[words...]')
    .action(toAction<object>((call) => complete(program, call)));
}

async function completion({ words }: CommandCall<object>): Promise<number> {
  writeOut(`${COMPLETION_SCRIPTS[words[0] as keyof typeof COMPLETION_SCRIPTS]}\n`);
  return EXIT.done;
}

async function complete(program: Command, { words, options }: CommandCall<object>): Promise<number> {
  const names: Names = {
    elections: (given) =>
      quietly(tableGiven(given, options), (connection, client) => electionNames(client, connection.tableName)),
    standbys: (given, name) =>
      quietly(tableGiven(given, options), async (connection, client) => {
        await using election = connection.election(name, { client });
        const roster = await election.roster();
        return roster.filter(({ present, leads }) => present && !leads).map(({ id }) => id);
      }),
  };
  // Written unescaped: suggestions contain no control characters, and the tab is the separator.
  for (const { value, about } of await suggest(program, words, names)) writeOut(`${value}\t${about}\n`);
  return EXIT.done;
}

/** The connection options on the line being completed. */
function tableGiven(words: readonly string[], options: SharedOptions): SharedOptions {
  const given = (name: string) => {
    const at = words.lastIndexOf(`--${name}`);
    const joined = words.findLast((word) => word.startsWith(`--${name}=`));
    return at >= 0 ? words[at + 1] : joined?.slice(name.length + 3);
  };
  return {
    ...options,
    table: given('table') ?? options.table,
    region: given('region') ?? options.region,
    endpoint: given('endpoint') ?? options.endpoint,
  };
}

/** Returns no names on an error or a timeout, because a message would garble the line being typed. */
async function quietly(
  options: SharedOptions,
  ask: (connection: Connection, client: DynamoDBClient) => Promise<string[]>,
): Promise<string[]> {
  let connection: Connection | undefined;
  let timer: NodeJS.Timeout | undefined;
  try {
    connection = new Connection(options);
    const client = connection.clientWith({ maxAttempts: 1 });
    const late = new Promise<string[]>((resolve) => {
      timer = setTimeout(resolve, PATIENCE_MS, []);
    });
    return await Promise.race([ask(connection, client), late]);
  } catch {
    return [];
  } finally {
    clearTimeout(timer);
    connection?.close();
  }
}
