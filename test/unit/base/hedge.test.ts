/** Hedged requests: when tries are sent, which reply counts, and what happens to tries that wait for a permit. */
import { expect, test } from 'vitest';
import { TenureError } from '../../../lib/base/errors.js';
import { type HedgedCall, hedge, hedgePolicy, wasAbandoned } from '../../../lib/base/hedge.js';
import { Latch } from '../../../lib/base/latch.js';
import { Limiter } from '../../../lib/base/limiter.js';
import { manualClock } from '../../support/manual-clock.js';

/** A call whose tries the test answers by hand. */
function call(options: Partial<HedgedCall<string>> = {}) {
  const { clock, pass, timers } = manualClock();
  const tries = [];
  const send = ({ signal }, sent) =>
    new Promise<string>((answer, fail) => tries.push({ at: sent.mono, signal, answer, fail }));
  const outcome = hedge({ ...hedgePolicy(1_500), clock, operation: 'read', retries: false, send, ...options }).catch(
    (error) => error,
  );
  const passInSteps = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 250) await pass(250);
  };
  return { tries, outcome, timers, pass: passInSteps };
}

const transient = new TenureError('RequestFailed', 'reset');

test('hedges at growing intervals, and fails at the deadline with all tries aborted', async () => {
  const { tries, outcome, pass, timers } = call();
  await pass(4_250);
  expect(tries.map(({ at, signal }) => [at, signal.aborted])).toEqual([
    [0, false],
    [750, false],
    [2_250, false],
  ]);
  await pass(250);
  expect((await outcome).message).toBe(
    'No reply to `read` within 4500 ms: its outcome is unknown. A read or an idempotent call is safe to repeat; otherwise check its effect first.',
  );
  expect([tries.every(({ signal }) => signal.aborted), timers.size]).toEqual([true, 0]);
});

test.each([0, 1])('the first reply counts, from try %i, and aborts the other', async (winner) => {
  const { tries, outcome, pass, timers } = call();
  await pass(2_000);
  tries[winner].answer('reply');
  expect(await outcome).toBe('reply');
  expect([tries[winner].signal.aborted, tries[1 - winner].signal.aborted, timers.size]).toEqual([false, true, 0]);
});

test('a hedge that fails leaves the first try running', async () => {
  const { tries, outcome, pass } = call();
  await pass(1_000);
  tries[1].fail(transient);
  await pass(1_000);
  tries[0].answer('late');
  expect(await outcome).toBe('late');
});

test('a permanent failure ends the call at once', async () => {
  const { tries, outcome, pass } = call({ retries: true });
  await pass(1_000);
  tries[1].fail(new TenureError('AccessDenied', 'denied'));
  expect((await outcome).code).toBe('AccessDenied');
});

test('an overdue try gives its permit to the next call', async () => {
  const limiter = new Limiter(1);
  const [first, second] = [call({ limiter }), call({ limiter })];
  expect(second.tries).toHaveLength(0);
  await first.pass(750);
  expect([first.tries.length, second.tries.length]).toEqual([1, 1]);
  first.tries[0].answer('late'); // its hedge is still queued, and is never sent
  await first.outcome;
  second.tries[0].answer('reply');
  await second.pass(250);
  expect([first.tries.length, limiter.tryEnter('other')]).toEqual([1, true]);
});

test('queued calls that are no longer wanted are not sent, however many there are', async () => {
  const limiter = new Limiter(1);
  const until = new Latch();
  let isWanted = true;
  const running = call({ limiter });
  const queued = [
    call({ limiter, until }),
    ...Array.from({ length: 5_000 }, () => call({ limiter, isWanted: () => isWanted })),
  ];
  until.set();
  isWanted = false;
  running.tries[0].answer('reply');
  expect((await Promise.all(queued.map(({ outcome }) => outcome))).every(wasAbandoned)).toBe(true);
  await running.pass(250);
  expect([queued.flatMap(({ tries }) => tries), limiter.tryEnter('other')]).toEqual([[], true]);
});
