/** The rules of a `Once`, in a test world. `test/simulation/recipes/once-world` adds random faults. */
import { inspect } from 'node:util';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { instrumentLocks } from '../../../lib/opentelemetry/index.js';
import { TestWorld } from '../../../lib/testing/index.js';
import { startSdk } from '../../support/metrics-sdk.js';

const NEVER = { safeToRepeat: false };
const REPEATABLE = { safeToRepeat: true };
const endless = () => new Promise<never>(() => {});
const fail = (message: string) => () => Promise.reject(new Error(message));

function scene(options = {}) {
  const world = new TestWorld();
  const errors: { code: string }[] = [];
  const host = (id: string) => {
    const candidate = world.candidate(id);
    const once = candidate.once({
      name: 'charges',
      key: 'order-17',
      onError: (error) => errors.push(error),
      ...options,
    });
    return Object.assign(candidate, { charge: once });
  };
  const errorOf = (call: Promise<unknown>) => world.settle(call.then(expect.unreachable, (error) => error));
  return { world, errors, errorOf, ada: host('ada'), ben: host('ben'), cleo: host('cleo') };
}

/** `ada` has died in the middle of the work. */
async function crashed() {
  const all = scene();
  void all.ada.charge.run(endless, { ...NEVER, input: 30 });
  await all.world.pass(1_000);
  all.ada.kill();
  return all;
}

describe('duplicates', () => {
  test('wait for one run, and each gets its own copy of the JSON', async () => {
    const { world, ada, ben, errors } = scene();
    const work = vi.fn(() => ada.wait(60_000, { at: new Date(0) }));
    const results = await world.settle(Promise.all([ada, ada, ben, ben].map(({ charge }) => charge.run(work, NEVER))));
    expect(results).toEqual(Array(4).fill({ at: '1970-01-01T00:00:00.000Z' }));
    expect([new Set(results).size, work.mock.calls.length, errors]).toEqual([4, 1, []]);
  });

  test('have their result soon after short work', async () => {
    const { world, ada, ben } = scene();
    const first = ada.charge.run(() => ada.wait(200), NEVER).then(() => world.nowMs);
    await world.pass(20);
    const second = ben.charge.run(endless, NEVER).then(() => world.nowMs);
    expect((await world.settle(second)) - (await world.settle(first))).toBeLessThan(100);
  });

  test('a cancelled wait ends only itself, even if it is the one that polls', async () => {
    const { world, ada, ben, errorOf } = scene();
    void ada.charge.run(() => ada.wait(5_000, 'paid'), NEVER);
    await world.pass(100);
    const impatient = errorOf(ben.charge.run(endless, { ...NEVER, signal: ben.timeout(1_000) }));
    const patient = ben.charge.run(endless, NEVER);
    expect(await impatient).toMatchObject({ name: 'TimeoutError' });
    expect(await world.settle(patient)).toBe('paid');
  });

  test('with another input are refused, also while the work runs, and a call without an input is not', async () => {
    const { world, ada, ben, errorOf } = scene();
    void ada.charge.run(() => ada.wait(5_000, 'paid'), { ...NEVER, input: { cents: 30, to: 'secret' } });
    await world.pass(100);
    const refusal = await errorOf(ben.charge.run(() => 'again', { ...REPEATABLE, input: { cents: 31, to: 'secret' } }));
    expect(refusal, 'another input is refused').toMatchObject({ code: 'InputMismatch' });
    expect([world.nowMs < 1_000, inspect(refusal).includes('secret')]).toEqual([true, false]);
    for (const options of [{ ...NEVER, input: { to: 'secret', cents: 30 } }, NEVER])
      expect(await world.settle(ben.charge.run(endless, options))).toBe('paid');
  });
});

