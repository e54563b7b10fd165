/** `tenure agent`: serves the lease API as a sidecar, for programs in any language. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { isUnreadable } from '../../../base/errors.js';
import { probeTable } from '../../../dynamo/scan.js';
import { ENVIRONMENT } from '../../../names/environment.js';
import { isLockName } from '../../../names/locks.js';
import { mutexKeys } from '../../../recipes/lock-keys.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT } from '../../failure.js';
import { type MetricsFlags, metricsOption, serveMetrics } from '../../metrics.js';
import { addRules, CANDIDATE_SETTINGS, type Rule } from '../../option-rules.js';
import { parsePort } from '../../option-values.js';
import { explainError } from '../../output/explain-error.js';
import { untilTerminated } from '../../process/termination.js';

interface AgentFlags extends MetricsFlags {
  readonly port: number;
  readonly host: string;
  readonly tokenFile?: string;
  /** False with `--no-token`. */
  readonly token: boolean;
  readonly beyondThisMachine?: boolean;
  readonly allowHost?: readonly string[];
  readonly lock?: readonly string[];
  readonly once?: readonly string[];
  readonly cluster?: readonly string[];
}

const RULES: readonly Rule[] = [
  {
    ignored: ['--token-file'],
    withAny: ['--no-token'],
    reason: 'with --no-token: requests would need no token. Remove one of them',
    refuse: true,
  },
  {
    ignored: [ENVIRONMENT.elections],
    without: ['--lock'],
    when: ({ args }) => args.length === 0,
    reason: 'on this command: the agent would serve every election. Name the elections as arguments, or unset it',
    refuse: true,
  },
  CANDIDATE_SETTINGS,
];

export function registerAgent(program: Command, toAction: ToAction): void {
  const command = program
    .command('agent')
    .summary('serve the HTTP API for programs in any language')
    .description(
      'Serves the HTTP API for elections, locks, clusters and tasks until SIGTERM or Ctrl-C (see ' +
        'docs/reference/http.md). On shutdown it releases each lease once its client has stopped working.',
    )
    .argument('[election...]', 'the elections to serve (default: all, or none if locks are named)')
    .option('--lock <name>', 'a mutex to serve, with all of its keys; repeatable (default: none)', repeatedLock)
    .option('--once <name>', 'a Once to serve, with all of its results; repeatable (default: none)', repeatedLock)
    .option(
      '--cluster <name>',
      'a cluster to serve; repeatable (default: all, or none if elections or locks are named)',
      repeated,
    )
    .option('--port <number>', 'the port to listen on; 0 for a free port', parsePort, 7654)
    .option('--host <address>', 'the address to listen on', '127.0.0.1')
    .option('--beyond-this-machine', 'allow a non-loopback address')
    .option('--allow-host <name>', 'accept this name in the Host header; repeatable', repeated)
    .addOption(
      new Option(
        '--token-file <file>',
        'the file with the bearer token (default: ~/.tenure/agent-token, created if missing)',
      ).env('TENURE_AGENT_TOKEN_FILE'),
    )
    .option('--no-token', 'disable authentication, so that any local process can send requests')
    .addOption(metricsOption())
    .addHelpText(
      'after',
      '\nExamples:\n  $ tenure agent billing\n  $ tenure agent --lock orders\n  $ examples/http/lease.sh http://127.0.0.1:7654 billing worker-1 ./charge-invoices.sh',
    )
    .action(toAction(serve));
  addRules(command, RULES);
}

const repeated = (name: string, others: readonly string[] = []): readonly string[] => [...others, name];

function repeatedLock(name: string, others?: readonly string[]): readonly string[] {
  if (!isLockName(name)) throw new InvalidArgumentError('It must be 1 to 48 letters, digits, `.`, `_` or `-`.');
  return repeated(name, others);
}

async function serve(call: CommandCall<AgentFlags>): Promise<number> {
  const { args, connection, options, print, note, json } = call;
  const { port, host, tokenFile, beyondThisMachine, allowHost, cluster, lock } = options;
  await preflight(call);
  await using metrics = await serveMetrics(options);
  // Loaded lazily, to keep the start-up of other commands short.
  const { startAgent } = await import('../../../http/agent/agent.js');
  const agent = await startAgent({
    tableName: connection.tableName,
    client: connection.client,
    port,
    host,
    beyondThisMachine,
    ...(options.token ? { tokenFile } : { token: false }),
    allowedHosts: allowHost,
    elections: args.length > 0 ? [...args] : undefined,
    locks: lock,
    once: options.once,
    clusters: cluster,
    report: (error) => note(`tenure: ${explainError(error, connection).message}`),
  });
  const { url } = agent;
  const terminated = untilTerminated(); // before printing: a parent that reads the address may send SIGTERM at once
  if (options.json) json({ url, tokenFile: agent.tokenFile, metricsUrl: metrics?.url });
  else print(`The lease API is listening on ${url}; see ${url}/openapi.json.`);
  if (agent.tokenFile === undefined) {
    note('tenure: authentication is disabled: any process on this machine can act as any candidate.');
  } else if (!options.json) print(`Each request needs the token in ${agent.tokenFile}.`);
  if (metrics !== undefined && !options.json) print(`The metrics are at ${metrics.url}.`);
  const gaveUp = new Promise<string>((resolve) => connection.refusedKeys.onGiveUp(resolve));
  const failure = await Promise.race([terminated, gaveUp]);
  if (failure) note(`tenure: ${failure}`);
  await agent.close();
  return failure ? EXIT.failed : EXIT.done;
}

/**
 * Fails fast on a permanent error, before a client relies on the agent. An outage or one malformed record is only
 * reported.
 */
async function preflight({ args, options, connection, note }: CommandCall<AgentFlags>): Promise<void> {
  const lock = options.lock?.[0] ?? options.once?.[0];
  const name = args[0] ?? (lock && mutexKeys({ name: lock }).election);
  try {
    if (name === undefined) return await probeTable(connection.client, connection.tableName);
    await using election = connection.election(name);
    await election.leader();
  } catch (error) {
    const { permanent, message } = explainError(error, connection);
    if (permanent && !isUnreadable(error)) throw error;
    note(`tenure: ${message}`);
  }
}
