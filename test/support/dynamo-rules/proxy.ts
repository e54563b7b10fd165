/**
 * An HTTP proxy that puts DynamoDB's rules before a local engine, which has none: permissions, throughput limits,
 * transaction conflicts, billing, latency and the shards of streams. To inject faults as well, put the fault proxy before it.
 *
 * It remembers the items that were written through it, so it misjudges the next write of one that was changed past it.
 * A batch is throttled as a whole, and a full index throttles only its queries.
 *
 * - billing: a write costs the larger of the old and the new item, and a refused one the item that it met. Index
 *   entries are billed, and transactions twice.
 * - partitions: each partition key takes 1,000 write and 3,000 read units a second.
 * - table: it takes 4,000 write and 12,000 read units a second, or the provisioned figures. No limit saves up more than
 *   one second's units.
 * - latency: a few milliseconds, with a tail of up to 200 ms. The figures in `latency.ts` are assumptions.
 * - permissions: the actions, resources and `dynamodb:LeadingKeys` of the given IAM statements.
 * - transaction conflicts: a write transaction occupies its items, even those that it only checks, for an assumed 10 ms
 *   and the engine's time. Meanwhile, other transactions on them are cancelled, plain writes are refused, and a copy
 *   with the same token is told that it is in progress.
 *
 * The last rule also applies to the tests' main engine, the nemesis, the election and cluster tours, the tutorials and
 * the AWS emulator. The package's installs and the benchmarks run without it.
 *
 * In the model, batches and PartiQL meet no conflict, only a write transaction causes one, and a conflict is not
 * billed.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { isRead, type Units } from '../capacity-units.js';
import { operationOf, readAll, send } from '../fault-proxy.js';
import { errorReply, type Reply } from '../faults.js';
import { sleep } from '../until.js';
import { type Access, accessesOf } from './accesses.js';
import { bill, type Request } from './billing.js';
import { Conflicts } from './conflicts.js';
import { decode, EngineLink, textOf } from './engine.js';
import { latencyMs } from './latency.js';
import { isAllowed, type PolicyStatement, tableArn } from './policy.js';
import { isStreamOperation, type StreamRules, Streams } from './streams.js';
import { Throughput } from './throughput.js';

export interface RulesOptions {
  /** The engine's URL. */
  readonly target: string;
  /** The address to listen on. Default: 127.0.0.1. */
  readonly host?: string;
  /** The seed of the latencies. The caller prints it. */
  readonly seed: number;
  /** The caller's permissions. Default: everything is allowed. */
  readonly policy?: readonly PolicyStatement[];
  /** The units a second of a provisioned table. Default: the limits of a new table that is billed on demand. */
  readonly provisioned?: Partial<Units>;
  /** How streams are cut into shards and pages. Default: as the engine does. */
  readonly streams?: StreamRules;
  /** The clock of the throughput limits. Default: `performance.now()`. */
  readonly nowMs?: () => number;
  /** Called for each request, before its client gets the response. */
  readonly onRequest?: (request: RuledRequest) => void;
  /** Delays a request from this address, or replaces its reply. Unlike the fault proxy, it can tell clients apart. */
  readonly intercept?: ((from: string | undefined) => Promise<Reply | undefined> | undefined) | undefined;
}

export interface RuledRequest extends Readonly<Units> {
  readonly op: string;
  readonly accesses: readonly Access[];
  /** The client's IP address. */
  readonly from: string | undefined;
  /** `failed` is a conflict or any error of the engine, such as a condition that does not hold. */
  readonly outcome: 'done' | 'failed' | 'throttled' | 'denied';
}

export interface RulesProxy {
  /** The endpoint that clients use instead of the engine's. */
  readonly endpoint: string;
  /** The units of all requests so far, those of indexes included. */
  readonly billed: Readonly<Units>;
  stop(): Promise<void>;
}

type Ruling = Pick<RuledRequest, 'outcome'> & Partial<Units> & { readonly reply: Reply };

const ON_ITEMS = /Item|Query|Scan|Execute/;

