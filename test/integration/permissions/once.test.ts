/** Who can read the result of a `Once`, under the policies that the constructs grant. */
import { GetItemCommand, QueryCommand, ScanCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { expect, test } from 'vitest';
import { LeaseTable, OnceAlarms, Watchdog } from '../../../lib/cloud/index.js';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { Once } from '../../../lib/recipes/index.js';
import { type PolicyStatement, tableArn } from '../../support/dynamo-rules/policy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { tenure } from '../cli/in-process.js';
import { makeStack, Synthesised } from '../cloud/template.js';
import { Account } from './account.js';
import { TABLES } from './page.js';

ignoreStalls();

const TableName = TABLES.elections;
const keyOf = (pk: string, sk: string) => ({ pk: { S: pk }, sk: { S: sk } });
const RESULT = keyOf('election#lock#charges#paid', 'once');

const stack = makeStack();
const table = new LeaseTable(stack, 'Leases', { expireLocks: true, onceIndex: true });
const role = (id: string) => new Role(stack, id, { assumedBy: new ServicePrincipal('ec2.amazonaws.com') });
new OnceAlarms(stack, 'Alarms', { name: 'charges', table });
new Watchdog(stack, 'Watchdog', { table });
table.grantObserve(role('Observer'));
table.grantRevoke(role('Operator'));
const both = role('Both');
table.grantObserve(both);
table.grantLock(both, 'charges');
const template = new Synthesised(stack);

function policyOf(path: string): PolicyStatement[] {
  const [, policy] = Object.entries(template.of('AWS::IAM::Policy')).find(([name]) => name.startsWith(`${path}/`))!;
  return policy.Properties.PolicyDocument.Statement.map((statement) => ({
    ...statement,
    Resource: [statement.Resource]
      .flat()
      .map((one) => template.text(one).replace('Leases/Table.Arn', tableArn(TableName))),
  })) as PolicyStatement[];
}

/** An account with a result and an unknown outcome, and the role's client. */
async function open(path: string) {
  const account = await Account.open(policyOf(path));
  const once = (key: string) => new Once({ name: 'charges', key, tableName: TableName, client: account.client });
  await once('paid').run(() => 'secret', { safeToRepeat: false });
  await expect(once('threw').run(() => Promise.reject(new Error('lost')), { safeToRepeat: false })).rejects.toThrow();
  const client = engineClient(account.endpoint);
  account.afterwards(() => client.destroy());
  return Object.assign(account, { role: client });
}

async function expectNoResult({ role }: Awaited<ReturnType<typeof open>>): Promise<void> {
  const ofPartition = { KeyConditionExpression: 'pk = :pk', ExpressionAttributeValues: { ':pk': RESULT.pk } };
  const requests = [
    () => role.send(new GetItemCommand({ TableName, Key: RESULT })),
    () =>
      role.send(
        new UpdateItemCommand({ TableName, Key: RESULT, UpdateExpression: 'REMOVE x', ReturnValues: 'ALL_NEW' }),
      ),
    () => role.send(new QueryCommand({ TableName, ...ofPartition })),
    () => role.send(new ScanCommand({ TableName })),
  ];
  for (const send of requests) await expect(send()).rejects.toMatchObject({ name: 'AccessDeniedException' });
}

test('the check lists the unknown outcomes, and can read no result', async () => {
  await using account = await open('Alarms/Check');
  const keys = await Array.fromAsync(Once.listUnknown({ name: 'charges', tableName: TableName, client: account.role }));
  expect(keys).toMatchObject([{ key: 'threw', state: 'unknown' }]);
  await expectNoResult(account);
});

test.each([
  ['Observer', 'observer'],
  ['Operator', 'operator'],
  ['Watchdog', 'operator'],
])('%s reaches every election, passes the doctor as %s, and can read no result', async (path, name) => {
  await using account = await open(path);
  for (const election of ['billing', 'lock', 'lock.orders', 'mutex.orders'])
    await account.role.send(new GetItemCommand({ TableName, Key: keyOf(`election#${election}`, 'leader') }));
  await expectNoResult(account);
  const flags = ['--election', 'billing', '--role', name, '--lease', '15m', '--json'];
  const { checks } = JSON.parse((await tenure('doctor', ...flags, '--endpoint', account.endpoint)).out);
  expect(checks).toContainEqual(expect.objectContaining({ id: 'role.allowed', status: 'passed' }));
});

test('an observer of all elections that also has the lock reads its results', async () => {
  await using account = await open('Both');
  const { Item } = await account.role.send(new GetItemCommand({ TableName, Key: RESULT }));
  expect(Item!.result).toEqual({ S: '"secret"' });
});
