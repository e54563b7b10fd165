/** The two ways in which a Lambda candidate leads. */
import type { IConstruct } from 'constructs';
import { show, synthesisError } from '../shared/errors.js';

export { MODE_VARIABLE } from '../../names/heartbeaters.js';

/**
 * `always`: there is a leader at all times, and each invocation hands over to the next. `scheduled`: once a minute, one
 * candidate becomes the leader, runs its work and resigns. `duty` is the deprecated name of `scheduled`.
 *
 * For a scheduled job, prefer `ScheduledJob`. It costs less, and a tick that is delivered twice does not repeat a run.
 */
export type Mode = 'always' | 'scheduled' | 'duty';

/** A mode under its current name. */
export type ResolvedMode = Exclude<Mode, 'duty'>;

/** Validates a mode and translates the deprecated name. */
export function resolveMode(scope: IConstruct, mode: Mode): ResolvedMode {
  if (mode === 'always' || mode === 'scheduled') return mode;
  if (mode === 'duty') return 'scheduled';
  throw synthesisError(scope, `\`mode\` must be 'always' or 'scheduled', but is ${show(mode)}.`);
}
