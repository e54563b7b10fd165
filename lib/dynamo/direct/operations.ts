/** The operations that are sent directly, and their requests and responses in DynamoDB's JSON protocol. */
import { randomUUID } from 'node:crypto';
import {
  BatchExecuteStatementCommand,
  BatchGetItemCommand,
  type BatchGetItemInput,
  DeleteItemCommand,
  GetItemCommand,
  PutItemCommand,
  QueryCommand,
  TransactWriteItemsCommand,
  type TransactWriteItemsInput,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb';

type Json = Record<string, unknown>;

/** Whether a parsed value has the expected shape. It decodes the binary values in place. */
export type Shape = (value: unknown) => boolean;

export interface Operation {
  readonly name: string;
  /** Equal for requests that the SDK sends to the same endpoint, which depends on the ARNs of their tables. */
  routeKey(input: never): string;
  body(input: never): string;
  readonly output: Shape;
}

const isObject = (value: unknown): value is Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const isString = (value: unknown): value is string => typeof value === 'string';
const isNumber: Shape = (value) => typeof value === 'number';
const isBoolean: Shape = (value) => typeof value === 'boolean';
const listOf = (shape: Shape) => (value: unknown) => Array.isArray(value) && value.every(shape);
const mapOf = (shape: Shape) => (value: unknown) => isObject(value) && Object.values(value).every(shape);

/** An object with some of these members, and no others. */
function structOf(members: Readonly<Record<string, Shape>>): Shape {
  const shapes = new Map(Object.entries(members));
  return (value) => isObject(value) && Object.keys(value).every((name) => shapes.get(name)?.(value[name]));
}

/** Decodes `holder[key]` in place. Node's decoder skips invalid characters, so the result is checked. */
function decodeBinary<Key extends string | number>(holder: Record<Key, unknown>, key: Key): boolean {
  const text = holder[key];
  if (!isString(text)) return false;
  const bytes = Buffer.from(text, 'base64');
  holder[key] = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
  return bytes.toString('base64') === text;
}

function attributeValue(value: unknown): boolean {
  if (!isObject(value)) return false;
  for (const type in value)
    if (!(type === 'B' ? decodeBinary<string>(value, type) : TYPES.get(type)?.(value[type]))) return false;
  return true;
}

const item = mapOf(attributeValue);
const TYPES = new Map<string, Shape>([
  ['S', isString],
  ['N', isString],
  ['BOOL', isBoolean],
  ['NULL', isBoolean],
  ['SS', listOf(isString)],
  ['NS', listOf(isString)],
  ['BS', (set) => Array.isArray(set) && set.every((_, at) => decodeBinary(set, at))],
  ['L', listOf(attributeValue)],
  ['M', item],
]);

/** The value with binary values in base64, and without nulls. It copies only the objects that contain either. */
function encoded(value: unknown): unknown {
  if (typeof value !== 'object') return value;
  if (value === null) return undefined;
  if (value instanceof Uint8Array) return Buffer.from(value.buffer, value.byteOffset, value.length).toString('base64');
  if (Array.isArray(value)) return value.map(encoded);
  let copy: Json | undefined;
  for (const name in value) {
    const member = (value as Json)[name];
    const result = encoded(member);
    if (result === member) continue;
    copy ??= { ...value };
    copy[name] = result;
  }
  return copy ?? value;
}

const body = (input: object): string => JSON.stringify(encoded(input));

const capacity = structOf({
  TableName: isString,
  CapacityUnits: isNumber,
  ReadCapacityUnits: isNumber,
  WriteCapacityUnits: isNumber,
});

const onOneTable = (name: string, output: Readonly<Record<string, Shape>>): Operation => ({
  name,
  routeKey: ({ TableName }: { TableName: string }) => `table ${TableName}`,
  body,
  output: structOf({ ...output, ConsumedCapacity: capacity }),
});

/** By the command's class. */
export const OPERATIONS: ReadonlyMap<unknown, Operation> = new Map<unknown, Operation>([
  [GetItemCommand, onOneTable('GetItem', { Item: item })],
  [PutItemCommand, onOneTable('PutItem', { Attributes: item })],
  [UpdateItemCommand, onOneTable('UpdateItem', { Attributes: item })],
  [DeleteItemCommand, onOneTable('DeleteItem', { Attributes: item })],
  [
    QueryCommand,
    onOneTable('Query', { Items: listOf(item), LastEvaluatedKey: item, Count: isNumber, ScannedCount: isNumber }),
  ],
  [
    BatchGetItemCommand,
    {
      name: 'BatchGetItem',
      routeKey: ({ RequestItems }: BatchGetItemInput) => `batch ${Object.keys(RequestItems ?? {})}`,
      body,
      output: structOf({
        Responses: mapOf(listOf(item)),
        UnprocessedKeys: structOf({}),
        ConsumedCapacity: listOf(capacity),
      }),
    },
  ],
  [
    BatchExecuteStatementCommand,
    {
      name: 'BatchExecuteStatement',
      routeKey: () => 'statements',
      body,
      output: structOf({ Responses: listOf(structOf({ TableName: isString })), ConsumedCapacity: listOf(capacity) }),
    },
  ],
  [
    TransactWriteItemsCommand,
    {
      name: 'TransactWriteItems',
      routeKey({ TransactItems = [] }: TransactWriteItemsInput) {
        const tables = TransactItems.map(
          (one) => (one.ConditionCheck ?? one.Put ?? one.Delete ?? one.Update)?.TableName,
        );
        return `transaction ${[...new Set(tables)]}`;
      },
      body: (input: TransactWriteItemsInput) =>
        body({ ...input, ClientRequestToken: input.ClientRequestToken ?? randomUUID() }),
      output: structOf({ ConsumedCapacity: listOf(capacity) }),
    },
  ],
]);

/** The body of a failed condition. */
export const conditionFailure: Shape = structOf({ __type: isString, message: isString, Message: isString, Item: item });
