/** The names of the elections that Tenure creates for itself. */

/** Registrars of clusters, assigners of pools, and the three kinds of lock. */
const INTERNAL_PREFIXES = ['cluster.', 'work.', 'mutex.', 'semaphore.', 'lock.'];

export const isInternalElection = (name: string): boolean =>
  INTERNAL_PREFIXES.some((prefix) => name.startsWith(prefix));

/** Moves internal elections to the end, and otherwise keeps the order. */
export const ownElectionsFirst = <T>(all: readonly T[], nameOf: (one: T) => string): T[] =>
  all.toSorted((a, b) => Number(isInternalElection(nameOf(a))) - Number(isInternalElection(nameOf(b))));
