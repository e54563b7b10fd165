/** `grantLock()` and the stream's filters, against the requests that real locks send. */
import { TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { Aspects, CfnParameter, type Stack } from 'aws-cdk-lib';
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions';
import { AttributeType, CfnGlobalTable, Table, TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda';
import { afterAll, beforeAll, describe, expect, inject, test } from 'vitest';
import { type ILockTable, LeaseTable } from '../../../lib/cloud/index.js';
import type { StackTemplate } from '../../../lib/cloud/rules/deployment.js';
import { Deployment } from '../../../lib/cloud/rules/deployment.js';
import { isAllowed } from '../../../lib/cloud/rules/policies.js';
import { checkTemplates } from '../../../lib/cloud/rules/tenure-rules.js';
import { type Item, toItem } from '../../../lib/dynamo/item.js';
import { createTable } from '../../../lib/index.js';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { Mutex, Once, ReadWriteLock, Semaphore } from '../../../lib/recipes/index.js';
import { matchesPattern } from '../../support/account/services/patterns.js';
import { noteRequests, type SeenRequest } from './requests.js';
import { makeDemo, makeStack, Synthesised } from './template.js';

const { endpoint } = inject('engines').main;
const tableName = `lock-grants-${process.pid}-${Date.now()}`;
const setup = engineClient(endpoint);

beforeAll(() => createTable({ client: setup, tableName, stream: false }));
afterAll(() => setup.destroy());

/** Takes each kind of lock. @returns the requests, and each item as it was after a write */
async function useLocks(name: string, key?: string, permits = 2) {
  const requests: SeenRequest[] = [];
  const images: Item[] = [];
  const client = noteRequests(engineClient(endpoint), (request) => requests.push(request));
  client.middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args);
      const { Attributes } = result.output as { Attributes?: Item };
      if (Attributes !== undefined) images.push(Attributes);
      return result;
    },
    { step: 'initialize' },
  );
  const options = { name, ...(key !== undefined && { key }), tableName, client, leaseMs: 900_000 };
  const { readLock, writeLock } = new ReadWriteLock(options);
  await readLock.run(async () => {});
  for (const lock of [new Mutex(options), new Semaphore({ ...options, permits }), writeLock]) {
    await lock.run(async ({ fence }) => {
      const check = fence.check().ConditionCheck;
      const typed = { Key: toItem(check.Key), ExpressionAttributeValues: toItem(check.ExpressionAttributeValues) };
      await client.send(new TransactWriteItemsCommand({ TransactItems: [{ ConditionCheck: { ...check, ...typed } }] }));
    });
  }
  if (key !== undefined) await useOnce(new Once({ ...options, key }), DynamoDBDocumentClient.from(client));
  client.destroy();
  return { requests, images };
}

/** Takes a key through each of its states, and leaves it free. */
async function useOnce(once: Once, documents: DynamoDBDocumentClient): Promise<void> {
  await once.run(() => Promise.reject(new Error('no answer')), { safeToRepeat: false }).catch(() => {});
  expect(await once.resolve((await once.status())!, 1)).toBe(true);
  expect(await once.forget((await once.status())!)).toBe(true);
  await once.run((lease) => lease.fence.write(documents, [lease.complete(2)]), { safeToRepeat: true });
  await once.forget((await once.status())!);
}

const roleIn = (stack: Stack): Role =>
  new Role(stack, 'Role', { assumedBy: new ServicePrincipal('lambda.amazonaws.com') });
const locksIn = (stack: Stack): LeaseTable => new LeaseTable(stack, 'Locks', { stream: false, expireLocks: true });
const templateOf = (stack: Stack): StackTemplate => ({
  name: 'Stack',
  template: Template.fromStack(stack).toJSON() as StackTemplate['template'],
});

describe('the grant of the name orders', () => {
  let allows: (request: Pick<SeenRequest, 'action' | 'key'>) => boolean;

  beforeAll(() => {
    const stack = makeStack();
    // An imported table's policy is unknown, so only the grant decides.
    const table = TableV2.fromTableArn(stack, 'Table', 'arn:aws:dynamodb:eu-west-1:111122223333:table/locks');
    LeaseTable.fromTable(stack, 'Locks', table).grantLock(roleIn(stack), 'orders');
    const deployment = new Deployment([templateOf(stack)]);
    const by = deployment.of('AWS::IAM::Role')[0]!.id;
    allows = ({ action, key }) =>
      isAllowed(deployment, { by, action, on: table.tableArn, context: { 'dynamodb:LeadingKeys': [key] } });
  });

  test.each([undefined, 'user:42#*\n'])('allows every request of its locks with the key %j', async (key) => {
    const { requests } = await useLocks('orders', key, 100);
    expect(requests.filter((request) => !allows(request))).toEqual([]);
    expect(new Set(requests.map(({ action }) => action))).toEqual(
      new Set(['GetItem', 'Query', 'UpdateItem', 'ConditionCheckItem'].map((action) => `dynamodb:${action}`)),
    );
  });

  test('allows all hundred permits', () => {
    const keys = Array.from({ length: 100 }, (_, number) => `election#semaphore.orders.${number}`);
    expect(keys.filter((key) => !allows({ action: 'dynamodb:UpdateItem', key }))).toEqual([]);
  });

  test.each(['orders2', 'orders.x', 'orders.1', 'orders.', 'order'])('allows no request of %s', async (name) => {
    const requests = [...(await useLocks(name)).requests, ...(await useLocks(name, 'orders')).requests];
    expect(requests).not.toEqual([]);
    expect(requests.filter(allows)).toEqual([]);
  });

  test.each([
    ['UpdateItem', 'election#orders'],
    ['GetItem', 'election#lock'],
    ['DeleteItem', 'election#lock#orders#17'],
    ['PutItem', 'election#mutex.orders'],
  ])('does not allow %s on %s', (action, key) => {
    expect(allows({ action: `dynamodb:${action}`, key })).toBe(false);
  });
});

