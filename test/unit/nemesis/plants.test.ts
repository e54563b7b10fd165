import { expect, test } from 'vitest';
import { catches, GATEWAY_PLANT, WORKLOAD_PLANTS } from '../../robustness/nemesis/plants.js';
import { patched } from '../../support/simulation/build.js';

test('a planted bug is caught only by the guarantee that it breaks', () => {
  expect(catches(GATEWAY_PLANT, 'C3: c1.7 was answered, and is not there')).toBe(true);
  expect(catches(GATEWAY_PLANT, 'L1: waited 120000 ms for a gateway; last seen: C3: connection timeout')).toBe(false);
  expect(catches({ breaks: 'S1' }, 'S16: the effect of task 7 happened 2 times')).toBe(false);
  expect(catches({ breaks: 'S10' }, 'S9, S10: assertHeld() passed after the end of term 3')).toBe(true);
});

test.each(Object.values(WORKLOAD_PLANTS).flat())('the patch applies: $name', async ({ patches }) => {
  expect((await patched(patches)).size).toBe(1);
});
