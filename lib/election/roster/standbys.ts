/** The standbys that a leader, or its guardian, wakes after a release. */
import { isDeepStrictEqual } from 'node:util';
import type { Context } from '../../candidate/context.js';
import type { WakeTarget } from '../../candidate/hint.js';
import type { Guardian } from '../guardian/guardian.js';

/**
 * @param listening in order of succession
 * @param allListen whether no standby depends on its polls
 */
export function setStandbys(
  { standbys, guardian }: Pick<Context, 'standbys'> & { readonly guardian?: Pick<Guardian, 'regroup'> | undefined },
  listening: readonly WakeTarget[],
  allListen: boolean,
): void {
  const hasChanged = !isDeepStrictEqual(listening, standbys.listening);
  standbys.listening = listening;
  standbys.allListen = allListen && listening.length > 0;
  if (hasChanged) guardian?.regroup(listening);
}
