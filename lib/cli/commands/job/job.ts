/** `tenure job`: an operator's commands for a scheduled job. The longer ones have files of their own. */

import { type Command, Option } from 'commander';
import { formatTime } from '../../../base/durations.js';
import { plainText } from '../../../base/plain-text.js';
import { firingsText } from '../../../jobs/job-view.js';
import type { CommandCall, ToAction } from '../../command.js';
import { confirmed } from '../../confirm.js';
import { EXIT } from '../../failure.js';
import { tableFlags } from '../../output/command-lines.js';
import { jobFacts, runTable } from '../../output/job-lines.js';
import { factLines } from '../../output/style.js';
import { readCheckpointIfReadable } from '../election/checkpoint-value.js';
import { removalWithCheckpoint } from '../election/remove.js';
import { existingJob, printOutcome } from './job-command.js';
import { dismissFirings } from './job-dismiss.js';
import { pauseJob, resumeJob } from './job-pause.js';
import { runJob } from './job-run.js';

const OTHER_RUNS = ['firing', 'newKey', 'unfinished'];

export function registerJob(program: Command, toAction: ToAction): void {
  const job = program
    .command('job')
    .summary('check, pause, resume, run or remove a scheduled job')
    .description(
      'Operates the scheduled job of an election. These commands exit with 3 if the election has no job. A job ' +
        'exists once a host has recorded its schedule or a run.',
    );
  const command = (name: string, summary: string, description: string, ...examples: string[]) =>
    job
      .command(name)
      .summary(summary)
      .description(description)
      .argument('<election>', "the name of the job's election")
      .addHelpText('after', `\nExamples:\n${examples.map((rest) => `  $ tenure job ${name} ${rest}`).join('\n')}`);
  command(
    'status',
    "show a job's health, its unfinished firings and its last runs",
    'Shows the last runs, the next one, and each firing that has failed, was missed or fell into a pause. Exits with 5 ' +
      'if the job is `failed` (its last run or firing did not succeed, or it is behind with an unfinished firing), ' +
      '`overdue` (a firing is more than two minutes late, or a wrong clock blocks the job) or `paused`.',
    'nightly || echo "nightly needs attention"',
    'nightly --json | jq -r .job.health',
  ).action(toAction(status));
  command(
    'pause',
    'skip firings until the job is resumed',
    'Keeps all hosts from starting the job, also across deployments, and waits for a run in progress. Exits with 4 if ' +
      'that run has not ended in time, and the job then stays paused. Each request that is pending before the command ends waits for ' +
      'the resume. A later request starts at once, so for a migration, use `tenure pause`. Exits with 6 during such a pause.',
    'nightly',
    'nightly --timeout 1h',
  )
    .option(
      '--no-wait',
      'do not wait for a run in progress, or hold back a request; a job that pauses itself needs this',
    )
    .option('--timeout <duration>', 'how long to wait for a run in progress', '2m')
    .action(toAction(pauseJob));
  command(
    'resume',
    'end a pause',
    'Lets the job run from its next firing on. The firings during the pause are listed as unfinished. Exits ' +
      'with 5 if the job still cannot run, because it is suspended or was paused with `tenure pause`.',
    'nightly',
  ).action(toAction(resumeJob));
  command(
    'run',
    'run a job now, past firings, or all unfinished firings',
    'Requests one try, even of a paused job, and waits until a host starts it: a server within 10 s, a function ' +
      'or a crontab at its next invocation. Exits with 4 if none does in time, and the request then stays pending. ' +
      'Without --firing, the run gets a new idempotency key, so after a failed firing it needs --firing or --new-key. ' +
      'Exits with 6 during a `tenure pause`.\n\n' +
      'With --unfinished, it runs the listed firings one at a time, oldest first, each under its own key. It exits ' +
      'with 5 at the first one that fails, or if any stay listed, as those of an `unknown` range do. With ' +
      '--json, it prints an object for each run, and one at the end. A try that looks crashed may still be running ' +
      'for five minutes after its lease, so the command then exits with 6, and says when to ask again.\n\n' +
      'With --from and --until, it runs each firing of the schedule in that range in the same way, also those that ' +
      'have succeeded. A range has at most 1,000 firings. If it stops early, it prints the command that continues it. ' +
      'That command runs a pending firing again if a host has run it in the meantime.',
    'nightly --wait',
    'nightly --unfinished',
    'monthly --firing 2026-03-01T09:00:00Z',
    'nightly --from 2026-03-01T00:00:00Z --until 2026-03-08T00:00:00Z',
  )
    .option('--firing <time>', 'run this past firing again; give its time in ISO 8601 with a zone')
    .addOption(new Option('--new-key', 'start a new run although the last firing has failed').conflicts('firing'))
    .addOption(
      new Option('--unfinished', 'run each unfinished firing, and wait for its end').conflicts(['firing', 'newKey']),
    )
    .addOption(new Option('--from <time>', 'run the firings from this time on again').conflicts(OTHER_RUNS))
    .addOption(new Option('--until <time>', 'the last time of that range').conflicts(OTHER_RUNS))
    .option('-y, --yes', 'skip the confirmation of --unfinished or --from, or of a firing from before the schedule')
    .option('--wait', 'also wait until the run ends, and exit with 5 unless it succeeds')
    .option('--timeout <duration>', 'how long to wait for a host to start the run', '2m')
    .action(toAction(runJob));
  command(
    'dismiss',
    'forget unfinished firings without running them',
    'Takes firings off the list that `job status` shows. Exits with 6 while a try is running.',
    'nightly',
    'monthly --firing 2026-03-01T09:00:00Z',
  )
    .option('--firing <time>', 'dismiss only this firing')
    .option('-y, --yes', 'skip the confirmation; required without a terminal')
    .action(toAction(dismissFirings));
  command(
    'unblock',
    'free a job that a wrong clock has blocked',
    'Lets a job run from its next firing on, after a host whose clock was ahead has run a future firing. That firing ' +
      'is not repeated. Correct the clock first. It changes nothing if the job is not blocked.',
    'nightly',
  ).action(toAction(unblock));
  command(
    'abandon',
    'stop waiting for a container that nothing watches',
    'Records the try of a container job as failed, after a deployment has removed the function that watched its ECS task. ' +
      'It does not stop the task. Wait until that has stopped, or the next try runs beside it.',
    'nightly',
  )
    .option('-y, --yes', 'skip the confirmation; required without a terminal')
    .action(toAction(abandon));
  command(
    'remove',
    'remove a retired job',
    "Removes a job's schedule, history, unfinished firings, pause and requests, unless a try is running. Stop its " +
      'hosts first, because one that is left creates it again. A new job of that name continues with ' +
      'its fencing tokens and its checkpoint.',
    'nightly',
  )
    .option('-y, --yes', 'skip the confirmation; required without a terminal')
    .action(toAction(remove));
}

