/**
 * Computes which candidates are alive and which is next. The order is advisory: an acquisition out of order is valid.
 */
import type { LeaseRecord } from '../../lease/record.js';
import type { Order } from '../../names/succession.js';
import type { Member } from './roster-store.js';

/** A candidate that misses this many roster heartbeats is considered gone. */
const MISSED_HEARTBEATS = 3;
/** The cap on the heartbeat interval that an entry declares. */
const MAX_PERIOD_MS = 900_000;

/** A roster entry, and since when (monotonic ms) it has been unchanged. */
export interface TrackedMember {
  readonly member: Member;
  readonly since: number;
  /** The entry already looked abandoned when it was first read. */
  readonly stale: boolean;
}

/** How long an entry may stay unchanged before its candidate is considered gone. */
export const goneAfterMs = ({ everyMs }: Member): number => MISSED_HEARTBEATS * Math.min(everyMs, MAX_PERIOD_MS);

/**
 * Merges a new read of the roster. A candidate is alive if this process has seen its entry change recently. A newly
 * seen entry whose `aliveAt` is far behind the newest one is considered gone until it changes.
 */
export function trackMembers(
  known: ReadonlyMap<string, TrackedMember>,
  members: readonly Member[],
  now: number,
): Map<string, TrackedMember> {
  const newest = Math.max(0, ...members.map(({ aliveAt }) => aliveAt));
  return new Map(
    members.map((member) => {
      const last = known.get(member.id);
      if (last === undefined) {
        return [member.id, { member, since: now, stale: newest - member.aliveAt > goneAfterMs(member) }];
      }
      const same = last.member.seq === member.seq && last.member.beat === member.beat;
      return [member.id, same ? { ...last, member } : { member, since: now, stale: false }];
    }),
  );
}

export function isPresent({ member, since, stale }: TrackedMember, now: number): boolean {
  return !stale && now - since <= goneAfterMs(member);
}

/**
 * Sorts the members in order of succession. `last` goes to the back, because it is dead or has just released the lease.
 * @param order undefined sorts by priority, which approximates the race between candidates without `succession`
 */
export function succession(members: readonly Member[], order: Order | undefined, last: string | undefined): Member[] {
  const sorted = [...members].sort(COMPARE[order ?? 'priority']);
  if (order === 'ring' && last !== undefined) {
    const next = sorted.findIndex(({ id }) => id > last);
    if (next > 0) sorted.push(...sorted.splice(0, next));
  }
  return [...sorted.filter(({ id }) => id !== last), ...sorted.filter(({ id }) => id === last)];
}

/** The current holder, or else the previous one. */
export const lastLeader = (record: LeaseRecord | undefined): string | undefined => record?.holder ?? record?.previous;

/** A candidate, as listed by {@link Election.roster}. */
export interface RosterMember {
  /** The candidate's id. */
  readonly id: string;
  /** Whether the record names it as the leader. */
  readonly leads: boolean;
  /**
   * Whether its last roster heartbeat is at most three intervals old. Only an estimate, because it compares two clocks.
   */
  readonly present: boolean;
  /** The candidate's priority, highest first. */
  readonly priority: number;
  /** When it joined or its last term ended, in epoch ms by its own clock. */
  readonly joinedAt: number;
  /** Its last roster heartbeat, in epoch ms by its own clock. */
  readonly aliveAt: number;
  /** The value that it would proclaim as leader. */
  readonly value?: unknown;
}

/**
 * Sorts for display, using wall clocks: the leader, then the order of succession, then those that appear to be gone.
 */
export function rosterOf(members: readonly Member[], record: LeaseRecord | undefined, wall: number): RosterMember[] {
  const shown = ({ id, priority, joinedAt, aliveAt, value, ...rest }: Member): RosterMember => ({
    id,
    leads: id === record?.holder,
    present: wall - aliveAt <= goneAfterMs({ ...rest, id, priority, joinedAt, aliveAt }),
    priority,
    joinedAt,
    aliveAt,
    ...(value !== undefined && { value }),
  });
  const newest = members.reduce<Member | undefined>(
    (a, b) => (a !== undefined && a.aliveAt > b.aliveAt ? a : b),
    undefined,
  );
  const sorted = succession(members, newest?.order, lastLeader(record)).map(shown);
  const rank = ({ leads, present }: RosterMember) => (present ? (leads ? 0 : 1) : 2);
  return sorted.sort((a, b) => rank(a) - rank(b));
}

const byId = (a: Member, b: Member) => (a.id < b.id ? -1 : a.id > b.id ? 1 : 0);
const bySeniority = (a: Member, b: Member) => a.seq - b.seq || byId(a, b);

const COMPARE: Record<Order, (a: Member, b: Member) => number> = {
  priority: (a, b) => b.priority - a.priority || bySeniority(a, b),
  seniority: bySeniority,
  ring: byId,
};
