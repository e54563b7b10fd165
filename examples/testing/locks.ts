/** A unit test of a lock whose holder crashes. */
// #region testing-locks
import { type TestCandidate, TestWorld } from 'tenure/testing';
import { expect, test } from 'vitest';
import { shipOrder } from './orders.js';

const ship = (worker: TestCandidate, order: string) =>
  shipOrder(
    (key) => worker.mutex({ name: 'orders', key }),
    order,
    () => worker.wait(60_000),
  );

test('a crashed worker blocks only its own order, for one lease', async () => {
  const world = new TestWorld();
  const [ada, ben] = [world.candidate('ada'), world.candidate('ben')];
  void ship(ada, '17');
  await world.pass(1_000);
  ada.kill();
  expect(await world.settle(ship(ben, '17'))).toBe('busy');
  expect(await world.settle(ship(ben, '18'))).toBe('shipped');
  expect(await world.settle(ship(ben, '17'))).toBe('shipped');
});
// #endregion
