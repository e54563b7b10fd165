/**
 * A table and its policies as Terraform, laid out as `terraform fmt` would. It declares no provider, and its names
 * depend on the kind of table, so the files of all three kinds fit in one existing module.
 */
import { TABLE_KEY, type TableDefinition, type TableKind, tableSchema } from '../../../../names/tables.js';
import { block, Expression, jsonencode } from './hcl.js';
import { policyDocument, statementsOf, type Template } from './template.js';

export function terraformLines({ kind, definition, tableName, electionsTable, policies }: Template): string[] {
  const name = `tenure_${kind}`;
  const arn = `aws_dynamodb_table.${name}.arn`;
  const arnOf = (table: TableKind, suffix: string) => {
    if (table === kind) return new Expression(suffix === '' ? arn : `"\${${arn}}${suffix}"`);
    if (electionsTable.startsWith('arn:')) return electionsTable;
    // The same account and Region. A data source would need the table to exist when the plan is made.
    return new Expression(`"\${split("/", ${arn})[0]}/${electionsTable}"`);
  };
  const resources = [tableResource(name, tableName, definition)];
  if (definition.resourcePolicy) {
    const policy = jsonencode(policyDocument(definition.resourcePolicy));
    resources.push(
      block(`resource "aws_dynamodb_resource_policy" "${name}"`, { resource_arn: new Expression(arn), policy }),
    );
  }
  for (const policy of policies) {
    resources.push(
      block(`resource "aws_iam_policy" "tenure_${policy.id.join('_')}"`, {
        name_prefix: `tenure-${policy.role}-`,
        description: policy.description,
        policy: jsonencode(policyDocument(statementsOf(policy, arnOf))),
      }),
    );
  }
  return resources.flatMap((lines) => ['', ...lines]).slice(1);
}

function tableResource(name: string, tableName: string, definition: TableDefinition): string[] {
  const { index, stream, ttlAttribute } = definition;
  const { BillingMode, AttributeDefinitions } = tableSchema(definition);
  const settings = {
    name: tableName,
    billing_mode: BillingMode,
    hash_key: TABLE_KEY.partitionKey,
    range_key: TABLE_KEY.sortKey,
    ...(stream && { stream_enabled: true, stream_view_type: stream }),
    deletion_protection_enabled: true,
  };
  const blocks = AttributeDefinitions.map((one) =>
    block('attribute', { name: one.AttributeName, type: one.AttributeType }),
  );
  if (index) {
    // Recent providers accept `hash_key` and `range_key` in an index with a deprecation warning.
    const { partitionKey: hash_key, sortKey: range_key, projection: projection_type } = index;
    const projection = { projection_type, ...(index.attributes && { non_key_attributes: index.attributes }) };
    blocks.push(block('global_secondary_index', { name: index.name, hash_key, range_key, ...projection }));
  }
  if (ttlAttribute) blocks.push(block('ttl', { attribute_name: ttlAttribute, enabled: true }));
  blocks.push(block('point_in_time_recovery', { enabled: true }), block('lifecycle', { prevent_destroy: true }));
  return block(`resource "aws_dynamodb_table" "${name}"`, settings, blocks);
}
