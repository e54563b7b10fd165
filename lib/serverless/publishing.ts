/**
 * The publisher. It publishes a stream batch sequentially, to keep the events of each election and cluster in order.
 * Records that can never be published go to the dead-letter queue, so that they block nothing.
 */
import { show } from '../base/errors.js';
import { changeOf, type LeadershipChange, type LeadershipEvent } from './leadership-event.js';
import { clusterOf, type MemberEvent, memberEventsOf } from './member-event.js';

/** The publisher's effects. */
export interface PublisherEffects {
  /** Puts an event on the bus. Rejects with an error named after EventBridge's error code. */
  put(event: LeadershipEvent | MemberEvent): Promise<void>;
  /** Emits the metrics of a change that has been published. */
  count(change: LeadershipChange): void;
  /** Sends a record to the dead-letter queue. */
  deadLetter(record: unknown, reason: string): Promise<void>;
  /** Reports a failure. */
  failed(what: string, error: unknown): void;
}

/** Error codes that reject the event itself, so that a retry cannot succeed. Any other error may be transient. */
const PERMANENT_ERRORS: ReadonlySet<string> = new Set(['ValidationException', 'InvalidArgument', 'MalformedDetail']);

/** @returns the index from which the batch must be retried, or `undefined` if it is complete */
export async function publishBatch(
  records: readonly unknown[],
  effects: PublisherEffects,
): Promise<number | undefined> {
  for (const [index, record] of records.entries()) {
    try {
      const cluster = clusterOf(record);
      const change = cluster === undefined ? changeOf(record) : await memberEventsOf(cluster, record as object);
      const reason = 'malformed' in change ? change.malformed : await publish(change, effects);
      if (reason !== undefined) await deadLetter(record, reason, effects);
    } catch (error) {
      effects.failed('Publishing failed and will be retried', error);
      return index;
    }
  }
  return undefined;
}

/** @returns the reason, if the bus rejects an event permanently */
async function publish(
  change: LeadershipChange | { readonly events: readonly MemberEvent[] },
  effects: PublisherEffects,
): Promise<string | undefined> {
  try {
    for (const event of change.events) await effects.put(event);
  } catch (error) {
    if (!(error instanceof Error && PERMANENT_ERRORS.has(error.name))) throw error;
    return `the event bus rejected it: ${show(error.message)}`;
  }
  if ('election' in change) effects.count(change);
  return undefined;
}

/** If the dead-letter queue fails too, only the log keeps the reason. A retry would block all other elections. */
async function deadLetter(record: unknown, reason: string, effects: PublisherEffects): Promise<void> {
  try {
    await effects.deadLetter(record, reason);
  } catch (error) {
    effects.failed(`Dropped a record that could not be published: ${reason}`, error);
  }
}