export async function startRulesProxy(options: RulesOptions): Promise<RulesProxy> {
  const { host = '127.0.0.1', policy, provisioned, nowMs = () => performance.now(), onRequest } = options;
  const engine = new EngineLink(new URL(options.target));
  const throughput = new Throughput(nowMs, provisioned);
  const conflicts = new Conflicts(engine);
  const streams = options.streams && new Streams(engine, options.streams);
  const random = new SeededRandom(options.seed);
  const billed: Units = { writes: 0, reads: 0 };

  async function rule(request: Omit<Request, 'accesses'>, wanted: readonly Access[]): Promise<Ruling> {
    const { op, headers, body } = request;
    const kind = isRead(op) ? 'reads' : 'writes';
    const accesses: Request['accesses'][number][] = [];
    for (const access of wanted) {
      const { action, tableName, indexName, item, attributes } = access;
      const schema = ON_ITEMS.test(op) ? await engine.schema(headers, tableName) : undefined;
      const keys = indexName === undefined ? schema : schema?.indexes.get(indexName);
      const partition = textOf(keys ? item[keys.partitionKey] : Object.values(item)[0]);
      const table = indexName === undefined ? tableName : `${tableName}/index/${indexName}`;
      const leadingKeys = partition === undefined ? [] : [partition];
      const attempt = { action, resource: tableArn(table), leadingKeys, attributes };
      if (policy !== undefined && !isAllowed(policy, attempt)) {
        const message = `User is not authorized to perform: ${action} on resource: ${attempt.resource}`;
        return { outcome: 'denied', reply: errorReply(400, 'AccessDeniedException', message) };
      }
      if (schema !== undefined) accesses.push({ ...access, schema, draw: { kind, table, partition } });
    }
    if (accesses.length < wanted.length) {
      const reply = await engine.send(headers, op, body);
      if (/^(Create|Update|Delete)Table$/.test(op)) engine.forget(wanted[0]!.tableName);
      return { outcome: outcomeOf(reply), reply };
    }
    if (!accesses.every(({ draw }) => throughput.admits(draw))) {
      const type = provisioned ? 'ProvisionedThroughputExceededException' : 'ThrottlingException';
      const message = 'Throughput exceeds the current capacity of your table or index.';
      return { outcome: 'throttled', reply: errorReply(400, type, message) };
    }
    let total = 0;
    const reply = await conflicts.answer(headers, op, body, async () => {
      const { reply, charges } = await bill(engine, { ...request, accesses });
      for (const [draw, units] of charges) throughput.charge(draw, units);
      total = charges.reduce((sum, [, units]) => sum + units, 0);
      return reply;
    });
    billed[kind] += total;
    return { outcome: outcomeOf(reply), reply, [kind]: total };
  }

  async function answer(incoming: IncomingMessage): Promise<Reply> {
    const { headers, socket } = incoming;
    const from = socket.remoteAddress;
    const body = await readAll(incoming);
    const replaced = await options.intercept?.(from);
    if (replaced !== undefined) return replaced;
    const [op, input] = [operationOf(incoming), decode(body)];
    if (streams !== undefined && isStreamOperation(op)) return streams.answer(headers, op, input);
    // The engine's own time counts towards the latency.
    const due = sleep(latencyMs(random, !isRead(op)));
    const accesses = accessesOf(op, input);
    const { reply, ...ruling } = await rule({ op, headers, body, input }, accesses);
    onRequest?.({ op, accesses, from, writes: 0, reads: 0, ...ruling });
    await due;
    return reply;
  }

  // Node's timeouts would close connections unexpectedly.
  const server = createServer({ keepAliveTimeout: 0, requestTimeout: 0, headersTimeout: 0 }, (incoming, outgoing) => {
    void answer(incoming)
      // The test must see the proxy's own failure, so this is an error that the SDK does not retry.
      .catch((error) => errorReply(400, 'ValidationException', `the proxy with DynamoDB's rules failed: ${error}`))
      .then((reply) => send(outgoing, reply));
  });
  await once(server.listen(0, host), 'listening');
  return {
    endpoint: `http://${host}:${(server.address() as AddressInfo).port}`,
    billed,
    async stop() {
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeAllConnections();
      engine.close();
      await closed;
    },
  };
}

const outcomeOf = ({ status }: Reply) => (status === 200 ? 'done' : 'failed');
