/**
 * A seat service, set up as server.ts is. `POST /seats/12?owner=ada` takes a seat, with one fenced write for each
 * request. WORK_TABLE names a table whose keys are the strings `pk` and `sk`.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { DynamoDBClient, TransactionCanceledException } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { Election, type Fence } from 'tenure';
import { forwardToLeader, ownAddress } from 'tenure/forward';

const { PORT = '8080', WORK_TABLE = 'seats' } = process.env;
const maxUnfinished = Number(process.env.MAX_UNFINISHED ?? 500);
// All writes wait behind a hung request, so the client needs a timeout.
const requestHandler = { requestTimeout: 2_000, throwOnRequestTimeout: true };
const documents = DynamoDBDocument.from(new DynamoDBClient({ requestHandler }));

// #region group-commit
async function takeSeat(fence: Fence, seat: string, owner: string): Promise<void> {
  const Put = {
    TableName: WORK_TABLE,
    Item: { pk: `seat#${seat}`, sk: 'owner', takenBy: owner },
    ConditionExpression: 'attribute_not_exists(pk) OR takenBy = :owner', // so a client may repeat its request
    ExpressionAttributeValues: { ':owner': owner },
  };
  await fence.write(documents, [{ Put }], { groupCommit: { keys: ['pk', 'sk'] } });
}
// #endregion

// #region limit
let unfinished = 0;

async function statusOf(fence: Fence, seat: string, owner: string): Promise<number> {
  if (unfinished >= maxUnfinished) return 503; // nothing was sent, so the client may try again
  unfinished += 1;
  try {
    await takeSeat(fence, seat, owner);
    return 200;
  } catch (error) {
    if (fence.refused(error)) return 503; // a later leader has started
    const [own] = error instanceof TransactionCanceledException ? (error.CancellationReasons ?? []) : [];
    if (own?.Code === 'ConditionalCheckFailed') return 409; // somebody else has the seat
    console.error(error);
    return 500; // the write may have committed
  } finally {
    unfinished -= 1;
  }
}
// #endregion

async function app(req: IncomingMessage, res: ServerResponse): Promise<void> {
  if (req.method !== 'POST') return void res.end('ok\n');
  const [, seat, owner] = /^\/seats\/(\w{1,64})\?owner=(\w{1,64})$/.exec(req.url ?? '') ?? [];
  if (!seat || !owner) return void res.writeHead(400).end('Expected POST /seats/SEAT?owner=NAME\n');
  const status = await statusOf(leader.of(req).fence, seat, owner);
  res.writeHead(status, status === 503 ? { 'retry-after': '1' } : {}).end();
}

const election = Election.fromEnvironment({ value: { address: ownAddress(PORT) } });
const leader = forwardToLeader(election);
const server = createServer(leader.wrap(app)).listen(PORT);
process.once('SIGTERM', () => election.close().then(() => server.close()));
await election.run((leadership) => leader.serve(leadership));
