/** A `Once` on a table that throttles its writes, or that one process asks for many keys at once. */
import { ProvisionedThroughputExceededException } from '@aws-sdk/client-dynamodb';
import { expect, onTestFinished, test, vi } from 'vitest';
import { sleep } from '../../../lib/base/clock.js';
import { Limiter } from '../../../lib/base/limiter.js';
import { recipeContext } from '../../../lib/recipes/context.js';
import { Mutex, Once } from '../../../lib/recipes/index.js';
import { OnceItem } from '../../../lib/recipes/once/item.js';
import { OPTIONS, RecipeSimulation } from '../../support/simulation/recipes/simulation.js';
import { until } from '../../support/until.js';

const NEVER = { safeToRepeat: false };
const throttled = () => Promise.reject(new ProvisionedThroughputExceededException({ message: 'Rate', $metadata: {} }));

/** @param admits whether a write of this key gets through now */
function scene(admitsIn: (sim: RecipeSimulation) => (key: string) => boolean) {
  const sim = new RecipeSimulation(1);
  const admits = admitsIn(sim);
  function host() {
    const { effects } = sim.start();
    const send = (command, { input } = command) =>
      input.UpdateExpression === undefined || admits(input.Key.pk.S) ? effects.client.send(command) : throttled();
    const client = { send: (command) => sleep(effects.clock, 5).then(() => send(command)) };
    const once = (key: string) => new Once({ ...OPTIONS, key, onError() {} }, { ...effects, client } as never);
    return { once, clock: effects.clock };
  }
  return { sim, host };
}

function perSecond(writes: number) {
  return ({ world }: RecipeSimulation) => {
    let [units, filledAt] = [writes, 0];
    return () => {
      [units, filledAt] = [Math.min(writes, units + ((world.now - filledAt) * writes) / 1_000), world.now];
      if (units >= 1) units -= 1;
      else return false;
      return true;
    };
  };
}

test.each([
  { hosts: 1, keys: 150, workMs: 200 },
  { hosts: 1, keys: 200, workMs: 20_000 },
  { hosts: 300, keys: 300, workMs: 200 },
])('$keys keys at once on $hosts hosts, with work of $workMs ms and 25 writes a second, all end', async (load) => {
  const { sim, host } = scene(perSecond(25));
  const hosts = Array.from({ length: load.hosts }, host);
  const calls = Array.from({ length: load.keys }, (_, n) => {
    const { once, clock } = hosts[n % load.hosts]!;
    return once(`mail-${n}`).run(({ signal }) => sleep(clock, load.workMs, signal), NEVER);
  });
  const ends = await sim.answer(Promise.allSettled(calls));
  expect(ends.filter(({ status }) => status === 'rejected').length, 'load leaves no outcome unknown').toBe(0);
});

test('a result that the table throttles does not delay another key', async () => {
  let isHot = false;
  const { sim, host } = scene(() => (key) => !(isHot && key.endsWith('hot')));
  const { once } = host();
  void once('hot')
    .run(() => (isHot = true), NEVER)
    .catch(() => {});
  await sim.pass(1_000);
  await sim.answer(once('other').run(() => 'paid', NEVER));
  expect(sim.world.now).toBeLessThan(1_200);
});

test('one throttled start among ten is not held back behind the others', async () => {
  let writes = 0;
  const { sim, host } = scene(() => () => ++writes !== 10);
  const { once, clock } = host();
  await sim.answer(
    Promise.all(Array.from({ length: 10 }, (_, n) => once(`${n}`).run(() => sleep(clock, 2_000), NEVER))),
  );
  expect(sim.world.now, 'a few starts are not paused').toBeLessThan(2_600);
});

