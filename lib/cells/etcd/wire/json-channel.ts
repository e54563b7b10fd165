/** A call of the JSON gateway, on HTTP/1.1 or HTTP/2. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Readable, Writable } from 'node:stream';
import type { Page, Work } from './calls.js';
import type { Encoded } from './codec.js';
import { Code, type Status } from './errors.js';
import { JsonReader } from './json-codec.js';
import { measureJson } from './json-text.js';
import type { MessageLimits } from './limits.js';
import { JSON_ROUTES, type Method } from './methods.js';
import type { Channel } from './server-call.js';

/** An HTTP request and its response, in either version of the protocol. */
export interface Exchange {
  readonly verb: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly input: Readable;
  readonly output: Writable;
  /** @returns false if the client has gone */
  writeHead(status: number, headers: Record<string, string | number>): boolean;
}

const HTTP_STATUS: Record<Code, number> = {
  [Code.Ok]: 200,
  [Code.Canceled]: 499,
  [Code.Unknown]: 500,
  [Code.InvalidArgument]: 400,
  [Code.DeadlineExceeded]: 504,
  [Code.NotFound]: 404,
  [Code.PermissionDenied]: 403,
  [Code.ResourceExhausted]: 429,
  [Code.FailedPrecondition]: 400,
  [Code.OutOfRange]: 400,
  [Code.Unimplemented]: 501,
  [Code.Internal]: 500,
  [Code.Unavailable]: 503,
  [Code.Unauthenticated]: 401,
};
const JSON_TYPE = 'application/json';

/** The method that a request asks for, or why it is refused. Undefined for a path outside the API. */
export function routeJson(verb: string, path: string): Method | Status | undefined {
  const current = path.replace(/^\/v3beta\//, '/v3/');
  if (!current.startsWith('/v3/')) return undefined;
  const route = JSON_ROUTES.get(current);
  if (route === undefined) return { code: Code.NotFound, message: 'Not Found' };
  return verb === 'POST' ? route : { code: Code.Unimplemented, message: 'Method Not Allowed' };
}

export function sendPage(exchange: Exchange, { status, contentType, body }: Page): void {
  exchange.input.resume();
  if (!exchange.writeHead(status, { 'content-type': contentType, 'content-length': Buffer.byteLength(body) })) return;
  if (exchange.verb === 'HEAD') exchange.output.end();
  else exchange.output.end(body);
}

export function refuseJson(exchange: Exchange, { code, message }: Status): void {
  sendPage(exchange, { status: HTTP_STATUS[code], contentType: JSON_TYPE, body: JSON.stringify({ code, message }) });
}

export class JsonChannel implements Channel {
  readonly reader: JsonReader;
  readonly body: Readable;
  readonly requiresLeader: boolean;
  readonly token: string | undefined;
  readonly timeout: string | undefined;
  readonly needsWholeMessages: boolean;
  readonly #exchange: Exchange;
  readonly #method: Method;
  /** The size of a unary response. */
  #length: number | undefined;
  #hasHead = false;

  constructor(exchange: Exchange, method: Method, limits: MessageLimits) {
    this.reader = new JsonReader(limits);
    this.body = exchange.input;
    this.requiresLeader = exchange.headers['grpc-metadata-hasleader'] === 'true';
    const { headers } = exchange;
    this.token =
      headers['grpc-metadata-token']?.toString() ??
      headers.authorization ??
      headers['grpc-metadata-authorization']?.toString();
    this.timeout = exchange.headers['grpc-timeout'] as string | undefined;
    // Some clients parse each HTTP chunk of a stream as one message.
    this.needsWholeMessages = method.kind !== 'unary';
    this.#exchange = exchange;
    this.#method = method;
  }

  *encode(response: object): Work<Encoded> {
    const schema = this.#method.response;
    if (this.#method.kind !== 'unary') return yield* measureJson(schema, response, '{"result":', '}\n');
    const encoded = yield* measureJson(schema, response);
    this.#length = encoded.bytes;
    return encoded;
  }

  write(bytes: Buffer, done: () => void): void {
    if (!this.#writeHead(200)) return;
    const { output } = this.#exchange;
    // Each message needs its own chunk, because some clients parse each chunk by itself.
    // Without the cork, Node would join the writes of one tick.
    output.cork();
    output.write(bytes, done);
    output.uncork();
  }

  end(status: Status | undefined): void {
    if (status !== undefined && this.#method.kind === 'unary') return void refuseJson(this.#exchange, status);
    if (!this.#writeHead(HTTP_STATUS[status?.code ?? Code.Ok])) return;
    const error = status && { code: status.code, message: status.message };
    this.#exchange.output.end(error && `${JSON.stringify({ error })}\n`);
  }

  destroy(): void {
    this.#exchange.output.destroy();
  }

  onClose(listener: () => void): void {
    this.#exchange.output.on('aborted', listener).on('close', listener);
  }

  #writeHead(status: number): boolean {
    const length = this.#length === undefined ? undefined : { 'content-length': this.#length };
    this.#hasHead ||= this.#exchange.writeHead(status, { 'content-type': JSON_TYPE, ...length });
    return this.#hasHead;
  }
}
