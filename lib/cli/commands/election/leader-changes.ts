/** Leadership changes from the table's stream, for `history`, `status` and the console. */
import { formatDuration, formatTime } from '../../../base/durations.js';
import { isTenureError } from '../../../base/errors.js';
import type { Item } from '../../../dynamo/item.js';
import { type LeaderStatus, leaderStatusOf } from '../../../election/leader-status.js';
import { parseRecord } from '../../../lease/attributes.js';
import { electionKeys, partitionKey } from '../../../lease/key.js';
import type { LeadershipEvent } from '../../../serverless/leadership-event.js';
import type { Connection } from '../../connection.js';
import { type ReadOptions, recordsOf } from './stream-reader.js';

const FULL_READ: ReadOptions = { newestFirst: false, emptyPages: 5 };
/** The time that `status` may spend reading the stream. */
const LAST_LIMIT_MS = 1_500;

export interface Changes {
  /** Ordered by term and heartbeat counter, without duplicates. */
  readonly events: readonly LeadershipEvent[];
  /** The number of unreadable stream records. */
  readonly malformed: number;
}

/** All changes of the last 24 hours. */
export async function allChanges(connection: Connection, election: string): Promise<Changes> {
  const collected = await collector();
  for await (const records of recordsOf(connection, [election], FULL_READ))
    for (const one of records) collected.add(one);
  return collected.changes();
}

/** The latest changes, or undefined if none could be read in time. Older changes are never passed off as the latest. */
export async function lastChanges(
  connection: Connection,
  election: string,
  max: number,
): Promise<readonly LeadershipEvent[] | undefined> {
  const collected = await collector();
  const signal = AbortSignal.timeout(LAST_LIMIT_MS);
  try {
    for await (const records of recordsOf(connection, [election], { newestFirst: true, emptyPages: 2, signal })) {
      for (const one of records) collected.add(one);
      if (collected.size >= max) break;
    }
  } catch {
    if (collected.size === 0) return undefined;
  }
  return collected.changes().events.slice(-max);
}

/** For each election, its record just before and after each change of the last 24 hours. Skips malformed records. */
export async function versionsAtChanges(
  connection: Connection,
  elections: readonly string[],
  signal: AbortSignal,
): Promise<Map<string, LeaderStatus[]>> {
  const versions = new Map(elections.map((election): [string, LeaderStatus[]] => [election, []]));
  const keep: ReadOptions['keep'] = ({ dynamodb }) => dynamodb?.NewImage?.transition !== undefined;
  for await (const records of recordsOf(connection, elections, { ...FULL_READ, keep, signal })) {
    for (const image of records.flatMap(({ dynamodb }) => [dynamodb?.OldImage, dynamodb?.NewImage])) {
      const election = image?.pk?.S?.slice(partitionKey('').length);
      if (election === undefined) continue;
      try {
        const record = parseRecord(electionKeys(election), image as Item);
        versions.get(election)?.push(leaderStatusOf(election, record, Date.now()));
      } catch (error) {
        if (!isTenureError(error)) throw error;
      }
    }
  }
  return versions;
}

type Collector = { add(record: unknown): void; readonly size: number; changes(): Changes };

async function collector(): Promise<Collector> {
  // Loaded lazily: no other command needs the event schemas.
  const { changeOf } = await import('../../../serverless/leadership-event.js');
  const events = new Map<string, LeadershipEvent>();
  let malformed = 0;
  return {
    add(record) {
      const change = changeOf(record);
      if ('malformed' in change) malformed += 1;
      else for (const event of change.events) events.set(`${event.detail.term}.${event.detail.beat}`, event);
    },
    get size() {
      return events.size;
    },
    changes() {
      const inOrder = [...events.values()].sort(
        (a, b) => a.detail.term - b.detail.term || a.detail.beat - b.detail.beat,
      );
      return { events: inOrder, malformed };
    },
  };
}

export const changeJson = ({ type, detail }: LeadershipEvent) => ({ type, ...detail });

/** A change as a table row: time, term and description. */
export function changeRow({ type, detail }: LeadershipEvent): string[] {
  return [formatTime(detail.at), `term ${detail.term}`, sentence({ type, detail })];
}

function sentence({ type, detail }: LeadershipEvent): string {
  // One type for all events: fields that an event lacks are undefined.
  const d: { holder?: string; previous?: string; reason?: string; relay?: true; successor?: string; dead?: true } & {
    withoutLeaderMs?: number;
    failoverMs?: number;
  } = detail;
  if (type === 'Leader Resigned') return `${d.previous} resigned${d.successor ? `, in favour of ${d.successor}` : ''}`;
  if (type === 'Leader Expired') return `the lease of ${d.previous} expired`;
  if (type === 'Leader Revoked') return `${d.previous} was revoked${d.dead ? ', confirmed dead' : ''}`;
  if (d.relay) return `${d.holder} continues in its next runner`;
  const before = d.previous === undefined ? 'first leader' : `after ${d.previous}: ${d.reason ?? 'no reason given'}`;
  const bound = d.failoverMs === undefined ? '' : 'up to '; // a lost leader may have worked after its last heartbeat
  const gap = d.withoutLeaderMs === undefined ? '' : `, ${bound}${formatDuration(d.withoutLeaderMs)} without a leader`;
  return `${d.holder} was elected (${before}${gap})`;
}
