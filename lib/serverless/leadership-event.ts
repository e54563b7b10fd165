/**
 * Derives leadership events from the table's stream records, and defines their schemas. The bus delivers at least once
 * and in any order, so each event carries (election, term, beat) for ordering and deduplication. This module has no
 * side effects.
 */

import type { AttributeValue } from '@aws-sdk/client-dynamodb';
import * as z from 'zod/mini';
import { isTenureError, show } from '../base/errors.js';
import { NAME } from '../base/option-checks.js';
import { isTermOfOneRun } from '../candidate/campaign/owner-token.js';
import type { Item } from '../dynamo/item.js';
import { parseRecord } from '../lease/attributes.js';
import { electionKeys } from '../lease/key.js';
import { endingOf, isUnobservedEnd } from '../lease/reasons.js';
import { compareVersions, type LeaseRecord } from '../lease/record.js';
import { LEADERSHIP_EVENTS, type LeadershipEventType, type Transition } from '../names/leadership-events.js';
import type { MetricName } from '../names/metrics.js';
import { described } from './described.js';

const ELECTION = z.string().check(z.regex(NAME));

const COMMON = {
  format: described(z.literal(1), 'The format version of this detail. It increases with each breaking change.'),
  election: described(ELECTION, 'The name of the election.'),
  term: described(
    z.int().check(z.minimum(1)),
    'The term that began or ended, which is the fencing token. It only increases.',
  ),
  beat: described(
    z.int().check(z.minimum(0)),
    'The heartbeat counter within the term. Order events by (term, beat); an equal pair is a duplicate.',
  ),
  at: described(z.int().check(z.minimum(0)), 'The time of the write, in epoch ms by the clock of the writer.'),
};

/** The schema of the detail for each detail-type. Consumers must accept unknown fields, because fields may be added. */
export const LEADERSHIP_EVENT_SCHEMAS = {
  'Leader Elected': z.object({
    ...COMMON,
    holder: described(z.string(), 'The new leader.'),
    previous: described(z.optional(z.string()), 'The previous leader. Absent in the first term.'),
    reason: described(
      z.optional(z.string()),
      'How the previous term ended: resigned, yielded (handed over in this write), expired, crashed or revoked. Absent in the first term.',
    ),
    relay: described(
      z.optional(z.literal(true)),
      'A hand-over between two invocations of the same candidate, so the leader did not change.',
    ),
    withoutLeaderMs: described(
      z.optional(z.number().check(z.minimum(0))),
      'The preceding time without a leader, in ms: since the release, or since the last heartbeat of a leader that expired, crashed or was revoked. Approximate, because it compares two wall clocks. Absent in the first term.',
    ),
    failoverMs: described(
      z.optional(z.number().check(z.minimum(0))),
      'The time from the last heartbeat of an expired or revoked leader to this election, in ms. Approximate.',
    ),
  }),
  'Leader Resigned': z.object({
    ...COMMON,
    previous: described(z.string(), 'The leader that resigned.'),
    successor: described(z.optional(z.string()), 'The candidate for which the lease is reserved.'),
  }),
  'Leader Expired': z.object({ ...COMMON, previous: described(z.string(), 'The leader whose lease expired.') }),
  'Leader Revoked': z.object({
    ...COMMON,
    previous: described(z.string(), 'The leader that was revoked.'),
    dead: described(
      z.optional(z.literal(true)),
      'The leader is confirmed dead, so the lease is free at once. Otherwise the lease must expire first.',
    ),
  }),
} as const satisfies Record<LeadershipEventType, z.ZodMiniType>;

/** A leadership change, as it is published on the bus. [Events](../../docs/reference/monitoring.md#react-to-events) explains each type. */
export interface LeadershipEvent {
  /** The detail-type: `Leader Elected`, `Leader Resigned`, `Leader Expired` or `Leader Revoked`. */
  readonly type: LeadershipEventType;
  /** `format`, `election`, `term`, `beat`, `at` (epoch ms), and the fields of the type. */
  readonly detail: z.infer<(typeof LEADERSHIP_EVENT_SCHEMAS)[LeadershipEventType]> & { readonly election: string };
}

