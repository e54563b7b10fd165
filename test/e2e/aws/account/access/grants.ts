/** Checks that `dynamodb:LeadingKeys` lets a role use the name that it was granted, and no other. */
import { GetItemCommand, TransactWriteItemsCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { lockPartition } from '../../../../../lib/names/locks.js';
import { Mutex } from '../../../../../lib/recipes/index.js';
import type { Environment } from '../../environment.js';
import { candidateOf, clientOf, ELECTION, KEY, keyIn, LOCK, type Outputs } from './roles.js';

/**
 * Sends one request for a granted name and for another. The granted one is also sent afterwards, because a role that may
 * do nothing is refused too.
 */
async function checkConfined(
  { cloud, report }: Environment,
  what: string,
  granted: string,
  request: (name: string) => Promise<unknown>,
): Promise<void> {
  const outcome = (name: string) =>
    request(name).then(
      () => 'allowed',
      (error: Error) => (isDenied(error) ? 'denied' : `${error.name}: ${error.message}`),
    );
  // The other name starts with the granted one, so a misplaced wildcard would let it through.
  const came = [await outcome(granted), await outcome(`${granted}-2`), await outcome(granted)];
  if (cloud.isEmulated && came.every((one) => one === 'allowed')) {
    report.unchecked(what, 'the emulator does not enforce LeadingKeys');
  } else report.equal(what, came, ['allowed', 'denied', 'allowed']);
}

/** Tenure's own errors have the SDK's as their cause. */
function isDenied({ name, cause }: Error): boolean {
  return name === 'AccessDeniedException' || (cause instanceof Error && isDenied(cause));
}

export async function leadingKeys(world: Environment, app: Outputs): Promise<void> {
  const client = await candidateOf(world.cloud, app);
  const item = (name: string) => ({ TableName: app.outputs.TableName, Key: keyIn(`election#${name}`) });
  const write = { UpdateExpression: 'SET seen = :seen', ExpressionAttributeValues: { ':seen': { BOOL: true } } };
  const requests: Record<string, (name: string) => Promise<unknown>> = {
    reads: (name) => client.send(new GetItemCommand(item(name))),
    writes: (name) => client.send(new UpdateItemCommand({ ...item(name), ...write })),
    'checks in a transaction': (name) => {
      const ConditionCheck = { ...item(name), ConditionExpression: 'attribute_not_exists(absent)' };
      return client.send(new TransactWriteItemsCommand({ TransactItems: [{ ConditionCheck }] }));
    },
  };
  for (const [verb, request] of Object.entries(requests)) {
    await checkConfined(world, `LeadingKeys: a candidate ${verb} only its own election`, ELECTION, request);
  }
}

export async function lockGrant(world: Environment, { outputs }: Outputs): Promise<void> {
  const { LockerArn = '', TableName: tableName = '' } = outputs;
  const client = await clientOf(world.cloud, LockerArn, tableName, lockPartition(LOCK, KEY));
  await checkConfined(
    world,
    "a lock's grant allows its name with any key, and refuses another name",
    LOCK,
    async (name) => {
      const mutex = new Mutex({ name, key: KEY, tableName, client });
      await using _lease = await mutex.acquire({ signal: AbortSignal.timeout(60_000) });
    },
  );
}
