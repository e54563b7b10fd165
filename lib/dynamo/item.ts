/** Conversion between DynamoDB items and plain values, and item sizes as DynamoDB counts them. */
import type { AttributeValue } from '@aws-sdk/client-dynamodb';
import { convertToAttr, marshall, NumberValueImpl, unmarshall } from '@aws-sdk/util-dynamodb';

/**
 * The application's document client may use another copy of the SDK, with its own class for exact numbers. `marshall`
 * recognises only its own copy's class, so make `instanceof` accept both.
 */
Object.defineProperty(NumberValueImpl, Symbol.hasInstance, {
  configurable: true,
  value: (one: Partial<NumberValueImpl> | undefined) => typeof one?.toAttributeValue === 'function',
});

/** A raw DynamoDB item. */
export type Item = Record<string, AttributeValue>;

/** Unmarshals an item for display. Unsafe integers become strings instead of throwing. */
export function plain(item: Item): Record<string, unknown> {
  return unmarshall(item, {
    wrapNumbers: (text) => {
      const number = Number(text);
      return Number.isInteger(number) && !Number.isSafeInteger(number) ? text : number;
    },
  });
}

/** Unmarshals a value without losing numeric precision, so that it can be written back unchanged. */
export function exactValue(value: AttributeValue): unknown {
  const wrapNumbers = (text: string) => (String(Number(text)) === text ? Number(text) : NumberValueImpl.from(text));
  return (unmarshall({ value }, { wrapNumbers }) as { value: unknown }).value;
}

/** Marshals plain values, omitting undefined ones. */
export function toItem(values: Record<string, unknown>): Item {
  return marshall(values, { removeUndefinedValues: true });
}

/** Marshals attributes as a document client does, which omits undefined ones and functions whatever its options. */
export function toDocumentItem(values: object, options: object | undefined): Item {
  const stored = Object.entries(values).filter(([, value]) => value !== undefined && typeof value !== 'function');
  return Object.fromEntries(stored.map(([name, value]) => [name, convertToAttr(value, options)]));
}

/** The size of an item in bytes, as DynamoDB counts it. An upper bound for numbers. */
export function itemBytes(item: Item): number {
  return Object.entries(item).reduce((sum, [name, value]) => sum + Buffer.byteLength(name) + valueBytes(value), 0);
}

/** The size of one attribute's value in bytes. */
export function valueBytes(value: AttributeValue): number {
  if (value.S !== undefined) return Buffer.byteLength(value.S);
  if (value.N !== undefined) return numberBytes(value.N);
  if (value.B !== undefined) return value.B.byteLength;
  if (value.M !== undefined) return 3 + itemBytes(value.M) + Object.keys(value.M).length;
  if (value.L !== undefined) return 3 + value.L.reduce((sum, part) => sum + 1 + valueBytes(part), 0);
  if (value.SS !== undefined) return value.SS.reduce((sum, part) => sum + Buffer.byteLength(part), 0);
  if (value.NS !== undefined) return value.NS.reduce((sum, part) => sum + numberBytes(part), 0);
  if (value.BS !== undefined) return value.BS.reduce((sum, part) => sum + part.byteLength, 0);
  return 1; // BOOL, NULL
}

const numberBytes = (text: string): number => Math.ceil(text.replace(/[^0-9]/g, '').length / 2) + 2;

/** The primary key of the item `sk` in a partition. */
export const keyOf = ({ pk }: { readonly pk: string }, sk: string): Item => ({ pk: { S: pk }, sk: { S: sk } });
