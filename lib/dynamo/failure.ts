/** Classification of SDK errors as permanent or transient `TenureError`s, each with a remedy. */
import {
  internalError,
  isBug,
  isTenureError,
  REPEAT_ADVICE,
  show,
  TenureError,
  type TenureErrorCode,
} from '../base/errors.js';
import { followsSuccess } from './credential-history.js';
import type { Item } from './item.js';
import { PERMISSION_NAMES, refusesClock, refusesCredentials, THROTTLED_NAMES, withoutRequest } from './refusals.js';

/** The SDK's messages for a missing Region and for missing credentials. */
export const NO_REGION = 'Region is missing';
const NO_CREDENTIALS = 'Could not load credentials from any providers';

/**
 * The messages of DynamoDB, DynamoDB Local and dynoxide when a request's key does not fit the table. Some go on to name the
 * attribute. Other messages mention a key too, but are about a value, an index or encryption.
 */
const WRONG_KEY_MESSAGES = [
  'The provided key element does not match the schema',
  'The number of conditions on the keys is invalid',
  'One of the required keys was not given a value',
  'One or more parameter values were invalid: Missing the key',
  'One or more parameter values were invalid: Type mismatch for key',
  'One or more parameter values were invalid: Condition parameter type does not match schema type',
  'Query condition missed key schema element',
  'Query key condition not supported',
  'Query filter contains a sort key condition but the table has no sort key',
];

/** How DynamoDB's messages begin when it cannot use the table's encryption key, under any error name. */
const KMS_MESSAGES = ['KMS key disabled error', 'KMS key access denied error', 'KMS validation error'];

const beginsWithAny = (message: string, beginnings: readonly string[]) =>
  beginnings.some((beginning) => message.startsWith(beginning));

/** The messages of the SDK when a sign-in has expired or a key is empty, and of Node when a key has a line break. */
const UNUSABLE_CREDENTIALS = [
  /To refresh this SSO session/,
  /Please reauthenticate/,
  /^Resolved credential object is not valid/,
  /^Invalid character in header content \["(authorization|x-amz-security-token)"\]/,
];

/** The first match wins. */
const KINDS: readonly {
  readonly code: TenureErrorCode;
  readonly matches: (name: string, message: string) => boolean;
  readonly remedy: string;
  /** Such a failure is transient if the credentials have worked. */
  readonly isOfCredentials?: true;
}[] = [
  {
    code: 'TableMissing',
    matches: (name) => name === 'ResourceNotFoundException',
    remedy:
      'The table does not exist. Check `tableName`, the Region and the endpoint; for development, ' +
      'createTable({ client, tableName }) creates it.',
  },
  {
    code: 'WrongKey',
    matches: (name, message) => name === 'ValidationException' && beginsWithAny(message, WRONG_KEY_MESSAGES),
    remedy: 'The table has a different key: expected pk (HASH, S) and sk (RANGE, S). Choose another `tableName`.',
  },
  {
    code: 'AccessDenied',
    matches: (_name, message) => beginsWithAny(message, KMS_MESSAGES),
    remedy: "DynamoDB cannot use the table's KMS key. Enable the key, or allow the role to use it. Keep the table.",
  },
  {
    code: 'AccessDenied',
    matches: (name, message) => PERMISSION_NAMES.includes(name) && /\bsts:AssumeRole/.test(message),
    remedy: "STS refused to issue the credentials. Check the role's trust policy, and which identity assumes it.",
    isOfCredentials: true,
  },
  {
    code: 'AccessDenied',
    matches: (name) => PERMISSION_NAMES.includes(name),
    remedy: 'Grant the role the actions in docs/reference/iam.md, or check which credentials the process uses.',
  },
  {
    code: 'AccessDenied',
    matches: (name, message) => refusesCredentials({ name, message }),
    remedy: 'AWS refused the credentials. Check which the process uses, and correct or renew them.',
    isOfCredentials: true,
  },
  {
    code: 'RequestFailed',
    matches: (name, message) => refusesClock({ name, message }),
    remedy: `If this continues, synchronise the host's clock. ${REPEAT_ADVICE}`,
  },
  {
    code: 'RequestFailed',
    matches: (name) => name === 'TransactionConflictException',
    remedy: 'The write had no effect. If this continues, look for work that ignores its signal and keeps writing.',
  },
  {
    code: 'NoRegion',
    matches: (_name, message) => message === NO_REGION,
    remedy: 'Set AWS_REGION, or pass a `client` that has a Region.',
  },
  {
    code: 'NoCredentials',
    matches: (name, message) => name === 'CredentialsProviderError' && message === NO_CREDENTIALS,
    remedy: 'Give the process a role, set the AWS_ variables or a profile, or pass a `client` that has credentials.',
    isOfCredentials: true,
  },
  {
    code: 'NoCredentials',
    matches: (_name, message) => UNUSABLE_CREDENTIALS.some((pattern) => pattern.test(message)),
    remedy: 'The credentials cannot be used. Sign in again, or correct the keys.',
    isOfCredentials: true,
  },
  {
    code: 'RequestInvalid',
    matches: (name) => name === 'ValidationException' || name === 'SerializationException',
    remedy: 'DynamoDB rejected the request as invalid: nothing was written.',
  },
];

