/** `tenure run <election> -- command...`: runs a command only while this process leads, or on a schedule. */

import { constants } from 'node:os';
import { type Command, Option } from 'commander';
import { realClock } from '../../../../base/clock.js';
import { formatDuration } from '../../../../base/durations.js';
import { show } from '../../../../base/errors.js';
import { DEFAULT_DRAIN_MS } from '../../../../candidate/context.js';
import type { LeaderStatus } from '../../../../candidate/leader-status.js';
import { leaseClientConfig } from '../../../../dynamo/client.js';
import { Election } from '../../../../election/election.js';
import type { ElectionOptions } from '../../../../election/options.js';
import { deadHolder, tryTimeoutMs } from '../../../../election/try-run/try-run.js';
import { isPaused, lostSentence, whyPaused } from '../../../../lease/reasons.js';
import { MAX_LEASE_MS, type Timings } from '../../../../lease/timing.js';
import { ORDERS, type Order } from '../../../../names/succession.js';
import { YIELD_TO, type YieldTo } from '../../../../names/yield-to.js';
import type { CommandCall, ToAction } from '../../../command.js';
import { EXIT, Failure, usage } from '../../../failure.js';
import { type MetricsFlags, metricsOption, serveMetrics } from '../../../metrics.js';
import { parseDurationMs } from '../../../option-values.js';
import { explainError } from '../../../output/explain-error.js';
import { DeadlineEnforcerClient } from '../../../process/deadline-enforcer-client.js';
import { checkCommand, refuseSwallowedFlags } from '../../../process/find-command.js';
import { LeaderCommand } from '../../../process/leader-command.js';
import { describeExit, exitCodeOf } from '../../../process/process-group.js';
import { warnOfLostVariables } from '../../../process/shell-environment.js';
import { onShutdown } from '../../../process/termination.js';
import { timingsFromFlags } from '../../../timing-flags.js';
import { changeLine, stateOf } from '../leader-state.js';
import { jobGauges } from './job-metrics.js';
import { errorReporter, type ReportEvent, reporter } from './report.js';
import { jobOptionsOf, recordTimeoutOf, type ScheduleFlags, scheduleOptions } from './schedule-flags.js';
import { keepSchedule, runLatestFiring } from './scheduled-command.js';

/** Signals that are forwarded to the command. */
const FORWARDED_SIGNALS = ['SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;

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
}

