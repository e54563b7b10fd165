import { expect, test } from 'vitest';
import { encodeJson, isSameJson, JsonText } from '../../../lib/base/json-text.js';
import { hashOfInput } from '../../../lib/recipes/once/json.js';

const nested = (levels: number, leaf = 1) => `${'['.repeat(levels)}${leaf}${']'.repeat(levels)}`;

test.each([
  ['a value', (json) => encodeJson('It', JSON.parse(json), 1e6)],
  ['a text', (json) => encodeJson('It', new JsonText(json), 1e6)],
  ['the input of a Once', (json) => hashOfInput(JSON.parse(json))],
])('%s may be nested 1,000 levels deep, and have any number of members', (_, store) => {
  for (const json of [nested(1_000), `[${Array(3_000).fill('[1]')}]`, `"${'['.repeat(3_000)}"`])
    expect(store(json)).toBeDefined();
  for (const levels of [1_001, 4_000])
    expect(() => store(nested(levels))).toThrow(
      expect.objectContaining({ code: 'BadOption', message: expect.stringContaining('1000 levels') }),
    );
});

test('a deeper value that is already stored can be compared with any new one', () => {
  expect([isSameJson(nested(4_000), nested(1_000)), isSameJson(nested(1_000, 2), nested(1_000))]).toEqual([
    false,
    false,
  ]);
});
