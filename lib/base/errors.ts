/**
 * The one error class of Tenure. An error is part of the interface: a `code` to branch on, a message that says
 * what was expected, what was found and what to do next, and the item that was seen where there is one.
 */
import { plainText } from './plain-text.js';
import { hideSecret, withoutSecrets } from './redaction.js';

/** What went wrong. The [table of errors](../../docs/api.md#reasons-and-errors) says what to do about each code. */
export type TenureErrorCode =
  /** An option or argument that cannot be used. */
  | 'BadOption'
  /** An item that is not of the protocol's shape: shown, never overwritten. */
  | 'MalformedRecord'
  /** An item of a format this version does not know: shown, never written. */
  | 'NewerFormat'
  /** What is to be written would pass the size that one write unit pays for. */
  | 'RecordTooLarge'
  /** The record is gone under a running election. */
  | 'RecordVanished'
  /** The table was rewound: fencing tokens may repeat. */
  | 'TermFell'
  /** There is no such table. Permanent. */
  | 'TableMissing'
  /** The table has another key than `pk` and `sk`. Permanent. */
  | 'WrongKey'
  /** AWS refuses the request: the role lacks a permission, or the credentials are not valid. Permanent. */
  | 'AccessDenied'
  /** No Region is configured. Permanent. */
  | 'NoRegion'
  /** No credentials were found. Permanent. */
  | 'NoCredentials'
  /** DynamoDB finds the request itself invalid: nothing was written, and sent again it is refused again. */
  | 'RequestInvalid'
  /** A write was refused although the record is as the write expects it: something else in the record stands against it. */
  | 'RefusedUnchanged'
  /** No answer, or one that does not say whether the write was applied: its outcome is unknown. */
  | 'RequestFailed'
  /** The leadership is over; `details.reason` says why. */
  | 'LeadershipLost'
  /** This process is no member of the cluster any more. */
  | 'MembershipLost'
  /** Another process has joined the cluster under the same id. */
  | 'IdTaken'
  /** The cluster has as many members as one partition of the table can bear. */
  | 'ClusterFull'
  /** The fence could not be raised to this term. */
  | 'FenceBlocked'
  /** The table has no transactions. */
  | 'FenceUnsupported'
  /** A run or campaign is under way already. */
  | 'Busy'
  /** The election was closed. */
  | 'Closed'
  /** The leader's work threw. */
  | 'WorkFailed'
  /** The leader's work goes on after its lease has ended. */
  | 'WorkOverran'
  /** A death notice could not be mailed; the lease is not touched by that. */
  | 'NoticeFailed'
  /** There can be no guardian here; the lease is not touched by that. */
  | 'GuardianFailed'
  /** No wake datagrams can be heard: this candidate polls. */
  | 'WakeFailed'
  /** A member hears no datagrams of its peers: it is a member without them. */
  | 'PeersFailed'
  /** The health check returned `false`, threw, or took too long. */
  | 'HealthCheckFailed'
  /** A listener threw: it stopped nothing. */
  | 'ListenerFailed'
  /** Two gateways of a cell have made different states of one log. */
  | 'StateDiverged'
  /** A snapshot of a cell has been replaced while it was read, or a part of it is missing. */
  | 'SnapshotGone';

/** What does not pass by itself: somebody has to change the table, the role or the configuration. */
const PERMANENT: ReadonlySet<TenureErrorCode> = new Set([
  'TableMissing',
  'WrongKey',
  'AccessDenied',
  'NoRegion',
  'NoCredentials',
]);

/**
 * Everything that Tenure throws or emits as `error`. Its message says what was expected, what came, and what to do.
 *
 * @example
 * election.on('error', (error) => console.error(error.code, error.message, error.details));
 */
export class TenureError extends Error {
  /** Always `TenureError`. */
  override readonly name = 'TenureError';
  /** What went wrong, for programs. */
  readonly code: TenureErrorCode;
  /** What was seen: the item (without its secrets, such as the attempt), the reason, the numbers. Depends on the code. */
  readonly details: Readonly<Record<string, unknown>>;
  /**
   * True for a failure that does not pass by itself: a missing table, a wrong key, a missing permission, Region or
   * credentials. Trying again is of no use until the cause is repaired.
   */
  get permanent(): boolean {
    return PERMANENT.has(this.code);
  }

  constructor(code: TenureErrorCode, message: string, options: { cause?: unknown; details?: object } = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.details = withoutSecrets({ ...options.details });
  }
}

// A process may load this class twice, by `import` and by `require`. `instanceof` accepts the errors of both copies.
const BRAND = Symbol.for('tenure.TenureError');
Object.defineProperty(TenureError.prototype, BRAND, { value: true });
Object.defineProperty(TenureError, Symbol.hasInstance, { value: hasInstance });

/** Subclasses inherit this method, and keep the ordinary test. */
function hasInstance(this: unknown, value: unknown): boolean {
  if (this !== TenureError) return Function.prototype[Symbol.hasInstance].call(this, value);
  return typeof value === 'object' && value !== null && BRAND in value;
}

/**
 * True for a `TenureError`; with a code, only for one with that code.
 *
 * @param code the code to look for. Default: any
 * @example
 * if (isTenureError(error, 'LeadershipLost')) return; // the successor goes on
 */
export function isTenureError(error: unknown, code?: TenureErrorCode): error is TenureError {
  return error instanceof TenureError && (code === undefined || error.code === code);
}

/** Whether it is an item that this version cannot read: all else goes on, until somebody has repaired it, or has updated this version. */
export const isUnreadable = (error: unknown): error is TenureError =>
  isTenureError(error, 'MalformedRecord') || isTenureError(error, 'NewerFormat');

/** Shows any value in one short line, for messages: safe on a terminal and in a log. The secrets of records are hidden. */
export function show(value: unknown): string {
  let text: string | undefined;
  try {
    text =
      typeof value === 'string'
        ? JSON.stringify(value)
        : typeof value === 'object' && value !== null && !(value instanceof Error) // as JSON, an error is `{}`
          ? JSON.stringify(value, (name, part) => (typeof part === 'bigint' ? `${part}n` : hideSecret(name, part)))
          : String(value);
  } catch {
    text = undefined; // a circular value, or a toJSON that throws
  }
  text ??= Object.prototype.toString.call(value);
  return plainText(text);
}
