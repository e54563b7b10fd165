/** What a function's log may show of an error, whether Tenure writes the line or Lambda's runtime does. */
import { isTenureError } from '../base/errors.js';
import { fieldOf, guarded, isObject, messageOf } from '../base/thrown.js';

/** How many errors are logged for one that was thrown: itself, its causes, and the parts of an `AggregateError`. */
const MAX_ERRORS = 8;
const MAX_PARTS = 3;
/** The last two are those of version 2 of the AWS SDK. */
const STANDARD_FIELDS = ['name', 'code', 'message', 'stack', 'requestId', 'statusCode'];
/** The fields of `$metadata`, in which the AWS SDK identifies the failed request. */
const METADATA_FIELDS = ['httpStatusCode', 'requestId', 'extendedRequestId', 'cfId', 'attempts', 'totalRetryDelay'];

/** The standard fields of an error and of its causes, an AWS error's request id and status, and the `details` of Tenure's own errors. */
export function loggedError(thrown: unknown, seen = new Set<object>()): unknown {
  if (!isObject(thrown)) return typeof thrown === 'string' ? thrown : messageOf(thrown);
  if (seen.has(thrown) || seen.size >= MAX_ERRORS) return undefined;
  seen.add(thrown);
  const metadata = fieldOf(thrown, '$metadata');
  const cause = fieldOf(thrown, 'cause');
  const errors = partsOf(thrown);
  return {
    ...scalarsOf(thrown, STANDARD_FIELDS),
    message: messageOf(thrown),
    ...(isObject(metadata) && { $metadata: scalarsOf(metadata, METADATA_FIELDS) }),
    ...(isOwn(thrown) && { details: fieldOf(thrown, 'details') }),
    ...(cause !== undefined && { cause: loggedError(cause, seen) }),
    ...(errors.length > 0 && { errors: errors.flatMap((part) => loggedError(part, seen) ?? []) }),
  };
}

function scalarsOf(source: object, names: readonly string[]): Record<string, unknown> {
  const fields = names.map((name) => [name, fieldOf(source, name)] as const);
  return Object.fromEntries(fields.filter(([, value]) => typeof value === 'string' || typeof value === 'number'));
}

const isOwn = (thrown: object): boolean => guarded(() => isTenureError(thrown)) === true;

function partsOf(thrown: object): unknown[] {
  const errors = fieldOf(thrown, 'errors');
  return guarded(() => (Array.isArray(errors) ? errors.slice(0, MAX_PARTS) : [])) ?? [];
}

/**
 * Lambda's runtime logs the enumerable fields of what a handler throws. This makes the others non-enumerable, so code
 * around the handler still gets the same error and can read them. A frozen error is replaced by a copy.
 */
export function hideFields(thrown: unknown): unknown {
  if (!isObject(thrown) || hide(thrown, new Set())) return thrown;
  return Object.assign(new Error(messageOf(thrown)), loggedError(thrown));
}

function hide(thrown: object, seen: Set<object>): boolean {
  if (seen.has(thrown)) return true;
  seen.add(thrown);
  const metadata = fieldOf(thrown, '$metadata');
  const showsMetadata = isObject(metadata) && hideExcept(metadata, METADATA_FIELDS);
  const kept = [...STANDARD_FIELDS, ...(isOwn(thrown) ? ['details'] : []), ...(showsMetadata ? ['$metadata'] : [])];
  const isHidden = hideExcept(thrown, kept);
  // `console.error()` prints causes too. One that has no stack may be an object that the program still uses.
  for (const inner of [fieldOf(thrown, 'cause'), ...partsOf(thrown)]) {
    if (isObject(inner) && fieldOf(inner, 'stack') !== undefined && seen.size < MAX_ERRORS) hide(inner, seen);
  }
  return isHidden;
}

function hideExcept(source: object, kept: readonly string[]): boolean {
  const isHidden = (name: string) => kept.includes(name) || Reflect.defineProperty(source, name, { enumerable: false });
  return guarded(() => Object.keys(source).every(isHidden)) === true;
}

/** The runtime serialises an unhandled rejection's reason, and the `toJSON()` of some clients' errors returns the request. */
function hideBeforeExit(thrown: unknown): void {
  if (!isObject(thrown)) return;
  hideFields(thrown);
  guarded(() => Object.defineProperty(thrown, 'toJSON', { value: () => loggedError(thrown), configurable: true }));
}

/** In Lambda, hides the fields of errors that nothing handles, before the runtime logs them and ends the process. */
export function hideFieldsOfUnhandled(): void {
  if (process.env.AWS_LAMBDA_FUNCTION_NAME === undefined) return;
  process.off('uncaughtExceptionMonitor', hideBeforeExit).on('uncaughtExceptionMonitor', hideBeforeExit);
  process.off('unhandledRejection', hideBeforeExit);
  // A first listener would keep the process alive. Without any, a rejection becomes an uncaught exception.
  if (process.listenerCount('unhandledRejection') > 0) process.prependListener('unhandledRejection', hideBeforeExit);
}
