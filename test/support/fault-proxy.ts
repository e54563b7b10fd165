/**
 * An HTTP proxy that injects faults between an SDK client and an engine. It reads each request in full, then forwards,
 * holds, drops, duplicates or rejects it according to the test's rules.
 *
 * Requests and headers are forwarded unchanged. {@link FaultProxy.log} records the fault of each. A fault that meets no
 * request fails the test (`required-faults.ts`).
 */
import { setMaxListeners } from 'node:events';
import { Agent, createServer, type IncomingMessage, request, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { applyFault, type Exchange, errorReply, type Fault, type Partition, type Reply } from './faults.js';
import { required, requireFault } from './required-faults.js';

export interface SeenRequest {
  /** The sequence number, from 1. */
  readonly n: number;
  /** The operation, such as `UpdateItem`; or the method and path if it is not a DynamoDB request. */
  readonly op: string;
  readonly body: Record<string, unknown>;
}

interface LoggedRequest extends SeenRequest {
  readonly fault: Fault | Partition | undefined;
  /** The arrival time, by `performance.now()`. */
  readonly at: number;
  /** Resolves with the status of each of the engine's responses, once the proxy has finished with the request. */
  readonly landed: Promise<readonly number[]>;
  /** A failure that was not injected, such as an unreachable engine. */
  error?: unknown;
}

interface OneOff {
  /**
   * Resolves when the fault has taken effect the requested number of times. A lost reply counts once its write is
   * applied.
   */
  readonly happened: Promise<void>;
  /** Resolves when, in addition, all delayed and duplicated requests have reached the engine. */
  readonly landed: Promise<void>;
  /** Cancels the remaining injections. */
  cancel(): void;
}

type Rule = (request: SeenRequest) => Fault | undefined;

export interface FaultProxy {
  /** The endpoint that clients use instead of the engine's. */
  readonly endpoint: string;
  /** Request counts by operation. */
  readonly requests: Readonly<Record<string, number>>;
  readonly log: readonly LoggedRequest[];
  /**
   * Adds a rule for all later requests; the oldest rule that returns a fault wins. Returns a function that removes it.
   */
  on(rule: Rule): () => void;
  /** Injects a fault into the next `times` (default 1) matching requests. Takes precedence over rules. */
  next(matches: (request: SeenRequest) => boolean, fault: Fault, options?: { times?: number }): OneOff;
  /** While on, all connections and new requests are reset, regardless of rules. Held requests are still delivered. */
  partition(on: boolean): void;
  /** Closes all connections and timers. Held requests are never delivered. */
  stop(): Promise<void>;
}

interface Injection {
  readonly fault: Fault | Partition | undefined;
  readonly injected?: () => void;
  readonly entered?: (entry: LoggedRequest) => void;
}

/** The connection of one request. */
export type Wire = Pick<Exchange, 'forward' | 'answer' | 'reset'>;

/** A proxy's rules and log, independent of the transport: sockets, or calls on the virtual clock. */
export function faultInjector({ resetAll, wait }: Pick<Exchange, 'resetAll' | 'wait'>, stopping: AbortSignal) {
  const rules: Rule[] = [];
  const oneOffs: ((request: SeenRequest) => Injection | undefined)[] = [];
  const requests: Record<string, number> = {};
  const log: LoggedRequest[] = [];
  /** The requests that have been neither answered nor reset. */
  const waiting = new Set<SeenRequest>();
  /** Set during a partition. */
  let onPartitioned: (() => void) | undefined;

  const resetWaiting = (): void => {
    waiting.clear();
    resetAll();
  };

  const choose = (seen: SeenRequest): Injection => {
    if (onPartitioned !== undefined) return { fault: { kind: 'partition' }, injected: onPartitioned };
    for (const match of oneOffs) {
      const injection = match(seen);
      if (injection) return injection;
    }
    for (const rule of rules) {
      const fault = rule(seen);
      if (fault) return { fault };
    }
    return { fault: undefined };
  };

  /** Handles one request with the fault that the rules select. Rethrows a rule's error. */
  const serve = (op: string, body: SeenRequest['body'], wire: Wire): void => {
    const seen: SeenRequest = { n: log.length + 1, op, body };
    requests[op] = (requests[op] ?? 0) + 1;
    const { fault, injected = () => {}, entered } = choose(seen);
    const statuses: number[] = [];
    const forward = async () => {
      stopping.throwIfAborted();
      const reply = await wire.forward();
      statuses.push(reply.status);
      return reply;
    };
    const answer = (reply: Reply): void => {
      waiting.delete(seen);
      wire.answer(reply);
    };
    const reset = (): void => {
      waiting.delete(seen);
      wire.reset();
    };
    waiting.add(seen);
    const handled = applyFault({ forward, answer, reset, resetAll: resetWaiting, wait, injected }, fault).catch(
      (error) => {
        if (!stopping.aborted) entry.error = error;
        reset();
      },
    );
    const entry: LoggedRequest = { ...seen, fault, at: performance.now(), landed: handled.then(() => statuses) };
    log.push(entry);
    entered?.(entry);
  };

  const controls: Omit<FaultProxy, 'endpoint' | 'stop'> = {
    requests,
    log,
    on: (rule) => addTo(rules, required(rule)),
    next: (matches, fault, { times = 1 } = {}) => {
      let left = times;
      let remaining = times;
      const entries: LoggedRequest[] = [];
      const { promise: happened, resolve } = Promise.withResolvers<void>();
      const isHit = required(matches);
      const cancel = addTo(oneOffs, (seen) => {
        if (!isHit(seen)) return undefined;
        if (--left === 0) cancel();
        const injected = () => {
          if (--remaining === 0) resolve();
        };
        return { fault, injected, entered: (entry) => entries.push(entry) };
      });
      const landed = happened.then(async () => void (await Promise.all(entries.map((entry) => entry.landed))));
      return { happened, landed, cancel };
    },
    partition: (on) => {
      onPartitioned = on ? (onPartitioned ?? requireFault('a partition')) : undefined;
      if (waiting.size > 0) onPartitioned?.();
      if (on) resetWaiting();
    },
  };
  return { controls, serve };
}

/** Starts a proxy on a free port of 127.0.0.1 in front of the engine at `target`. */
export async function startProxy(options: { target: string }): Promise<FaultProxy> {
  const target = new URL(options.target);
  const sockets = new Set<Socket>();
  const agent = new Agent({ keepAlive: true });
  const stopping = new AbortController();
  setMaxListeners(0, stopping.signal); // one listener per delayed request
  const resetAll = () => {
    for (const socket of sockets) socket.resetAndDestroy();
  };
  const wait = (delayMs: number) => sleep(delayMs, undefined, { signal: stopping.signal });
  const injector = faultInjector({ resetAll, wait }, stopping.signal);

  const serve = async (incoming: IncomingMessage, outgoing: ServerResponse) => {
    const raw = await readAll(incoming);
    injector.serve(operationOf(incoming), parse(raw), {
      forward: () => forward(target, agent, incoming, raw),
      answer: (reply) => send(outgoing, reply),
      reset: () => incoming.socket.resetAndDestroy(),
    });
  };

  const server = createServer((incoming, outgoing) => {
    serve(incoming, outgoing).catch((error) => {
      // Either the client disconnected mid-request, or a rule threw. The test must see a rule's error, so respond with
      // one that the SDK does not retry.
      if (!incoming.complete) return incoming.socket.resetAndDestroy();
      send(outgoing, errorReply(400, 'ValidationException', `a rule of the fault proxy threw: ${error}`));
    });
  });
  // Disable Node's timeouts, which would close connections unexpectedly.
  Object.assign(server, { keepAliveTimeout: 0, requestTimeout: 0, headersTimeout: 0 });
  server.on('connection', (socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  const port = await listen(server);

  return {
    endpoint: `http://127.0.0.1:${port}`,
    ...injector.controls,
    stop: async () => {
      stopping.abort();
      for (const socket of sockets) socket.destroy();
      agent.destroy();
      if (server.listening) await new Promise((resolve) => server.close(resolve));
    },
  };
}

export function forward(
  target: URL,
  agent: Agent,
  incoming: Pick<IncomingMessage, 'method' | 'url' | 'headers'>,
  body: Buffer,
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const { protocol, hostname, port } = target;
    const { method, url: path, headers } = incoming;
    request({ agent, protocol, hostname, port, method, path, headers }, (response) => {
      readAll(response).then((body) => {
        // Drop hop-by-hop headers; the body is sent in one piece.
        const { connection, 'keep-alive': _, 'transfer-encoding': __, ...kept } = response.headers;
        resolve({ status: response.statusCode ?? 0, headers: { ...kept, 'content-length': `${body.length}` }, body });
      }, reject);
    })
      .on('error', reject)
      .end(body);
  });
}

export function send(outgoing: ServerResponse, { status, headers, body }: Reply): void {
  outgoing.writeHead(status, headers).end(body);
}

export async function readAll(stream: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk);
  return Buffer.concat(chunks);
}

export function operationOf({ headers, method, url }: IncomingMessage): string {
  const target = headers['x-amz-target'];
  return typeof target === 'string' ? target.slice(target.indexOf('.') + 1) : `${method} ${url}`;
}

function parse(body: Buffer): Record<string, unknown> {
  try {
    return JSON.parse(body.toString('utf8'));
  } catch {
    return {};
  }
}

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject).listen(0, '127.0.0.1', resolve);
  });
  return (server.address() as AddressInfo).port;
}

function addTo<T>(list: T[], item: T): () => void {
  list.push(item);
  return () => {
    const at = list.indexOf(item);
    if (at >= 0) list.splice(at, 1);
  };
}
