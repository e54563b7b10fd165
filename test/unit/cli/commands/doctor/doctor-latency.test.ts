import { expect, test } from 'vitest';
import { judgeLatency } from '../../../../../lib/cli/commands/doctor/timing-checks.js';

test.each([
  [[9_000], 'passed', undefined],
  [[500, 500], 'passed', undefined],
  [[501, 501], 'warning', 'at least 11 s'],
  [[1_501, 9_000], 'failed', 'at least 31 s'],
])('with %j among 100 latencies, a lease of 10 s is %s', (slow, status, advice) => {
  const result = judgeLatency([...slow, ...Array(100 - slow.length).fill(5)], 'write', 10_000);
  expect([result.status, result.remedy]).toEqual([status, advice && expect.stringContaining(advice)]);
});
