/** The names that the work of `tenure dev` may not resolve. The resolver here is a mock. */
import { expect, test, vi } from 'vitest';
import { refusingAws } from '../../../../../lib/cli/commands/local/functions/aws-hosts.js';

test.each([
  ['sqs.us-east-1.amazonaws.com', true],
  ['sqs.cn-north-1.AmazonAWS.com.cn.', true],
  ['sqs.us-east-1.api.aws', true],
  ['localhost', false],
  ['amazonaws.com.test', false],
])('%s is refused: %s', async (hostname, isRefused) => {
  const lookup = vi.fn((_name: string, ...rest: unknown[]) => (rest.at(-1) as (error: null) => void)(null));
  const error = await new Promise<Error | null>((resolve) => refusingAws(lookup)(hostname, {}, resolve));
  expect(error?.message).toEqual(isRefused ? expect.stringContaining('never contacts AWS') : undefined);
  expect(lookup).toHaveBeenCalledTimes(isRefused ? 0 : 1);
});
