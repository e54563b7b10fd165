/**
 * Tenure's error class. Errors are part of the interface: each has a `code` to branch on, and a message with what was
 * expected, what was found and what to do.
 */
import { channel } from 'node:diagnostics_channel';
import { types } from 'node:util';
import { plainText } from './plain-text.js';
import { redactSecret, withoutSecrets } from './redaction.js';

/**
 * The kind of error. [Error codes](../../docs/reference/errors.md) explains how to handle each code.
 */
export type TenureErrorCode =
  /** An option or argument is invalid. */
  | 'BadOption'
  /** An item does not match its schema. It is never overwritten, except for a checkpoint and a job's unfinished firings. */
  | 'MalformedRecord'
  /** An item has a newer format than this version supports. It is reported and never overwritten. */
  | 'NewerFormat'
  /** A value or record would exceed its size limit. */
  | 'RecordTooLarge'
  /** The record of a running election was deleted. */
  | 'RecordVanished'
  /** The table was rolled back, so fencing tokens may repeat. */
  | 'TermFell'
  /** The table does not exist. Permanent. */
  | 'TableMissing'
  /** The table's key is not `pk` and `sk`. Permanent. */
  | 'WrongKey'
  /** The role lacks a permission, or the credentials are refused. Permanent, unless those credentials have worked. */
  | 'AccessDenied'
  /** No Region is configured. Permanent. */
  | 'NoRegion'
  /** No usable credentials were found. Permanent, unless their provider has worked. */
  | 'NoCredentials'
  /** DynamoDB rejected the request as invalid. Nothing was written, and a retry would fail too. */
  | 'RequestInvalid'
  /**
   * A conditional write failed although the record has the expected version: another attribute violates the condition.
   */
  | 'RefusedUnchanged'
  /** The request timed out or failed transiently. The outcome of a write is unknown. */
  | 'RequestFailed'
  /** An unexpected exception, such as a `TypeError`: a bug in Tenure or in the client. The outcome of a write is unknown. */
  | 'InternalError'
  /** Leadership has ended; `details.reason` has the reason. */
  | 'LeadershipLost'
  /** This process is no longer a member of the cluster, or a gateway has lost its lease. */
  | 'MembershipLost'
  /** Another process has joined the cluster with the same id. */
  | 'IdTaken'
  /** The cluster has reached the number of members that one table partition can support. */
  | 'ClusterFull'
  /** The fence could not be raised to this term. */
  | 'FenceBlocked'
  /** PostgreSQL has refused a raise or a transaction, because another holder has raised the fence. */
  | 'FencedOff'
  /** A server's requests reach no leader. `details.address` has the leader's address, if there is one. */
  | 'LeaderUnreachable'
  /** The table does not support transactions. */
  | 'FenceUnsupported'
  /** Another caller or the current state is in the way, such as a run in progress or a lock's holder. The message says which. */
  | 'Busy'
  /** The work of a `Once` has started and has stored no result, so it may have had its effect. */
  | 'OutcomeUnknown'
  /** The key of a `Once` was first used with another input. */
  | 'InputMismatch'
  /** The election was closed. */
  | 'Closed'
  /** The leader's work threw. */
  | 'WorkFailed'
  /** The leader's work is still running after its lease has ended, or a task has outlasted its Lambda invocation. */
  | 'WorkOverran'
  /** A periodic job has run for a period in the future, so the current ones are skipped. */
  | 'PeriodAhead'
  /** A scheduled job has missed one or more firings. */
  | 'RunMissed'
  /** A run of a scheduled job has outlasted its period, and holds up the later firings. */
  | 'RunOverran'
  /** A try of a scheduled job has exceeded its `timeoutMs`. */
  | 'RunTimedOut'
  /** An expiry timer could not be sent. The lease is unaffected. */
  | 'NoticeFailed'
  /** The guardian is unavailable. The lease is unaffected. */
  | 'GuardianFailed'
  /** The candidate cannot receive wake-up datagrams, and falls back to polling. */
  | 'WakeFailed'
  /** A member receives no datagrams from its peers, or a gateway cannot reach its cell's writer. Its membership is unaffected. */
  | 'PeersFailed'
  /** A cluster has no registrar, so dead members are not expired and watchers see no changes. */
  | 'NoRegistrar'
  /** A worker has been unable to start tasks for two leases. The message has the reason. */
  | 'WorkerBlocked'
  /** A task is `failed` or `dead`, and its pool has no listener for `failed`. */
  | 'TaskFailed'
  /** The health check returned `false`, threw, or timed out. */
  | 'HealthCheckFailed'
  /** An event listener threw. Nothing else is affected. */
  | 'ListenerFailed'
  /** A gateway or its cell is at or near a limit, which `details.limit` names. */
  | 'LimitReached'
  /** Two gateways of a cell computed different states from the same log. */
  | 'StateDiverged'
  /** A cell's snapshot was replaced while it was being read, or one of its chunks is missing. */
  | 'SnapshotGone';

