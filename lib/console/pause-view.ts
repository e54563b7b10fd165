/** Whether a pool is paused, for the cluster page and the tasks page. */
import { isDenied } from '../base/errors.js';
import type { Paused, Workforce } from '../tasks/workforce/index.js';

/** Undefined if the pool is not paused, and `unknown` for a role that may not read that, such as `pool-observer`. */
export type PauseView = Paused | 'unknown' | undefined;

export function readPause(pool: Workforce): Promise<PauseView> {
  return pool.paused().catch((error) => {
    if (isDenied(error)) return 'unknown' as const;
    throw error;
  });
}
