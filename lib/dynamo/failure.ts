/** Classification of SDK errors as permanent or transient `TenureError`s, each with a remedy. */
import { isTenureError, show, TenureError, type TenureErrorCode } from '../base/errors.js';

/** The first match wins. */
const KINDS: readonly {
  readonly code: TenureErrorCode;
  readonly fits: (name: string, message: string) => boolean;
  readonly remedy: string;
}[] = [
  {
    code: 'TableMissing',
    fits: (name) => name === 'ResourceNotFoundException',
    remedy:
      'The table does not exist. Check `tableName`, the Region and the endpoint; for development, ' +
      'createTable({ client, tableName }) creates it.',
  },
  {
    code: 'WrongKey',
    // A value that violates the key of one of the application's indexes does not mean that the table's key is wrong.
    fits: (name, message) =>
      name === 'ValidationException' && /\bkeys?\b/i.test(message) && !/attribute name|index/i.test(message),
    remedy: 'The table has a different key: expected pk (HASH, S) and sk (RANGE, S). Choose another `tableName`.',
  },
  {
    code: 'AccessDenied',
    fits: (name) =>
      /^(AccessDenied(Exception)?|UnrecognizedClientException|MissingAuthenticationTokenException)$/.test(name),
    remedy: 'Grant the role the actions in docs/operating/iam.md, or check which credentials the process uses.',
  },
  {
    code: 'NoRegion',
    fits: (_name, message) => /^Region is missing/.test(message),
    remedy: 'Set AWS_REGION, or pass a `client` that has a Region.',
  },
  {
    code: 'NoCredentials',
    fits: (name, message) => name === 'CredentialsProviderError' && /from any providers/.test(message),
    remedy: 'Give the process a role, set the AWS_ variables or a profile, or pass a `client` that has credentials.',
  },
  {
    code: 'RequestInvalid',
    fits: (name) => name === 'ValidationException' || name === 'SerializationException',
    remedy: 'DynamoDB rejected the request as invalid: nothing was written.',
  },
];

/**
 * Sends a request, and converts its failure with {@link classifyError}.
 * @param what describes the request for the message; called only on failure
 */
export async function explained<T>(what: () => string, send: () => Promise<T>): Promise<T> {
  try {
    return await send();
  } catch (cause) {
    throw failureOf(what(), cause);
  }
}

const PASSING = 'Its outcome is unknown; it will be retried.';

/**
 * Converts an SDK error to a `TenureError`.
 * @param what the request, for the message: `The request to table "x" for election "y"`
 */
export function failureOf(what: string, cause: unknown): TenureError {
  if (isTenureError(cause)) return cause;
  const name = cause instanceof Error ? cause.name : typeof cause;
  const message = cause instanceof Error ? cause.message : show(cause);
  const kind = KINDS.find(({ fits }) => fits(name, message));
  return new TenureError(
    kind?.code ?? 'RequestFailed',
    `${what} failed with ${name}: ${message}${/[.!]$/.test(message) ? '' : '.'} ${kind?.remedy ?? PASSING}`,
    { cause, details: { name } },
  );
}
