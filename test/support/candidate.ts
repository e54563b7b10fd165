/**
 * A candidate process that uses only the public API. While it leads, it writes a fenced journal and reports the
 * intervals of its leadership on the host's monotonic clock, which all processes share.
 *
 * It reports to its parent over IPC. On SIGTERM it closes the election and exits.
 */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, PutCommand, TransactWriteCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb';
import { Election, type ElectionOptions, type Leadership, leaseClientConfig } from '../../lib/index.js';

/** The program's only argument, as JSON. */
export interface CandidateTask extends Pick<ElectionOptions, 'name' | 'tableName' | 'id' | 'leaseMs' | 'renewMs'> {
  readonly stepDownMs: number;
  readonly requestTimeoutMs: number;
}

/** `at`, `from` and `to` are the host's monotonic time in milliseconds. */
export type Report =
  | { readonly what: 'watching' }
  | { readonly what: 'elected'; readonly term: number; readonly at: number }
  | { readonly what: 'lost'; readonly term: number; readonly reason: string; readonly at: number }
  /** `assertHeld()` passed at both instants, and on every call in between. */
  | { readonly what: 'held'; readonly term: number; readonly from: number; readonly to: number }
  /** A fenced write: of the journal by `check()`, or of the account by `stamp()`. */
  | { readonly what: 'wrote'; readonly by: 'check' | 'stamp'; readonly term: number; readonly refused: boolean }
  | { readonly what: 'error'; readonly code: string; readonly message: string };

const CHECK_EVERY_MS = 5;
const WRITE_EVERY_MS = 100;

const task: CandidateTask = JSON.parse(process.argv[2] ?? '{}');
const report = (message: Report) => process.connected && process.send?.(message);
const now = () => Number(process.hrtime.bigint()) / 1e6;

const client = new DynamoDBClient(leaseClientConfig(task.requestTimeoutMs));
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));
const election = new Election({ ...task, client });

election.on('elected', ({ term }) => report({ what: 'elected', term, at: now() }));
election.on('lost', ({ term, reason }) => report({ what: 'lost', term, reason, at: now() }));
election.on('office', () => report({ what: 'watching' }));
election.on('error', ({ code, message }) => report({ what: 'error', code, message }));

/** The latest leadership. Its writes are retried after it is lost, to check that they are rejected. */
let last: Leadership | undefined;
election.on('lost', () => {
  if (last !== undefined) void journal(last);
});

/**
 * Reports the intervals in which `assertHeld()` passes. The time is read before each check: leadership never resumes
 * after it ends, so it also held at that earlier time, and a pause cannot lengthen an interval.
 */
function reportHeld(leadership: Leadership): void {
  const { term } = leadership;
  let from = 0;
  let to = 0;
  const timer = setInterval(() => {
    try {
      const at = now();
      leadership.assertHeld();
      if (from === 0) from = at;
      to = at;
    } catch {
      clearInterval(timer);
      if (from > 0) report({ what: 'held', term, from, to });
      return;
    }
    if (to - from < 50) return;
    report({ what: 'held', term, from, to });
    from = to;
  }, CHECK_EVERY_MS);
}

const refusedBy = (error: unknown): boolean =>
  error instanceof Error &&
  (error.name === 'ConditionalCheckFailedException' ||
    (error.name === 'TransactionCanceledException' && error.message.includes('ConditionalCheckFailed')));

/** One write with `fence.check()`, and one with `fence.stamp()`. */
async function journal({ term, fence }: Leadership): Promise<void> {
  const { tableName: TableName, name } = task;
  const entry = { pk: `journal#${name}`, sk: `${process.hrtime.bigint()}`.padStart(20, '0'), term };
  const writes = {
    check: () =>
      documents.send(new TransactWriteCommand({ TransactItems: [fence.check(), { Put: { TableName, Item: entry } }] })),
    stamp: () =>
      documents.send(
        new UpdateCommand(
          fence.stamp({
            TableName,
            Key: { pk: `account#${name}`, sk: 'balance' },
            UpdateExpression: 'SET #terms = list_append(if_not_exists(#terms, :none), :mine)',
            ExpressionAttributeNames: { '#terms': 'terms' },
            ExpressionAttributeValues: { ':none': [], ':mine': [term] },
          }),
        ),
      ),
  };
  for (const by of ['check', 'stamp'] as const) {
    try {
      await writes[by]();
      report({ what: 'wrote', by, term, refused: false });
    } catch (error) {
      if (refusedBy(error)) report({ what: 'wrote', by, term, refused: true });
      else report({ what: 'error', code: 'write', message: String(error) });
    }
  }
}

async function work(leadership: Leadership): Promise<void> {
  last = leadership;
  reportHeld(leadership);
  while (!leadership.signal.aborted) {
    await journal(leadership);
    await new Promise((resolve) => setTimeout(resolve, WRITE_EVERY_MS));
  }
}

process.once('SIGTERM', () => {
  void election.close().then(() => {
    client.destroy();
    documents.destroy();
    process.disconnect?.();
  });
});
process.once('disconnect', () => process.exit());

// Create the item that leaders stamp before anyone leads.
await documents
  .send(
    new PutCommand({
      TableName: task.tableName,
      Item: { pk: `account#${task.name}`, sk: 'balance', terms: [] },
      ConditionExpression: 'attribute_not_exists(pk)',
    }),
  )
  .catch(() => {});
await election.run(work);
