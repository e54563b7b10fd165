/**
 * The only place that sends a command to DynamoDB. A request has one deadline, which covers credentials, the name
 * lookup, the connection and the whole response. The SDK's own timeouts end at the response headers.
 */
import {
  BatchGetItemCommand,
  type DynamoDBClient,
  GetItemCommand,
  QueryCommand,
  ScanCommand,
} from '@aws-sdk/client-dynamodb';
import type { CallOptions } from '../base/call-options.js';
import { type Clock, realClock } from '../base/clock.js';
import { isTenureError, TenureError } from '../base/errors.js';
import { hedge } from '../base/hedge.js';
import { firstOf, onceSet } from '../base/latch.js';
import type { Limiter } from '../base/limiter.js';
import { CredentialHistory } from './credential-history.js';
import { isConditionFailure, wasEvaluated } from './failure.js';
import { incompleteReplyError } from './incomplete-reply.js';
import { requestHook } from './request-hook.js';

/** The deadline of a request, unless its caller or its client sets another. */
export const DEFAULT_TIMEOUT_MS = 5_000;

/** The part of a DynamoDB client that the stores use. */
export type Sender = Pick<DynamoDBClient, 'send'> & { readonly sendPolicy?: SendPolicy };

/** A client of any AWS service. */
export interface AnyClient {
  send(command: never, options: never): unknown;
  readonly sendPolicy?: SendPolicy;
}

/** Is told the start and the outcome of each request. */
export type CredentialObserver = Pick<CredentialHistory, 'onAccepted' | 'onFailed'> & { onSending?(): void };

/** How the requests of one client are sent. */
export interface SendPolicy {
  /** The deadline of a request whose caller sets none. */
  readonly timeoutMs?: number | undefined;
  /** When a slow read or idempotent write is sent again, unless its caller sets the deadline. Default: never. */
  readonly hedgeAfterMs?: number | undefined;
  readonly clock?: Clock | undefined;
  /** Requests wait here before their deadline starts. */
  readonly limiter?: Limiter | undefined;
  /** Passes the history of a client's credentials on to its views. */
  readonly credentials?: CredentialObserver | undefined;
  /** Whether requests are only signed, and so get no reply. */
  readonly signsOnly?: boolean | undefined;
}

/** The history of the credentials with which a client, or a view of one, signs. */
export const credentialsOf = (client: AnyClient): CredentialObserver =>
  client.sendPolicy?.credentials ?? new CredentialHistory(client);

/** A view of `client` whose requests follow `policy`, and otherwise the client's own policy. */
export function withPolicy(client: AnyClient, policy: SendPolicy): Sender {
  const send = (command: never, options: never) => client.send(command, options);
  return { send, sendPolicy: { ...client.sendPolicy, credentials: credentialsOf(client), ...policy } } as Sender;
}

/** A view of `client` that passes each try through `around`, within the deadline of its request. */
export function intercepted(client: AnyClient, around: (send: () => Promise<unknown>) => Promise<unknown>): Sender {
  const send = (command: never, options: never) => around(async () => client.send(command, options));
  return { send, sendPolicy: { ...client.sendPolicy, credentials: credentialsOf(client) } } as Sender;
}

/** An SDK command, of any service, that resolves with `Output`. */
export interface Command<Output> {
  resolveMiddleware(...args: never[]): (args: never) => Promise<{ output: Output }>;
}

export interface SendOptions extends CallOptions {
  /** Whether this write may be applied twice, or late, so that it can be hedged like a read. */
  readonly isIdempotent?: boolean | undefined;
}

/**
 * Sends a command. Rejects with the client's error, with a `TimeoutError` at the deadline, or with an `AbortError`
 * when the caller aborts, even if the client ignores its abort signal.
 */
export function sendCommand<Output>(
  client: AnyClient,
  command: Command<Output>,
  options: SendOptions = {},
): Promise<Output> {
  const { limiter, hedgeAfterMs } = client.sendPolicy ?? {};
  const isHedged =
    hedgeAfterMs !== undefined &&
    (options.cutOff ?? options.timeoutMs) === undefined &&
    (options.isIdempotent || READS.some((kind) => command instanceof kind));
  const send = () => sendOnce(isHedged ? hedging(client, hedgeAfterMs) : client, command, options);
  return limiter ? limiter.run(send) : send();
}

const READS = [GetItemCommand, QueryCommand, BatchGetItemCommand, ScanCommand];

/** A view of `client` that sends further tries beside a slow one. It fails when all its tries have. */
function hedging(client: AnyClient, hedgeAfterMs: number): AnyClient {
  const { sendPolicy = {} } = client;
  const send = (command: Command<unknown>, { abortSignal }: { abortSignal: AbortSignal }) =>
    hedge({
      clock: sendPolicy.clock ?? realClock,
      operation: 'the request',
      hedgeAfterMs,
      deadlineMs: Number.POSITIVE_INFINITY, // `abortSignal` has it
      until: firstOf(abortSignal),
      retries: false,
      send: (options) => sendOnce(client, command, options),
      // A failed condition is an answer. After any other error, an earlier try may still succeed.
      toError: (cause) =>
        isConditionFailure(cause) ? cause : new TenureError('RequestFailed', 'A try failed.', { cause }),
    }).catch((error) => Promise.reject(isTenureError(error) ? error.cause : error));
  return { send, sendPolicy: { ...sendPolicy, credentials: credentialsOf(client) } };
}

function sendOnce<Output>(client: AnyClient, command: Command<Output>, options: CallOptions): Promise<Output> {
  const { clock = realClock, timeoutMs: defaultMs = DEFAULT_TIMEOUT_MS, signsOnly } = client.sendPolicy ?? {};
  const stop = options.cutOff ?? options.signal;
  const timeoutMs = options.timeoutMs ?? (options.cutOff === undefined ? defaultMs : undefined);
  const controller = new AbortController();
  const credentials = credentialsOf(client);
  return new Promise((resolve, reject) => {
    const cleanups: (() => void)[] = [];
    const cleanUp = () => {
      for (const cleanup of cleanups) cleanup();
    };
    const giveUp = (name: string, message: string) => {
      cleanUp();
      reject(Object.assign(new Error(message), { name }));
      controller.abort();
    };
    if (stop !== undefined) cleanups.push(onceSet(stop, () => giveUp('AbortError', 'Request aborted')));
    if (controller.signal.aborted) return;
    if (timeoutMs !== undefined) {
      const message = `No complete response within ${Math.round(timeoutMs)} ms`;
      cleanups.push(clock.after(timeoutMs, () => giveUp('TimeoutError', message)));
    }
    // `requestTimeout: 0` turns off the timeout of the client's handler, which could be shorter.
    const send = async () =>
      client.send(command as never, { abortSignal: controller.signal, requestTimeout: 0 } as never);
    credentials.onSending?.();
    (requestHook.around?.(send, !signsOnly) ?? send()).then(
      (output) => {
        credentials.onAccepted();
        cleanUp();
        const incomplete = signsOnly ? undefined : incompleteReplyError(command, output);
        if (incomplete === undefined) resolve(output as Output);
        else reject(incomplete);
      },
      async (error) => {
        if (wasEvaluated(error)) credentials.onAccepted();
        else await credentials.onFailed(error);
        cleanUp();
        reject(error);
      },
    );
  });
}
