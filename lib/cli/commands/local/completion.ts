/**
 * `tenure completion <shell>` prints a completion script, which calls the hidden `tenure complete` for suggestions.
 * Suggestions are derived from the command definitions.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { Argument, type Command, type Option } from 'commander';
import { isPlain } from '../../../base/plain-text.js';
import type { CommandCall, ToAction } from '../../command.js';
import { Connection, type SharedOptions } from '../../connection.js';
import { EXIT } from '../../failure.js';
import { addRules, NO_JSON, NO_TABLE } from '../../option-rules.js';
import { writeOut } from '../../output/terminal.js';
import { profileNames, useProfile } from '../../profiles.js';
import { electionNames } from '../election/table-scan.js';
import { COMPLETION_SCRIPTS } from './completion-scripts.js';

/** The time limit for fetching names from the table. */
const LOOKUP_TIMEOUT_MS = 1_500;
export function registerCompletion(program: Command, toAction: ToAction): void {
  const command = program
    .command('completion')
    .summary('print a shell completion script')
    .description(
      'Prints a script that completes commands, options, AWS profiles, the names of elections, clusters and pools, and the ' +
        'standbys for `transfer --to`. Names are omitted if the table takes more than 1.5 s.',
    )
    .addArgument(new Argument('<shell>', 'your shell').choices(Object.keys(COMPLETION_SCRIPTS)))
    .addHelpText(
      'after',
      `
Examples:
  $ source <(tenure completion bash)   # in ~/.bashrc
  $ source <(tenure completion zsh)    # in ~/.zshrc, after compinit
  $ tenure completion fish | source        # in ~/.config/fish/config.fish
  > tenure completion powershell | Out-String | Invoke-Expression`,
    )
    .action(toAction(completion));
  program
    .command('complete', { hidden: true })
    .description('Prints suggestions for the completion scripts: `complete -- words...`.')
    .argument('[words...]')
    .action(toAction<object>((call) => complete(program, call)));
  addRules(command, [NO_TABLE, NO_JSON]);
}

async function completion({ args }: CommandCall<object>): Promise<number> {
  writeOut(`${COMPLETION_SCRIPTS[args[0] as keyof typeof COMPLETION_SCRIPTS]}\n`);
  return EXIT.done;
}

async function complete(program: Command, { args, options }: CommandCall<object>): Promise<number> {
  const names: Names = {
    elections: (given) =>
      lookUpNames(tableGiven(given, options), (connection, client) => electionNames(client, connection.tableName)),
    standbys: (given, name) =>
      lookUpNames(tableGiven(given, options), async (connection, client) => {
        await using election = connection.election(name, { client });
        const roster = await election.roster();
        return roster.filter(({ present, leads }) => present && !leads).map(({ id }) => id);
      }),
  };
  // Written unescaped: suggestions contain no control characters, and the tab is the separator.
  for (const { value, about } of await suggest(program, args, names)) writeOut(`${value}\t${about}\n`);
  return EXIT.done;
}

/** The connection options on the line being completed. */
function tableGiven(args: readonly string[], options: SharedOptions): SharedOptions {
  const given = (name: string) => {
    const at = args.lastIndexOf(`--${name}`);
    const joined = args.findLast((word) => word.startsWith(`--${name}=`));
    return at >= 0 ? args[at + 1] : joined?.slice(name.length + 3);
  };
  return {
    ...options,
    table: given('table') ?? options.table,
    profile: given('profile') ?? options.profile,
    region: given('region') ?? options.region,
    endpoint: given('endpoint') ?? options.endpoint,
  };
}

/** Returns no names on an error or a timeout, because a message would garble the line being typed. */
async function lookUpNames(
  options: SharedOptions,
  lookUp: (connection: Connection, client: DynamoDBClient) => Promise<string[]>,
): Promise<string[]> {
  let connection: Connection | undefined;
  let timer: NodeJS.Timeout | undefined;
  try {
    if (options.profile !== undefined) useProfile(options.profile);
    connection = new Connection(options);
    const client = connection.clientWith({ maxAttempts: 1 });
    const late = new Promise<string[]>((resolve) => {
      timer = setTimeout(resolve, LOOKUP_TIMEOUT_MS, []);
    });
    return await Promise.race([lookUp(connection, client), late]);
  } catch {
    return [];
  } finally {
    clearTimeout(timer);
    connection?.close();
  }
}

interface Suggestion {
  readonly value: string;
  readonly about: string;
}

/** Looks up names in the table, only when they are needed. `given` holds the preceding words. */
interface Names {
  elections(given: readonly string[]): Promise<string[]>;
  /** The standbys of an election that has a roster. */
  standbys(given: readonly string[], election: string): Promise<string[]>;
}

