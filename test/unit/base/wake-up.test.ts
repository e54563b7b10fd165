import { expect, test, vi } from 'vitest';
import { Broadcast, WakeUp } from '../../../lib/base/wake-up.js';

test('a wake-up that comes early is kept until it is cleared', () => {
  const wake = new WakeUp();
  wake.set();
  expect([wake.isSet, wake.clear(), wake.isSet, wake.clear()]).toEqual([true, true, false, false]);
});

test('clearing does not drop a listener that still waits', () => {
  const [wake, listener] = [new WakeUp(), vi.fn()];
  wake.onceSet(listener);
  wake.clear();
  wake.set();
  expect(listener).toHaveBeenCalledOnce();
});

test('a broadcast wakes those who wait now, and a listener that waits again gets the next one', () => {
  const [changed, listener] = [new Broadcast(), vi.fn()];
  changed.notify();
  changed.next.onceSet(() => changed.next.onceSet(listener));
  changed.notify();
  expect(listener).not.toHaveBeenCalled();
  changed.notify();
  expect(listener).toHaveBeenCalledOnce();
});

test('a broadcast that has ended keeps nobody waiting', () => {
  const changed = new Broadcast();
  changed.end();
  changed.notify();
  expect(changed.next.isSet).toBe(true);
});