/** The part of a stream record that is read. Images are raw attribute values. */
interface StreamRecord {
  readonly dynamodb?: {
    readonly Keys?: Record<string, unknown>;
    readonly OldImage?: Record<string, unknown>;
    readonly NewImage?: Record<string, unknown>;
  };
}

/** The events and the metrics that one stream record yields. */
export interface LeadershipChange {
  readonly election: string;
  readonly events: readonly LeadershipEvent[];
  readonly metrics: readonly (readonly [MetricName, number])[];
  /** Set for an election that follows the orderly end of a run, which `flapping` may leave out. */
  readonly followsRun?: true;
}

/** EventBridge allows 256 KB per event. A normal detail has a few hundred bytes. */
const MAX_DETAIL_BYTES = 16_384;

/** The election of a stream record, if its key names a valid one. */
export function electionOf(record: unknown): string | undefined {
  const key = ((record as StreamRecord | null)?.dynamodb?.Keys?.pk as AttributeValue | undefined)?.S;
  return key?.startsWith('election#') ? ELECTION.safeParse(key.slice('election#'.length)).data : undefined;
}

/**
 * Parses a stream record, or returns the reason why it is malformed. EventBridge accepts every event that this returns.
 */
export function changeOf(record: unknown): LeadershipChange | { readonly malformed: string } {
  const { Keys, OldImage, NewImage } = (record as StreamRecord | null)?.dynamodb ?? {};
  const key = (Keys?.pk as AttributeValue | undefined)?.S;
  const election = electionOf(record);
  if (election === undefined || NewImage === undefined) {
    const expected = 'expected a stream record of `pk` "election#<name>" with its new image';
    return { malformed: `${expected}, but got ${NewImage === undefined ? 'none' : 'one'} of ${show(key)}` };
  }
  try {
    const change = diffRecords(
      election,
      tryParse(election, OldImage),
      parseRecord(electionKeys(election), NewImage as Item),
    );
    const malformed = change.events.map(validateEvent).find((fault) => fault !== undefined);
    return malformed === undefined ? change : { malformed };
  } catch (error) {
    if (isTenureError(error)) return { malformed: error.message };
    return {
      malformed: `the record of ${show(key)} cannot be read: ${show(error instanceof Error ? error.message : error)}`,
    };
  }
}

/** The reason why an event derived from a corrupt record is invalid, if it is. */
function validateEvent({ type, detail }: LeadershipEvent): string | undefined {
  const { error } = LEADERSHIP_EVENT_SCHEMAS[type].safeParse(detail);
  const [issue] = error?.issues ?? [];
  if (issue !== undefined) return `expected an event "${type}", but ${issue.path.join('.')} is wrong: ${issue.message}`;
  const bytes = Buffer.byteLength(JSON.stringify(detail));
  if (bytes <= MAX_DETAIL_BYTES) return undefined;
  return `expected an event of at most ${MAX_DETAIL_BYTES} bytes, but "${type}" has ${bytes}`;
}

/** The old image, or `undefined` if it is malformed, as when an operator has just repaired the record. */
function tryParse(election: string, image: Record<string, unknown> | undefined): LeaseRecord | undefined {
  try {
    return image === undefined ? undefined : parseRecord(electionKeys(election), image as Item);
  } catch {
    return undefined;
  }
}

