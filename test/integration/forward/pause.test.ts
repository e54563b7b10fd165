/** A forwarding server during an operator's pause. */
import { expect } from 'vitest';
import { wait } from '../../../lib/index.js';
import { call, ignoreOwnStalls, NOT_EXECUTED, ok, test } from './servers.js';

ignoreOwnStalls();

test('held requests cause one read for each heartbeat period, and go on after the resume', async ({ servers }) => {
  const operator = servers.election({ id: 'operator', renewMs: 1_000 }).internals;
  const { port, election, errors } = await servers.start(ok, { holdMs: 2_500 });
  const { term } = (await operator.pause(true, new AbortController().signal))!;
  await election.leader();
  await wait(4_000); // a standby's first polls of a lease without a holder come at shorter intervals
  let reads = 0;
  election.on('request', () => (reads += 1));
  expect(await call(port)).toMatchObject(NOT_EXECUTED);
  expect(reads).toBeLessThanOrEqual(2 * 4); // the standby's own polls, and as many for the request
  expect(errors.map(({ message }) => message)).toEqual([expect.stringContaining('operator has paused the election')]);
  const held = call(port);
  await operator.resume(term);
  expect(await held).toMatchObject({ status: 200 });
});