/** Receives each `InternalError` when it is created, so that tests and simulations can fail on it. */
export const internalErrors = channel('tenure:internal-error');

/** Failures that persist until the table, the role or the configuration is fixed. */
const PERMANENT: ReadonlySet<TenureErrorCode> = new Set([
  'TableMissing',
  'WrongKey',
  'AccessDenied',
  'NoRegion',
  'NoCredentials',
]);

/**
 * The error that Tenure throws or emits as `error`. Its message states what was expected, what was found, and what to
 * do.
 *
 * @example
 * election.on('error', (error) => console.error(error.code, error.message, error.details));
 */
export class TenureError extends Error {
  /** Always `TenureError`. */
  override readonly name = 'TenureError';
  /** The machine-readable kind of error. */
  readonly code: TenureErrorCode;
  /**
   * Context that depends on the code, such as the item, a reason or a limit. Secrets such as owner tokens are redacted.
   */
  readonly details: Readonly<Record<string, unknown>>;
  /**
   * Whether retrying is pointless until the cause is fixed: a missing table, permission, Region or credentials, a wrong
   * key, or a mocked client. A failure of credentials that have worked in this process is not permanent.
   */
  get permanent(): boolean {
    return this.details.permanent === true || (PERMANENT.has(this.code) && this.details.transient !== true);
  }

  constructor(code: TenureErrorCode, message: string, options: { cause?: unknown; details?: object } = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.details = withoutSecrets({ ...options.details });
    if (code === 'InternalError') internalErrors.publish(this); // even if a caller then ignores it
  }
}

// A process may load this class twice, by `import` and by `require`. `instanceof` accepts the errors of both copies.
const BRAND = Symbol.for('tenure.TenureError');
Object.defineProperty(TenureError.prototype, BRAND, { value: true });
Object.defineProperty(TenureError, Symbol.hasInstance, { value: hasInstance });

/** Subclasses inherit this method and keep the standard `instanceof` behaviour. */
function hasInstance(this: unknown, value: unknown): boolean {
  if (this !== TenureError) return Function.prototype[Symbol.hasInstance].call(this, value);
  return typeof value === 'object' && value !== null && BRAND in value;
}

/**
 * Tests whether `error` is a `TenureError`, optionally with a given code.
 *
 * If a block under `await using` stops for a lost lease and the lease's disposal reports that loss too, JavaScript throws
 * a `SuppressedError`. That counts as `LeadershipLost`, and gets the loss's `code`, `details`, `permanent` and `message`.
 *
 * @param code the code to match. Default: any
 * @example
 * if (isTenureError(error, 'LeadershipLost')) return; // the next leader takes over
 */
export function isTenureError(error: unknown, code?: TenureErrorCode): error is TenureError {
  const found = error instanceof TenureError ? error : repeatedLossIn(error);
  if (found === undefined || (code !== undefined && found.code !== code)) return false;
  if (found !== error) {
    const { details, permanent, message } = found;
    Object.assign(error as Error, { code: found.code, details, permanent, message });
  }
  return true;
}