/** Derives the change from the old and the new record. */
function diffRecords(election: string, was: LeaseRecord | undefined, now: LeaseRecord): LeadershipChange {
  // A challenge leaves the version and the transition unchanged, so this transition has already been published.
  if (was !== undefined && compareVersions(was, now) === 0) return { election, events: [], metrics: [] };
  const termDecreased: (readonly [MetricName, number])[] =
    was !== undefined && now.term < was.term ? [['TermFell', 1]] : [];
  const { transition } = now;
  if (transition === undefined || !Object.hasOwn(LEADERSHIP_EVENTS, transition))
    return { election, events: [], metrics: termDecreased };
  const change =
    transition === 'elected' ? elected(election, was, now) : vacated(election, transition as Transition, now);
  return { election, ...change, metrics: [...termDecreased, ...change.metrics] };
}

function vacated(election: string, transition: Transition, now: LeaseRecord): Omit<LeadershipChange, 'election'> {
  const { term, beat, previous = 'unknown', vacatedAt = now.renewedAt, successor, dead } = now;
  const common = { format: 1 as const, election, term, beat, at: dateOf(vacatedAt), previous };
  const type = LEADERSHIP_EVENTS[transition];
  const detail = {
    ...common,
    ...(transition === 'resigned' && successor !== undefined && { successor }),
    ...(transition === 'revoked' && dead && { dead: true as const }),
  };
  const isLoss = transition === 'expired' || (transition === 'revoked' && dead);
  return { events: [{ type, detail }], metrics: isLoss ? [['Expirations', 1]] : [] };
}

function elected(election: string, was: LeaseRecord | undefined, now: LeaseRecord): Omit<LeadershipChange, 'election'> {
  const { term, beat, holder = 'unknown', previous, reason, acquiredAt } = now;
  // A standby can acquire before the expiry or the resignation has been written, which is still published.
  const isTakenOver = was?.holder !== undefined && (reason === 'expired' || reason === 'resigned');
  const ended = isTakenOver
    ? vacated(election, reason, { ...was, beat: was.beat + 1, vacatedAt: acquiredAt, previous })
    : undefined;
  const relay = reason === 'yielded' && previous === holder;
  const since = (at: number | undefined) => (at === undefined ? undefined : Math.max(0, acquiredAt - at));
  const lost = was !== undefined && endingOf(now).isLoss;
  const failoverMs = lost ? since(was.renewedAt) : undefined;
  const withoutLeaderMs =
    was && (reason === 'yielded' || (isTakenOver && reason === 'resigned') ? 0 : since(ledUntil(was, reason)));
  const detail = {
    format: 1 as const,
    election,
    term,
    beat,
    at: dateOf(acquiredAt),
    holder,
    ...(previous !== undefined && { previous }),
    ...(reason !== undefined && { reason }),
    ...(relay && { relay: true as const }),
    ...(withoutLeaderMs !== undefined && { withoutLeaderMs }),
    ...(failoverMs !== undefined && { failoverMs }),
  };
  const metrics: (readonly [MetricName, number])[] = [
    ['Term', term],
    [relay ? 'Relays' : 'Elections', 1],
    ...(withoutLeaderMs === undefined || relay ? [] : ([['TimeWithoutLeader', withoutLeaderMs]] as const)),
    ...(failoverMs === undefined ? [] : ([['FailoverTime', failoverMs]] as const)),
  ];
  return {
    events: [...(ended?.events ?? []), { type: 'Leader Elected', detail }],
    metrics: [...(ended?.metrics ?? []), ...metrics],
    ...(was !== undefined && !lost && (isTermOfOneRun(was) || isReservedForItself(was)) && { followsRun: true }),
  };
}

/** As after a successful run of `leaderOnly()` or `heartbeater()`. */
const isReservedForItself = ({ successor, previous }: LeaseRecord): boolean =>
  successor !== undefined && successor === previous;

/** The end of the year 9999. EventBridge rejects later times. */
const LATEST_AT = Date.UTC(9999, 11, 31);

const dateOf = (at: number): number => Math.min(at, LATEST_AT);

/** The last time at which the previous leader is known to have led. */
const ledUntil = (was: LeaseRecord, reason: string | undefined): number | undefined =>
  isUnobservedEnd(reason) ? was.renewedAt : was.vacatedAt;