/**
 * Sends a request, and converts its failure with {@link classifyError}.
 * @param what describes the request for the message; called only on failure
 */
export async function withClassifiedErrors<T>(what: () => string, send: () => Promise<T>): Promise<T> {
  try {
    return await send();
  } catch (cause) {
    throw classifyError(what(), cause);
  }
}

const TRANSIENT_REMEDY = `Its outcome is unknown. ${REPEAT_ADVICE}`;

/** Follows the remedy for a failure of credentials that have worked. */
const LAPSE_NOTE = 'The credentials have worked before, so this may be temporary.';

/**
 * Converts an SDK error to a `TenureError`.
 * @param what the request, for the message: `The request to table "x" for election "y"`
 */
export function classifyError(what: string, cause: unknown): TenureError {
  if (isTenureError(cause)) return cause;
  if (isBug(cause)) return internalError(what, cause);
  const name = cause instanceof Error ? cause.name : typeof cause;
  const whole = cause instanceof Error ? cause.message : show(cause);
  const message = refusesCredentials({ name, message: whole }) ? withoutRequest(whole) : whole;
  const kind = KINDS.find(({ matches }) => matches(name, message));
  const remedy = kind?.remedy ?? TRANSIENT_REMEDY;
  const isLapse = kind?.isOfCredentials === true && followsSuccess(cause);
  return new TenureError(
    kind?.code ?? 'RequestFailed',
    `${what} failed with ${name}: ${message}${/[.!]$/.test(message) ? '' : '.'}${throttlingOf(cause)} ${remedy}${isLapse ? ` ${LAPSE_NOTE}` : ''}`,
    { cause, details: { name, ...(isLapse && { transient: true }) } },
  );
}

/** A sentence with the limits that DynamoDB has named, if any. The field's case depends on the exception. */
function throttlingOf(cause: unknown): string {
  const { throttlingReasons, ThrottlingReasons } = (cause ?? {}) as Record<string, unknown>;
  const given = throttlingReasons ?? ThrottlingReasons;
  const reasons = Array.isArray(given) ? given.map((one) => one?.reason).filter(Boolean) : [];
  return reasons.length === 0 ? '' : ` Throttling reasons: ${reasons.join(', ')}.`;
}

export function isConditionFailure(error: unknown): error is Error & { Item?: Item } {
  return error instanceof Error && error.name === 'ConditionalCheckFailedException';
}

/** Whether an error shows that DynamoDB accepted the request, and evaluated it. */
export const wasEvaluated = (error: unknown): boolean =>
  isConditionFailure(error) || (error instanceof Error && error.name === 'TransactionCanceledException');

/** {@link isThrottled} for an error of the SDK. */
export const isThrottling = (error: unknown): boolean => error instanceof Error && THROTTLED_NAMES.includes(error.name);

/** Whether DynamoDB refused a request for its rate. It had no effect, and was not billed. */
export function isThrottled(error: unknown): error is TenureError {
  return isTenureError(error, 'RequestFailed') && THROTTLED_NAMES.includes(error.details.name);
}
