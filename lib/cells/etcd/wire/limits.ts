/** The limits of the transports. docs/cells/guarantees.md lists those that users meet. */
import { DEFAULT_LIMITS, maxTotalOperations, type RequestLimits } from '../machine/request-limits.js';
import { Code, type Status } from './errors.js';

export interface MessageLimits {
  readonly bytes: number;
  readonly jsonBytes: number;
  /** The fields of one request at all levels. Decoding 2 MiB of empty operations would block the gateway for a second. */
  readonly fields: number;
}

export function messageLimits(limits: RequestLimits = DEFAULT_LIMITS): MessageLimits {
  // As in etcd: 512 KiB more than a request, so that one just above the limit gets etcd's own error.
  const bytes = limits.maxRequestBytes + (512 << 10);
  return { bytes, jsonBytes: 2 * bytes, fields: 10 * maxTotalOperations(limits) };
}

/** etcd allows 128 nested transactions. Each is two messages, or three levels of JSON. */
export const MAX_DEPTH = 400;

/** For each gateway. One more is closed at once. */
export const MAX_CONNECTIONS = 20_000;
/** A gRPC client waits with further ones. */
export const MAX_CALLS_PER_CONNECTION = 16_384;
/** The bytes that one connection may hold in incomplete requests, and again in unread responses. */
export const CONNECTION_BYTES = 32 << 20;
/**
 * HTTP/2's window of a call. Node buffers this much for a paused call without it being counted, so a call is paused only
 * once it holds as much itself.
 */
export const STREAM_WINDOW_BYTES = 256 << 10;
/** A connection must have completed its TLS handshake, and then begun to speak HTTP, within this time each. */
export const HANDSHAKE_MS = 30_000;

/** Thrown by the readers of requests. It ends the call with its status. */
export class BadRequest extends Error {
  override readonly name = 'BadRequest';

  constructor(readonly status: Status) {
    super(status.message);
  }
}

export const tooLarge = (bytes: number, max: number): BadRequest =>
  new BadRequest({
    code: Code.ResourceExhausted,
    message: `grpc: received message larger than max (${bytes} vs. ${max})`,
  });
