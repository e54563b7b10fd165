/** Generated attribute values and items. */
import type { AttributeValue } from '@aws-sdk/client-dynamodb';
import fc from 'fast-check';

const text = fc.oneof(fc.string({ unit: 'binary', maxLength: 12 }), fc.string(), fc.constantFrom('\u2028"\\\n\0'));
/** Some are also the names of types, or members of every object. */
const name = fc.oneof(
  text.filter((one) => one !== '__proto__'),
  fc.constantFrom('B', 'BS', 'M', 'L', 'Item', 'toJSON', 'constructor'),
);
const number = fc.double({ noNaN: true, noDefaultInfinity: true }).map(String);
const bytes = fc.uint8Array({ maxLength: 40 });
/** A view into a larger buffer must send only its own bytes. */
const binary = fc.oneof(
  bytes,
  bytes.map((one) => Buffer.from(one)),
  bytes.map((one) => one.subarray(1, -1)),
);
const few = { maxLength: 3 };

export const { item } = fc.letrec<{ value: AttributeValue; item: Record<string, AttributeValue> }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    text.map((S) => ({ S })),
    number.map((N) => ({ N })),
    binary.map((B) => ({ B })),
    fc.boolean().map((BOOL) => ({ BOOL })),
    fc.constant({ NULL: true }),
    fc.array(text, few).map((SS) => ({ SS })),
    fc.array(number, few).map((NS) => ({ NS })),
    fc.array(binary, few).map((BS) => ({ BS })),
    fc.array(tie('value'), few).map((L) => ({ L })),
    tie('item').map((M) => ({ M })),
  ),
  item: fc.dictionary(name, tie('value'), { maxKeys: 4, noNullPrototype: true }),
}));

export const items = fc.array(item, few);

/** As DynamoDB would send it. */
export function onTheWire(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (Array.isArray(value)) return value.map(onTheWire);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, onTheWire(member)]));
}