describe('after a crash', () => {
  test('calls learn within a lease that the outcome is unknown, and later ones at once', async () => {
    const { world, ben, cleo, errorOf } = await crashed();
    expect(await errorOf(ben.charge.run(endless, NEVER))).toMatchObject({
      code: 'OutcomeUnknown',
      details: { id: 'ada' },
    });
    const learnedAt = world.nowMs;
    expect(learnedAt).toBeLessThan(12_000);
    expect(await errorOf(cleo.charge.run(endless, { safeToRepeat: () => true }))).toMatchObject({
      code: 'OutcomeUnknown',
    });
    expect(world.nowMs - learnedAt).toBeLessThan(50);
  });

  test('a recovery that fails leaves the outcome unknown, and one that succeeds settles it', async () => {
    const { world, ben, cleo, errorOf } = await crashed();
    await errorOf(ben.charge.run(fail('no answer'), REPEATABLE));
    expect(await errorOf(cleo.charge.run(endless, NEVER))).toMatchObject({ code: 'OutcomeUnknown' });
    await world.settle(ben.charge.run(() => 'found', REPEATABLE));
    expect(await world.settle(cleo.charge.run(endless, { ...NEVER, input: 30 }))).toBe('found');
  });

  test.each([1, 2, 3, 4, 5])('a recovery that is cancelled after %i ms does not free the key', async (ms) => {
    const { world, ben, cleo, errorOf } = await crashed();
    await errorOf(ben.charge.run(endless, NEVER));
    ben.loseReply();
    await world.settle(ben.charge.run(fail('no answer'), { ...REPEATABLE, signal: ben.timeout(ms) }).catch(() => {}));
    const next = cleo.charge.run(() => 'charged twice', NEVER).catch(({ code }) => code);
    expect(await world.settle(next), 'a cancelled recovery keeps the key blocked').toBe('OutcomeUnknown');
  });

  test('an operator stores the result, which keeps the input', async () => {
    const { world, ben, cleo, errorOf } = await crashed();
    await world.pass(10_000);
    const status = (await world.settle(ben.charge.status()))!;
    expect(status).toMatchObject({ state: 'unknown', id: 'ada' });
    expect(await world.settle(ben.charge.resolve({ token: status.token + 1 }, 'other'))).toBe(false);
    expect(await world.settle(ben.charge.resolve(status, { charge: 42 }))).toBe(true);
    expect(await world.settle(cleo.charge.run(endless, { ...NEVER, input: 30 }))).toEqual({ charge: 42 });
    expect(await errorOf(cleo.charge.run(endless, { ...NEVER, input: 31 }))).toMatchObject({ code: 'InputMismatch' });
    const done = (await world.settle(ben.charge.status()))!;
    expect(await world.settle(ben.charge.resolve(done, 'other')), 'a result is never replaced').toBe(false);
  });

  test('an operator lets the key run again, with any input, and forgets a result only on purpose', async () => {
    const { world, ben, cleo } = await crashed();
    await world.pass(10_000);
    const status = (await world.settle(ben.charge.status()))!;
    ben.loseReply();
    expect(await world.settle(ben.charge.forget(status))).toBe(true);
    expect(await world.settle(ben.charge.status())).toBeUndefined();
    const token = await world.settle(cleo.charge.run(({ token }) => token, { ...NEVER, input: 31 }));
    expect(token).toBeGreaterThan(status.token);
    expect(await world.settle(ben.charge.forget({ state: 'unknown', token }))).toBe(false);
    expect(await world.settle(ben.charge.forget({ state: 'done', token }))).toBe(true);
  });
});

