/** `tenure run <election> -- command...`: runs a command only while this process leads, or on a schedule. */

import { type Command, Option } from 'commander';
import type { LeaderStatus } from '../../../../candidate/leader-status.js';
import { leaseClientConfig } from '../../../../dynamo/client.js';
import { Election } from '../../../../election/election.js';
import type { JobOptions } from '../../../../jobs/job-options.js';
import { isPaused } from '../../../../lease/reasons.js';
import { ORDERS } from '../../../../names/succession.js';
import { YIELD_TO } from '../../../../names/yield-to.js';
import type { CommandCall, ToAction } from '../../../command.js';
import { EXIT, Failure } from '../../../failure.js';
import { metricsOption, serveMetrics } from '../../../metrics.js';
import { addRules } from '../../../option-rules.js';
import { explainError } from '../../../output/explain-error.js';
import { DeadlineEnforcerClient } from '../../../process/deadline-enforcer-client.js';
import { checkCommand, refuseSwallowedFlags } from '../../../process/find-command.js';
import { LeaderCommand } from '../../../process/leader-command.js';
import { warnOfLostVariables } from '../../../process/shell-environment.js';
import { changeLine, stateOf } from '../leader-state.js';
import { campaign } from './campaign.js';
import { catchSignals, codeOfSignal, Interruptions } from './interruptions.js';
import { jobGauges } from './job-metrics.js';
import { reasonToSkip } from './limits.js';
import type { PreparedRun } from './prepared-run.js';
import { errorReporter, type ReportEvent, reporter } from './report.js';
import { RULES } from './rules.js';
import { jobOptionsOf, recordTimeoutOf, scheduleOptions } from './schedule-flags.js';
import { keepSchedule, runLatestFiring } from './scheduled-command.js';
import { type RunFlags, settingsOf } from './settings.js';

export function registerRun(program: Command, toAction: ToAction): void {
  const command = program
    .command('run')
    .summary('run a command on the leader only, or on a schedule')
    .description(
      "Campaigns, and runs the command while this process leads. When the lease is lost, the command's process " +
        'group gets SIGTERM, then SIGKILL after --grace, both before the lease expires. Then it campaigns again. ' +
        'If the command exits by itself, the lease is released and left to others for one lease, doubling up to ' +
        'ten leases on repeated exits.\n\n' +
        'SIGTERM, SIGINT, SIGHUP, SIGQUIT and a hand-over stop the command gracefully: it gets SIGTERM within one ' +
        'heartbeat period, and the lease is renewed until it exits, for at most --drain. A second signal kills the ' +
        'command. SIGUSR1, SIGUSR2 and SIGWINCH are forwarded. After signal n, a single run (--once, --try, --apart or ' +
        "--wait) exits with the command's code, or with 128 + n if the command has not run. With --once and a " +
        'schedule, it exits with 75 if the signal stopped the command. Other runs exit with 0.\n\n' +
        "The command's environment has TENURE_ELECTION, TENURE_TERM (the fencing token), TENURE_CANDIDATE and " +
        'TENURE_TABLE.\n\n' +
        'With --cron or --period, it keeps a schedule instead: start it on every host, and one of them runs the ' +
        'command for each firing from then on. The environment then also has TENURE_FIRING (the time of the firing, ' +
        'in ISO 8601 and UTC) and TENURE_TRY (from 1). A try fails if the command exits with a code other than 0, ' +
        'ends by a signal, or is stopped. It also fails if a supervisor signals all processes, as systemd and PM2 do ' +
        'by default. With --once, it runs the latest firing unless another host has, and exits. ' +
        'Prefer --cron without --once, which needs no crontab, and notices a crash between two firings.',
    )
    .usage('[options] <election> -- <command> [arguments...]')
    .argument('<election>', 'the election name')
    .argument('<command...>', 'the command and its arguments, after --')
    .option(
      '--once',
      'exit when the command exits, with its exit code; with a schedule, run only the latest firing (prefer --cron alone)',
    )
    .addOption(
      new Option('--on-lost <what>', 'on losing leadership, campaign again or exit with 75')
        .choices(['restart', 'exit'])
        .default('restart'),
    )
    .option(
      '--try',
      'run the command once, or exit with 75 if another candidate leads; a later call runs it again, so use --cron ' +
        'for a scheduled job',
    )
    .option(
      '--apart <duration>',
      'like --try, and also exit with 75 if the last run ended within this time; set it above the clock skew and ' +
        'below the interval between runs; for a scheduled job, use --cron',
    )
    .option(
      '--wait <duration>',
      'run the command once, or exit with 75 if not elected within this time; for a scheduled job, use --cron',
    )
    .option(
      '--timeout <duration>',
      'overall time limit: stop the command and exit with 124; with a schedule, the limit of each try',
    )
    .option('--id <text>', 'the candidate id (default: host name, pid and a random suffix)')
    .option('--lease <duration>', 'the lease duration', '10s')
    .option('--heartbeat <duration>', 'the heartbeat period (default: 3/10 of the lease)')
    .option(
      '--grace <duration>',
      'the time from SIGTERM to SIGKILL when the lease is lost, or at --timeout (default: 1/10 of the lease)',
    )
    .option(
      '--drain <duration>',
      'the time from SIGTERM to SIGKILL on a shutdown or hand-over (default: --grace if that is set, otherwise 25s)',
    )
    .option(
      '--priority <number>',
      "the candidate's priority; higher wins. Use consecutive numbers: at a failover, only differences of up to five count",
      '0',
    )
    .addOption(
      new Option(
        '--yield-to <whom>',
        'whose requests to hand over the leader accepts; priority adds candidates of higher priority (default: operator)',
      ).choices(YIELD_TO),
    )
    .addOption(
      new Option(
        '--succession <order>',
        'the order of succession, which enables the roster; must be the same for all candidates (default: the ' +
          'fastest wins)',
      ).choices(ORDERS),
    )
    .option('--value <text>', 'a value to proclaim while leading, such as an address')
    .addOption(metricsOption())
    .option('--quiet', 'print only errors')
    .addHelpText(
      'after',
      `
Examples:
  $ tenure run billing -- node worker.js
  $ tenure run nightly --cron '30 3 * * *' --time-zone Europe/London --timeout 1h -- ./report.sh
  $ tenure run billing --lease 30s --grace 5s --value "$(hostname)" -- ./server --port 80`,
    )
    .action(toAction(run));
  command.optionsGroup('Schedule Options:');
  for (const option of scheduleOptions()) command.addOption(option);
  addRules(command, RULES);
}

