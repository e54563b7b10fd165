/** Checks a container job that is started by its family, repeats its launch, and is stopped at its timeout. */
import { type DynamoDBClient, GetItemCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import type { JobRun, JobStatus } from '../../../../lib/index.js';
import type { JobContainer } from '../../../../lib/jobs/run-record.js';
import { partitionKey } from '../../../../lib/lease/key.js';
import type { EcsTask } from '../../../../lib/serverless/jobs/container/ecs-client.js';
import type { Provoked } from './alarms.js';
import { attempt, type Checking, settle } from './checking.js';
import { failuresOf, firstEnded, type Job, requestRun } from './job-runs.js';

export const FAMILY_CHECKS = {
  starts: 'a job starts a task by its family',
  repeats: 'a launch that is repeated with its client token starts no second task',
  stops: 'a task that outlasts its timeout is recorded as timed out, and is stopped',
};

/** Each step takes up to two ticks, or the time in which a task stops. */
const STEP_LIMIT_MS = 5 * 60_000;

interface Table {
  readonly client: DynamoDBClient;
  readonly tableName: string;
}

/** @returns the run's failure, if any */
export async function checkFamilyJob(checking: Checking, job: Job, table: Table): Promise<Provoked[]> {
  const { report, call, isEmulated } = checking;
  const { starts, repeats, stops } = FAMILY_CHECKS;
  let run: JobRun | undefined;
  let container: JobStatus['container'];
  const advance = async (isFar: () => boolean) => {
    const read = async () => {
      const status = await job.jobStatus();
      run = firstEnded(status);
      if (run === undefined) container = status?.container;
      return status;
    };
    return settle(read, () => run !== undefined || isFar(), STEP_LIMIT_MS);
  };
  const hasTask = () => container?.task !== undefined;

  await attempt(report, starts, async () => {
    await requestRun(job);
    const status = await advance(hasTask);
    report.check(starts, hasTask(), run ?? status);
  });
  if (!hasTask()) {
    for (const what of [repeats, stops]) report.unchecked(what, 'no task has started');
    return failuresOf(job, run);
  }
  await attempt(report, repeats, async () => {
    const first = await forgetTask(table, job.name);
    const again = (await advance(hasTask))?.container?.task;
    if (isEmulated && again && again !== first) report.unchecked(repeats, 'the emulator ignores client tokens');
    else report.check(repeats, again === first, { first, again, run });
  });
  await attempt(report, stops, async () => {
    await advance(() => false);
    const input = { cluster: container?.cluster, tasks: [container?.task] };
    const describe = async () => (await call<{ tasks: EcsTask[] }>('ecs', 'DescribeTasks', input)).tasks[0];
    const task = hasTask() ? await settle(describe, (one) => one?.lastStatus === 'STOPPED', STEP_LIMIT_MS) : undefined;
    report.equal(stops, [run?.outcome, task?.lastStatus, task?.stopCode], ['timeout', 'STOPPED', 'UserInitiated']);
  });
  return failuresOf(job, run);
}

/**
 * Leaves the job's record as a lost response to `RunTask` would, so that its next tick sends that request again.
 * @returns the task that the record had
 */
async function forgetTask({ client, tableName }: Table, job: string): Promise<string | undefined> {
  const item = { TableName: tableName, Key: { pk: { S: partitionKey(job) }, sk: { S: 'run' } } };
  const stored = (await client.send(new GetItemCommand({ ...item, ConsistentRead: true }))).Item?.container?.S;
  if (stored === undefined) throw new Error('The task ended before its launch could be repeated.');
  const { task, launchedAt, ...rest }: JobContainer = JSON.parse(stored);
  const unanswered: JobContainer = { ...rest, sentAt: launchedAt };
  await client.send(
    new UpdateItemCommand({
      ...item,
      UpdateExpression: 'SET #container = :unanswered',
      ConditionExpression: '#container = :stored',
      ExpressionAttributeNames: { '#container': 'container' },
      ExpressionAttributeValues: { ':stored': { S: stored }, ':unanswered': { S: JSON.stringify(unanswered) } },
    }),
  );
  return task;
}
