/**
 * The entries of the membership log, and how they are derived from the members' items. Each incarnation joins once and
 * then leaves once, whichever registrar writes the log (gapless membership log), because:
 *
 * - a registrar appends slot n + 1 only after it has read slot n and recorded its changes on the members' items;
 * - a change that is recorded on an item is never logged again.
 */
import { show, TenureError } from '../../base/errors.js';
import type { Slot } from '../../log/store.js';
import { hasCrashed, isLive, isSame, isStatus, isStringMap, type Member, type MemberEntry } from './member.js';

/**
 * The reason a member left: voluntarily (`left`), because its lease ran out (`expired`), or because a newer
 * registration has its id (`superseded`). That registration may be another process's, or its own after it lost its
 * lease.
 */
export type LeaveReason = 'left' | 'expired' | 'superseded';

/** One membership change in the log. */
export interface Change {
  /** `changed` means that the member updated its details, or an operator overrode its status. */
  readonly what: 'joined' | 'changed' | 'left';
  /** The member after the change. For `left`, its last known state. */
  readonly member: Member;
  /** The reason for `left`; undefined for other changes. */
  readonly why?: LeaveReason | undefined;
  /** True if the member's guardian has seen its process die. `why` is then `expired`. Otherwise undefined. */
  readonly crashed?: true | undefined;
}

/** The maximum number of changes in one slot. */
const CHANGES_PER_SLOT = 50;
/** A cursor is `slot * CURSOR_STRIDE` plus the number of that slot's changes already handled. */
export const CURSOR_STRIDE = 64;

/** The cursor after the change at this zero-based index of a slot. */
export const cursorAfter = (slot: number, index: number): number => slot * CURSOR_STRIDE + index + 1;

type Field = readonly [expected: string, fits: (value: unknown) => boolean];

const STRING: Field = ['a string', (value) => typeof value === 'string'];
const oneOf = (...allowed: unknown[]): Field => [`one of ${allowed.join(', ')}`, (value) => allowed.includes(value)];
const optional = ([expected, isValid]: Field): Field => [expected, (value) => value === undefined || isValid(value)];

// Validated by hand: a schema library would add a tenth to the bundle of every Lambda function that is a member.
const CHANGE = {
  what: oneOf('joined', 'changed', 'left'),
  why: optional(oneOf('left', 'expired', 'superseded')),
  // It is no value of `why`, because release 0.15 stops at an unknown one.
  crashed: optional(oneOf(true)),
};
const MEMBER: Record<keyof Member, Field> = {
  id: STRING,
  incarnation: STRING,
  joinedAt: ['a number', Number.isFinite],
  status: ['a status', isStatus],
  address: optional(STRING),
  zone: optional(STRING),
  metadata: ['a map of strings', isStringMap],
  peersAt: optional(STRING),
};

/**
 * Parses the changes in a slot, ignoring unknown fields.
 * @throws TenureError `MalformedRecord`
 */
export function changesIn(cluster: string, { slot, body }: Slot): readonly Change[] {
  function read<T>(from: unknown, fields: Record<keyof T, Field>, path = ''): T {
    const found = Object.entries<Field>(fields).flatMap(([name, [expected, isValid]]) => {
      const value: unknown = Object(from)[name];
      if (isValid(value)) return value === undefined ? [] : [[name, value]];
      throw new TenureError(
        'MalformedRecord',
        `Slot ${slot} of the log of cluster ${show(cluster)} is malformed: ${path}${name} must be ${expected}, but is ${show(value)}. ` +
          'Nothing can be appended after it. Repair the item by hand, and the cluster resumes automatically.',
        { details: { slot, body } },
      );
    });
    return Object.fromEntries(found);
  }
  const { changes } = read<{ changes: { member?: unknown }[] }>(body, { changes: ['a list', Array.isArray] });
  return changes.map((change, at) => ({
    ...read<Omit<Change, 'member'>>(change, CHANGE, `changes.${at}.`),
    member: read<Member>(change.member, MEMBER, `changes.${at}.member.`),
  }));
}

/**
 * The changes that are not in the log yet, leaves first, up to one slot's worth.
 * @param orphans members that are in the log but have no item, because the slot with their join landed late
 */
export function unloggedChanges(entries: readonly MemberEntry[], orphans: Iterable<Member> = []): Change[] {
  // Of several registrations under one id, those that have ended are logged first, and one at a time.
  const ended = entries.filter(({ unlogged }) => unlogged).sort((a, b) => b.record.acquiredAt - a.record.acquiredAt);
  const oldest = new Map(ended.map((entry) => [entry.id, entry]));
  const isNext = (entry: MemberEntry) => entry.logged !== undefined || (oldest.get(entry.id) ?? entry) === entry;
  const changes = [
    ...[...orphans].map((member): Change => ({ what: 'left', member, why: 'expired' })),
    ...entries.flatMap((entry) => (isNext(entry) && changeOf(entry)) || []),
  ];
  const order = ({ what }: Change) => (what === 'left' ? 0 : 1);
  return changes.sort((a, b) => order(a) - order(b)).slice(0, CHANGES_PER_SLOT);
}

const CRASHED = { crashed: true } as const;

function changeOf(entry: MemberEntry): Change | undefined {
  const { record, logged, unlogged } = entry;
  if (logged?.left) return undefined;
  if (isLive(entry)) {
    if (logged === undefined) return { what: 'joined', member: entry.member };
    return isSame(logged.member, entry.member) ? undefined : { what: 'changed', member: entry.member };
  }
  // It joined and left between two polls. Its leave follows in the next slot, which mentions a member only once.
  if (unlogged !== undefined) return { what: 'joined', member: unlogged };
  if (logged === undefined) return undefined;
  return { what: 'left', member: logged.member, why: leaveReasonOf(record.reason), ...(hasCrashed(entry) && CRASHED) };
}

/** Whether the member's lease has ended and the log has everything about it. */
export const isSettled = (entry: MemberEntry): boolean =>
  entry.record.holder === undefined && changeOf(entry) === undefined;

function leaveReasonOf(reason: string | undefined): LeaveReason {
  if (reason === 'resigned') return 'left';
  return reason === 'revoked' ? 'superseded' : 'expired';
}

/**
 * All but the newest of the live members that share an id, after a restart or a misconfiguration. A logged member
 * counts as older than one that is not logged yet.
 */
export function superseded(entries: readonly MemberEntry[]): MemberEntry[] {
  const newest = new Map<string, MemberEntry>();
  const older: MemberEntry[] = [];
  for (const entry of entries.filter(isLive)) {
    const other = newest.get(entry.id);
    const isNewer = other === undefined || joinedAt(entry) > joinedAt(other);
    if (isNewer) newest.set(entry.id, entry);
    if (other !== undefined) older.push(isNewer ? other : entry);
  }
  return older;
}

const joinedAt = ({ logged, record }: MemberEntry): number => (logged === undefined ? record.acquiredAt : -1);
