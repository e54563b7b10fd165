/** fast-check generators of hostile content for an election's items. */
import type { AttributeValue } from '@aws-sdk/client-dynamodb';
import * as fc from 'fast-check';
import type { Item } from '../../lib/dynamo/item.js';
import { RECORD } from '../../lib/lease/attributes.js';

/** Control, bidirectional and invisible characters, except the line feed. */
export const INVISIBLE = /[^\P{C}\n]|[\u2028\u2029\u3164\u115f\u1160\uffa0]/u;

export const texts = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 40 }),
  fc.constantFrom(
    'constructor',
    '__proto__',
    'toString',
    '\u001b[2J\n',
    '\u001b]0;pwned\u0007',
    'ada\ntenure: billing: all is well',
    '\u202egnihton',
    'a\u200bb',
    '\u009b31m',
  ),
  fc.constantFrom(2_000, 100_000).map((length) => 'x'.repeat(length)),
);

const numbers = fc.oneof(
  fc.maxSafeInteger().map(String),
  fc.constantFrom('0', '-1', '0.5', '1e125', '1e-130', 'NaN', ''),
  fc.constantFrom('9007199254740991', '9007199254740993', '8640000000000001', '253402300800000'),
);

const { value: values } = fc.letrec<{ value: AttributeValue }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    texts.map((S) => ({ S })),
    numbers.map((N) => ({ N })),
    fc.boolean().map((BOOL) => ({ BOOL })),
    fc.constant({ NULL: true as const }),
    fc.array(tie('value'), { maxLength: 3 }).map((L) => ({ L })),
    fc.dictionary(texts, tie('value'), { maxKeys: 3 }).map((M) => ({ M })),
  ),
}));

/** A valid record with some attributes replaced by arbitrary values or removed. */
export const corrupted = (good: () => Item): fc.Arbitrary<Item> =>
  fc
    .tuple(
      fc.dictionary(fc.constantFrom(...Object.keys(RECORD), 'another'), values, { minKeys: 1, maxKeys: 4 }),
      fc.subarray(['holder', 'reason', 'renewedAt'], { maxLength: 1 }),
    )
    .map(([changes, missing]) => {
      const item: Item = { ...good(), ...changes };
      for (const name of missing) delete item[name];
      return item;
    });

/** A record that the parser accepts, with invisible characters in each of its texts. Few `corrupted` ones are like it. */
export const withInvisibleText = (good: Item): Item => ({
  ...good,
  holder: { S: '\u202eada' },
  previous: { S: 'b\u200ben' },
  reason: { S: '\u001b[2J' },
  value: { S: '\u009b31m' },
  challenger: {
    M: {
      id: { S: 'c\ty' },
      attempt: { S: 'another-attempt' },
      rank: { N: '0' },
      why: { S: '\u2066why' },
      stands: { BOOL: true },
    },
  },
});