/** The loss in a `SuppressedError` that reports nothing else. Any other failure of the block must reach its caller. */
function repeatedLossIn(thrown: unknown): TenureError | undefined {
  if (!types.isNativeError(thrown) || !Object.hasOwn(thrown, 'suppressed')) return undefined;
  const { error, suppressed } = thrown as Error & { error?: unknown; suppressed?: unknown };
  if (!isTenureError(error, 'LeadershipLost')) return undefined;
  if (isTenureError(suppressed, 'LeadershipLost')) return suppressed;
  const hasStopped =
    isError(suppressed) && (suppressed.name === 'AbortError' || isTenureError(suppressed.cause, 'LeadershipLost'));
  return hasStopped ? error : undefined;
}

/** Whether credentials that have worked were refused, or could not be renewed. */
export const isCredentialLapse = (error: unknown): boolean => isTenureError(error) && error.details.transient === true;

/** Follows an unknown outcome. It promises no retry, because the same error may be emitted or reject a caller. */
export const REPEAT_ADVICE = 'A read or an idempotent call is safe to repeat; otherwise check its effect first.';

/** Whether a request has failed in a way that a retry may overcome. */
export const isTransient = (error: unknown): boolean =>
  isTenureError(error, 'RequestFailed') || isCredentialLapse(error);

/** Whether access is denied until an operator changes something. */
export const isDenied = (error: unknown): boolean => isTenureError(error, 'AccessDenied') && error.permanent;

/** Whether the error is about an item that this version cannot parse. Other items are unaffected by it. */
export const isUnreadable = (error: unknown): error is TenureError =>
  isTenureError(error, 'MalformedRecord') || isTenureError(error, 'NewerFormat');

/** The errors that the language and its assertions throw. A `SyntaxError` comes from parsing data instead. */
const BUG_NAMES: ReadonlySet<string> = new Set(['TypeError', 'RangeError', 'ReferenceError', 'AssertionError']);
/** `fetch` reports a network failure as a `TypeError` with one of these messages. */
const FETCH_FAILURES: ReadonlySet<string> = new Set(['fetch failed', 'terminated', 'Failed to fetch']);
/** Node's codes for a misused API. Its other codes come from the network or from settings, such as a bad endpoint. */
const MISUSE_CODE = /^ERR_(ASSERTION|INVALID_ARG_TYPE|INVALID_ARG_VALUE|INVALID_THIS|OUT_OF_RANGE)$/;

/** Whether an exception is a programming error, rather than a failure of the network, the service or the settings. */
export function isBug(cause: unknown): boolean {
  const { name = '', message = '', code } = (cause ?? {}) as Partial<NodeJS.ErrnoException>;
  if (!BUG_NAMES.has(name) || FETCH_FAILURES.has(message)) return false;
  // The SDK adds `$response` to whatever is thrown while it parses a response.
  return !('$response' in (cause as object)) && (code === undefined || MISUSE_CODE.test(code));
}

/** The error for an exception that {@link isBug}. */
export const internalError = (action: string, cause: unknown): TenureError =>
  new TenureError(
    'InternalError',
    `${action} failed unexpectedly with ${show(cause)}. The outcome of a write is unknown. This is a bug in Tenure, or in ` +
      "the client's middleware: report it with the stack trace of the error's `cause`.",
    { cause },
  );

/** Formats any value as one short line that is safe for terminals and logs, with secrets redacted. */
export function show(value: unknown): string {
  let text: string | undefined;
  try {
    text =
      typeof value === 'string'
        ? JSON.stringify(value)
        : typeof value === 'object' && value !== null && !isError(value) // an Error's fields may hold credentials
          ? JSON.stringify(value, (name, part) => (typeof part === 'bigint' ? `${part}n` : redactSecret(name, part)))
          : String(value);
  } catch {
    text = undefined; // a circular value, or a toJSON that throws
  }
  text ??= Object.prototype.toString.call(value);
  return plainText(text);
}

/** Also true for an error of another realm, such as a `vm` context. */
export const isError = (value: unknown): value is Error => value instanceof Error || types.isNativeError(value);