test('a name that is not a literal name of a lock is refused', () => {
  const stack = makeStack();
  const [table, role] = [locksIn(stack), roleIn(stack)];
  for (const name of ['*', 'orders*', 'order?', 'orders#17', '', 'a'.repeat(49), undefined as never])
    expect(() => table.grantLock(role, name)).toThrow(/Locks: the name of a lock must be a literal of 1 to 48/);
  expect(() => table.grantLock(role, new CfnParameter(stack, 'Name').valueAsString)).toThrow(/but is a token/);
});

test.each([
  ['only the table', {}, []],
  ['an election too', { TENURE_ELECTION: 'billing' }, ['GrantTookEffect']],
])("TenureRules, for a function with a lock's grant whose environment names %s", (_, more, expected) => {
  const stack = makeStack();
  const table = locksIn(stack);
  const handler = new LambdaFunction(stack, 'Handler', {
    runtime: Runtime.NODEJS_24_X,
    handler: 'index.handler',
    code: Code.fromInline('exports.handler = () => {};'),
    environment: { TENURE_TABLE: table.tableName, ...more },
  });
  table.grantLock(handler, 'orders');
  expect(checkTemplates([templateOf(stack)]).map(({ rule }) => rule)).toEqual(expected);
});

describe('the warning of a missing TTL', () => {
  const KEYS = {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
  };
  const multiRegion = { replicas: ['us-east-2'], witness: 'us-west-2' };
  const imported = (stack: Stack) => TableV2.fromTableName(stack, 'Table', 'locks');

  function withTtlByAspect(stack: Stack): LeaseTable {
    Aspects.of(stack).add({
      visit(node) {
        if (node instanceof CfnGlobalTable)
          node.timeToLiveSpecification = { enabled: true, attributeName: 'expiresAt' };
      },
    });
    return new LeaseTable(stack, 'Locks');
  }

  const warningsOf = (stack: Stack): unknown[] =>
    Annotations.fromStack(stack)
      .findWarning('*', Match.stringLikeRegexp('tenure:locks-never-expire'))
      .map(({ entry }) => entry.data);

  test.each<[string, (stack: Stack) => ILockTable, string?]>([
    ['a new table', (stack) => new LeaseTable(stack, 'Locks'), 'Pass `expireLocks: true`'],
    ['a multi-Region table', (stack) => new LeaseTable(stack, 'Locks', { multiRegion }), 'cannot have a TTL'],
    [
      'a table of the app',
      (stack) => LeaseTable.fromTable(stack, 'Locks', new Table(stack, 'Table', KEYS)),
      "Pass `timeToLiveAttribute: 'expiresAt'`",
    ],
    [
      'an imported multi-Region table',
      (stack) => LeaseTable.fromTable(stack, 'Locks', imported(stack), { multiRegion }),
      'cannot have a TTL',
    ],
    ['a table with expireLocks', locksIn],
    ['a table whose TTL an aspect sets', withTtlByAspect],
    ['an imported table', (stack) => LeaseTable.fromTable(stack, 'Locks', imported(stack))],
  ])('%s', (_, makeTable, advice) => {
    const stack = makeStack({ region: 'us-east-1' });
    const [table, role] = [makeTable(stack), roleIn(stack)];
    for (const name of ['orders', 'users']) table.grantLock(role, name);
    expect(warningsOf(stack)).toEqual(advice === undefined ? [] : [expect.stringContaining(advice)]);
  });

  test("a table without a lock's grant", () => {
    const stack = makeStack();
    new LeaseTable(stack, 'Leases').grantCandidate(roleIn(stack));
    expect(warningsOf(stack)).toEqual([]);
  });
});

// functions.test.ts pins these filters. A filter for one election is narrower.
test("a keyed lock's writes match no filter of the stream, unlike those of a lock without a key", async () => {
  const mappings = Object.values(new Synthesised(makeDemo()).of('AWS::Lambda::EventSourceMapping'));
  const patterns = mappings
    .filter(({ Properties }) => JSON.stringify(Properties.EventSourceArn).includes('StreamArn'))
    .flatMap(({ Properties }) => (Properties.FilterCriteria as { Filters: { Pattern: string }[] }).Filters)
    .map(({ Pattern }) => JSON.parse(Pattern));
  const invokes = (NewImage: Item) =>
    patterns.some((one) => matchesPattern(one, { dynamodb: { Keys: { pk: NewImage.pk, sk: NewImage.sk }, NewImage } }));
  const { images } = await useLocks('shared', 'leader');
  const kinds = new Set(images.filter(({ transition }) => transition).map(({ sk }) => sk!.S!.split('#')[0]));
  expect(kinds).toEqual(new Set(['reader', 'mutex', 'permit', 'writer', 'once']));
  expect(images.filter(invokes)).toEqual([]);
  expect((await useLocks('shared')).images.some(invokes)).toBe(true);
});
