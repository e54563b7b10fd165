/**
 * A lock for schedulers that run on every host, such as node-schedule, croner or cron. All hosts try at the same time,
 * and one runs the job.
 */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, UpdateCommand } from '@aws-sdk/lib-dynamodb';
import { Election, type Leadership } from 'tenure';

const tableName = process.env.TENURE_TABLE ?? 'tenure';
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));

/**
 * Runs `work` once for each time `at`, on the first host that tries. It never overlaps the previous run, even if that
 * is late or its host has died.
 *
 * @param name the job's name: 1 to 64 letters, digits, `.`, `_` or `-`
 * @param at the scheduled time, which is the same on all hosts
 * @param work must stop when `leadership.signal` aborts; `leadership.fence` protects its writes
 * @returns whether it ran on this host
 */
export async function onOneHost(
  name: string,
  at: Date,
  work: (leadership: Leadership) => Promise<unknown>,
): Promise<boolean> {
  if (!(await isFirst(name, at))) return false;
  await using election = new Election({ name, tableName });
  await using leadership = await election.campaign();
  await work(leadership);
  return true;
}

/** One conditional write decides. The recorded time only increases, so a late host is rejected. */
async function isFirst(name: string, at: Date): Promise<boolean> {
  const mark = new UpdateCommand({
    TableName: tableName,
    Key: { pk: `schedule#${name}`, sk: 'last' },
    UpdateExpression: 'SET lastRun = :at',
    ConditionExpression: 'attribute_not_exists(lastRun) OR lastRun < :at',
    ExpressionAttributeValues: { ':at': at.toISOString() },
  });
  try {
    await documents.send(mark);
    return true;
  } catch (error) {
    if (error instanceof Error && error.name === 'ConditionalCheckFailedException') return false;
    throw error;
  }
}
