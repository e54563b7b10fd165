import { isTenureError } from '../../../base/errors.js';
import type { JobStatus } from '../../../jobs/job-status.js';
import { firingsText } from '../../../jobs/job-view.js';
import { listedFiring, notListedText, spanOf } from '../../../jobs/operator-actions.js';
import { parseFiring } from '../../../jobs/rerun.js';
import type { UnfinishedFirings } from '../../../jobs/run-record.js';
import type { CommandCall } from '../../command.js';
import { confirmed } from '../../confirm.js';
import { EXIT, Failure } from '../../failure.js';
import { commandLine } from '../../output/command-lines.js';
import { existingJob, printOutcome } from './job-command.js';

interface DismissFlags {
  readonly firing?: string;
  readonly yes?: boolean;
}

export async function dismissFirings(call: CommandCall<DismissFlags>): Promise<number> {
  const { args, connection, options, note } = call;
  const firingAt = options.firing === undefined ? undefined : parseFiring(options.firing);
  await using election = connection.election(args[0]!);
  const { name } = election;
  const job = await existingJob(call, election);
  const { unfinished = [] } = job;
  const chosen = firingAt === undefined ? unfinished : [oneFiring(name, job, firingAt)];
  if (chosen.length === 0) {
    printOutcome(call, { outcome: 'dismissed', job }, `${name} has no unfinished firing in ${connection.title}.`);
    return EXIT.done;
  }
  if (!options.yes) {
    for (const range of chosen) note(firingsText(range));
    if (!(await confirmed('Dismissing firings', 'Forget these firings, and cancel any tries that they have left?'))) {
      printOutcome(call, { outcome: 'kept', job }, 'Cancelled.');
      return EXIT.failed;
    }
  }
  const after = await election.dismissFirings(spanOf(chosen)).catch((error: unknown) => {
    if (!isTenureError(error, 'Busy')) throw error;
    const advice = `If one run follows another, first use: ${commandLine(options, 'job pause', [name])}`;
    throw new Failure(`${error.message} ${advice}`, EXIT.conflict);
  });
  const sentence = `Dismissed for ${name}: ${chosen.map(firingsText).join('; ')}`;
  printOutcome(call, { outcome: 'dismissed', job: after }, sentence);
  return EXIT.done;
}

/** @throws Failure unless the firing can be dismissed by itself */
function oneFiring(name: string, job: JobStatus, at: number): UnfinishedFirings {
  const firing = listedFiring(job, at);
  if (firing !== undefined) return firing;
  const range = job.unfinished?.find(({ from, until }) => from <= at && at <= until);
  const advice = range?.why === 'unknown' ? ' An unknown range can only be dismissed whole, without --firing.' : '';
  throw new Failure(notListedText(name, at) + advice, EXIT.nobody);
}
