/** `tenure doctor`: checks a real table with the caller's own credentials. */

import { type Command, Option } from 'commander';
import { withTarget } from '../../../base/advised-command.js';
import { isLoopback } from '../../../base/loopback.js';
import { plainTableName } from '../../../dynamo/table-name.js';
import { ONCE_INDEX } from '../../../names/tables.js';
import type { CommandCall, ToAction } from '../../command.js';
import type { Connection } from '../../connection.js';
import { EXIT } from '../../failure.js';
import { addRules, needs } from '../../option-rules.js';
import { type RepeatedFlags, targetOf } from '../../output/command-lines.js';
import { onFirstSignal } from '../../process/termination.js';
import type { Finding } from './findings.js';
import { closingLines, findingLine, headLine, type Report, withoutAccount } from './report.js';
import { type SubjectFlags, subjectOf } from './subject.js';

interface DoctorOptions extends SubjectFlags {
  readonly failover?: boolean;
  readonly onceIndex?: boolean;
}

export function registerDoctor(program: Command, toAction: ToAction): void {
  const command = program
    .command('doctor')
    .summary('check your table, role and network before production does')
    .description(
      "Checks the table's settings, the behaviour of DynamoDB that safety rests on, the caller's permissions, the " +
        'latency and the clock, and for a cell its log, snapshot and gateways. Run it where your service runs, with its ' +
        'role. It writes only items of its own, and lists them. Its output is safe to paste into a bug report. Exits ' +
        'with 1 if a check fails (see docs/reference/doctor.md).',
    )
    .option('--election <name>', 'check for this election')
    .option('--lock <name>', 'check for the locks of this name, with any key')
    .option('--cluster <name>', 'check for this cluster')
    .option('--pool <cluster/pool>', 'check for this worker pool, as in shop/sums')
    .option('--cell <name>', 'check this cell')
    .option(
      '--role <role>',
      'the role that the caller should have, as for `table print --grant`; repeatable (default: candidate, lock, member, ' +
        'worker or gateway)',
      (role: string, earlier: readonly string[] = []) => [...earlier, role],
    )
    .option('--tasks-table <name>', 'the tasks table of a new pool (default: TENURE_WORK_TABLE or tenure-work)')
    .option('--lease <duration>', 'the lease that you use (default: 10s; 30s for a cluster or a pool; 3s for a cell)')
    .addOption(
      new Option('--once-index', 'also check the index that OnceAlarms and `once ls --indexed` read').conflicts('cell'),
    )
    .option('--failover', 'also start two candidates, kill the leader, and time the takeover')
    .addHelpText(
      'after',
      `
Examples:
  $ tenure doctor --election billing --failover
  $ tenure doctor --lock orders --table locks
  $ tenure doctor --pool shop/sums --role submitter
  $ tenure doctor --cell shop --json`,
    )
    .action(toAction<DoctorOptions>((call) => doctor(call, program.version()!)));
  addRules(command, [needs('--pool', '--tasks-table')]);
}

async function doctor(call: CommandCall<DoctorOptions>, tenure: string): Promise<number> {
  const { options, connection, print, json, style } = call;
  const subject = await subjectOf(options, connection);
  const { kind = 'table', name = plainTableName(connection.tableName), roles, leaseMs, tables } = subject;
  const runtime = `Node ${process.versions.node}, ${process.platform} ${process.arch}`;
  const head = { tenure, runtime, place: await placeOf(connection), subject: { kind, name, roles, leaseMs } };
  const say = options.json ? () => {} : print;
  say(headLine(head));
  const checks: Finding[] = [];
  const onFinding = (finding: Finding) => {
    checks.push(withoutAccount(finding));
    say(findingLine(checks.at(-1)!, style, tables.length > 1));
  };
  // The first Ctrl-C waits for the clean-up, and a second one ends the process.
  const interruption = new AbortController();
  const stopListening = onFirstSignal(['SIGINT'], () => interruption.abort());
  const { examine } = await import('./examination.js'); // loaded lazily
  const { signal } = interruption;
  const written = await withTarget(shareableFlags(options), () =>
    examine({
      connection,
      subject,
      failover: options.failover ?? false,
      needsOnceIndex: options.onceIndex === true || subject.access.some(({ index }) => index === ONCE_INDEX.name),
      signal,
      onFinding,
    }),
  ).finally(stopListening);
  const hasFailed = checks.some(({ status }) => status === 'failed');
  const report: Report = { ...head, checks, written: written.map(withoutAccount), ok: !hasFailed && !signal.aborted };
  if (options.json) json(report);
  else for (const line of closingLines(report)) print(line);
  if (hasFailed) return EXIT.failed;
  return signal.aborted ? EXIT.timedOut : EXIT.done;
}

/**
 * The report names no account and no address, so its commands have placeholders for an ARN, a remote endpoint and a
 * profile, whose name often has the account in it.
 */
function shareableFlags(options: RepeatedFlags): RepeatedFlags {
  const flags = targetOf(options);
  const { table, profile, endpoint } = flags;
  return {
    ...flags,
    ...(table !== undefined && table !== plainTableName(table) && { table: '<ARN>' }),
    ...(profile !== undefined && { profile: '<PROFILE>' }),
    ...(endpoint !== undefined && !isLoopback(endpoint) && { endpoint: '<URL>' }),
  };
}

/** An endpoint's URL could name an internal host, or hold a password. */
async function placeOf({ client, endpoint }: Connection): Promise<string> {
  if (endpoint !== undefined && isLoopback(endpoint)) return 'at a local endpoint';
  const region = await client.config.region().catch(() => 'no Region');
  return `in ${region}${endpoint === undefined ? '' : ', at a custom endpoint'}`;
}
