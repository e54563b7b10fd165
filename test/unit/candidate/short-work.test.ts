/** The pause of `run()` after work that keeps ending by itself. */
import { expect, test } from 'vitest';
import { ShortWork } from '../../../lib/candidate/term/short-work.js';

const RENEW_MS = 3_000;
const ended = (afterMs: number) => ({ afterMs, thrown: 'Error: the database is down' });

test.each([
  ['at once', [ended(1), ended(1), ended(1)], [0, RENEW_MS, RENEW_MS]],
  ['after a heartbeat period', [ended(RENEW_MS), ended(RENEW_MS)], [0, 0]],
  ['at once, but not twice in a row', [ended(1), ended(RENEW_MS), ended(1)], [0, 0, 0]],
  ['because it was told to', [ended(1), undefined, undefined, ended(1)], [0, 0, 0, 0]],
])('the pauses after work that ends %s', (_, ends, pauses) => {
  const context = { election: 'billing', emitter: { hasErrorListener: true }, timings: { renewMs: RENEW_MS } };
  const shortWork = new ShortWork(context as never);
  expect(ends.map((end) => shortWork.record(end))).toEqual(pauses);
});
