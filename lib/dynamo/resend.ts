/** Sends to SQS and EventBridge, under the same kind of deadline as DynamoDB's requests. */
import { refusesCredentials } from './refusals.js';
import { type AnyClient, type Command, sendCommand } from './send.js';

/**
 * Sends a command that may be delivered twice. The client retries errors itself, within `timeoutMs`. If there is no
 * complete response by then, the command is sent once more, because a connection may die while a function is frozen.
 * So is one whose credentials were refused, because the client may have reloaded them.
 */
export async function sendOrResend<Output>(
  client: AnyClient,
  command: Command<Output>,
  timeoutMs: number,
): Promise<Output> {
  const send = () => sendCommand(client, command, { timeoutMs });
  try {
    return await send();
  } catch (error) {
    if (error instanceof Error && (error.name === 'TimeoutError' || refusesCredentials(error))) return send();
    throw error;
  }
}
