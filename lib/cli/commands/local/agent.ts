/** `tenure agent`: the lease API on this machine, for programs in any language beside it. */
import { type Command, Option } from 'commander';
import { isUnreadable } from '../../../base/errors.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { parsePort } from '../../option-values.js';
import { explainError } from '../../output/explain-error.js';
import { untilTerminated } from '../../process/termination.js';
import { electionNames } from '../election/table-scan.js';

interface AgentFlags {
  readonly port: number;
  readonly host: string;
  readonly tokenFile?: string;
  /** False with `--no-token`. */
  readonly token: boolean;
  readonly beyondThisMachine?: boolean;
  readonly allowHost?: readonly string[];
  readonly cluster?: readonly string[];
}

export function registerAgent(program: Command, toAction: ToAction): void {
  program
    .command('agent')
    .summary('the lease API over HTTP, for programs in any language')
    .description(
      'Serves the lease API on this machine until SIGTERM or Ctrl-C: a program on this machine has the agent campaign for it, ' +
        'or takes and keeps the lease by itself (docs/guides/other-languages.md). It can be a member of a cluster, too, and submit and do tasks. At its ' +
        'end the agent gives its offices back as their programs stop.',
    )
    .argument('[election...]', 'the elections that it serves; all of the table if left out')
    .option(
      '--cluster <name>',
      'a cluster that it serves; may be repeated (default: all of the table, or none if elections are named)',
      repeated,
    )
    .option('--port <number>', 'where it listens; 0 for a free one', parsePort, 7654)
    .option('--host <address>', 'on which address', '127.0.0.1')
    .option('--beyond-this-machine', 'allow an address that other machines reach')
    .option('--allow-host <name>', 'a name that other machines call it by; may be repeated', repeated)
    .addOption(
      new Option(
        '--token-file <file>',
        'a file with the token that each request must carry (default: ~/.tenure/agent-token, made if missing)',
      ).env('TENURE_AGENT_TOKEN_FILE'),
    )
    .option('--no-token', 'let every program and every user of this machine send requests')
    .addHelpText(
      'after',
      '\nExamples:\n  $ tenure agent billing\n  $ examples/http/lease.sh http://127.0.0.1:7654 billing worker-1 ./charge-invoices.sh',
    )
    .action(toAction(serve));
}

const repeated = (name: string, others: readonly string[] = []): readonly string[] => [...others, name];

async function serve(call: CommandCall<AgentFlags>): Promise<number> {
  const { words, connection, options, print, note, json } = call;
  const { port, host, tokenFile, beyondThisMachine, allowHost, cluster } = options;
  await firstLook(call);
  // Loaded here: no other command has use for a server.
  const { startAgent } = await import('../../../http/agent/agent.js');
  const agent = await startAgent({
    ...{ tableName: connection.tableName, client: connection.client, port, host, beyondThisMachine },
    ...(options.token ? { tokenFile } : { token: false }),
    allowedHosts: allowHost,
    elections: words.length > 0 ? [...words] : undefined,
    clusters: cluster,
    report: (error) => note(`tenure: ${explainError(error, connection).message}`),
  });
  const { url } = agent;
  if (options.json) json({ url, tokenFile: agent.tokenFile });
  else print(`The lease API answers at ${url}; ${url}/openapi.json says what to ask.`);
  if (agent.tokenFile === undefined) {
    note('tenure: no token is needed: every program and every user of this machine can act as any candidate.');
  } else if (!options.json) print(`Each request needs the token in ${agent.tokenFile}.`);
  await untilTerminated();
  await agent.close();
  return EXIT.done;
}

/** What can never work ends the agent now, before a program relies on it; an outage, or one bad record, is waited out. */
async function firstLook({ words: [name], connection, note }: CommandCall<AgentFlags>): Promise<void> {
  try {
    if (name === undefined) return void (await electionNames(connection.client, connection.tableName));
    await using election = connection.election(name);
    await election.leader();
  } catch (error) {
    const { permanent, message } = explainError(error, connection);
    if (permanent && !isUnreadable(error)) throw error;
    note(`tenure: ${message}`);
  }
}
