/**
 * The publisher (section 8): a batch of the table's stream is published one change after another, because the events of an
 * election, or of a cluster, must keep the order of the stream. What can never be published goes to the dead letters, and holds up nobody.
 */
import { show } from '../base/errors.js';
import { type Change, changeOf, type LeadershipEvent } from './leadership-event.js';
import { clusterOf, type MemberEvent, memberEventsOf } from './member-event.js';

/** The effects of the publisher. */
export interface Publishing {
  /** Puts an event on the bus. Rejects with an error whose name is the bus's own code. */
  put(event: LeadershipEvent | MemberEvent): Promise<void>;
  /** Emits the metrics of a change whose events are on the bus. */
  count(change: Change): void;
  /** Takes a record to the dead letters. */
  bury(record: unknown, reason: string): Promise<void>;
  /** Reports a failure. */
  failed(what: string, error: unknown): void;
}

/** The bus says so of an event itself: the same event is refused again. Anything else may pass. */
const FOR_GOOD: ReadonlySet<string> = new Set(['ValidationException', 'InvalidArgument', 'MalformedDetail']);

/** @returns the index of the record from which on the batch must be tried again; undefined if all is done */
export async function publishBatch(records: readonly unknown[], to: Publishing): Promise<number | undefined> {
  for (const [index, record] of records.entries()) {
    try {
      const cluster = clusterOf(record);
      const change = cluster === undefined ? changeOf(record) : await memberEventsOf(cluster, record as object);
      const reason = 'malformed' in change ? change.malformed : await publish(change, to);
      if (reason !== undefined) await bury(record, reason, to);
    } catch (error) {
      to.failed('A change of office is tried again', error);
      return index;
    }
  }
  return undefined;
}

/** @returns why the bus will never take it */
async function publish(
  change: Change | { readonly events: readonly MemberEvent[] },
  to: Publishing,
): Promise<string | undefined> {
  try {
    for (const event of change.events) await to.put(event);
  } catch (error) {
    if (!(error instanceof Error && FOR_GOOD.has(error.name))) throw error;
    return `the event bus refuses it: ${show(error.message)}`;
  }
  if ('election' in change) to.count(change);
  return undefined;
}

/** Where not even the dead letters take it, the log has the reason: tried again, it would hold up all other elections. */
async function bury(record: unknown, reason: string, to: Publishing): Promise<void> {
  try {
    await to.bury(record, reason);
  } catch (error) {
    to.failed(`A record is lost, which could not be published: ${reason}`, error);
  }
}
