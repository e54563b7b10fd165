/** Publishes events to EventBridge. */
import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge';
import { idleLimitedAgents } from '../../lib/base/idle-connections.js';
import { sendOrResend } from '../../lib/dynamo/resend.js';
import { EVENT_SOURCE } from '../../lib/names/leadership-events.js';
import { withRetries } from '../../lib/serverless/retries.js';
import type { Logger } from '../../lib/serverless/telemetry.js';

/** The deadline of one request. Events are published in order, so a stalled request holds up all later ones. */
const TIMEOUT_MS = 3_000;

/** The client retries a failed request by itself, but not an entry that failed in a successful one. */
const isTransientEntry = (error: unknown): boolean =>
  error instanceof Error &&
  !('$metadata' in error) &&
  ['InternalFailure', 'InternalException', 'ThrottlingException'].includes(error.name);

interface BusEvent {
  readonly type: string;
  readonly detail: { readonly at: number };
}

/**
 * Returns a function that publishes and logs one event. It rejects with an error named after EventBridge's error code.
 */
export function busOf(EventBusName: string, logger: Logger): (event: BusEvent) => Promise<void> {
  const bus = new EventBridgeClient({ requestHandler: idleLimitedAgents() });
  const put = async (command: PutEventsCommand): Promise<void> => {
    const { Entries = [] } = await sendOrResend(bus, command, TIMEOUT_MS);
    const { ErrorCode, ErrorMessage } = Entries[0] ?? {};
    if (ErrorCode !== undefined) throw Object.assign(new Error(`${ErrorCode}: ${ErrorMessage}`), { name: ErrorCode });
  };
  return async ({ type, detail }) => {
    const entry = { Source: EVENT_SOURCE, DetailType: type, Detail: JSON.stringify(detail), Time: new Date(detail.at) };
    const command = new PutEventsCommand({ Entries: [{ EventBusName, ...entry }] });
    await withRetries(() => put(command), isTransientEntry);
    // The dashboard's leader history queries these lines.
    logger.info(type, detail);
  };
}
