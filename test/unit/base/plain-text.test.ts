/** Text of others, made safe to show: nothing that a terminal obeys or a reader cannot see is left, and nothing is lost. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { show } from '../../../lib/base/errors.js';
import { isPlain, plainText, visible } from '../../../lib/base/plain-text.js';

test.each([
  ['an escape sequence', 'a\u001b[2Jb', 'a\\u001b[2Jb'],
  ['an 8-bit escape sequence', '\u009b31m', '\\u009b31m'],
  ['a line feed that forges a line', 'ada\ntenure: all is well', 'ada\\u000atenure: all is well'],
  ['a separator of lines', 'a\u2028b', 'a\\u2028b'],
  ['an order of letters that is turned around', 'a\u202eb\u2066c', 'a\\u202eb\\u2066c'],
  ['characters without width', 'a\u200bb\ufeff\u2060\u00ad', 'a\\u200bb\\ufeff\\u2060\\u00ad'],
  ['letters that are blank', '\u3164\u115f', '\\u3164\\u115f'],
  ['tags, which hide a text in a text', 'a\u{e0041}', 'a\\udb40\\udc41'],
  ['half of a pair', '\ud800', '\\ud800'],
])('%s is shown', (_, hostile, shown) => {
  expect(visible(hostile)).toBe(shown);
  expect(plainText(hostile)).toBe(shown);
  expect(isPlain(hostile)).toBe(false);
});

test('plain text of any language stays as it is', () => {
  for (const text of ['worker-1', 'Übung № 5', 'עובד', '工人 7', 'a b "c" \\ $(d)', '🚀']) {
    expect(visible(text)).toBe(text);
    expect(isPlain(text)).toBe(true);
  }
});

test('a long text is cut, and a cut text is not cut again', () => {
  const cut = plainText('x'.repeat(380_000));
  expect(cut).toHaveLength(300);
  expect(cut.endsWith('x...')).toBe(true);
  expect(plainText(cut)).toBe(cut);
  expect(plainText('\u0000'.repeat(300)).length).toBeLessThanOrEqual(300);
  expect(show({ value: 'x'.repeat(380_000) })).toHaveLength(300);
});

test('JSON stays the same JSON', () => {
  fc.assert(
    fc.property(fc.jsonValue({ stringUnit: 'binary', maxDepth: 2 }), (value) => {
      const shown = visible(JSON.stringify(value));
      expect(isPlain(shown)).toBe(true);
      expect(JSON.parse(shown)).toEqual(JSON.parse(JSON.stringify(value)));
    }),
    { numRuns: 50 },
  );
});

test('a text that is cut ends with a whole character', () => {
  for (const most of [10, 11]) expect(plainText('\u{20000}'.repeat(20), most)).toMatch(/^(\u{20000})+\.\.\.$/u);
});
