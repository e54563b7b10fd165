/** A job that is held because its function's reply was lost, as the build's own invoker records it. */
import { join } from 'node:path';
import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { runProgram } from '../builds.js';
import { writeSnapshot } from '../snapshots.js';
import type { Deployment } from './deployment.js';

export interface Tick {
  readonly handlerFile: string;
  /** The invoker's wall-clock time, since a hold lasts only minutes. Default: now. */
  readonly at?: number;
  readonly losesReply?: boolean;
}

/** Runs the invoker once. Returns the events that the job's function received. */
export async function tickFunction({ build, tables }: Deployment, tick: Tick): Promise<{ term: number }[]> {
  const output = await runProgram('tick-function.ts', build, { ...tick, tableName: tables.leases });
  return JSON.parse(output.split('\n').at(-1)!);
}

/** A job's status shows its hold only until that ends, so a check of the status must move the stored end. */
export async function setEndOfHold({ client, tables }: Deployment, heldUntil: number): Promise<void> {
  const command = new UpdateItemCommand({
    TableName: tables.leases,
    Key: { pk: { S: 'election#job-function' }, sk: { S: 'run' } },
    ConditionExpression: 'attribute_exists(heldUntil)',
    UpdateExpression: 'SET heldUntil = :end',
    ExpressionAttributeValues: { ':end': { N: `${heldUntil}` } },
  });
  await client.send(command);
}

export async function recordFunctionJob(deployment: Deployment, release: string): Promise<void> {
  const handlerFile = join(deployment.build.root, 'dist/lambda/function-job.js');
  const job = deployment.election('job-function');
  await tickFunction(deployment, { handlerFile });
  await job.requestRun();
  const [event] = await tickFunction(deployment, { handlerFile, losesReply: true });
  await job.requestRun(); // this one waits for the hold
  const { runs, heldUntil } = (await job.jobStatus())!;
  if (heldUntil === undefined) throw new Error(`The job is not held: ${JSON.stringify(runs)}`);
  writeSnapshot(release, 'function-job', { event, runs, heldUntil });
}