async function status(call: CommandCall<object>): Promise<number> {
  const { args, connection, options, print, json, style } = call;
  await using election = connection.election(args[0]!);
  const job = await existingJob(call, election);
  if (options.json) json({ election: election.name, job });
  else {
    const runs = factLines('runs', runTable(job.runs, style), style);
    const facts = jobFacts(job, election.name + tableFlags(options), style);
    for (const line of [style.bold(election.name), ...facts, ...runs]) print(line);
  }
  return job.health === 'ok' ? EXIT.done : EXIT.notDone;
}

async function unblock(call: CommandCall<object>): Promise<number> {
  await using election = call.connection.election(call.args[0]!);
  const { name } = election;
  const { blockedUntil } = await existingJob(call, election);
  const job = await election.unblockJob();
  const next = job.nextAt === undefined ? '' : ` Its next firing is ${formatTime(job.nextAt)}.`;
  const done =
    blockedUntil === undefined
      ? `${name} was not blocked in ${call.connection.title}.`
      : `Unblocked ${name}. To make up for a skipped firing, use \`tenure job run ${name} --firing TIME${tableFlags(call.options)}\`.`;
  printOutcome(call, { outcome: 'unblocked', job }, done + next);
  return EXIT.done;
}

async function abandon(call: CommandCall<{ readonly yes?: boolean }>): Promise<number> {
  await using election = call.connection.election(call.args[0]!);
  const { name } = election;
  const job = await existingJob(call, election);
  if (job.container === undefined) {
    printOutcome(call, { outcome: 'abandoned', job }, `${name} has no container in ${call.connection.title}.`);
    return EXIT.done;
  }
  const question = `Has the task ${plainText(job.container.task ?? `in ${job.container.cluster}`)} stopped?`;
  if (!call.options.yes && !(await confirmed('Abandoning a container', question))) {
    printOutcome(call, { outcome: 'kept', job }, 'Cancelled.');
    return EXIT.failed;
  }
  printOutcome(
    call,
    { outcome: 'abandoned', job: await election.abandonContainer() },
    `Abandoned the container of ${name}.`,
  );
  return EXIT.done;
}

async function remove(call: CommandCall<{ readonly yes?: boolean }>): Promise<number> {
  const { args, connection, options, print, json } = call;
  await using election = connection.election(args[0]!);
  const { name } = election;
  const { unfinished } = await existingJob(call, election);
  if (unfinished !== undefined) call.warn(`This forgets unfinished firings: ${unfinished.map(firingsText).join('; ')}`);
  const question = `Remove the job ${name} and its history? A host that is left creates it again, without any pause.`;
  const isConfirmed = options.yes || (await confirmed('Removing a job', question));
  if (isConfirmed) await election.removeJob();
  // A host that is left would repeat all of its work if the checkpoint went too.
  const checkpoint = isConfirmed ? await readCheckpointIfReadable(connection, name, call.note) : undefined;
  if (options.json) json({ election: name, outcome: isConfirmed ? 'removed' : 'kept', checkpoint });
  else {
    print(isConfirmed ? `Removed ${name}.` : 'Cancelled.');
    if (checkpoint !== undefined) {
      print(`Its checkpoint ${JSON.stringify(checkpoint)} is kept, and a new job of that name resumes from it.`);
      print(`To remove that too: ${removalWithCheckpoint(name, options)}`);
    }
  }
  return isConfirmed ? EXIT.done : EXIT.failed;
}
