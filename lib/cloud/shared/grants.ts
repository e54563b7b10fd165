/** The building blocks of grants. Each lists its actions and resources without wildcards. */

import { Grant, type IGrantable, PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { CfnResource, Stack, Token } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';
import { permit } from './permit.js';
import { warnAtSynthesis } from './resolving.js';

/** The KMS actions that DynamoDB performs on behalf of readers and writers of a table with a customer managed key. */
const KEY_READ = ['kms:Decrypt', 'kms:DescribeKey'];
const KEY_WRITE = [...KEY_READ, 'kms:Encrypt', 'kms:GenerateDataKey', 'kms:ReEncryptFrom', 'kms:ReEncryptTo'];

export const combine = (grants: readonly Grant[]): Grant => grants.reduce((all, one) => all.combine(one));

/** Whether this app defines the resource, and so can change its policy. */
export const isDefinedInApp = (construct: IConstruct): boolean =>
  CfnResource.isCfnResource(construct.node.defaultChild);

/** Lets `grantee` read or write a table that has a customer managed key. Does nothing without a key. */
export function grantTableKey(key: IKey | undefined, grantee: IGrantable, use: 'read' | 'write'): void {
  grantKey(key, grantee, ...(use === 'read' ? KEY_READ : KEY_WRITE));
}

/** Lets `grantee` use a key. For an imported key, a warning shows what its owner must allow. */
export function grantKey(key: IKey | undefined, grantee: IGrantable, ...actions: string[]): void {
  if (key === undefined) return;
  key.grant(grantee, ...actions);
  if (!isDefinedInApp(key)) warnAboutAccountAccess(key);
}

/** Lets an AWS service use a key under `conditions`. Only the key policy can allow that. */
export function grantKeyToService(
  key: IKey | undefined,
  service: string,
  actions: string[],
  conditions: Record<string, Record<string, unknown>>,
): void {
  if (key === undefined) return;
  const principal = new ServicePrincipal(service, { conditions });
  if (isDefinedInApp(key)) key.grant(principal, ...actions);
  else
    warnAboutServiceAccess(key, service, new PolicyStatement({ actions, resources: ['*'], principals: [principal] }));
}

/** Lets `grantee` write to log groups that have the key. CloudWatch Logs calls KMS on the writer's behalf. */
export function grantKeyToLogWriter(scope: IConstruct, key: IKey, grantee: IGrantable): void {
  // For a key that is imported from another account, `key.grant()` does not return the role's statement.
  const { principalStatements, resourceStatements } =
    isDefinedInApp(key) || 'aliasName' in key
      ? key.grant(grantee, ...KEY_WRITE)
      : Grant.addToPrincipal({ grantee, actions: KEY_WRITE, resourceArns: [key.keyArn] });
  for (const statement of [...principalStatements, ...resourceStatements])
    statement.addCondition('StringEquals', { 'kms:ViaService': `logs.${Stack.of(scope).region}.amazonaws.com` });
}

/**
 * Lets EventBridge encrypt a bus. CDK's own statement resolves the bus's name in the key's stack, where the stack name
 * differs, and requires an encryption context for `DescribeKey`, which has none.
 */
export function grantKeyToBus(scope: IConstruct, key: IKey, name: string): void {
  const resourceName = Token.isUnresolved(name) ? `*${name.slice(name.lastIndexOf('-'))}` : name;
  const bus = Stack.of(scope).formatArn({ service: 'events', resource: 'event-bus', resourceName });
  const conditions = { ArnLike: { 'kms:EncryptionContext:aws:events:event-bus:arn': bus } };
  const common = { principals: [new ServicePrincipal('events.amazonaws.com')], resources: ['*'] };
  const statements = [
    new PolicyStatement({ ...common, actions: ['kms:DescribeKey'] }),
    new PolicyStatement({ ...common, actions: ['kms:Decrypt', 'kms:GenerateDataKey'], conditions }),
  ];
  for (const statement of statements) {
    if (key.addToResourcePolicy(statement).statementAdded) continue;
    // The publisher's role already warns with this id. Another id would fail apps that synthesise with `--strict`.
    warnAboutImportedKey(key, 'account', 'the event bus', statement.toStatementJson());
  }
}

/** Warns about the usual first statement of a key policy. Without it, IAM policies have no effect on the key. */
function warnAboutAccountAccess(key: IKey): void {
  const root = `arn:${Stack.of(key).partition}:iam::${Stack.of(key).account}:root`;
  const statement = { Effect: 'Allow', Principal: { AWS: root }, Action: 'kms:*', Resource: '*' };
  warnAboutImportedKey(key, 'account', 'the roles of this account', statement);
}

function warnAboutServiceAccess(key: IKey, service: string, statement: PolicyStatement): void {
  warnAboutImportedKey(key, service.replace(/\..*$/, ''), service, statement.toStatementJson());
}

function warnAboutImportedKey(key: IKey, id: string, who: string, statement: object): void {
  warnAtSynthesis(
    key,
    `tenure:imported-key-${id}`,
    (json) =>
      `The policy of an imported key cannot be changed from here. It must let ${who} use the key. If it does not yet, its ` +
      `owner must add: ${json(statement)}`,
  );
}

/** Lets `grantee` send to a queue. Unlike CDK's grant, it does not allow reading the queue's attributes. */
export function grantSend(queue: IQueue, grantee: IGrantable): Grant {
  grantKey(queue.encryptionMasterKey, grantee, 'kms:Decrypt', 'kms:GenerateDataKey');
  return permit({
    scope: queue,
    resource: queue,
    grantee,
    actions: ['sqs:SendMessage'],
    resourceArns: [queue.queueArn],
  });
}

/** Lets `grantee` consume a queue: the three actions that an event source mapping needs. */
export function grantConsume(queue: IQueue, grantee: IGrantable): Grant {
  grantKey(queue.encryptionMasterKey, grantee, 'kms:Decrypt');
  return permit({
    scope: queue,
    resource: queue,
    grantee,
    actions: ['sqs:ReceiveMessage', 'sqs:DeleteMessage', 'sqs:GetQueueAttributes'],
    resourceArns: [queue.queueArn],
  });
}

/** Lets EventBridge use the queue's key, so that it can store undeliverable events there. */
export function grantKeyToEventBridge(queue: IQueue): void {
  const conditions = { StringEquals: { 'aws:SourceAccount': Stack.of(queue).account } };
  grantKeyToService(
    queue.encryptionMasterKey,
    'events.amazonaws.com',
    ['kms:Decrypt', 'kms:GenerateDataKey'],
    conditions,
  );
}
