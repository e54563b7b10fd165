/** `examples/once/sqs.ts`, as a function with a timeout of 3 s whose charges take 700 ms. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { batchHandler } from '../../../examples/once/sqs.js';
import { TestWorld } from '../../../lib/testing/index.js';

const TIMEOUT_MS = 3_000;

function scene() {
  const world = new TestWorld();
  const lambda = world.candidate('lambda');
  const onceOf = (key: string, host = lambda) => host.once({ name: 'charges', key, onError() {} });
  const logged = vi.spyOn(console, 'error').mockImplementation(() => {});
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockImplementation(lambda.timeout);
  onTestFinished(() => {
    logged.mockRestore();
    timeout.mockRestore();
  });

  async function crash(key: string) {
    const host = world.candidate(`runner of ${key}`);
    void onceOf(key, host).run(() => new Promise(() => {}), { safeToRepeat: false });
    await world.pass(100);
    host.kill();
  }

  /** Its calls then fail at once, while there is still time for later messages. */
  async function fail(key: string) {
    const failed = onceOf(key).run(() => Promise.reject(new Error('No response.')), { safeToRepeat: false });
    await expect(world.settle(failed)).rejects.toThrow('No response.');
  }

  /** A key's first letter is its group. */
  async function deliver(keys: string[], { isFifo = false, workMs = 800 } = {}) {
    const endsAt = world.nowMs + TIMEOUT_MS;
    const charged: string[] = [];
    const handler = batchHandler(({ body }, signal, context) => {
      const charge = () => lambda.wait(700, charged.push(body));
      return onceOf(body).run(charge, { safeToRepeat: false, signal, context });
    }, workMs);
    const Records = keys.map((key, at) => ({
      messageId: key,
      body: key,
      attributes: { MessageGroupId: key[0], ...(isFifo && { SequenceNumber: `${at}` }) },
    }));
    const response = await world.settle(handler({ Records }, { getRemainingTimeInMillis: () => endsAt - world.nowMs }));
    expect(world.nowMs).toBeLessThan(endsAt);
    const returned = response.batchItemFailures.map(({ itemIdentifier }) => itemIdentifier);
    return { charged: charged.sort(), returned };
  }

  return { crash, fail, deliver, logged };
}

test('a crashed key holds up no other message of a standard queue, even in its group', async () => {
  const { crash, deliver, logged } = scene();
  await crash('a1');
  expect(await deliver(['a1', 'a2', 'a3', 'a2'])).toEqual({ charged: ['a2', 'a3'], returned: ['a1'] });
  expect(logged.mock.calls).toEqual([[expect.stringContaining('a1 goes back'), expect.any(Error)]]);
});

test('a FIFO group stops at its first failure, and the other groups go on', async () => {
  const { fail, deliver } = scene();
  await fail('a2');
  const { charged, returned } = await deliver(['a1', 'b1', 'a2', 'b2', 'a3'], { isFifo: true });
  expect([charged, returned]).toEqual([
    ['a1', 'b1', 'b2'],
    ['a2', 'a3'],
  ]);
});

test('no work starts too late, and the next delivery runs it', async () => {
  const { deliver } = scene();
  const first = await deliver(['a1', 'a2', 'a3', 'a4', 'a5'], { isFifo: true });
  expect(first).toEqual({ charged: ['a1', 'a2', 'a3'], returned: ['a4', 'a5'] });
  expect(await deliver(first.returned, { isFifo: true })).toEqual({ charged: ['a4', 'a5'], returned: [] });
});

test('a timeout that leaves no time for the work fails the whole batch', async () => {
  await expect(scene().deliver(['a1'], { workMs: 2_500 })).rejects.toThrow('timeout above 3000 ms');
});
