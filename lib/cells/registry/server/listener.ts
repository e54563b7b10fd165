/**
 * The HTTP ports of a registry gateway: connections, bodies, their limits, and the draining at shutdown.
 *
 * A Go client gives up its lock on an error, but not on an early answer or a closed connection. So a gateway that shuts
 * down answers its waiting queries with 200 and `Connection: close`. A gateway that loses its lease closes all
 * connections, because it may not know the outcome of their writes.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { getRequestListener } from '@hono/node-server';
import { sleep } from '../../../base/clock.js';
import { Admission } from '../../gateway/admission.js';
import { Backlog, type Holder } from '../../gateway/backlog.js';
import { listenPlain, listenTls, type PortListener, type TlsOptions } from '../../gateway/listeners.js';
import type { Host, ServerLoad } from '../../gateway/protocol.js';
import { type Runnable, Scheduler } from '../../gateway/scheduler.js';
import { type Call, MAX_BODY_BYTES } from './call.js';

export type Handler = (request: Request, call: Call) => Response | Promise<Response>;

/** How long a connection may take for its first request, and a request for its body. */
const REQUEST_MS = 30_000;
/** HTTP/1.1 has no limit of its own on pipelined requests. */
const MAX_PIPELINED = 16;
/** At shutdown, requests in flight have this long. */
const DRAIN_MS = 2_000;
const DRAIN_CHECK_MS = 50;
/** A request with no more than this, such as a heartbeat or a lookup, overtakes those that register or load data. */
const LIGHT_BYTES = 256;
const NO_BODY = Buffer.alloc(0);

interface Connection extends Holder {
  readonly caller: string;
  readonly cancelTimeout: () => void;
  readonly received: Received;
  requests: number;
}

/** The complete requests of a connection that wait for the scheduler, so that a burst of them cannot hold up a heartbeat. */
class Received implements Runnable {
  readonly queue: { readonly bytes: number; handle(): void }[] = [];

  get isReady(): boolean {
    return this.queue.length > 0;
  }

  get isLight(): boolean {
    return this.isReady && this.queue[0]!.bytes <= LIGHT_BYTES;
  }

  step(): void {
    this.queue.shift()!.handle();
  }
}

export class Listener {
  readonly #ports: PortListener[] = [];
  readonly #connections = new Map<Socket, Connection>();
  readonly #traffic = { outstanding: 0, responses: 0, totalMs: 0 };
  readonly #admission: Admission;
  readonly #backlog: Backlog;
  readonly #scheduler: Scheduler;
  #isClosing = false;

  constructor(
    private readonly host: Host,
    maxConnections: number,
  ) {
    this.#admission = new Admission(host, this.#connections, maxConnections);
    this.#scheduler = new Scheduler(host.clock, host.report);
    // Large responses are normal here, so only a client that makes no progress is closed.
    this.#backlog = new Backlog(host.clock, host.warn, { freeBytes: 64 << 10, ownBytes: Number.POSITIVE_INFINITY });
  }

