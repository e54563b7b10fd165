/**
 * A loopback endpoint that passes the tests' requests on to a real account. The tests stay isolated from AWS and never
 * see its credentials. Every table name gets a prefix here, so they cannot reach another table.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import {
  DeleteTableCommand,
  DescribeTableCommand,
  type DynamoDBClient,
  ListTablesCommand,
} from '@aws-sdk/client-dynamodb';
import { operationOf, readAll, send } from '../../support/fault-proxy.js';
import { errorReply, type Reply } from '../../support/faults.js';
import { sleep } from '../../support/until.js';

/** Operations that name tables only where {@link withPrefix} looks. */
const OPERATIONS =
  /^((Get|Put|Update|Delete|BatchGet|BatchWrite)Item|Query|Scan|Transact(Get|Write)Items|(Batch)?ExecuteStatement|(Create|Describe|Update|Delete)Table|(Describe|Update)TimeToLive)$/;
const POLL_MS = 1_000;
const MAX_TABLE_WAIT_MS = 300_000;
/** Local engines update an index at once, and the tests rely on that. DynamoDB usually takes a fraction of this. */
const INDEX_LAG_MS = 1_000;

export interface AccountProxy {
  readonly endpoint: string;
  /** The number of requests that it has passed on. */
  readonly requests: number;
  /** Stops, and deletes every table that was created through it. */
  cleanUp(): Promise<{ deleted: string[]; left: string[] }>;
}

export async function startAccountProxy(client: DynamoDBClient, prefix: string): Promise<AccountProxy> {
  const tables = new Set<string>();
  const pending = new Set<Promise<unknown>>();
  let requests = 0;
  let writtenAt = 0;

  async function answer(incoming: IncomingMessage): Promise<Reply> {
    const [op, body] = [operationOf(incoming), await readAll(incoming)];
    if (!OPERATIONS.test(op)) return errorReply(400, 'UnknownOperationException', `${op} is not passed on`);
    const input = withPrefix(JSON.parse(body.toString()), prefix);
    if (op === 'CreateTable') tables.add(input.TableName!);
    if (input.IndexName !== undefined) await sleep(Math.max(0, writtenAt + INDEX_LAG_MS - performance.now()));
    requests += 1;
    const reply = await sendRaw(client, op, JSON.stringify(input));
    if (/Put|Update|Delete|Write|Execute/.test(op)) writtenAt = performance.now();
    // Local engines create a table at once.
    if (op === 'CreateTable' && reply.status === 200) await untilSettled(client, input.TableName!);
    return { ...reply, body: Buffer.from(reply.body.toString().replaceAll(prefix, '')) };
  }

  const server = createServer({ keepAliveTimeout: 0 }, (incoming, outgoing) => {
    const answering = answer(incoming)
      .catch((error: Error) => errorReply(400, 'ValidationException', `the account was not reached: ${error.message}`))
      .then((reply) => send(outgoing, reply))
      .finally(() => pending.delete(answering));
    pending.add(answering);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    get requests() {
      return requests;
    },
    async cleanUp() {
      server.close();
      server.closeAllConnections();
      await Promise.all(pending);
      const [deleted, left]: [string[], string[]] = [[], []];
      for (const TableName of tables) {
        try {
          await untilSettled(client, TableName);
          await client.send(new DeleteTableCommand({ TableName }));
          deleted.push(TableName);
        } catch (error) {
          if ((error as Error).name !== 'ResourceNotFoundException') left.push(TableName);
        }
      }
      return { deleted, left };
    },
  };
}

/** Renames the tables of a request. In an ARN, the name follows `:table/`. */
function withPrefix(request: object, prefix: string): { TableName?: string; IndexName?: string } {
  const renamed = Object.entries(request).map(([name, value]) => {
    if (name === 'TableName') return [name, value.replace(/^(arn:[^/]*:table\/)?/, `$&${prefix}`)];
    if (name === 'RequestItems')
      return [name, Object.fromEntries(Object.entries(value).map(([table, batch]) => [prefix + table, batch]))];
    if (name === 'TransactItems' || name === 'Statements')
      return [name, value.map((part: object) => withPrefix(part, prefix))];
    if (['ConditionCheck', 'Get', 'Put', 'Update', 'Delete'].includes(name)) return [name, withPrefix(value, prefix)];
    if (name !== 'Statement') return [name, value];
    if (!value.startsWith('INSERT INTO "')) throw new Error(`Expected an INSERT, but got: ${value}`);
    return [name, value.replace('"', `"${prefix}`)];
  });
  return Object.fromEntries(renamed);
}

/** Has the SDK address and sign a request that it has not built, and returns the response unparsed. */
async function sendRaw(client: DynamoDBClient, op: string, body: string): Promise<Reply> {
  const command = new ListTablesCommand({});
  let reply: Reply | undefined;
  command.middlewareStack.add(
    (next) => (args) => {
      const request = args.request as { body: unknown; headers: Record<string, string> };
      const target = Object.keys(request.headers).find((name) => /^x-amz-target$/i.test(name))!;
      request.headers[target] = `DynamoDB_20120810.${op}`;
      request.body = body;
      return next(args);
    },
    { step: 'build', priority: 'high' },
  );
  command.middlewareStack.add(
    (next) => async (args) => {
      const response = (await next(args)).response as { statusCode: number; body: IncomingMessage };
      const headers = { 'content-type': 'application/x-amz-json-1.0' };
      reply = { status: response.statusCode, headers, body: await readAll(response.body) };
      throw new Error('The response is not for the SDK.');
    },
    { step: 'deserialize', priority: 'low' },
  );
  return client.send(command).then(
    () => reply!,
    (error) => reply ?? Promise.reject(error),
  );
}

/** Waits until a table is neither being created nor changed. */
async function untilSettled(client: DynamoDBClient, TableName: string): Promise<void> {
  for (let waitedMs = 0; waitedMs < MAX_TABLE_WAIT_MS; waitedMs += POLL_MS) {
    const { Table } = await client.send(new DescribeTableCommand({ TableName })).catch((error: Error) => {
      // A description is eventually consistent, so a new table may be missing from the first ones.
      if (error.name !== 'ResourceNotFoundException' || waitedMs > 2 * POLL_MS) throw error;
      return { Table: { TableStatus: 'CREATING' } };
    });
    if (!/CREATING|UPDATING/.test(Table?.TableStatus ?? '')) return;
    await sleep(POLL_MS);
  }
}
