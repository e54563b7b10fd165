/**
 * Writes and reads owner tokens. A token is a random base64url string, and may have a suffix that says what its term is
 * for. The suffix outlasts the term, and saves an attribute in the record:
 *
 *     RANDOM.BUILD                a candidate with the option `build`
 *     RANDOM.run                  one run
 *     RANDOM.KEY                  a scheduled run of the function with this key
 *     RANDOM.retry.KEY            the same, after a failed run
 *     RANDOM.delayed.retry.KEY    the same, after a wait for another function
 */
import { hash } from 'node:crypto';
import type { Context } from '../context.js';

export interface OwnerToken {
  readonly attempt: string;
  /** With `wake`, the token is a hash of this value, which the holder reveals when its work has ended. */
  readonly secret?: string | undefined;
}

/** @param suffix default: the candidate's build */
export function newOwnerToken(
  { random, build, wake }: Pick<Context, 'random' | 'build' | 'wake'>,
  suffix: string | undefined = build,
): OwnerToken {
  const id = random.id();
  if (wake === undefined) return { attempt: withSuffix(id, suffix) };
  return { attempt: withSuffix(tokenOf(id), suffix), secret: id };
}

export const withSuffix = (attempt: string, suffix: string | undefined): string =>
  suffix === undefined ? attempt : `${attempt}.${suffix}`;

export const hasSuffix = (attempt: string, suffix: string): boolean => attempt.endsWith(`.${suffix}`);

/** The last part of the suffix, if there is one: the build, or the function's key. */
export function labelOf(attempt: string): string | undefined {
  const at = attempt.lastIndexOf('.');
  return at < 0 ? undefined : attempt.slice(at + 1);
}

/**
 * The suffix of a term that is won for one run: by `tryRun()` without a relay, or for a job. The end of such a term is
 * no sign of trouble, unlike a server's resignation.
 */
export const ONE_RUN = 'run';

export const isTermOfOneRun = ({ attempt }: OwnerToken): boolean => hasSuffix(attempt, ONE_RUN);

export const retrySuffix = (functionKey: string): string => `retry.${functionKey}`;

export const delayedRetrySuffix = (functionKey: string): string => `delayed.${retrySuffix(functionKey)}`;

/** 96 bits of a SHA-256 hash, which is as long as a random token. */
const tokenOf = (secret: string): string => hash('sha256', secret, 'base64url').slice(0, 16);

/** Whether an owner token was derived from this secret. */
export const isSecretOf = (attempt: string, secret: string): boolean =>
  attempt === withSuffix(tokenOf(secret), labelOf(attempt));