/** @param written the words after the program name, as typed; the last may be empty */
export async function suggest(program: Command, written: readonly string[], names: Names): Promise<Suggestion[]> {
  const args = written.map(unquoted);
  const current = args.at(-1) ?? '';
  const { command, operands, awaiting, verbatim } = walk(program, args.slice(0, -1));
  if (verbatim) return []; // the user's own command
  const matching = (found: Suggestion[]) => found.filter(({ value }) => value.startsWith(current));
  const given = args.slice(0, -1);
  if (awaiting?.long === '--to' && operands[0] !== undefined) {
    return matching(asWords(await names.standbys(given, operands[0]), 'a standby'));
  }
  if (awaiting !== undefined) return matching(valuesOf(awaiting));
  const [, flag, start] = /^(--[^=]+)=(.*)$/.exec(current) ?? [];
  if (flag !== undefined) {
    const option = optionsOf(command).find(({ long }) => long === flag);
    return valuesOf(option)
      .map((choice) => ({ ...choice, value: `${flag}=${choice.value}` }))
      .filter(({ value }) => value.startsWith(`${flag}=${start}`));
  }
  if (current.startsWith('-')) {
    return matching(
      optionsOf(command).map((option) => ({ value: option.long ?? option.short!, about: option.description })),
    );
  }
  const subcommands = command.createHelp().visibleCommands(command);
  if (subcommands.length > 0) {
    return matching(subcommands.map((sub) => ({ value: sub.name(), about: sub.summary() || sub.description() })));
  }
  const argument = argumentAt(command, operands.length);
  if (argument === undefined) return [];
  if (argument.argChoices) return matching(choices(argument));
  const kind = KINDS[argument.name()];
  if (kind === undefined) return [];
  const found = (await names.elections(given)).flatMap((name) => kind.of(name) ?? []);
  return matching(
    asWords(
      found.filter((name) => !operands.includes(name)),
      kind.about,
    ),
  );
}

/** Derives the values of an argument from election names. Every cluster and pool has an election of its own. */
const KINDS: Readonly<Record<string, { about: string; of(election: string): string | undefined }>> = {
  election: { about: 'an election', of: (name) => name },
  cluster: { about: 'a cluster', of: (name) => /^cluster\.(.+)$/.exec(name)?.[1] },
  pool: { about: 'a pool', of: (name) => /^work\.(.+\.[^.]+)$/.exec(name)?.[1]?.replace(/\.(?=[^.]+$)/, '/') },
};

/** Names are untrusted: drops those with invisible characters and those that look like options. */
const asWords = (names: readonly string[], about: string): Suggestion[] =>
  names.filter((name) => isPlain(name) && !name.startsWith('-')).map((value) => ({ value, about }));

/** Removes shell quoting without evaluating anything. */
const unquoted = (word: string): string => word.replace(/\\(.)|['"]/g, '$1');

/** Parses the words before the current one. */
function walk(program: Command, args: readonly string[]) {
  let command = program;
  const operands: string[] = [];
  let awaiting: Option | undefined;
  for (const word of args) {
    if (awaiting !== undefined) {
      awaiting = undefined;
      continue;
    }
    if (word === '--') return { command, operands, awaiting, verbatim: true };
    if (word.startsWith('-')) {
      const option = optionsOf(command).find(({ long, short }) => long === word || short === word);
      if (option?.required) awaiting = option;
      continue;
    }
    const next = command.commands.find((sub) => sub.name() === word || sub.aliases().includes(word));
    if (next !== undefined) command = next;
    else operands.push(word);
  }
  return { command, operands, awaiting, verbatim: false };
}

/** The command's options, including inherited ones. */
function optionsOf(command: Command): Option[] {
  const help = command.createHelp();
  return [...help.visibleOptions(command), ...globalOptions(command)];
}

function globalOptions(command: Command): Option[] {
  const parent = command.parent;
  return parent === null
    ? []
    : [...parent.options.filter(({ hidden, long }) => !hidden && long !== '--version'), ...globalOptions(parent)];
}

function argumentAt(command: Command, n: number): Argument | undefined {
  const known = command.registeredArguments;
  const last = known.at(-1);
  return known[n] ?? (last?.variadic ? last : undefined);
}

const valuesOf = (option: Option | undefined): Suggestion[] =>
  option?.long === '--profile' ? asWords(profileNames(), 'an AWS profile') : choices(option);

const choices = (of: { argChoices?: readonly string[] } | undefined): Suggestion[] =>
  (of?.argChoices ?? []).map((value) => ({ value, about: '' }));
