/**
 * Decides who may do what. The machine asks for every write, in log order, and a gateway asks for every read.
 *
 * - A write names its caller in `as`, and one that names nobody is refused.
 *   The gateway checks first, to keep refused commands out of the log.
 * - A keep-alive is checked in the same way (`server/renewals.ts`).
 * - A read is checked against the state that it reads.
 * - An open stream is checked again after each change of users and roles, which is an event, and
 *   before it sends anything later.
 *
 * A gateway waits for `sync` before it refuses, because it may not know a new user or permission yet. Commands of the
 * CLI are from the caller `operator`, which no client can become.
 */
import { ROOT, type Role } from './auth.js';
import { compareKeys, endOf, type Store } from './store.js';
import {
  type Command,
  type Denial,
  type KeyRange,
  NO_LEASE,
  OPERATOR,
  type Operation,
  type Principal,
} from './types.js';

type Use = 'read' | 'write';

/** Tells whether a caller's roles suffice. It is not asked for the role root, or while authentication is off. */
export interface Need {
  (roles: readonly Role[], store: Store): boolean;
  /** The caller's request, for the log of denials. */
  readonly subject?: Subject;
}

export type Subject = Operation | ({ readonly do: Use } & KeyRange) | { readonly do: 'lease'; readonly lease: string };

const about = (subject: Subject, need: Need): Need => Object.assign(need, { subject });

export const ANY_USER: Need = () => true;
export const ROOT_ROLE: Need = () => false;

/** Why a caller is refused, if so. */
export function denialOf(store: Store, principal: Principal | undefined, need: Need): Denial | undefined {
  const { auth } = store;
  if (!auth.isEnabled || principal === OPERATOR) return undefined;
  if (principal === undefined) return 'userEmpty';
  const [name, epoch] = principal;
  const user = auth.users.get(name);
  if (epoch !== undefined && epoch !== user?.epoch) return 'invalidToken';
  if (user?.roles.includes(ROOT)) return undefined;
  if (need(user?.roles.map((role) => auth.roles.get(role) ?? []) ?? [], store)) return undefined;
  // As in etcd, a certificate whose name is no user's counts as a user without roles, except here.
  return user === undefined && need === ROOT_ROLE ? 'userNotFound' : 'permissionDenied';
}

export const toUse = (use: Use, range: KeyRange): Need =>
  about({ do: use, key: range.key, end: range.end }, (roles) => covers(roles, use, range));

/** A lease has no owner. Whoever may write all of its keys may revoke it, renew it, and attach more. */
export const toUseLease = (use: Use, lease: string): Need =>
  about({ do: 'lease', lease }, (roles, store) => coversLease(roles, use, store, lease));

export const toListLeases: Need = (roles, store) => {
  for (const [lease] of store.leases.entries()) if (!coversLease(roles, 'read', store, lease)) return false;
  return true;
};

/** A Txn needs the permissions of its compares and of both branches, whichever one runs. */
export const toRun = (operation: Operation): Need =>
  about(operation, (roles, store) => {
    const leases = new Set<string>();
    const allows = (step: Operation): boolean => {
      if (step.do === 'range') return covers(roles, 'read', step);
      if (step.do === 'txn')
        return (
          step.compare.every((compare) => covers(roles, 'read', compare)) &&
          step.success.every(allows) &&
          step.failure.every(allows)
        );
      if (step.do === 'put') leases.add(step.lease ?? NO_LEASE);
      return covers(roles, 'write', step) && (!step.prevKv || covers(roles, 'read', step));
    };
    return allows(operation) && [...leases].every((lease) => coversLease(roles, 'write', store, lease));
  });

/** Undefined for the commands that no client can send. A renewal is decided for each lease by {@link renewable}. */
export function needOf(command: Command): Need | undefined {
  switch (command.do) {
    case 'range':
    case 'put':
    case 'delete':
    case 'txn':
      return toRun(command);
    case 'grant':
      return ANY_USER;
    case 'revoke':
      return toUseLease('write', command.id);
    case 'compact':
    case 'auth':
      return ROOT_ROLE;
    case 'quota':
    case 'limits':
    case 'advertise':
    case 'import':
    case 'renew':
    case 'expire':
    case 'tick':
      return undefined;
  }
}

/** The leases of a renewal for which at least one of the callers has the permission. */
export function renewable(store: Store, { ids, as, by }: Extract<Command, { do: 'renew' }>): readonly string[] {
  if (!store.auth.isEnabled) return ids;
  return ids.filter((id, at) => (by?.[at] ?? [as]).some((one) => !denialOf(store, one, toUseLease('write', id))));
}

function coversLease(roles: readonly Role[], use: Use, store: Store, lease: string): boolean {
  const attached = store.attachedTo(lease);
  // The span saves a pass over the keys for each Put, which would take quadratic time.
  if (attached === undefined || covers(roles, use, { key: attached.first, end: `${attached.last}\0` })) return true;
  for (const key of attached.keys) if (!covers(roles, use, { key })) return false;
  return true;
}

/** Adjoining permissions add up, also those of different roles. An empty range needs the permission for its first key. */
function covers(roles: readonly Role[], use: Use, range: KeyRange): boolean {
  const end = endOf(range);
  for (let from = range.key; ;) {
    let reach = from;
    for (const role of roles) reach = reachOf(intervalsOf(role)[use], reach);
    if (reach === from) return false;
    if (reach >= end) return true;
    from = reach;
  }
}

/** Sorted, and with a gap between each two. */
type Intervals = readonly (readonly [key: string, end: string])[];

/** The first key from `from` on that the intervals lack. */
function reachOf(intervals: Intervals, from: string): string {
  let low = 0;
  let high = intervals.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (intervals[middle]![0] <= from) low = middle + 1;
    else high = middle;
  }
  const end = intervals[low - 1]?.[1] ?? from;
  return end > from ? end : from;
}

const merged = new WeakMap<Role, Record<Use, Intervals>>();

function intervalsOf(role: Role): Record<Use, Intervals> {
  if (!merged.has(role)) merged.set(role, { read: merge(role, 'read'), write: merge(role, 'write') });
  return merged.get(role)!;
}

function merge(role: Role, use: Use): Intervals {
  const intervals: [string, string][] = [];
  const granted = role.filter(({ type }) => type === use || type === 'readwrite');
  for (const permission of granted.sort((a, b) => compareKeys(a.key, b.key))) {
    const last = intervals.at(-1);
    const end = endOf(permission);
    if (last === undefined || last[1] < permission.key) intervals.push([permission.key, end]);
    else if (last[1] < end) last[1] = end;
  }
  return intervals;
}
