/** Compares a table's global index with its definition. */
import type { GlobalSecondaryIndexDescription, TableDescription } from '@aws-sdk/client-dynamodb';
import type { IndexDefinition } from '../names/tables.js';

export const indexOf = (table: TableDescription, name: string): GlobalSecondaryIndexDescription | undefined =>
  table.GlobalSecondaryIndexes?.find(({ IndexName }) => IndexName === name);

/** Says how the index differs from its definition, if it does. It may have further attributes. */
export function indexFaultOf(table: TableDescription, definition: IndexDefinition): string | undefined {
  const { name, partitionKey, sortKey, attributes = [] } = definition;
  const found = indexOf(table, name);
  if (found === undefined) return `there is no global index ${name}`;
  const hasKey = (attribute: string, type: string) =>
    table.AttributeDefinitions?.some((one) => one.AttributeName === attribute && one.AttributeType === 'S') &&
    found.KeySchema?.some((key) => key.AttributeName === attribute && key.KeyType === type);
  if (!hasKey(partitionKey, 'HASH') || !hasKey(sortKey, 'RANGE')) return `the index ${name} has other keys`;
  const { ProjectionType, NonKeyAttributes = [] } = found.Projection ?? {};
  const missing = ProjectionType === 'ALL' ? [] : attributes.filter((one) => !NonKeyAttributes.includes(one));
  return missing.length > 0 ? `the index ${name} lacks the attributes ${missing.join(', ')}` : undefined;
}

/** The index's status, unless it can be queried. */
export function unreadyStatusOf(table: TableDescription, name: string): string | undefined {
  const { IndexStatus = 'ACTIVE' } = indexOf(table, name) ?? {};
  return IndexStatus === 'ACTIVE' || IndexStatus === 'UPDATING' ? undefined : IndexStatus;
}