describe('operators', () => {
  const ACTIONS = {
    resolve: (once, status) => once.resolve(status, 'ch_42'),
    forget: (once, status) => once.forget(status),
  };

  test.each([
    ['resolve', 'forget'],
    ['forget', 'resolve'],
    ['resolve', 'resolve'],
  ])('%s is not overtaken by a later %s, for which a redelivery has expired the lease', async (first, later) => {
    const { world, ben, cleo } = await crashed();
    await world.pass(5_000);
    const redelivery = cleo.charge.run(endless, NEVER).catch(() => {});
    await world.pass(6_000);
    const status = (await world.settle(ben.charge.status()))!;
    const earlier = ACTIONS[first](ben.charge, status);
    await world.settle(redelivery);
    const ends = await world.settle(Promise.all([earlier, ACTIONS[later](cleo.charge, status)]));
    expect(ends, 'the earlier operator wins').toEqual([true, false]);
  });

  test('one who is killed while waiting delays the next by a lease at most', async () => {
    const { world, ben, cleo } = await crashed();
    await world.pass(11_000);
    const status = (await world.settle(ben.charge.status()))!;
    void ben.charge.resolve(status, 'ch_42');
    await world.pass(1_000);
    ben.kill();
    const since = world.nowMs;
    expect(await world.settle(cleo.charge.forget(status))).toBe(true);
    expect(world.nowMs - since).toBeLessThan(11_500);
  });

  test('a try that was running at the lookup is not forgotten', async () => {
    const { world, ben } = await crashed();
    const status = (await world.settle(ben.charge.status()))!;
    await world.pass(20_000);
    expect([status.state, await world.settle(ben.charge.forget(status))], 'a stale lookup is refused').toEqual([
      'running',
      false,
    ]);
  });
});

describe('in a function with a timeout of 3 s', () => {
  function invoke(world: TestWorld, host, work, options) {
    const endsAt = world.nowMs + 3_000;
    const context = { getRemainingTimeInMillis: () => endsAt - world.nowMs };
    return host.charge.run(work, { ...options, context }).catch(({ code }) => code);
  }

  test.each([
    { diesAtMs: 3_000, options: REPEATABLE, end: 'paid' },
    { diesAtMs: 100, options: REPEATABLE, end: 'paid' },
    { diesAtMs: 3_000, options: NEVER, end: 'OutcomeUnknown' },
    { diesAtMs: 100, options: NEVER, end: 'Busy' },
  ])(
    'the first redelivery after a death at $diesAtMs ms ends in time, with $end',
    async ({ diesAtMs, options, end }) => {
      const { world, ada, ben } = scene();
      void invoke(world, ada, endless, options);
      await world.pass(diesAtMs);
      ada.kill();
      const got = await world.settle(invoke(world, ben, () => ben.wait(500, 'paid'), options));
      expect([got, world.nowMs - diesAtMs < 3_000], 'a redelivery ends in time').toEqual([end, true]);
    },
  );

  test('work that must not repeat keeps its lease through a stall of 2 s', async () => {
    const { world, ada, ben } = scene();
    async function work({ signal }) {
      ada.cutOff();
      await ada.wait(2_000);
      ada.reconnect();
      signal.throwIfAborted();
      return 'paid';
    }
    const first = invoke(world, ada, work, NEVER);
    await world.pass(500);
    const ends = await world.settle(Promise.all([first, invoke(world, ben, endless, NEVER)]));
    expect(ends, 'healthy work keeps its lease').toEqual(['paid', 'paid']);
  });

  test('a call without the context says why it waits, but only in Lambda', async () => {
    const { world, ben, cleo } = await crashed();
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    onTestFinished(() => void [vi.unstubAllEnvs(), warn.mockRestore()]);
    void ben.charge.run(endless, NEVER).catch(() => {});
    await world.pass(2_000);
    ben.kill();
    expect(warn).not.toHaveBeenCalled();
    vi.stubEnv('AWS_LAMBDA_FUNCTION_NAME', 'charger');
    void cleo.charge.run(endless, NEVER).catch(() => {});
    await world.pass(2_000);
    expect(warn.mock.calls).toEqual([
      [expect.stringContaining('`context`'), expect.objectContaining({ code: 'NoContext' })],
    ]);
  });
});

