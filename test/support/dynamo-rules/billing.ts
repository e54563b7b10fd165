/** Passes a request to the engine, and finds out what DynamoDB would have billed for it. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Item } from '../../../lib/dynamo/item.js';
import { type Change, changeUnits, indexUnits, isRead, readUnits } from '../capacity-units.js';
import type { Reply } from '../faults.js';
import type { Access } from './accesses.js';
import { decode, type EngineLink, type Schema, textOf } from './engine.js';
import type { Draw } from './throughput.js';

export interface Request {
  readonly op: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  readonly input: { readonly Item?: Item; readonly ReturnValues?: string; readonly ConsistentRead?: boolean };
  readonly accesses: readonly (Access & { readonly schema: Schema; readonly draw: Draw })[];
}

export interface Billed {
  readonly reply: Reply;
  readonly charges: readonly (readonly [Draw, number])[];
}

/** Errors that DynamoDB bills. It rejects an invalid request before it reads any item. */
const REFUSED = /ConditionalCheckFailed|TransactionCanceled|DuplicateItem/;

export const bill = (engine: EngineLink, request: Request): Promise<Billed> =>
  isRead(request.op) ? read(engine, request) : engine.inTurn(request.accesses, () => write(engine, request));

/** It bills what the response holds, which is too little for a read with a filter or a projection. */
async function read(engine: EngineLink, { op, headers, body, input, accesses }: Request): Promise<Billed> {
  const reply = await engine.send(headers, op, body);
  if (reply.status !== 200) return { reply, charges: [] };
  const units = readUnits(`${op}Command`, input, decode(reply.body));
  return { reply, charges: accesses.map(({ draw }) => [draw, units / accesses.length]) };
}

async function write(engine: EngineLink, request: Request): Promise<Billed> {
  const before = await Promise.all(request.accesses.map((access) => engine.remembered(request.headers, access)));
  const { reply, after = before } = await apply(engine, request);
  if (reply.status !== 200 && !REFUSED.test(decode(reply.body).__type)) return { reply, charges: [] };
  const charges = request.accesses.flatMap((access, n): Billed['charges'] => {
    engine.remember(access, after[n]);
    const change: Change = [before[n], after[n]];
    const ofIndexes = [...access.schema.indexes].map(([name, keys]): [Draw, number] => {
      const partition = textOf(after[n]?.[keys.partitionKey] ?? before[n]?.[keys.partitionKey]);
      return [{ kind: 'writes', table: `${access.tableName}/index/${name}`, partition }, indexUnits(change, keys)];
    });
    return [[access.draw, changeUnits(change, request.op.startsWith('Transact'))], ...ofIndexes];
  });
  return { reply, charges };
}

/** Returns the items as the write left them, unless it failed. The commonest writes need no further request for that. */
async function apply(
  engine: EngineLink,
  { op, headers, body, input, accesses }: Request,
): Promise<{ reply: Reply; after?: (Item | undefined)[] }> {
  const { ReturnValues = 'NONE' } = input;
  const asksForItem = op === 'UpdateItem' && ReturnValues === 'NONE';
  const sent = asksForItem ? { ...JSON.parse(body.toString()), ReturnValues: 'ALL_NEW' } : body;
  const reply = await engine.send(headers, op, sent);
  if (reply.status !== 200) return { reply };
  if (op === 'PutItem' || op === 'DeleteItem') return { reply, after: [input.Item] };
  if (op === 'UpdateItem' && (asksForItem || ReturnValues === 'ALL_NEW')) {
    const { Attributes, ...rest } = decode(reply.body);
    const headers = { 'content-type': reply.headers['content-type'] };
    const bare = { status: 200, headers, body: Buffer.from(JSON.stringify(rest)) };
    return { reply: asksForItem ? bare : reply, after: [Attributes] };
  }
  return { reply, after: await Promise.all(accesses.map((access) => engine.read(headers, access))) };
}
