import { expect, test } from 'vitest';
import { parseTypedValue } from '../../../../../lib/cli/commands/election/checkpoint-value.js';

test.each([
  '42',
  '-0.25',
  'null',
  'false',
  '1e+21',
  '"49590338271490256608"',
  ' { "id": "a:\\"1.10", "at": [1799057414428] }\r\n',
])('%s is accepted', (text) => {
  expect(parseTypedValue('It', text)).toEqual(JSON.parse(text));
});

test.each([
  ['49590338271490256608', `would become 49590338271490250000. To keep its digits`],
  ['49590338271490256608', `'"49590338271490256608"'`],
  ['{"at":9007199254740993}', 'would become 9007199254740992'],
  ['1.10', 'would become 1.1.'],
  ['1e999', 'would become null'],
  ['order-17', `'"order-17"'`],
  ['007', `'"007"'`],
  ['', `'""'`],
  ['{cursor:42}', 'single quotes'],
  ['{"a":1,"a":2}', 'repeats a key'],
  [`"${'x'.repeat(700)}"`, 'at most 700'],
])('%s is refused', (text, remedy) => {
  expect(() => parseTypedValue('It', text)).toThrow(remedy);
});