async function run(call: CommandCall<RunFlags>): Promise<number> {
  const { args, options, connection } = call;
  const [name = '', ...command] = args;
  if (process.platform === 'win32')
    throw new Failure('`tenure run` needs process groups, which Windows does not have.');
  const job = jobOptionsOf(options);
  const recordTimeoutMs = recordTimeoutOf(options);
  const { candidate, graceMs, killMs, once, endsWhenLost, limits } = settingsOf(options);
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
  const stopping = new AbortController();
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
  let exitCode: number | undefined;
  const finish = (code: number | undefined) => {
    exitCode ??= code;
    stopping.abort();
  };
  /** The exit code after a signal, if the command has given none. A single run is then unfinished. */
  let codeWhenStopped: number = EXIT.done;
  const release = catchSignals(leaderCommand, (signal, again) => {
    const jobStops = job?.finishOnShutdown ? 'stopping once no command runs; a second signal kills it' : 'stopping';
    const stops = job === undefined ? 'stopping when the next heartbeat is due' : jobStops;
    report('asked to end', `${signal}: ${again ? 'killing the command' : stops}`);
    if (again) exitCode = EXIT.bySignal + constants.signals[signal];
    if (!once) return finish(EXIT.done);
    codeWhenStopped = EXIT.bySignal + constants.signals[signal];
    stopping.abort();
  });
  cleanups.defer(release);
  const reportError = errorReporter(call, election, () => finish(EXIT.failed));
  connection.refusedKeys.onGiveUp((message) => {
    reporter(call, election)('error', message);
    finish(EXIT.failed);
  });
  if (job !== undefined) {
    const reports = { report, reportError, reportProblem };
    const scheduled = { election, command: leaderCommand, options: { ...job, signal: stopping.signal }, ...reports };
    try {
      if (once) finish(await runLatestFiring(scheduled, recordTimeoutMs));
      else await keepSchedule(scheduled);
    } finally {
      await election.close();
    }
    return exitCode ?? codeWhenStopped;
  }
  const cancelLimits = enforceLimits(election, limits, candidate, found, (code, reason) => {
    report('limit', reason);
    leaderCommand.skipDrain();
    leaderCommand.forward('SIGTERM');
    finish(code);
  });
  cleanups.defer(cancelLimits);
  election.on('error', reportError);
  report('stands', `campaigning for ${name} as ${election.id}`);
  await election.run(
    async (leadership) => {
      const { term } = leadership;
      report('elected', `elected: term ${term}`, { term });
      const end = await leaderCommand.run(
        leadership,
        (sentence) => report('serves', sentence, { term }),
        (sentence) => reportProblem('serves', sentence, { term }),
      );
      if ('ended' in end) {
        const code = exitCodeOf(end.ended);
        report('command ended', `the command ended ${describeExit(end.ended)}; releasing the lease`, {
          term,
          exitCode: code,
        });
        if (code !== EXIT.done) leadership.internals.noteFailure();
        await leadership.resign();
        if (once) finish(code);
        return;
      }
      const how = end.killed ? 'was killed' : 'stopped gracefully';
      const reason = `${end.lost}: ${lostSentence(end.lost)}`;
      report('lost', `term ${term} is over (${reason}); the command ${how}`, { term, reason: end.lost });
      if (once && end.lost === 'closed') finish(end.exitCode);
      else if (endsWhenLost) finish(EXIT.notLeading);
    },
    { signal: stopping.signal },
  );
  const dead = exitCode === EXIT.notLeading ? await stillDead(election, found, candidate) : undefined;
  if (dead !== undefined) report('not elected', dead.why, { takeoverMs: dead.takeoverMs });
  await election.close();
  return exitCode ?? codeWhenStopped;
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

/** Explains a campaign that ended before it could replace a holder that looked dead, and has not renewed since. */
async function stillDead(
  election: Election,
  found: LeaderStatus | undefined,
  { drift }: Timings,
): Promise<ReturnType<typeof deadHolder>> {
  if (found === undefined || stateOf(found) !== 'silent') return undefined;
  const latest = await election.leader().catch(() => undefined);
  return latest?.term === found.term && latest.beat === found.beat ? deadHolder(latest, Date.now(), drift) : undefined;
}

function catchSignals(command: LeaderCommand, onSignal: (signal: NodeJS.Signals, again: boolean) => void): () => void {
  const release = onShutdown((signal, again) => {
    onSignal(signal, again);
    if (again) command.kill();
  });
  const forwardSignal = (signal: NodeJS.Signals) => command.forward(signal);
  for (const signal of FORWARDED_SIGNALS) process.on(signal, forwardSignal);
  return () => {
    release();
    for (const signal of FORWARDED_SIGNALS) process.off(signal, forwardSignal);
  };
}

interface RunFlags extends MetricsFlags, ScheduleFlags {
  readonly id?: string;
  readonly lease: string;
  readonly heartbeat?: string;
  readonly grace?: string;
  readonly drain?: string;
  readonly priority: string;
  readonly yieldTo?: YieldTo;
  readonly succession?: Order;
  readonly value?: string;
  readonly once?: boolean;
  readonly onLost: 'restart' | 'exit';
  readonly try?: boolean;
  readonly wait?: string;
  readonly apart?: string;
  readonly quiet?: boolean;
}

interface RunSettings {
  readonly candidate: Partial<ElectionOptions> & Timings & { readonly drainMs: number };
  /** The time from SIGTERM to SIGKILL, and the margin for SIGKILL to take effect. Both end before the lease does. */
  readonly graceMs: number;
  readonly killMs: number;
  /** Whether to exit when the command exits. */
  readonly once: boolean;
  readonly endsWhenLost: boolean;
  readonly limits: RunLimits;
}

const FLAGS = { leaseMs: '--lease', renewMs: '--heartbeat', stepDownMs: '--grace' };

/** @throws Failure naming the invalid flag */
function settingsOf(flags: RunFlags): RunSettings {
  const { id, succession, value, priority, yieldTo } = flags;
  const duration = (name: 'heartbeat' | 'grace' | 'drain' | 'wait' | 'apart' | 'timeout') => {
    const text = flags[name];
    return text === undefined ? undefined : parseDurationMs(`--${name}`, text);
  };
  if (!/^\d+$/.test(priority)) throw usage(`--priority must be a non-negative integer, but is ${show(priority)}.`);
  const renewMs = duration('heartbeat');
  const grace = duration('grace');
  const waitMs = duration('wait');
  // The step-down margin is the time that stopping the command can take.
  const graceFor = (leaseMs: number) => grace ?? Math.floor(leaseMs * 0.1);
  const killFor = (leaseMs: number) => Math.max(20, Math.floor(leaseMs * 0.02));
  const timings = timingsFromFlags(
    parseDurationMs('--lease', flags.lease),
    (leaseMs) => ({ leaseMs, renewMs, stepDownMs: graceFor(leaseMs) + killFor(leaseMs) }),
    FLAGS,
  );
  const drainMs = duration('drain') ?? grace ?? Math.max(DEFAULT_DRAIN_MS, graceFor(timings.leaseMs));
  if (drainMs > MAX_LEASE_MS) throw usage(`--drain must be at most 15m, but is ${show(flags.drain)}.`);
  const tries = flags.try === true || flags.apart !== undefined;
  const single = tries || waitMs !== undefined;
  return {
    candidate: { id, succession, value, priority: Number(priority), yieldTo, drainMs, ...timings },
    graceMs: graceFor(timings.leaseMs),
    killMs: killFor(timings.leaseMs),
    once: single || flags.once === true,
    endsWhenLost: single || flags.onLost === 'exit',
    limits: { tries, apartMs: duration('apart') ?? 0, waitMs, timeoutMs: duration('timeout') },
  };
}

/** The flags that end a run although nothing has failed. */
interface RunLimits {
  /** `--try`: give up if another candidate leads or wins. */
  readonly tries: boolean;
  /** `--apart`: give up if the last term ended within this time. */
  readonly apartMs: number;
  /** `--wait`: give up if not elected within this time. */
  readonly waitMs: number | undefined;
  /** `--timeout`: the overall limit. */
  readonly timeoutMs: number | undefined;
}

/** The reason not to campaign, if there is one. Compares two hosts' clocks, so `apartMs` must exceed their skew. */
function reasonToSkip(status: LeaderStatus, { tries, apartMs }: RunLimits, now: number): string | undefined {
  const { holder, term, previous, vacatedAt, reason } = status;
  if (!tries) return undefined;
  if (isPaused(status)) return whyPaused(status);
  if (stateOf(status) === 'led') return `${holder} leads term ${term}`;
  if (holder !== undefined || vacatedAt === undefined || reason !== 'resigned') return undefined;
  const agoMs = Math.abs(now - vacatedAt);
  return agoMs < apartMs
    ? `${previous} ended term ${term} ${formatDuration(agoMs)} ago, and --apart is ${formatDuration(apartMs)}`
    : undefined;
}

/**
 * Ends the run when a limit is reached.
 * @param own the candidate's timings
 * @param found the leader's status before the campaign
 * @param end receives the exit code and the reason
 * @returns a function that cancels the limits
 */
function enforceLimits(
  election: Election,
  { tries, waitMs, timeoutMs }: RunLimits,
  own: Timings,
  found: LeaderStatus | undefined,
  end: (exitCode: number, why: string) => void,
): () => void {
  let hasLed = false;
  let term = found?.term;
  // A leader that appears unresponsive may be alive, and observing its expiry takes slightly more than one lease.
  const expiryWaitMs = tryTimeoutMs(Math.max(own.leaseMs, found?.leaseMs ?? 0), own);
  const campaignLimitMs = waitMs ?? (tries ? expiryWaitMs : undefined);
  const after = (ms: number | undefined, then: () => void) => (ms === undefined ? () => {} : realClock.after(ms, then));
  const undo = [
    election.on('elected', () => {
      hasLed = true;
    }),
    election.on('office', (status) => {
      const leader = status.holder ?? status.previous;
      const isLater = term !== undefined && status.term > term;
      term ??= status.term;
      if (tries && !hasLed && isLater && leader !== election.id) {
        end(EXIT.notLeading, `${leader} won term ${status.term} first`);
      }
    }),
    after(
      campaignLimitMs,
      () => hasLed || end(EXIT.notLeading, `not elected within ${formatDuration(campaignLimitMs!)}`),
    ),
    after(timeoutMs, () => {
      const [code, what] = hasLed ? [EXIT.commandTimedOut, 'stopping the command'] : [EXIT.notLeading, 'not elected'];
      end(code, `${what}: --timeout ${formatDuration(timeoutMs!)} has elapsed`);
    }),
  ];
  return () => {
    for (const cancel of undo) cancel();
  };
}
