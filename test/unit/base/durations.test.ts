/** A wrong clock or a damaged record must not keep a status from being shown. */
import { expect, test } from 'vitest';
import { formatDuration, formatTime } from '../../../lib/base/durations.js';

test('a negative duration keeps its unit', () => {
  expect(formatDuration(-185_000)).toBe('-3 min 5 s');
});

test.each([Number.NaN, 1e18, -1e18])('the timestamp %d is shown without an error', (at) => {
  expect(formatTime(at)).toBe('at no date');
});
