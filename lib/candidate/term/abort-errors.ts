/** Recognises the errors with which work stops because its signal has aborted. A message never decides. */
import { isTenureError } from '../../base/errors.js';
import { fieldOf, isObject } from '../../base/thrown.js';

/** Of `fetch`, Node and the AWS SDK; axios; got; Elasticsearch's client; and the clients of OpenAI and Anthropic. */
const ABORT_NAMES: readonly unknown[] = [
  'AbortError',
  'CanceledError',
  'CancelError',
  'RequestAbortedError',
  'APIUserAbortError',
];
/** Of Node, axios and undici. */
const ABORT_CODES: readonly unknown[] = ['ABORT_ERR', 'ERR_CANCELED', 'UND_ERR_ABORTED'];
/** A chain of causes may be circular. */
const MAX_DEPTH = 5;

/** Whether an error, or one that it wraps, is the reason of a leadership's signal or a library's error for an abort. */
export function isAbortError(error: unknown, depth = 0): boolean {
  if (isTenureError(error, 'LeadershipLost')) return true;
  if (!isObject(error) || depth === MAX_DEPTH) return false;
  const [name, code, cause, errors] = ['name', 'code', 'cause', 'errors'].map((field) => fieldOf(error, field));
  // A subclass that sets no `name` is known only by its class.
  const exactName = name === 'Error' ? error.constructor?.name : name;
  if (ABORT_NAMES.includes(exactName) || ABORT_CODES.includes(code)) return true;
  const wraps = (inner: unknown) => isAbortError(inner, depth + 1);
  return wraps(cause) || (Array.isArray(errors) && errors.length > 0 && errors.every(wraps));
}
