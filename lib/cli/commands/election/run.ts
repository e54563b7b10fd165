/** `tenure run <election> -- command...`: runs a command while this process leads, and not a moment longer. */
import { constants } from 'node:os';
import { type Command, Option } from 'commander';
import { leaseClientConfig } from '../../../dynamo/client.js';
import { Election } from '../../../election/election.js';
import type { LeaderStatus } from '../../../index.js';
import { lostSentence } from '../../../names/reasons.js';
import { ORDERS } from '../../../names/succession.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT, Failure } from '../../failure.js';
import { explainError } from '../../output/explain-error.js';
import { newsOnly } from '../../output/terminal.js';
import { DeadlineEnforcerClient } from '../../process/deadline-enforcer-client.js';
import { checkCommand, refuseSwallowedFlags } from '../../process/find-command.js';
import { exitCodeOf, howItEnded } from '../../process/process-group.js';
import { onEnding } from '../../process/termination.js';
import { changeLine } from './leader-state.js';
import { LeaderCommand } from './run/leader-command.js';
import { keepLimits, whyNotNow } from './run/limits.js';
import { type RunFlags, settingsOf } from './run/settings.js';

/** They are the command's own business. */
const PASSED = ['SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;

export function registerRun(program: Command, toAction: ToAction): void {
  program
    .command('run')
    .summary('run a command while this process leads')
    .description(
      'Campaigns, and runs the command while it leads, in a process group of its own. When the leadership is lost, the ' +
        'whole group gets SIGTERM, and after --grace SIGKILL: always before the lease ends, even where this process is stopped ' +
        'or killed. Then it campaigns again. A command that ends by itself gives the office back, and leaves it ' +
        'to others for a lease, and longer each time.\n\nSIGTERM, SIGINT, SIGHUP and SIGQUIT end it: the command gets its time, and the ' +
        'office is given back where the standbys poll, within one heartbeat. A second one kills the command at once. ' +
        'SIGUSR1, SIGUSR2 and SIGWINCH are passed on to the command.\n\nThe command finds TENURE_ELECTION, TENURE_TERM (the ' +
        'fencing token), TENURE_CANDIDATE and TENURE_TABLE in its environment.',
    )
    .usage('[options] <election> -- <command> [arguments...]')
    .argument('<election>', 'the name of the election')
    .argument('<command...>', 'the command and its arguments, after --')
    .option('--once', "end when the command has ended, with the command's exit code")
    .addOption(
      new Option('--on-lost <what>', 'when the leadership is lost').choices(['restart', 'exit']).default('restart'),
    )
    .option('--try', 'lead now, for one run of the command, or end with 75 where another leads')
    .option('--apart <duration>', 'as --try; end with 75 also if the last run ended less than this ago')
    .option('--wait <duration>', 'for one run of the command: wait this long to be elected, then end with 75')
    .option('--timeout <duration>', 'the limit of all of it: the command is ended then, with 124')
    .option('--id <text>', "this candidate's name (default: host, process and a random part)")
    .option('--lease <duration>', 'how long it leads after a heartbeat', '10s')
    .option('--heartbeat <duration>', 'the heartbeat period (default: 3/10 of the lease)')
    .option('--grace <duration>', 'from SIGTERM to SIGKILL (default: 1/10 of the lease)')
    .option('--priority <number>', 'rank among the candidates, higher first', '0')
    .addOption(
      new Option(
        '--succession <order>',
        'which standby follows, the same for all: it lists the candidates, for status to show (default: the quickest)',
      ).choices(ORDERS),
    )
    .option('--value <text>', 'what to proclaim while it leads: an address, a version')
    .option('--quiet', 'say nothing but errors')
    .addHelpText(
      'after',
      `
Examples:
  $ tenure run billing -- node worker.js
  $ tenure run nightly --apart 30s -- ./report.sh       one line of cron on many hosts: one of them runs it
  $ tenure run billing --lease 30s --grace 5s --value "$(hostname)" -- ./server --port 80`,
    )
    .action(toAction(run));
}

async function run(call: CommandCall<RunFlags>): Promise<number> {
  const { words, options, connection } = call;
  const [name = '', ...command] = words;
  if (process.platform === 'win32') throw new Failure('`tenure run` needs process groups, which Windows has not.');
  const { candidate, graceMs, killMs, once, endsWhenLost, limits } = settingsOf(options);
  refuseSwallowedFlags(command);
  checkCommand(command[0]!);
  const { tableName } = connection;
  const client = connection.clientWith(leaseClientConfig(candidate.requestTimeoutMs));
  const election = new Election({ name, tableName, client, guardian: true, ...candidate });
  const tell = reporter(call, election);
  const found = await firstLook(call, name, tell);
  const why = found && whyNotNow(found, limits, Date.now());
  if (why !== undefined) {
    tell('not elected', `does not stand: ${why}`);
    return EXIT.notLeading;
  }

  const stopping = new AbortController();
  const enforcer = new DeadlineEnforcerClient();
  enforcer.start();
  const leaderCommand = new LeaderCommand(election, enforcer, { command, tableName, graceMs, killMs });
  let exitCode: number | undefined;
  const finish = (code: number) => {
    exitCode ??= code;
    stopping.abort();
  };
  const release = catchSignals(leaderCommand, (signal, again) => {
    tell(
      'asked to end',
      `${signal}: ${again ? 'the command is killed' : 'ends where the next heartbeat would have been'}`,
    );
    if (again) exitCode = EXIT.bySignal + constants.signals[signal];
    finish(EXIT.done);
  });
  const unlimit = keepLimits(election, limits, candidate, found, (code, reason) => {
    tell('limit', reason);
    leaderCommand.forward('SIGTERM');
    finish(code);
  });
  reportErrors(call, election, () => finish(EXIT.failed));
  tell('stands', `stands for ${name} as ${election.id}`);
  try {
    await election.run(
      async (leadership) => {
        const { term } = leadership;
        tell('elected', `is elected: term ${term}`, { term });
        const end = await leaderCommand.run(leadership, (sentence) => tell('serves', sentence, { term }));
        if ('ended' in end) {
          const code = exitCodeOf(end.ended);
          tell('command ended', `the command has ended ${howItEnded(end.ended)}; the office is given back`, {
            term,
            exitCode: code,
          });
          await leadership.resign();
          if (once) finish(code);
          return;
        }
        const how = end.killed ? 'was killed' : 'has ended in its time';
        const reason = `${end.lost}: ${lostSentence(end.lost)}`;
        tell('lost', `term ${term} is over (${reason}); the command ${how}`, { term, reason: end.lost });
        if (endsWhenLost) finish(EXIT.notLeading);
      },
      { signal: stopping.signal },
    );
    await election.close();
  } finally {
    unlimit();
    release();
    enforcer.close();
  }
  return exitCode ?? EXIT.done;
}

/**
 * What can never work ends the command now; an outage is waited out, as by any candidate. It asks with more patience than a
 * heartbeat has: the first request of a process is its slowest.
 */
async function firstLook(
  { connection }: CommandCall<RunFlags>,
  name: string,
  tell: Tell,
): Promise<LeaderStatus | undefined> {
  await using onlooker = connection.election(name);
  try {
    const office = await onlooker.leader();
    if (office.holder !== undefined) tell('office', changeLine(office), { term: office.term });
    return office;
  } catch (error) {
    const { permanent, message } = explainError(error, connection);
    if (permanent) throw error;
    tell('error', `${message} It is tried again.`);
    return undefined;
  }
}

type Tell = (event: string, sentence: string, facts?: object) => void;

/** Says what happens on standard error: the standard output is the command's. */
function reporter({ options, note }: CommandCall<RunFlags>, election: Election): Tell {
  return (event: string, sentence: string, facts: object = {}) => {
    if (options.quiet) return;
    if (!options.json) return note(`tenure: ${election.name}: ${sentence}`);
    note(
      JSON.stringify({
        at: Date.now(),
        event,
        election: election.name,
        candidate: election.id,
        ...facts,
        message: sentence,
      }),
    );
  };
}

/** @param giveUp is called with a failure that does not pass by itself, unless this candidate leads: its lease decides then */
function reportErrors(
  { connection, options, note }: CommandCall<RunFlags>,
  election: Election,
  giveUp: () => void,
): void {
  const isNews = newsOnly();
  election.on('error', (error) => {
    const { message } = explainError(error, connection);
    if (error.permanent && election.state !== 'leading') giveUp();
    if (!isNews(message)) return;
    if (options.json) note(JSON.stringify({ at: Date.now(), event: 'error', code: error.code, message }));
    else note(`tenure: ${election.name}: ${message}`);
  });
}

function catchSignals(command: LeaderCommand, onSignal: (signal: NodeJS.Signals, again: boolean) => void): () => void {
  const release = onEnding((signal, again) => {
    onSignal(signal, again);
    if (again) command.kill();
  });
  const passing = (signal: NodeJS.Signals) => command.forward(signal);
  for (const signal of PASSED) process.on(signal, passing);
  return () => {
    release();
    for (const signal of PASSED) process.off(signal, passing);
  };
}
