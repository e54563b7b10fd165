/** How functions put events on a bus. */
import { EventBridgeClient, PutEventsCommand } from '#eventbridge';
import { EVENT_SOURCE } from '../../lib/names/leadership-events.js';
import type { Logger } from './telemetry.js';

/** An event as it goes on the bus. */
interface BusEvent {
  readonly type: string;
  readonly detail: { readonly at: number };
}

/** Makes the function that puts an event on a bus, and logs it. It rejects with an error whose name is the bus's own code. */
export function busOf(EventBusName: string, logger: Logger): (event: BusEvent) => Promise<void> {
  const bus = new EventBridgeClient({});
  return async ({ type, detail }) => {
    const entry = { Source: EVENT_SOURCE, DetailType: type, Detail: JSON.stringify(detail), Time: new Date(detail.at) };
    const { Entries = [] } = await bus.send(new PutEventsCommand({ Entries: [{ EventBusName, ...entry }] }));
    const { ErrorCode, ErrorMessage } = Entries[0] ?? {};
    if (ErrorCode !== undefined) throw Object.assign(new Error(`${ErrorCode}: ${ErrorMessage}`), { name: ErrorCode });
    // The dashboard's list of leaders reads these lines.
    logger.info(type, detail);
  };
}
