/**
 * DynamoDB without a socket: the SDK's own client, whose request handler passes each request to a table in memory, directly or
 * through a fault proxy. All delays use the global timers, so it runs on the virtual clock.
 */
import { type DynamoDBClient, type DynamoDBClientConfig, DynamoDBServiceException } from '@aws-sdk/client-dynamodb';
import type { Item } from '../../lib/dynamo/item.js';
import { engineClient } from '../../lib/local/engine/client.js';
import { type FaultProxy, faultInjector, type Wire } from './fault-proxy.js';
import { errorReply, type Reply } from './faults.js';
import { MemoryTable } from './memory-table/memory-table.js';
import { type TestTable, tableAt } from './table.js';
import { sleep } from './until.js';

/** How long a request takes to the table, and its reply back. */
const LATENCY_MS = 2;

type Body = Record<string, unknown>;
type Server = (op: string, body: Body, wire: Wire) => void;

interface Request {
  readonly hostname: string;
  readonly headers: Record<string, string>;
  readonly body: string | Uint8Array;
}

export class VirtualEngine {
  readonly #tables = new Map<unknown, { readonly items: MemoryTable; readonly description: Body }>();
  /** By host name. These names only select a server here: nothing resolves them. */
  readonly #servers = new Map<string, Server>();
  readonly #endpoint = this.#listen((_op, _body, wire) => void wire.forward().then(wire.answer));

  freshTable(): Promise<TestTable> {
    return tableAt(this.#endpoint, (endpoint, overrides) => this.#clientAt(endpoint, overrides));
  }

  async startProxy(): Promise<FaultProxy> {
    const stopping = new AbortController();
    const open = new Set<Wire>();
    const resetAll = () => {
      for (const wire of open) wire.reset();
      open.clear();
    };
    const { controls, serve } = faultInjector({ resetAll, wait: sleep }, stopping.signal);
    const endpoint = this.#listen((op, body, wire) => {
      if (stopping.signal.aborted) return wire.reset();
      open.add(wire);
      serve(op, body, wire);
    });
    const stop = async () => {
      stopping.abort();
      resetAll();
    };
    return { endpoint, ...controls, stop };
  }

  #listen(server: Server): string {
    const hostname = `server-${this.#servers.size}.invalid`;
    this.#servers.set(hostname, server);
    return `http://${hostname}`;
  }

  #clientAt(endpoint: string, overrides?: DynamoDBClientConfig): DynamoDBClient {
    const requestHandler = {
      metadata: { handlerProtocol: 'http/1.1' },
      handle: (request: Request, options?: { abortSignal?: AbortSignal }) => this.#send(request, options?.abortSignal),
    };
    return engineClient(endpoint, { ...overrides, requestHandler } as DynamoDBClientConfig);
  }

  /** Fails with the errors of the SDK's own handler. A request that was aborted in flight still reaches the table. */
  #send({ hostname, headers, body }: Request, signal?: AbortSignal): Promise<{ response: object }> {
    return new Promise((resolve, reject) => {
      const abort = () => reject(Object.assign(new Error('Request aborted'), { name: 'AbortError' }));
      if (signal?.aborted) return abort();
      signal?.addEventListener('abort', abort, { once: true });
      const op = headers['x-amz-target']!.split('.')[1]!;
      const text = typeof body === 'string' ? body : new TextDecoder().decode(body);
      this.#servers.get(hostname)!(op, JSON.parse(text), {
        forward: async () => {
          await sleep(LATENCY_MS);
          const reply = this.#reply(op, JSON.parse(text, withBytes));
          await sleep(LATENCY_MS);
          return reply;
        },
        answer: ({ status, ...reply }) => resolve({ response: { statusCode: status, ...reply } }),
        reset: () => reject(Object.assign(new Error('read ECONNRESET'), { name: 'TimeoutError', code: 'ECONNRESET' })),
      });
    });
  }

  #reply(op: string, input: Body): Reply {
    if (op === 'CreateTable') this.#tables.set(input.TableName, { items: new MemoryTable(), description: input });
    const table = this.#tables.get(tableOf(input));
    if (table === undefined) return errorReply(400, 'ResourceNotFoundException', 'Requested resource not found');
    if (op.endsWith('TimeToLive')) return json(200, {});
    if (op.endsWith('Table')) return json(200, { Table: { ...table.description, TableStatus: 'ACTIVE' } });
    try {
      return json(200, table.items.serve({ constructor: { name: `${op}Command` }, input }));
    } catch (error) {
      if (!(error instanceof DynamoDBServiceException)) throw error;
      const { name, message, Item } = error as Error & { Item?: Item };
      return json(400, { __type: `com.amazonaws.dynamodb.v20120810#${name}`, message, Item });
    }
  }
}

/** The table of a request. A batch must name only one. */
function tableOf({ TableName, RequestItems = {}, Statements = [] }: Body): unknown {
  const [insert] = Statements as { Statement: string }[];
  return TableName ?? Object.keys(RequestItems as Body)[0] ?? insert?.Statement.split('"')[1];
}

/** Binary attributes travel as base64. */
const withBytes = (key: string, value: unknown) =>
  key === 'B' && typeof value === 'string' ? new Uint8Array(Buffer.from(value, 'base64')) : value;
const withBase64 = (_key: string, value: unknown) =>
  value instanceof Uint8Array ? Buffer.from(value).toString('base64') : value;

const json = (status: number, body: object): Reply => ({
  status,
  headers: { 'content-type': 'application/x-amz-json-1.0' },
  body: Buffer.from(JSON.stringify(body, withBase64)),
});
