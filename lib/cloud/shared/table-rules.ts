/** The rules for any table of elections: the policy that protects its records, and the shapes that are refused. */

import { CfnGlobalTable, CfnTable, type ITable, type ITableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { AnyPrincipal, Effect, PolicyDocument, PolicyStatement } from 'aws-cdk-lib/aws-iam';
import { Stack } from 'aws-cdk-lib/core';

/** Every write but `UpdateItem`, by which alone the protocol writes. */
const OTHER_WRITES = [
  'dynamodb:DeleteItem',
  'dynamodb:PutItem',
  'dynamodb:BatchWriteItem',
  'dynamodb:PartiQLDelete',
  'dynamodb:PartiQLInsert',
  'dynamodb:PartiQLUpdate',
];

/**
 * DynamoDB's own role, which writes on a replica what was written on another. It must not be denied anything, or replicas
 * fall behind and are lost.
 */
const REPLICATION =
  'arn:*:iam::*:role/aws-service-role/replication.dynamodb.amazonaws.com/AWSServiceRoleForDynamoDBReplication';

/**
 * Denies everybody, administrators too, to delete or replace a record of an election (S4), or to have DynamoDB delete it: its
 * term, and every fencing token with it, would start again. The resource is `*`, which in a table's own policy means only
 * this table. Its own ARN cannot stand there, because the table would then have to exist before itself (a cycle in
 * CloudFormation). `ForAnyValue`, so that a batch is denied if one of its keys is an election's.
 */
export function protectRecords(): PolicyDocument {
  const deny = (sid: string, actions: string[], conditions: object = {}) =>
    new PolicyStatement({
      sid,
      effect: Effect.DENY,
      principals: [new AnyPrincipal()],
      actions,
      resources: ['*'],
      conditions: { ...conditions, ArnNotLike: { 'aws:PrincipalArn': REPLICATION } },
    });
  return new PolicyDocument({
    statements: [
      deny('RecordsOfElectionsAreNeverDeletedOrReplaced', OTHER_WRITES, {
        'ForAnyValue:StringLike': { 'dynamodb:LeadingKeys': ['election#*'] },
      }),
      deny('RecordsHaveNoTimeToLive', ['dynamodb:UpdateTimeToLive']),
    ],
  });
}

/**
 * What is wrong with a table of this app, as its template will have it. Nothing is known of an imported table.
 * @param multiRegion whether it is used as a strongly consistent global table
 */
export function problemsOf(table: ITable | ITableV2, multiRegion: boolean): string[] {
  const shape = shapeOf(table);
  if (shape === undefined) return [];
  const strong = shape.MultiRegionConsistency === 'STRONG';
  // The older `Table` makes its replicas by custom resources of its own.
  const replicated =
    (shape.Replicas?.length ?? 0) > 1 || table.node.children.some(({ node }) => /^Replica/.test(node.id));
  const key = keyInWords(shape);
  const problems: [boolean, string][] = [
    [
      shape.TimeToLiveSpecification?.Enabled !== undefined && shape.TimeToLiveSpecification.Enabled !== false,
      'A table of elections must have no time to live: after a record is deleted, the term and every fencing token ' +
        'start again at 1. Remove it, or give the elections a table of their own.',
    ],
    [
      replicated && !strong,
      "A table of elections must be no ordinary global table: that checks conditions on one Region's copy, so two " +
        'Regions would each have a leader. Use `multiRegion` of LeaseTable, which makes a strongly consistent one.',
    ],
    [
      strong && !multiRegion,
      'This table is a strongly consistent global one, which must be said (`multiRegion` of `LeaseTable.fromTable`): ' +
        'grants are needed in each of its Regions, and candidates must know that it has no transactions.',
    ],
    [
      multiRegion && !strong,
      '`multiRegion` was said of a table that is not strongly consistent across Regions. Leave it out, or use ' +
        '`multiRegion` of a new LeaseTable: consistency is chosen when a table is made.',
    ],
    [key !== KEY, `A table of elections has the key pk (HASH, S) and sk (RANGE, S), but this one has ${key}.`],
  ];
  return problems.filter(([wrong]) => wrong).map(([, problem]) => problem);
}

/** What is wrong with a table of this app as that of a cell. */
export function problemsOfCellTable(table: ITable | ITableV2): string[] {
  const shape = shapeOf(table);
  if (shape === undefined) return [];
  const key = keyInWords(shape);
  const isOrdinaryGlobal = (shape.Replicas?.length ?? 0) > 1 && shape.MultiRegionConsistency !== 'STRONG';
  return [
    ...(key === KEY
      ? []
      : [`The table of a cell has the key pk (HASH, S) and sk (RANGE, S), but this one has ${key}.`]),
    ...(isOrdinaryGlobal
      ? [
          'The table of a cell must be no ordinary global table: each Region would write its own log. Choose one that is not.',
        ]
      : []),
  ];
}

const KEY = 'pk HASH S, sk RANGE S';

const keyInWords = ({ KeySchema = [], AttributeDefinitions = [] }: Shape['Properties']): string =>
  KeySchema.map(({ AttributeName, KeyType }) => {
    const type = AttributeDefinitions.find((one) => one.AttributeName === AttributeName)?.AttributeType;
    return `${AttributeName} ${KeyType} ${type}`;
  }).join(', ');

/** What is wrong with the stream of a table of this app: changes of office are read from both images. */
export function streamProblemsOf(table: ITable | ITableV2): string[] {
  const shape = shapeOf(table);
  if (shape === undefined) return [];
  const found = shape.StreamSpecification?.StreamViewType;
  if (found === 'NEW_AND_OLD_IMAGES') return [];
  return [
    `Changes of office are read from a stream of NEW_AND_OLD_IMAGES, but this table has ${found ? `one of ${found}` : 'none'}. ` +
      'Set `dynamoStream` (of a `Table`: `stream`) to StreamViewType.NEW_AND_OLD_IMAGES where the table is made. Where a ' +
      'stream of another kind exists already, switch it off in a deployment of its own first.',
  ];
}

/** The table as CloudFormation will see it, with all overrides. `undefined` for one that is imported. */
export function shapeOf(table: ITable | ITableV2): Shape['Properties'] | undefined {
  const resource = table.node.defaultChild;
  if (!(resource instanceof CfnGlobalTable) && !(resource instanceof CfnTable)) return undefined;
  const { Resources } = Stack.of(table).resolve(resource._toCloudFormation()) as { Resources: Record<string, Shape> };
  return Object.values(Resources)[0]?.Properties;
}

/** The parts of a table in a template that are checked. */
interface Shape {
  readonly Properties: {
    readonly GlobalSecondaryIndexes?: readonly { readonly IndexName?: string }[];
    readonly TimeToLiveSpecification?: { readonly Enabled?: unknown };
    readonly StreamSpecification?: { readonly StreamViewType?: string };
    readonly MultiRegionConsistency?: string;
    readonly Replicas?: readonly { readonly Region?: unknown }[];
    readonly KeySchema?: readonly { readonly AttributeName: string; readonly KeyType: string }[];
    readonly AttributeDefinitions?: readonly { readonly AttributeName: string; readonly AttributeType: string }[];
  };
}
