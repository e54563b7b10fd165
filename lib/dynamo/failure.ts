/** Classification of SDK errors as permanent or transient `TenureError`s, each with a remedy. */
import { internalError, isBug, isTenureError, show, TenureError, type TenureErrorCode } from '../base/errors.js';

/** The first match wins. */
const KINDS: readonly {
  readonly code: TenureErrorCode;
  readonly matches: (name: string, message: string) => boolean;
  readonly remedy: string;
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
    // A value that violates the key of one of the application's indexes does not mean that the table's key is wrong.
    matches: (name, message) =>
      name === 'ValidationException' && /\bkeys?\b/i.test(message) && !/attribute name|index/i.test(message),
    remedy: 'The table has a different key: expected pk (HASH, S) and sk (RANGE, S). Choose another `tableName`.',
  },
  {
    code: 'AccessDenied',
    matches: (name) =>
      /^(AccessDenied(Exception)?|UnrecognizedClientException|MissingAuthenticationTokenException)$/.test(name),
    remedy: 'Grant the role the actions in docs/operating/iam.md, or check which credentials the process uses.',
  },
  {
    code: 'NoRegion',
    matches: (_name, message) => /^Region is missing/.test(message),
    remedy: 'Set AWS_REGION, or pass a `client` that has a Region.',
  },
  {
    code: 'NoCredentials',
    matches: (name, message) => name === 'CredentialsProviderError' && /from any providers/.test(message),
    remedy: 'Give the process a role, set the AWS_ variables or a profile, or pass a `client` that has credentials.',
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

const TRANSIENT_REMEDY = 'Its outcome is unknown; it will be retried.';

/**
 * Converts an SDK error to a `TenureError`.
 * @param what the request, for the message: `The request to table "x" for election "y"`
 */
export function classifyError(what: string, cause: unknown): TenureError {
  if (isTenureError(cause)) return cause;
  if (isBug(cause)) return internalError(what, cause);
  const name = cause instanceof Error ? cause.name : typeof cause;
  const message = cause instanceof Error ? cause.message : show(cause);
  const kind = KINDS.find(({ matches }) => matches(name, message));
  return new TenureError(
    kind?.code ?? 'RequestFailed',
    `${what} failed with ${name}: ${message}${/[.!]$/.test(message) ? '' : '.'} ${kind?.remedy ?? TRANSIENT_REMEDY}`,
    { cause, details: { name } },
  );
}
