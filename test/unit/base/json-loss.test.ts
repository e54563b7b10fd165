/** Values whose contents JSON would drop. */
import { expect, test } from 'vitest';
import { nonFinite, stringifyWhole } from '../../../lib/base/json-loss.js';
import { Agreement, Configuration } from '../../../lib/recipes/index.js';

class Recent extends Map {
  max = 100;
}

test.each([
  ['Headers', new Headers({ tenant: 'ada' }), new Headers()],
  ['URLSearchParams', new URLSearchParams('tenant=ada'), new URLSearchParams()],
  ['an ArrayBuffer', new ArrayBuffer(3), new ArrayBuffer(0)],
  ['a Blob', new Blob(['ada']), new Blob([])],
  ['a subclass of Map', new Recent([['tenant', 'ada']]), new Recent()],
])('%s is refused only if it has contents', (_, full, empty) => {
  expect(() => stringifyWhole({ part: full })).toThrow('JSON cannot hold');
  expect(stringifyWhole({ part: empty })).toBe(JSON.stringify({ part: empty }));
});

test('NaN and Infinity are refused before work, but not in a result', async () => {
  const options = { name: 'limits', tableName: 'tenure' };
  const refusal = { code: 'BadOption', message: expect.stringContaining('NaN or Infinity') };
  await expect(new Configuration(options).set({ most: Number.POSITIVE_INFINITY })).rejects.toMatchObject(refusal);
  await expect(new Agreement(options).propose([Number.NaN])).rejects.toMatchObject(refusal);
  expect([stringifyWhole([Number.NaN]), stringifyWhole([null, 1.5], nonFinite)]).toEqual(['[null]', '[null,1.5]']);
});
