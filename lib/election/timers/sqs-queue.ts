/** Sends expiry timers through SQS. The client is loaded only by elections that have a queue, which most do not. */
import { Agent } from 'node:https';
import type { SQSClient } from '@aws-sdk/client-sqs';
import { idleLimitedAgents } from '../../base/idle-connections.js';
import { proxyEnvOf } from '../../base/node-proxy.js';
import { agentsOf, isCustomAgent } from '../../dynamo/agents.js';
import type { AnyDynamoDBClient } from '../../dynamo/client.js';
import { reloadingClient } from '../../dynamo/credential-reload.js';
import { sendOrResend } from '../../dynamo/resend.js';
import type { ExpiryTimer, ExpiryTimerSender } from './expiry-timer.js';

/** The deadline of one request. A slower timer would be too late to help. */
const TIMEOUT_MS = 2_000;

type Sqs = typeof import('@aws-sdk/client-sqs');

const NODE_PROXY = {};
const NO_PROXY = {};
/** By the application's proxy agent, or one of the two keys above. */
const shared = new WeakMap<object, SQSClient>();

/**
 * Returns a sender for this queue. Elections with the same proxy share one client. It is created now, so that loading it
 * delays no takeover, and falls in a Lambda function's init phase.
 * @param tableClient the application's client, whose proxy is used. Default: Node's proxy
 */
export function sqsTimerSender(queueUrl: string, tableClient?: AnyDynamoDBClient): ExpiryTimerSender {
  const loading = load(tableClient);
  loading.catch(() => {}); // each timer reports the failure
  return async (timer: ExpiryTimer, delayS: number) => {
    const { sqs, client } = await loading;
    const message = { QueueUrl: queueUrl, MessageBody: JSON.stringify(timer), DelaySeconds: delayS };
    await sendOrResend(client, new sqs.SendMessageCommand(message), TIMEOUT_MS);
  };
}

async function load(tableClient: AnyDynamoDBClient | undefined): Promise<{ sqs: Sqs; client: SQSClient }> {
  const sqs = await import('@aws-sdk/client-sqs');
  const { key, requestHandler } = await proxyOf(tableClient);
  // The retry mode overrides the environment: adaptive mode could delay timers for minutes.
  const client =
    shared.get(key) ??
    reloadingClient(
      (settings) => new sqs.SQSClient({ maxAttempts: 2, retryMode: 'standard', requestHandler, ...settings }),
    );
  shared.set(key, client);
  return { sqs, client };
}

async function proxyOf(tableClient: AnyDynamoDBClient | undefined): Promise<{ key: object; requestHandler: object }> {
  if (tableClient === undefined) return { key: NODE_PROXY, requestHandler: idleLimitedAgents() };
  const agents = await agentsOf(tableClient.config?.requestHandler ?? {}); // a test double has no `config`
  const hasProxy = isCustomAgent(agents.httpsAgent, Agent) || proxyEnvOf(agents.httpsAgent) !== undefined;
  if (hasProxy) return { key: agents.httpsAgent as object, requestHandler: agents };
  return { key: NO_PROXY, requestHandler: idleLimitedAgents({}) };
}
