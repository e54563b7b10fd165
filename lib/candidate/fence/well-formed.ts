/**
 * Recognises the items that the SDK can certainly serialise. The marshaller accepts others too, such as a
 * `Float32Array` or a set of a Buffer and a number, and does not check names or expressions at all. The SDK may then
 * throw, which would fail a whole group.
 */
import type { TransactWriteItem } from '@aws-sdk/client-dynamodb';

/** DynamoDB's limit for nested attributes. Far beyond it, the SDK overflows the stack. */
const MAX_DEPTH = 32;
const VALUE_FIELDS = ['Key', 'Item', 'ExpressionAttributeValues'];

const isString = (value: unknown): boolean => typeof value === 'string';
const isBytes = (value: unknown): boolean => value instanceof Uint8Array;

const isListOf = (list: unknown, isMember: (member: unknown) => boolean): boolean =>
  Array.isArray(list) && list.every(isMember);

const isMapOf = (map: unknown, isMember: (member: unknown, name: string) => boolean): boolean =>
  typeof map === 'object' && map !== null && Object.entries(map).every(([name, member]) => isMember(member, name));

/** Whether a marshalled item has only the types that DynamoDB's API defines. */
export const isWellFormed = (item: TransactWriteItem): boolean => isMapOf(item, (input) => isMapOf(input, isField));

function isField(value: unknown, name: string): boolean {
  if (name === 'TableName') return isString(value); // the SDK reads it to choose the endpoint
  if (value === undefined || value === null) return true;
  if (name === 'ExpressionAttributeNames') return isMapOf(value, isString);
  return VALUE_FIELDS.includes(name) ? isMapOf(value, (member) => isAttribute(member, 0)) : isString(value);
}

function isAttribute(attribute: unknown, depth: number): boolean {
  const isNested = (member: unknown): boolean => depth < MAX_DEPTH && isAttribute(member, depth + 1);
  return isMapOf(attribute, (value, type) => {
    switch (type) {
      case 'S':
      case 'N':
        return isString(value);
      case 'SS':
      case 'NS':
        return isListOf(value, isString);
      case 'B':
        return isBytes(value);
      case 'BS':
        return isListOf(value, isBytes);
      case 'L':
        return isListOf(value, isNested);
      case 'M':
        return isMapOf(value, isNested);
      default:
        return typeof value === 'boolean'; // BOOL, NULL
    }
  });
}
