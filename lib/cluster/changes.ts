/**
 * What the log of a cluster says: which members joined, changed and left, worked out from their items. Pure. Each incarnation
 * joins once, then leaves once, whichever registrar wrote it, because:
 *
 * - a registrar appends slot n + 1 only after it has read slot n and noted every change of it on the items;
 * - and what is noted on an item is not said again.
 */
import { show, TenureError } from '../base/errors.js';
import type { Slot } from '../log/store.js';
import { type Entry, isLive, isSame, isStatus, isTexts, type Member } from './member.js';

/**
 * Why a member left: it said so (`left`), its lease ran out (`expired`), or a later registration has its id (`superseded`): that of
 * another process, or its own after it had lost its lease.
 */
export type LeftWhy = 'left' | 'expired' | 'superseded';

/** One change, as the log holds it. */
export interface Change {
  /** `changed`: the member says something else of itself, or an operator has set another status. */
  readonly what: 'joined' | 'changed' | 'left';
  /** The member after the change; one that left, as it was last known. */
  readonly member: Member;
  /** Why it left; undefined for other changes. */
  readonly why?: LeftWhy | undefined;
}

/** A slot holds so many changes at most. */
const CHANGES_PER_SLOT = 50;
/** A cursor is a slot times this, plus how many of its changes are handled. */
export const PLACES = 64;

/** The cursor after the change at this place of a slot: places count from 0. */
export const cursorAfter = (slot: number, place: number): number => slot * PLACES + place + 1;

type Field = readonly [expected: string, fits: (value: unknown) => boolean];

const TEXT: Field = ['a text', (value) => typeof value === 'string'];
const oneOf = (...words: unknown[]): Field => [`one of ${words.join(', ')}`, (value) => words.includes(value)];
const optional = ([expected, fits]: Field): Field => [expected, (value) => value === undefined || fits(value)];

// Without a library of schemas: that would be a tenth of each function that is a member.
const CHANGE = { what: oneOf('joined', 'changed', 'left'), why: optional(oneOf('left', 'expired', 'superseded')) };
const MEMBER: Record<keyof Member, Field> = {
  id: TEXT,
  incarnation: TEXT,
  joinedAt: ['a number', Number.isFinite],
  status: ['a status', isStatus],
  address: optional(TEXT),
  zone: optional(TEXT),
  metadata: ['a map of texts', isTexts],
  peersAt: optional(TEXT),
};

/** Fields that this version does not know are left out. @throws TenureError `MalformedRecord` for a slot that holds anything else */
export function changesIn(cluster: string, { slot, body }: Slot): readonly Change[] {
  function read<T>(from: unknown, fields: Record<keyof T, Field>, path = ''): T {
    const found = Object.entries<Field>(fields).flatMap(([name, [expected, fits]]) => {
      const value: unknown = Object(from)[name];
      if (fits(value)) return value === undefined ? [] : [[name, value]];
      throw new TenureError(
        'MalformedRecord',
        `Slot ${slot} of the log of cluster ${show(cluster)} is malformed: ${path}${name} must be ${expected}, but is ${show(value)}. ` +
          'Nothing is appended after it. Repair the item by hand, and the cluster goes on by itself.',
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
 * The changes that the log does not have yet, at most a slot of them. Those that left come first.
 * @param orphans members that the log has, but that have no item any more: the slot with their joining landed late
 */
export function difference(entries: readonly Entry[], orphans: Iterable<Member> = []): Change[] {
  const changes = [
    ...[...orphans].map((member): Change => ({ what: 'left', member, why: 'expired' })),
    ...entries.flatMap((entry) => changeOf(entry) ?? []),
  ];
  const order = ({ what }: Change) => (what === 'left' ? 0 : 1);
  return changes.sort((a, b) => order(a) - order(b)).slice(0, CHANGES_PER_SLOT);
}

function changeOf(entry: Entry): Change | undefined {
  const { record, logged } = entry;
  if (logged?.left) return undefined;
  if (isLive(entry)) {
    if (logged === undefined) return { what: 'joined', member: entry.member };
    return isSame(logged.member, entry.member) ? undefined : { what: 'changed', member: entry.member };
  }
  // Without a note it came and went between two looks, and the log never had it.
  return logged && { what: 'left', member: logged.member, why: whyOf(record.reason) };
}

function whyOf(reason: string | undefined): LeftWhy {
  if (reason === 'resigned') return 'left';
  return reason === 'revoked' ? 'superseded' : 'expired';
}

/**
 * Of several live members with one id, all but the newest: a process was restarted, or two are configured alike. What the log has
 * is older than what it does not have.
 */
export function superseded(entries: readonly Entry[]): Entry[] {
  const newest = new Map<string, Entry>();
  const older: Entry[] = [];
  for (const entry of entries.filter(isLive)) {
    const other = newest.get(entry.id);
    const isNewer = other === undefined || joinedAt(entry) > joinedAt(other);
    if (isNewer) newest.set(entry.id, entry);
    if (other !== undefined) older.push(isNewer ? other : entry);
  }
  return older;
}

const joinedAt = ({ logged, record }: Entry): number => (logged === undefined ? record.acquiredAt : -1);
