/**
 * An endpoint with a defect, to put between the proxy with DynamoDB's rules and the engine. It also gives a table the
 * settings that local engines lack.
 */
import { once } from 'node:events';
import { Agent, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { forward, operationOf, readAll, send } from '../fault-proxy.js';
import { errorReply, type Reply } from '../faults.js';
import { isOptional, requireFault } from '../required-faults.js';

// biome-ignore lint/suspicious/noExplicitAny: any request or response of DynamoDB
type Json = any;

/** Answers a request. `pass` sends it on, or another input instead. */
export type Defect = (op: string, input: Json, pass: (input?: Json) => Promise<Reply>) => Promise<Reply>;

/** A defect has happened once it has changed a request or a reply. */
function requiredDefect(defect: Defect): Defect {
  if (isOptional(defect)) return defect;
  const onFault = requireFault(`${defect}`);
  return async (op, input, pass) => {
    let passed: Reply | undefined;
    const reply = await defect(op, input, async (sent = input) => {
      if (!isDeepStrictEqual(sent, input)) onFault();
      passed = await pass(sent);
      return passed;
    });
    if (reply !== passed) onFault();
    return reply;
  };
}

export async function startDefectiveEndpoint(target: string, given: readonly Defect[]) {
  const defects = given.map(requiredDefect);
  const agent = new Agent({ keepAlive: true });
  const server = createServer({ keepAliveTimeout: 0 }, async (incoming, outgoing) => {
    const op = operationOf(incoming);
    const answer = (input: Json, [defect, ...others]: readonly Defect[]): Promise<Reply> => {
      if (defect !== undefined) return defect(op, input, (changed = input) => answer(changed, others));
      const body = Buffer.from(JSON.stringify(input));
      const headers = { ...incoming.headers, 'content-length': `${body.length}` };
      return forward(new URL(target), agent, { method: 'POST', url: '/', headers }, body);
    };
    const reply = answer(JSON.parse((await readAll(incoming)).toString()), defects);
    send(outgoing, await reply.catch((error) => errorReply(400, 'ValidationException', `the defect failed: ${error}`)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    stop() {
      server.close();
      server.closeAllConnections();
      agent.destroy();
    },
  };
}

function replyOf(output: Json): Reply {
  const body = Buffer.from(JSON.stringify(output));
  return { status: 200, headers: { 'content-type': 'application/x-amz-json-1.0' }, body };
}

export const answers =
  (operation: string, output: Json): Defect =>
  async (op, _, pass) =>
    op === operation ? replyOf(output) : pass();

export const refuses =
  (operation: string | RegExp, type: string, message?: string, status = 400): Defect =>
  async (op, _, pass) =>
    op.match(operation) ? errorReply(status, type, message) : pass();

/** Changes the description of every table. */
export const describedAs =
  (change: (table: Json) => Json): Defect =>
  async (op, _, pass) => {
    const reply = await pass();
    if (op !== 'DescribeTable' || reply.status !== 200) return reply;
    const { Table } = JSON.parse(reply.body.toString());
    return replyOf({ Table: { ...Table, ...change(Table) } });
  };

export const GLOBAL_TABLE = {
  GlobalTableVersion: '2019.11.21',
  Replicas: [{ RegionName: 'eu-central-1', ReplicaStatus: 'ACTIVE' }],
};

/** Every condition holds. It keeps its placeholders, because engines reject unused ones. */
export const losesConditions: Defect = (_, input, pass) =>
  pass(
    JSON.parse(JSON.stringify(input), (name, value) =>
      name === 'ConditionExpression' ? `${value} OR attribute_not_exists(neverSet)` : value,
    ),
  );

/** Updates go to the table and to another one in turn, as to two replicas that have not caught up. */
export function evaluatesOnEitherReplica(otherTable: string): Defect {
  let updates = 0;
  return (op, input, pass) => pass(op === 'UpdateItem' && updates++ % 2 ? { ...input, TableName: otherTable } : input);
}

export const omitsOldItems: Defect = (_, { ReturnValuesOnConditionCheckFailure, ...input }, pass) => pass(input);

/** Every fifth read of an item returns what the read before it did, as a cache may. */
export function servesStaleReads(): Defect {
  const reads = new Map<string, Reply[]>();
  return async (op, input, pass) => {
    if (op !== 'GetItem') return pass();
    const key = JSON.stringify(input.Key);
    const earlier = reads.get(key) ?? [];
    const reply = earlier.length % 5 === 4 ? earlier.at(-1)! : await pass();
    reads.set(key, [...earlier, reply]);
    return reply;
  };
}

export const hasClockAhead =
  (ms: number): Defect =>
  async (_op, _input, pass) => {
    const reply = await pass();
    return { ...reply, headers: { ...reply.headers, date: new Date(Date.now() + ms).toUTCString() } };
  };
