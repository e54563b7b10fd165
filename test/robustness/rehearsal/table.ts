/** The cell's table: an engine behind DynamoDB's rules, with a cell whose ring is short. */
import { CreateTableCommand, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { toItem } from '../../../lib/dynamo/item.js';
import { findDynoxide } from '../../../lib/local/engine/dynoxide.js';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { startServer } from '../../../lib/local/engine/server.js';
import { ACCOUNT } from '../../support/dynamo-rules/policy.js';
import { type RuledRequest, type RulesOptions, startRulesProxy } from '../../support/dynamo-rules/proxy.js';
import { HUB } from './fargate/namespaces.js';
import { CELL, TABLE } from './fargate/template.js';
import type { Plan } from './plan.js';

/** The variables with which a gateway finds the table at this endpoint, and nothing else. */
export const platformEnv = (endpoint: string): Record<string, string> => ({
  AWS_REGION: ACCOUNT.region,
  AWS_ENDPOINT_URL_DYNAMODB: endpoint,
  AWS_ACCESS_KEY_ID: 'local',
  AWS_SECRET_ACCESS_KEY: 'local',
  AWS_EC2_METADATA_DISABLED: 'true',
});

/** Returns the endpoint for the gateways. */
export async function startTable(
  plan: Plan,
  ring: number,
  onRequest: (request: RuledRequest) => void,
  intercept?: RulesOptions['intercept'],
): Promise<string> {
  const { protocol, deployment, seed, writeUnits } = plan;
  const dynoxide = await findDynoxide();
  if ('missing' in dynoxide) throw new Error(`The rehearsal needs dynoxide, but ${dynoxide.missing}.`);
  const { endpoint } = await startServer({ title: dynoxide.title, command: await dynoxide.prepare(console.log) });
  const client = engineClient(endpoint);
  await client.send(new CreateTableCommand({ TableName: TABLE, ...deployment.schema }));
  // No option sets the size of the ring. This is the head item as every release reads it.
  const head = { pk: `cell#${CELL}`, sk: 'head', format: 1, machine: `${protocol}/1`, incarnation: 'first', ring };
  await client.send(new PutItemCommand({ TableName: TABLE, Item: toItem(head) }));
  const provisioned = writeUnits === undefined ? undefined : { writes: writeUnits };
  const proxy = await startRulesProxy({
    target: endpoint,
    host: HUB,
    seed,
    policy: deployment.policy,
    provisioned,
    onRequest,
    intercept,
  });
  return proxy.endpoint;
}