  async listen(handle: Handler, port: number, tls?: TlsOptions): Promise<string> {
    const calls = new WeakMap<object, Call>();
    const respond = getRequestListener(async (request, { incoming, outgoing }) => {
      const response = await handle(request, calls.get(incoming)!);
      if (this.#isClosing) outgoing.setHeader('Connection', 'close');
      return response;
    });
    // Idle connections stay open: closing one races with the client's next request.
    const http = createServer({ keepAliveTimeout: 0 }, (request, response) =>
      this.#onRequest(request, response, (call) => {
        calls.set(request, call);
        return respond(request, response);
      }),
    );
    const accept = (socket: Socket) => this.#accept(socket) && http.emit('connection', socket);
    const { address } = this.host;
    const listener = await (tls ? listenTls(address, tls, REQUEST_MS, accept) : listenPlain(address, port, accept));
    this.#ports.push(listener);
    return listener.address;
  }

  /** Stops accepting connections, and waits for the requests in flight. Their responses close their connections. */
  async drain(): Promise<void> {
    this.#isClosing = true;
    for (const port of this.#ports.splice(0)) port.close();
    for (let waitedMs = 0; waitedMs < DRAIN_MS && this.#connections.size > 0; waitedMs += DRAIN_CHECK_MS) {
      await sleep(this.host.clock, DRAIN_CHECK_MS);
      if (this.#traffic.outstanding === 0) break;
    }
    this.hangUp();
  }

  hangUp(): void {
    for (const socket of this.#connections.keys()) socket.destroy();
  }

  load(): ServerLoad {
    return { clients: this.#connections.size, ...this.#traffic };
  }

  #accept(socket: Socket): boolean {
    const destroy = () => socket.destroy();
    socket.on('error', destroy).setMaxListeners(0); // each pipelined request adds one
    const caller = socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '');
    if (!this.#admission.admit(socket, caller)) return false;
    if (caller === undefined || this.#isClosing) return !destroy();
    const cancelTimeout = this.#admission.supervise(socket, REQUEST_MS, () => {
      this.#connections.delete(socket);
      this.#backlog.update(connection, 0);
    });
    const connection: Connection = {
      caller,
      address: caller,
      cancelTimeout,
      received: new Received(),
      requests: 0,
      destroy,
      wake() {},
    };
    this.#connections.set(socket, connection);
    return true;
  }

  #onRequest(request: IncomingMessage, response: ServerResponse, respond: (call: Call) => Promise<void>): void {
    const { socket } = request;
    const connection = this.#connections.get(socket);
    if (connection === undefined || connection.requests >= MAX_PIPELINED) return void socket.destroy();
    const { clock, report } = this.host;
    const startMs = clock.now().mono;
    let onAbort: (() => void) | undefined;
    let waitsSinceMs: number | undefined;
    let isOver = false;
    connection.cancelTimeout();
    connection.requests += 1;
    this.#traffic.outstanding += 1;
    const end = () => {
      if (isOver) return;
      isOver = true;
      connection.requests -= 1;
      this.#traffic.outstanding -= 1;
      this.#backlog.update(connection, 0);
      if (!response.writableFinished) return onAbort?.();
      this.#traffic.responses += 1;
      // The time for which a blocking query waits is not latency.
      this.#traffic.totalMs += (waitsSinceMs ?? clock.now().mono) - startMs;
    };
    response.once('close', end);
    // A pipelined response has no socket yet, and so does not hear that it has closed.
    if (connection.requests > 1) {
      socket.once('close', end);
      response.once('close', () => socket.off('close', end));
    }
    this.#readBody(request, connection, (body) => {
      const call: Call = {
        caller: connection.caller,
        url: request.url ?? '/',
        body,
        flow: connection,
        hangUp: connection.destroy,
        onAbort(listener) {
          waitsSinceMs ??= clock.now().mono;
          onAbort = listener;
          if (isOver) listener();
        },
      };
      const handle = () =>
        void respond(call).then(() => isOver || this.#backlog.update(connection, response.writableLength), report);
      connection.received.queue.push({ bytes: body?.length ?? 0, handle });
      this.#scheduler.wake(connection.received);
    });
  }

  /** A body that is too large is read to its end and dropped, so that the client gets the refusal. */
  #readBody(request: IncomingMessage, connection: Connection, done: (body: Buffer | undefined) => void): void {
    const { 'content-length': length = '0', 'transfer-encoding': encoding } = request.headers;
    if (length === '0' && encoding === undefined) return void done(NO_BODY);
    request.once(
      'close',
      this.host.clock.after(REQUEST_MS, () => request.complete || connection.destroy()),
    );
    let chunks: Buffer[] | undefined = [];
    let bytes = 0;
    request.on('data', (chunk: Buffer) => {
      if (chunks === undefined) return;
      bytes += chunk.length;
      chunks.push(chunk);
      this.#backlog.update(connection, bytes);
      if (bytes <= MAX_BODY_BYTES) return;
      chunks = undefined;
      done(undefined);
    });
    request.once('end', () => chunks && done(Buffer.concat(chunks)));
  }
}
