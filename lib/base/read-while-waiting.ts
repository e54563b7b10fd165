import { type Clock, realClock } from './clock.js';
import { isTransient } from './errors.js';

/**
 * One read of a wait. The request that the operator waits for has been made, so a throttled read must not end the wait.
 * @param until the end of the wait, in monotonic ms
 * @returns undefined if the read has failed and should be repeated
 */
export async function readWhileWaiting<T>(
  until: number,
  read: () => Promise<T>,
  clock: Clock = realClock,
): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (isTransient(error) && clock.now().mono < until) return undefined;
    throw error;
  }
}
