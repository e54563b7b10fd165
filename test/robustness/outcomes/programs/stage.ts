/**
 * What the programs share: a table, a clock that ignores the stalls of a busy machine, and the loop that runs them. Like the
 * programs, it imports `tenure` by its name, and so gets the build that is installed in its project.
 */
import { randomUUID } from 'node:crypto';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, PutCommand } from '@aws-sdk/lib-dynamodb';
import { createTable, type Fence } from 'tenure';
import { startStallFreeClock } from '../../../support/stall-free-clock.js';
import { sleep } from '../../../support/until.js';
import { type Outcome, report } from './report.js';

/** `name` is unused so far, and serves as the name of the program's election, lock or cluster. */
export type Program = (name: string) => Promise<Outcome>;

export const LEASE_MS = 3_000;
const PROGRAM_LIMIT_MS = 300_000;

const clock = startStallFreeClock([process.env.AWS_ENDPOINT_URL_DYNAMODB!]);
export const client = new DynamoDBClient({});
export const documents = DynamoDBDocumentClient.from(client);
export const tableName = process.env.TENURE_TABLE!;

/** Stands for a long synchronous computation. */
export const blockPastLease = (): void => clock.block(1.5 * LEASE_MS);

export const aborted = (signal: AbortSignal): Promise<unknown> =>
  new Promise((resolve) => (signal.aborted ? resolve(undefined) : signal.addEventListener('abort', resolve)));

/** The code of one of Tenure's errors, or the message of the program's own. */
export const nameOf = (error: unknown): string => (error as { code?: string }).code ?? (error as Error).message;

/** Makes a stamped write to the item `pk`. */
export async function fencedWrite(fence: Pick<Fence, 'stamp'>, pk: string): Promise<'accepted' | 'refused'> {
  try {
    await documents.send(new PutCommand(fence.stamp({ TableName: tableName, Item: { pk, sk: 'effect' } })));
    return 'accepted';
  } catch (error) {
    if ((error as Error).name !== 'ConditionalCheckFailedException') throw error;
    return 'refused';
  }
}

/** Runs the programs one after the other, because some block the event loop, and reports each to the parent process. */
export async function runAll(programs: Record<string, Program>): Promise<never> {
  await createTable({ client, tableName, stream: false });
  for (const [title, program] of Object.entries(programs)) {
    const limit = sleep(PROGRAM_LIMIT_MS).then(() => Promise.reject(new Error('The program has not ended.')));
    await report(title, () => Promise.race([program(`p-${randomUUID().slice(0, 8)}`), limit]));
  }
  process.exit(0);
}
