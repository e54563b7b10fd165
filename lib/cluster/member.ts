/** A member of a cluster: what others see of it, and how that is read from its item. */

import { isDeepStrictEqual } from 'node:util';
import type { Item } from '../dynamo/item.js';
import { type Attributes, malformed, may, must, parse, text, whole } from '../dynamo/schema.js';
import { any, parseRecord } from '../lease/attributes.js';
import { MEMBER_PREFIX, memberPlace, type Place } from '../lease/key.js';
import type { LeaseRecord } from '../lease/record.js';

/** Whether a member takes requests. Only an operator sets `down`, by `Cluster.override`. */
export type MemberStatus = 'starting' | 'up' | 'draining' | 'down';

/** What a member says of itself: at most 256 bytes in all, because every heartbeat rewrites it. */
export interface MemberDetails {
  /** `starting`, `up` or `draining`. Default `up`. */
  readonly status: Exclude<MemberStatus, 'down'>;
  /** How callers reach it, in any form that they understand: `10.0.0.7:8080`. */
  readonly address?: string | undefined;
  /** Its availability zone, or any other group that callers may prefer. */
  readonly zone?: string | undefined;
  /** Anything else, as text: a version, a role. */
  readonly metadata: Readonly<Record<string, string>>;
  /** Where its peers reach it by UDP, if it has joined with `peers`. Part of the 256 bytes, of which it takes some 30. */
  readonly peersAt?: string | undefined;
}

/** Any of them; what is left out, or `undefined`, stays as it is or has its default. */
export type GivenDetails = {
  readonly [name in keyof MemberDetails as Exclude<name, 'peersAt'>]?: MemberDetails[name] | undefined;
};

/** One registration of one process, as others see it. */
export interface Member extends Omit<MemberDetails, 'status'> {
  /** The name of the process. After a restart it may have the same one. */
  readonly id: string;
  /** Drawn for this registration, and never used again. */
  readonly incarnation: string;
  /** What the member says, unless an operator has overridden it. */
  readonly status: MemberStatus;
  /** When it joined, in epoch ms by its own clock: for people, not for decisions. */
  readonly joinedAt: number;
}

/** What the log says of a member, as it is noted on the member's item. */
export interface Logged {
  /** The last slot that names it. */
  readonly slot: number;
  readonly member: Member;
  /** That slot says that it has left. Nothing follows. */
  readonly left: boolean;
}

/** A member's item: its lease, and what is noted on it. */
export interface Entry {
  readonly id: string;
  readonly incarnation: string;
  readonly place: Place;
  readonly record: LeaseRecord;
  /** As it is now; undefined once its lease has ended. */
  readonly member: Member | undefined;
  readonly logged: Logged | undefined;
}

/** What operators have set, by the ids of members. */
export type Overrides = ReadonlyMap<string, Pick<Member, 'status'>>;

const STATUSES: readonly string[] = ['starting', 'up', 'draining', 'down'] satisfies MemberStatus[];

export const isStatus = (value: unknown): value is MemberStatus => STATUSES.includes(value as string);

const DETAILS = {
  type: 'M',
  of: {
    status: must(text(1, 16)),
    address: may(text(1, 400)),
    zone: may(text(1, 400)),
    metadata: must(any),
    peersAt: may(text(1, 400)),
  },
} as const;

const VALUE: Attributes = { value: must(DETAILS) };

/** What the registrar notes on the item of a member, beside its lease. */
export const NOTED: Attributes = {
  logged: may({ type: 'M', of: { slot: must(whole(1)), left: must({ type: 'BOOL' }), details: must(DETAILS) } }),
};

type Details = Omit<Member, 'id' | 'incarnation' | 'joinedAt'>;

/** What is noted once that slot names the member. */
export function noteOf(slot: number, { id, incarnation, joinedAt, ...details }: Member, left: boolean) {
  return { slot, left, details };
}

/** Which registration has this sort key. An id may hold any sign. */
export function registrationAt(sk: string): Pick<Member, 'id' | 'incarnation'> {
  const at = sk.lastIndexOf('#');
  return { id: sk.slice(MEMBER_PREFIX.length, at), incarnation: sk.slice(at + 1) };
}

/**
 * Reads a member from its item.
 * @throws TenureError `MalformedRecord` or `NewerFormat`, with the item in `details.item`
 */
export function parseEntry(cluster: string, item: Item, overrides: Overrides): Entry {
  const { id, incarnation } = registrationAt(item.sk?.S ?? '');
  const place = memberPlace(cluster, id, incarnation);
  const what = `record of ${place.title}`;
  const record = parseRecord(place, item);
  const memberOf = (attributes: Attributes, name: string, details: Details): Member => {
    if (!isStatus(details.status)) throw malformed(what, attributes, item, name, `a status of ${STATUSES.join(', ')}`);
    if (!isTexts(details.metadata)) throw malformed(what, attributes, item, name, 'metadata that is a map of texts');
    return { id, incarnation, joinedAt: record.acquiredAt, ...details };
  };
  const read = (attributes: Attributes) => parse(what, attributes, item);
  const { logged } = read(NOTED) as { logged?: { slot: number; left: boolean; details: Details } };
  const { value } = (record.holder === undefined ? {} : read(VALUE)) as { value?: Details };
  return {
    id,
    incarnation,
    place,
    record,
    member: value && overridden(memberOf(VALUE, 'value', value), overrides),
    logged: logged && {
      slot: logged.slot,
      left: logged.left,
      member: memberOf(NOTED, 'logged', logged.details),
    },
  };
}

/** What an operator says of a member comes first. */
export const overridden = (member: Member, overrides: Overrides): Member => ({
  ...member,
  status: overrides.get(member.id)?.status ?? member.status,
});

/** True for a plain object whose values are texts. */
export const isTexts = (value: unknown): value is Readonly<Record<string, string>> =>
  typeof value === 'object' &&
  value !== null &&
  !Array.isArray(value) &&
  Object.values(value).every((one) => typeof one === 'string');

export const isSame = (a: Member, b: Member): boolean => isDeepStrictEqual(a, b);

/** It holds its lease, and has renewed it once: the ghost of a registration that landed late never does. */
export const isLive = (entry: Entry): entry is Entry & { readonly member: Member } =>
  entry.member !== undefined && entry.record.beat > 0;
