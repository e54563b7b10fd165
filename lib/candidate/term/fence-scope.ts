/** Binds a fence to a term. */
import type { Context } from '../context.js';
import type { FenceScope } from '../fence/fence.js';
import type { Term } from './term.js';

export function fenceScopeOf({ election, place, tableName, multiRegion }: Context, term: Term): FenceScope {
  const { attempt } = term.ownership;
  const onRefused = (laterTerm: number): void => term.fenced(laterTerm);
  // Unlike `term.remainingMs()`, this does not count as the work having seen a loss.
  const remainingMs = (): number => (term.ended.isSet ? 0 : term.leftMs());
  return { tableName, election, place, term: term.term, attempt, multiRegion, onRefused, remainingMs };
}
