/** A table and its policies as a CloudFormation template. It uses no short-form tags, so any YAML parser reads it. */
import { type TableDefinition, type TableKind, tableSchema } from '../../../../names/tables.js';
import { policyDocument, statementsOf, type Template } from './template.js';

const logicalId = (words: readonly string[]): string =>
  words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join('');

export function cloudFormationOf({ kind, definition, tableName, electionsTable, policies }: Template): object {
  const tableId = logicalId([kind, 'table']);
  const arnOf = (table: TableKind, suffix: string) => {
    if (table === kind && suffix === '') return { 'Fn::GetAtt': [tableId, 'Arn'] };
    if (table === kind) return { 'Fn::Sub': `\${${tableId}.Arn}${suffix}` };
    if (electionsTable.startsWith('arn:')) return electionsTable;
    return { 'Fn::Sub': `arn:\${AWS::Partition}:dynamodb:\${AWS::Region}:\${AWS::AccountId}:table/${electionsTable}` };
  };
  const resources: Record<string, object> = { [tableId]: tableResource(tableName, definition) };
  for (const policy of policies) {
    resources[logicalId(policy.id)] = {
      Type: 'AWS::IAM::ManagedPolicy',
      Properties: { Description: policy.description, PolicyDocument: policyDocument(statementsOf(policy, arnOf)) },
    };
  }
  return {
    AWSTemplateFormatVersion: '2010-09-09',
    Description: `Tenure's ${kind} table, and its policies`,
    Resources: resources,
    // `Ref` gives a table's name and a policy's ARN.
    Outputs: Object.fromEntries(
      Object.keys(resources).map((id) => [`${id}${id === tableId ? 'Name' : 'Arn'}`, { Value: { Ref: id } }]),
    ),
  };
}

/** With one replica, a `GlobalTable` is an ordinary table. The constructs use the same type. */
function tableResource(tableName: string, definition: TableDefinition): object {
  const { index, stream, ttlAttribute, resourcePolicy } = definition;
  return {
    Type: 'AWS::DynamoDB::GlobalTable',
    DeletionPolicy: 'Retain',
    UpdateReplacePolicy: 'Retain',
    Properties: {
      TableName: tableName,
      ...tableSchema(definition),
      ...(stream && { StreamSpecification: { StreamViewType: stream } }),
      ...(ttlAttribute && { TimeToLiveSpecification: { AttributeName: ttlAttribute, Enabled: true } }),
      SSESpecification: { SSEEnabled: false }, // encrypted with the AWS owned key
      Replicas: [
        {
          Region: { Ref: 'AWS::Region' },
          DeletionProtectionEnabled: true,
          PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true },
          ...(index && { GlobalSecondaryIndexes: [{ IndexName: index.name }] }),
          ...(resourcePolicy && { ResourcePolicy: { PolicyDocument: policyDocument(resourcePolicy) } }),
        },
      ],
    },
  };
}

/** Formats a JSON value without empty objects or arrays as lines of YAML. */
export function yamlLines(value: unknown): string[] {
  if (typeof value !== 'object' || value === null) return [scalar(value)];
  if (Array.isArray(value)) {
    return value.flatMap((item) => yamlLines(item).map((line, at) => (at === 0 ? '- ' : '  ') + line));
  }
  return Object.entries(value).flatMap(([key, item]) =>
    typeof item === 'object'
      ? [`${scalar(key)}:`, ...yamlLines(item).map((line) => `  ${line}`)]
      : [`${scalar(key)}: ${scalar(item)}`],
  );
}

/** Quotes any string that YAML 1.1 could read as something else, such as a table named `123`, `off` or `2030-01-01`. */
function scalar(value: unknown): string {
  const isPlain =
    typeof value === 'string' && /^[a-z][\w:.-]*\w$/i.test(value) && !/^(yes|no|on|off|true|false|null)$/i.test(value);
  return isPlain ? value : JSON.stringify(value);
}