test('a start whose reply an outage of 70 s has hidden still runs its work', async () => {
  const { world, ada, ben, errorOf } = scene();
  ada.loseReply();
  const call = ada.charge.run(() => 'paid', NEVER);
  while ((await world.settle(ben.charge.status())) === undefined);
  ada.cutOff();
  expect(await errorOf(ben.charge.run(endless, NEVER))).toMatchObject({ code: 'OutcomeUnknown' });
  await world.pass(60_000);
  ada.reconnect();
  expect(await world.settle(call), 'unstarted work is not unknown').toBe('paid');
});

test.each([0, 3_600_000])('an operator whose clock is %i ms ahead changes nothing under a live runner', async (ms) => {
  const { world, ada, ben } = scene();
  const running = ada.charge.run(() => ada.wait(60_000, 'paid'), NEVER);
  await world.pass(1_000);
  ben.stepClock(ms);
  const status = (await world.settle(ben.charge.status()))!;
  const changes = Promise.all([ben.charge.forget(status), ben.charge.resolve(status, 'other')]);
  expect(await world.settle(changes), 'a live runner is left alone').toEqual([false, false]);
  expect(await world.settle(running)).toBe('paid');
});

test.each([1, 2, 3, 4, 5])('a first call that is cancelled after %i ms has run, or leaves the key free', async (ms) => {
  const { world, ada, ben } = scene();
  ada.loseReply();
  const first = ada.charge.run(() => 'first', { ...NEVER, signal: ada.timeout(ms) }).catch(() => 'second');
  const expected = await world.settle(first);
  const second = ben.charge.run(() => 'second', NEVER).catch(({ code }) => code);
  expect(await world.settle(second), 'a cancelled start frees the key').toBe(expected);
});

describe('an error of the work', () => {
  const isRefusal = (error) => error.message === 'refused';
  test.each([
    ['blocks the key', false, 'OutcomeUnknown'],
    ['that is declared harmless frees the key', isRefusal, 'paid'],
    ['that a test does not recognise blocks the key', () => false, 'OutcomeUnknown'],
    ['whose test throws blocks the key', () => JSON.parse(''), 'OutcomeUnknown'],
    ['whose test is asynchronous blocks the key', async () => false, 'OutcomeUnknown'],
  ])('%s, and only its caller sees it', async (_, safeToRepeat, next) => {
    const { world, ada, ben, errorOf } = scene();
    expect(await errorOf(ada.charge.run(fail('refused'), { safeToRepeat }))).toMatchObject({ message: 'refused' });
    expect(await world.settle(ben.charge.run(() => 'paid', NEVER).catch(({ code }) => code))).toBe(next);
  });
});

describe('a runner that has lost its lease', () => {
  async function stalled(work: (lease) => unknown, rival: object) {
    const all = scene();
    const { world, ada, ben } = all;
    const late = ada.charge.run((lease) => ada.wait(30_000).then(() => work(lease)), NEVER).catch((error) => error);
    await world.pass(1_000);
    ada.pause();
    await world.settle(ben.charge.run(() => 'of ben', rival).catch(() => {}));
    ada.resume();
    return { ...all, late: await world.settle(late) };
  }

  test('still stores its result if nobody has taken over, and reports the loss once', async () => {
    const { world, late, ben, errors } = await stalled(() => 'secret', NEVER);
    expect([late, await world.settle(ben.charge.run(endless, NEVER))]).toEqual(['secret', 'secret']);
    expect(errors.map(({ code }) => code)).toEqual(['LeadershipLost']);
  });

  test.each([
    ['has taken its signal', ({ signal }) => signal && 'secret', NEVER, 'unknown'],
    ['was taken over', () => 'secret', REPEATABLE, 'done'],
  ])('and %s stores nothing, but its caller gets the value', async (_, work, rival, state) => {
    const { world, late, ben } = await stalled(work, rival);
    expect(late).toMatchObject({ code: 'OutcomeUnknown', returned: 'secret' });
    expect(inspect(late)).not.toContain('secret');
    expect(await world.settle(ben.charge.status())).toMatchObject({ state });
  });
});

