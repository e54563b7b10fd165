/** Sends one of the fence's own statements through the application's driver. */
import { realClock } from '../base/clock.js';
import { TenureError } from '../base/errors.js';

/** The methods of `pg.PoolClient` that the fence uses. */
export interface PostgresClient {
  /** Runs statements. */
  query(text: string, values?: unknown[]): Promise<unknown>;
  /** Listens for the loss of the connection. */
  on(event: 'error', listener: (error: Error) => void): unknown;
  /** Removes that listener. */
  off(event: 'error', listener: (error: Error) => void): unknown;
  /** Listens for the end of the connection. */
  once(event: 'end', listener: () => void): unknown;
  /** Returns the connection to the pool, or closes it. */
  release(destroy?: boolean): void;
}

/** The methods of `pg.Pool` that the fence uses. */
export interface PostgresPool<Client extends PostgresClient = PostgresClient> {
  /** Runs one statement on any connection. */
  query(config: { text: string }): Promise<unknown>;
  /** Takes a connection for a transaction. */
  connect(): Promise<Client>;
  /** Never called. With pg's second overload, TypeScript infers `Client`. */
  connect(callback: never): void;
}

/** Runs one statement on the primary, outside any transaction. Resolves with its rows, or with `{ rows }`. */
export type RunStatement = (text: string) => PromiseLike<unknown>;

const REPLY_MS = 10_000;

/** The timeout makes the pool discard an unresponsive connection. */
const configOf = (text: string): { text: string; query_timeout: number } => ({ text, query_timeout: REPLY_MS });

/** Starts no timer: a pool that is ending never serves the statement, and the timer would keep the process alive. */
export function sendInBackground(pool: PostgresPool, text: string): void {
  pool.query(configOf(text)).catch(() => {});
}

/** Rejects if there is no reply in time, or with the signal's reason. Each statement is safe to arrive late. */
export function rowsOf<Row>(database: PostgresPool | RunStatement, text: string, signal?: AbortSignal): Promise<Row[]> {
  if (typeof database !== 'function' && typeof database?.query !== 'function') {
    // The value is not shown, because it may hold a password.
    const expected = 'a pg.Pool, or a function that runs a statement, such as `(text) => db.execute(text)`';
    throw new TenureError('BadOption', `The database must be ${expected}, but this ${typeof database} is neither.`);
  }
  signal?.throwIfAborted();
  const reply = typeof database === 'function' ? database(text) : database.query(configOf(text));
  return new Promise((resolve, reject) => {
    const abort = () => settle(reject, signal?.reason);
    const message = `PostgreSQL did not answer in ${REPLY_MS} ms. Check the server, and that the pool is not exhausted.`;
    const cancel = realClock.after(REPLY_MS, () => settle(reject, new TenureError('RequestFailed', message)));
    function settle<T>(how: (outcome: T) => void, outcome: T): void {
      cancel();
      signal?.removeEventListener('abort', abort);
      how(outcome);
    }
    signal?.addEventListener('abort', abort);
    Promise.resolve(reply).then(
      (result) => settle(resolve, ((result as { rows?: unknown } | undefined)?.rows ?? result) as Row[]),
      (error) => settle(reject, error),
    );
  });
}
