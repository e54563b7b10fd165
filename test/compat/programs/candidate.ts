/** A candidate of the build. It reports to its parent and takes its commands by IPC. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, PutCommand, TransactWriteCommand } from '@aws-sdk/lib-dynamodb';
import type * as Core from 'tenure';
import { load, programInput } from '../builds.js';

export type CandidateCommand = 'challenge' | 'close' | 'write';

export interface Report {
  readonly state?: string;
  readonly error?: string;
  /** It led this term at this time of the machine's monotonic clock. */
  readonly leading?: { readonly term: number; readonly atMs: number };
  /** The outcomes of a checked and of a stamped write with the fence of its latest term. */
  readonly written?: string[];
}

const { build, input: options } = programInput<Core.ElectionOptions>();
const { Election }: typeof Core = await load(build, 'tenure');
const election = new Election(options);
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));
const report = (message: Report) => process.send!(message);
const now = () => Number(process.hrtime.bigint()) / 1e6;
let fence: Core.Fence;

async function write(): Promise<void> {
  const item = (sk: string) => ({ TableName: options.tableName, Item: { pk: 'work', sk, by: options.id } });
  const outcomes = await Promise.allSettled([
    documents.send(new TransactWriteCommand({ TransactItems: [fence.check(), { Put: item('checked') }] })),
    documents.send(new PutCommand(fence.stamp(item('stamped')))),
  ]);
  const describe = (one: PromiseSettledResult<unknown>) =>
    one.status === 'fulfilled' ? 'accepted' : fence.refused(one.reason) ? 'refused' : String(one.reason);
  report({ written: outcomes.map(describe) });
}

const COMMANDS = {
  write,
  challenge: () => election.challenge(),
  close: () => election.close().then(() => process.exit()),
};
process.on('message', (command: CandidateCommand) => void COMMANDS[command]());
process.on('disconnect', () => process.exit());
election.on('state', ({ state }) => report({ state }));
election.on('error', ({ code, message }) => code !== 'RequestFailed' && report({ error: `${code}: ${message}` }));

await election.run(async (leadership) => {
  fence = leadership.fence;
  // The clock is read before the check, so a pause between the two cannot extend the term.
  for (let atMs = now(); !leadership.signal.aborted; atMs = now()) {
    report({ leading: { term: leadership.term, atMs } });
    await sleep(20);
  }
});
