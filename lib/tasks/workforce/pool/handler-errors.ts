/** The errors with which a handler decides what becomes of its task. */
import { checkDelayMs } from '../store/policy.js';

/** A process may load this module twice, by `import` and by `require`, so `instanceof` is not enough. */
const NEXT_TRY = Symbol.for('tenure.nextTry');
const POSTPONED = Symbol.for('tenure.postponed');

/**
 * Thrown by a handler to fail its task at once, however many tries are left.
 * @example throw new NonRetryableError('The address does not exist.', { cause });
 */
export class NonRetryableError extends Error {
  /** Always `NonRetryableError`, unless a subclass changes it. */
  override name = 'NonRetryableError';

  constructor(message?: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    Object.defineProperty(this, NEXT_TRY, { value: 'never' });
  }
}

/**
 * Thrown by a handler to set the delay before the next try, instead of the backoff. It counts towards `maxTries`.
 * @example throw new RetryAfterError(30_000, 'The API is over its quota.');
 */
export class RetryAfterError extends Error {
  /** Always `RetryAfterError`, unless a subclass changes it. */
  override name = 'RetryAfterError';

  /**
   * @param delayMs 0 to a year
   * @throws TenureError `BadOption`
   */
  constructor(
    readonly delayMs: number,
    message = `The handler asked for a retry after ${delayMs} ms.`,
    options?: { readonly cause?: unknown },
  ) {
    super(message, options);
    Object.defineProperty(this, NEXT_TRY, { value: checkDelay(delayMs) });
  }
}

/**
 * Thrown by a handler to run its task again after a delay, without spending a try.
 * @example if (!(await isExportReady(payload))) throw new PostponeError(60_000);
 */
export class PostponeError extends Error {
  /** Always `PostponeError`, unless a subclass changes it. */
  override name = 'PostponeError';

  /**
   * @param delayMs 0 to a year
   * @throws TenureError `BadOption`
   */
  constructor(readonly delayMs: number) {
    super(`The handler postponed its task by ${delayMs} ms.`);
    Object.defineProperties(this, { [NEXT_TRY]: { value: 'release' }, [POSTPONED]: { value: checkDelay(delayMs) } });
  }
}

const checkDelay = (delayMs: number): number =>
  checkDelayMs(typeof delayMs === 'number' ? Math.ceil(delayMs) : delayMs);

/** Thrown by a handler to release the task without counting a claim or a failure. */
export class ReleaseTask extends Error {
  constructor() {
    super('The task was released.');
    Object.defineProperty(this, NEXT_TRY, { value: 'release' });
  }
}

/** For a thrown value that asks for a release, the delay in ms if it has one. */
export const postponedMs = (thrown: unknown): number | undefined =>
  nextTryOf(thrown) === 'release' ? (thrown as { [POSTPONED]?: number })[POSTPONED] : undefined;

/** The request in a thrown value: no retry, a release, a delay in ms, or nothing. */
export function nextTryOf(thrown: unknown): 'never' | 'release' | number | undefined {
  try {
    const asked = (thrown as { [NEXT_TRY]?: unknown } | undefined)?.[NEXT_TRY];
    return asked === 'never' || asked === 'release' || typeof asked === 'number' ? asked : undefined;
  } catch {
    return undefined; // a proxy
  }
}