test('work that hangs loses its lease after maxHoldMs, and no longer holds up its own process', async () => {
  const { world, ada } = scene({ maxHoldMs: 5_000 });
  void ada.charge.run(endless, REPEATABLE);
  expect(await world.settle(ada.charge.run(() => 'paid', REPEATABLE))).toBe('paid');
});

test.each([
  ['too large', 'x'.repeat(100_000), 'RecordTooLarge'],
  ['a BigInt', { secret: 1n }, 'BadOption'],
  ['a Map', new Map([['secret', 1]]), 'BadOption'],
])('work whose result is %s is done, and an operator can give it one', async (_, value, code) => {
  const { world, ada, ben, errorOf } = scene();
  for (const { charge } of [ada, ben]) {
    const error = await errorOf(charge.run(charge === ada.charge ? () => value : endless, REPEATABLE));
    expect([error.code, inspect(error).includes('secret')]).toEqual([code, false]);
    expect(error.returned).toBe(charge === ada.charge ? value : undefined);
  }
  const status = (await world.settle(ben.charge.status()))!;
  expect(status).toMatchObject({ state: 'done', lacksResult: true });
  expect(await world.settle(ben.charge.resolve(status, 7))).toBe(true);
  expect(await world.settle(ben.charge.status())).not.toHaveProperty('lacksResult');
  expect(await world.settle(ada.charge.run(endless, NEVER))).toBe(7);
});

test.each([
  ['no options', undefined, '`safeToRepeat`'],
  ['no safeToRepeat', { input: 1 }, '`safeToRepeat`'],
  ['a text as safeToRepeat', { safeToRepeat: 'false' }, '`safeToRepeat`'],
  ['an unknown option', { ...NEVER, inputs: 1 }, '`inputs`'],
  ['a promise as the input', { ...NEVER, input: Promise.resolve(1) }, 'promise'],
  ['an undefined input', { ...NEVER, input: undefined }, '`input`'],
])('a call with %s is refused before any work', async (_, options, words) => {
  const { world, ada, errorOf } = scene();
  expect(await errorOf(ada.charge.run(endless, options))).toMatchObject({
    code: 'BadOption',
    message: expect.stringContaining(words),
  });
  expect(await world.settle(ada.charge.status())).toBeUndefined();
});

test.each([{ key: undefined }, { retentionMs: 60_000 }, { onBusy() {} }])('the options %j are refused', (options) => {
  expect(() => scene(options)).toThrow(expect.objectContaining({ code: 'BadOption' }));
});

test('a metric counts the calls by their outcome, and has its series for unknown ones from the first call', async () => {
  const { meterProvider, value } = startSdk();
  onTestFinished(instrumentLocks({ meterProvider }));
  const count = (outcome: string) => value('tenure.once.calls', { 'tenure.once.outcome': outcome });
  const { world, ada, ben, errorOf } = scene();
  await errorOf(ada.charge.run(fail('refused'), { safeToRepeat: () => true }));
  expect([await count('failed'), await count('unknown')]).toEqual([1, 0]);
  await errorOf(ada.charge.run(fail('timed out'), { ...NEVER, input: 1 }));
  await errorOf(ben.charge.run(endless, NEVER));
  await errorOf(ben.charge.run(endless, { ...NEVER, input: 2 }));
  await errorOf(ben.charge.run(endless, { ...NEVER, signal: AbortSignal.abort() }));
  for (const _ of [1, 2]) await world.settle(ben.charge.run(() => 'paid', REPEATABLE));
  const counts = await Array.fromAsync(['unknown', 'mismatch', 'cancelled', 'ran', 'duplicate', 'failed'], count);
  expect(counts).toEqual([2, 1, 1, 1, 1, 1]);
  await errorOf(ada.once({ name: 'charges', key: 'large' }).run(() => 'x'.repeat(100_000), NEVER));
  expect(await count('unknown')).toBe(3);
});
