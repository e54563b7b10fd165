/** The time from which locks take their first token and their TTL. */
import { realClock } from '../base/clock.js';
import type { AnyDynamoDBClient } from '../dynamo/client.js';

/** The local clock is trusted if it is this close to DynamoDB's. */
const MAX_SKEW_MS = 300_000;

/** DynamoDB's time in epoch ms, to within minutes even if this machine's clock is wrong. */
export function tableTimeOf(client: AnyDynamoDBClient | undefined): number {
  // The SDK takes the offset from the `Date` header of responses, which has only whole seconds, to sign its requests.
  const offsetMs = client?.config?.systemClockOffset ?? 0;
  return Math.round(realClock.now().wall + (Math.abs(offsetMs) > MAX_SKEW_MS ? offsetMs : 0));
}
