/** The three forms of pg's `client.query()`: with a promise, with a callback, and with an object such as a cursor. */
import type { PostgresClient } from './database.js';
import { commitsUnfenced } from './script.js';

type Callback = (error: unknown, result?: unknown) => void;

interface QueryConfig {
  readonly text?: unknown;
  readonly callback?: Callback;
  /** Only an object that talks to the connection itself has these two. */
  readonly submit?: unknown;
  handleError?(error: unknown, connection: unknown): void;
  /** A pg-query-stream keeps its text in this pg-cursor. */
  readonly cursor?: { readonly text?: unknown };
}

export type QueryCall = [query: string | QueryConfig, ...rest: unknown[]];

/**
 * Each command that ends a transaction begins with one of these words, after a semicolon or a comment. A match that is
 * no such command, as the END of a function's body, only costs a round trip.
 */
const ENDING = /(?=(?:commit|end|rollback|abort|prepare)\b)(?<=(?:^|;|\*\/|--[^\n\r]*[\n\r])\s*)/i;

/** False only if the call's text shows that it cannot. */
export function mayEndTransaction(call: QueryCall): boolean {
  const text = textOf(call);
  return text === undefined || ENDING.test(text);
}

/** Whether the call's text has statements behind its own COMMIT or ROLLBACK that would commit too. */
export const hasUnfencedPart = (call: QueryCall): boolean => commitsUnfenced(textOf(call) ?? '');

function textOf(call: QueryCall): string | undefined {
  const [query] = call;
  const text = typeof query === 'string' ? query : (query.text ?? formOf(call).submittable?.cursor?.text);
  return typeof text === 'string' ? text : undefined;
}

function formOf([query, ...rest]: QueryCall): { submittable: QueryConfig | undefined; callback: Callback | undefined } {
  const config = typeof query === 'string' ? undefined : query;
  const callback = rest.find((one): one is Callback => typeof one === 'function') ?? config?.callback;
  return { submittable: typeof config?.submit === 'function' ? config : undefined, callback };
}

export const send = (client: PostgresClient, call: QueryCall): unknown => Reflect.apply(client.query, client, call);

/**
 * Sends a call, and starts `step` at its reply. `step` must not reject. A success is passed on when `step` has ended.
 * A failure is passed on at once, because after a timeout the server is still busy, and `step` waits for it.
 */
export function sendAndThen(client: PostgresClient, call: QueryCall, step: () => Promise<unknown>): unknown {
  const { submittable, callback } = formOf(call);
  if (submittable !== undefined) return send(client, call);
  if (callback === undefined) {
    return (send(client, call) as Promise<unknown>).then(
      (result) => step().then(() => result),
      (error: unknown) => {
        void step();
        throw error;
      },
    );
  }
  const [query, values] = call;
  const afterStep: Callback = (error, result) => {
    const stepping = step();
    if (error) callback(error, result);
    else void stepping.then(() => callback(error, result));
  };
  return send(client, [query, values === callback ? undefined : values, afterStep]);
}

/** Returns what `client.query()` would, for a call that is sent later, or not at all if `sending` rejects. */
export function replyLater(
  client: PostgresClient,
  call: QueryCall,
  sending: Promise<{ readonly reply: unknown }>,
): unknown {
  const { submittable, callback } = formOf(call);
  sending.catch((error: unknown) => {
    if (callback !== undefined) callback(error);
    else submittable?.handleError?.(error, (client as { connection?: unknown }).connection);
  });
  if (submittable !== undefined) return submittable;
  if (callback !== undefined) return undefined;
  const reply = sending.then((sent) => sent.reply);
  // The transaction fails too, so a refusal that nobody awaits need not end the process.
  sending.catch(() => reply.catch(() => {}));
  return reply;
}

/** Fails a call in the way that its form expects, and sends nothing. */
export const failCall = (client: PostgresClient, call: QueryCall, error: Error): unknown =>
  replyLater(client, call, Promise.reject(error));
