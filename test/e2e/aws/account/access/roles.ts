/** Acts as the roles of the part `access`, once IAM has spread them. */
import { DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { until } from '../../../../support/until.js';
import type { Cloud } from '../../cloud.js';
import type { Credentials } from '../../signed.js';

/** The names that the roles are granted. */
export const ELECTION = 'granted';
export const LOCK = 'invoices';
/** Text that a lock's name could not hold, with IAM's wildcards. */
export const KEY = 'Bestellung #17/ü*?';
/** A new role or policy is refused for some seconds. */
export const PROPAGATION = { limitMs: 120_000, everyMs: 2_000 };

/** The outputs of the stack. */
export interface Outputs {
  readonly outputs: Readonly<Record<string, string>>;
}

export const keyIn = (pk: string) => ({ pk: { S: pk }, sk: { S: 'e2e' } });

export function assume(cloud: Cloud, roleArn: string): Promise<Credentials> {
  return until('the credentials of a role', () => cloud.assume(roleArn), PROPAGATION);
}

/** A client of a role, which has been seen to read the partition `pk`. */
export async function clientOf(cloud: Cloud, roleArn: string, TableName: string, pk: string): Promise<DynamoDBClient> {
  const client = new DynamoDBClient({ region: cloud.account.region, credentials: await assume(cloud, roleArn) });
  const read = () => client.send(new GetItemCommand({ TableName, Key: keyIn(pk) }));
  await until(`the role to read ${pk}`, read, PROPAGATION);
  return client;
}

export const candidateOf = (cloud: Cloud, { outputs }: Outputs): Promise<DynamoDBClient> =>
  clientOf(cloud, outputs.CandidateArn!, outputs.TableName!, `election#${ELECTION}`);
