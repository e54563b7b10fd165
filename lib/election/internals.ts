/** The parts of each `Election` that `tenure/forward` needs, and that its public API does not offer. */
import { processWide } from '../base/process-wide.js';
import type { Context } from './context.js';

export interface ElectionInternals extends Pick<Context, 'emitter' | 'view' | 'value' | 'drainMs'> {
  /** Throws if `run()` must not start. */
  checkRun?: () => void;
}

export const electionInternals = (): WeakMap<object, ElectionInternals> =>
  processWide('election-internals', () => new WeakMap());
