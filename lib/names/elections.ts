/** The names of the elections that Tenure creates for itself. */

const LOCK_PREFIXES = ['mutex.', 'semaphore.', 'lock.'];
/** Registrars of clusters, assigners of pools, and locks. */
const INTERNAL_PREFIXES = ['cluster.', 'work.', ...LOCK_PREFIXES];

export const isLockElection = (name: string): boolean => LOCK_PREFIXES.some((prefix) => name.startsWith(prefix));

export const isInternalElection = (name: string): boolean =>
  INTERNAL_PREFIXES.some((prefix) => name.startsWith(prefix));

/** Moves internal elections to the end, and otherwise keeps the order. */
export const ownElectionsFirst = <T>(all: readonly T[], nameOf: (one: T) => string): T[] =>
  all.toSorted((a, b) => Number(isInternalElection(nameOf(a))) - Number(isInternalElection(nameOf(b))));