test.each([
  ['with a context', { context: { getRemainingTimeInMillis: () => 6_000 } }],
  ['without one', {}],
])('in a function %s, throttling does not hold a large batch back behind its first keys', async (_, options) => {
  vi.stubEnv('AWS_LAMBDA_FUNCTION_NAME', 'charger');
  onTestFinished(() => void vi.unstubAllEnvs());
  let writes = 0;
  const { sim, host } = scene(
    ({ world }) =>
      () =>
        ++writes <= 5 || world.now > 300,
  );
  const { once, clock } = host();
  const work = () => sleep(clock, 3_500);
  await sim.answer(Promise.all(Array.from({ length: 50 }, (_, n) => once(`${n}`).run(work, { ...NEVER, ...options }))));
  expect(sim.world.now, 'no start waits for the first keys').toBeLessThan(5_000);
});

test("a call whose writes are throttled still gets a rival's result", async () => {
  const { sim, host } = scene(() => () => false);
  const waiting = host().once('a').run(expect.unreachable, NEVER);
  await sim.pass(1_000);
  await sim.answer(new Once({ ...OPTIONS, key: 'a' }, sim.start().effects).run(() => 'paid', NEVER));
  expect([await sim.answer(waiting), sim.world.now < 15_000]).toEqual(['paid', true]);
});

test('an operator who waits out a lease outlasts a few seconds of throttling', async () => {
  const { sim, host } = scene(
    ({ world }) =>
      () =>
        world.now > 15_000,
  );
  const runner = sim.start();
  void new Once({ ...OPTIONS, key: 'a' }, runner.effects).run(() => new Promise(() => {}), NEVER);
  await sim.pass(1_000);
  runner.machine.alive = false;
  await sim.pass(11_000);
  const once = host().once('a');
  const { token } = (await sim.answer(once.status()))!;
  expect(await sim.answer(once.resolve({ token }, 'paid'))).toBe(true);
});

test('a wait that is cancelled while writes are throttled ends within a second, and leaves the key free', async () => {
  const { sim, host } = scene(
    ({ world }) =>
      () =>
        world.now > 20_000,
  );
  const { once, clock } = host();
  const stop = new AbortController();
  clock.after(2_000, () => stop.abort());
  await sim.answer(once('a').run(expect.unreachable, { ...NEVER, signal: stop.signal })).catch(() => {});
  expect(sim.world.now, 'a cancelled wait ends soon').toBeLessThan(3_200);
  expect(await sim.answer(once('a').run(() => 'paid', NEVER))).toBe('paid');
});

test('requests wait for their limit, where results go first', async () => {
  const sim = new RecipeSimulation(1);
  const { effects } = sim.start();
  const context = recipeContext('A Once', { ...OPTIONS, key: 'a' }, ['key', 'leaseMs'], effects);
  const item = new OnceItem({ ...context, limiter: new Limiter(1) }, undefined);
  const ownership = item.ownershipAfter(undefined);
  const ended: string[] = [];
  const reads = ['first', 'second'].map((name) => item.read('other', 0).then(() => ended.push(name)));
  const result = item.end(ownership, item.done({})).then(() => ended.push('result'));
  await sim.answer(Promise.all([...reads, result]));
  expect(ended, 'a result goes first').toEqual(['first', 'result', 'second']);
});

test('a batch of keys has a bounded number of requests in flight, and does not hold up a lock', async () => {
  const [answered, stop] = [Promise.withResolvers(), new AbortController()];
  const asked = new Set<string>();
  const send = ({ input }) => {
    asked.add(input.Key.pk.S);
    return answered.promise;
  };
  const options = { ...OPTIONS, client: { send } as never, onError() {} };
  const signal = () => AbortSignal.any([stop.signal]);
  const calls = Array.from({ length: 1_000 }, (_, n) =>
    new Once({ ...options, key: `mail-${n}`, leaseMs: n % 2 === 0 ? 10_000 : 5_000 }).run(expect.unreachable, {
      ...NEVER,
      signal: signal(),
    }),
  );
  calls.push(new Mutex({ ...options, key: 'beside' }).run(expect.unreachable, { signal: signal() }));
  onTestFinished(async () => {
    stop.abort();
    answered.resolve({});
    await Promise.allSettled(calls);
  });
  await until('the requests are sent', () => asked.size > 0);
  expect([asked.size, [...asked].some((key) => key.endsWith('beside'))]).toEqual([192 + 1, true]);
});