async function run(call: CommandCall<RunFlags>): Promise<number> {
  const { args, options, connection } = call;
  const [name = '', ...command] = args;
  if (process.platform === 'win32')
    throw new Failure('`tenure run` needs process groups, which Windows does not have.');
  const job = jobOptionsOf(options);
  const recordTimeoutMs = recordTimeoutOf(options);
  const settings = settingsOf(options);
  const { candidate, graceMs, killMs, once, limits } = settings;
  refuseSwallowedFlags(command);
  checkCommand(command[0]!);
  warnOfLostVariables(call.warn);
  const { tableName } = connection;
  const client = connection.clientWith(leaseClientConfig(candidate.requestTimeoutMs));
  const election = new Election({ name, tableName, client, guardian: true, ...candidate });
  const report = reporter(call, election, options.quiet);
  const reportProblem = reporter(call, election);
  const found = await preflight(call, name, report);
  const why = found && reasonToSkip(found, limits, Date.now());
  if (why !== undefined) {
    report('not elected', `not campaigning: ${why}`);
    return EXIT.notLeading;
  }

  await using observer = job && connection.election(name);
  await using metrics = await serveMetrics(options, observer && jobGauges(observer));
  if (metrics !== undefined) report('metrics', `serving metrics at ${metrics.url}`, { url: metrics.url });
  using cleanups = new DisposableStack();
  const enforcer = new DeadlineEnforcerClient();
  enforcer.start();
  cleanups.defer(() => enforcer.close());
  const leaderCommand = new LeaderCommand(election, enforcer, {
    command,
    variablesOf: (term) => ({
      TENURE_ELECTION: name,
      TENURE_TABLE: tableName,
      TENURE_CANDIDATE: election.id,
      TENURE_TERM: String(term),
    }),
    graceMs,
    killMs,
    drainMs: candidate.drainMs,
  });
  const interruptions = new Interruptions();
  const release = catchSignals(leaderCommand, (signal, again) => {
    report('asked to end', `${signal}: ${again ? 'killing the command' : stoppingText(job)}`);
    interruptions.noteSignal(signal, again);
  });
  cleanups.defer(release);
  const reportError = errorReporter(call, election, () => interruptions.noteFailure());
  connection.refusedKeys.onGiveUp((message) => {
    reportProblem('error', message);
    interruptions.noteFailure();
  });

  const prepared: PreparedRun = { election, command: leaderCommand, interruptions, report, reportProblem, reportError };
  const runByKind = (): Promise<number> => {
    if (job === undefined) return campaign(prepared, settings, found);
    return once ? runLatestFiring(prepared, job, recordTimeoutMs) : keepSchedule(prepared, job);
  };
  const exitCode = await runByKind();
  return interruptions.killedBy === undefined ? exitCode : codeOfSignal(interruptions.killedBy);
}

/** Says when the run will stop after the first signal. */
function stoppingText(job: JobOptions | undefined): string {
  if (job === undefined) return 'stopping when the next heartbeat is due';
  return job.finishOnShutdown ? 'stopping once no command runs; a second signal kills it' : 'stopping';
}

/**
 * Reads the leader once, so that a permanent error fails fast. Transient errors are left to the campaign's retries. The
 * read has a longer timeout than a heartbeat, because a process's first request is its slowest.
 */
async function preflight(
  { connection }: CommandCall<RunFlags>,
  name: string,
  report: ReportEvent,
): Promise<LeaderStatus | undefined> {
  await using observer = connection.election(name);
  try {
    const status = await observer.leader();
    const { holder, term } = status;
    const line = stateOf(status) === 'silent' ? `${holder} holds term ${term}, but looks dead` : changeLine(status);
    if (holder !== undefined || isPaused(status)) report('office', line, { term });
    return status;
  } catch (error) {
    const { permanent, message } = explainError(error, connection);
    if (permanent) throw error;
    report('error', `${message} Retrying.`);
    return undefined;
  }
}
