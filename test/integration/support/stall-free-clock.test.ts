/** The clock on which tests with short leases run. */
import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleepInRealTime } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { startStallFreeClock } from '../../support/stall-free-clock.js';
import { sleep } from '../../support/until.js';

const STALL_MS = 600;

function start(...engines: string[]) {
  const clock = startStallFreeClock(engines);
  onTestFinished(() => clock.stop());
  const from = { mono: performance.now(), wall: Date.now() };
  return { clock, elapsed: () => [performance.now() - from.mono, Date.now() - from.wall] };
}

/** A server that responds when `wait` has resolved. */
async function serve(wait: () => Promise<unknown>): Promise<string> {
  const server = createServer((_, response) => void wait().then(() => response.end())).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const ask = (url: string) =>
  once(
    get(url, { agent: false }, (response) => response.resume()),
    'close',
  );

test('a frozen process loses no time, and its timers fire when they are due on this clock', async () => {
  const { elapsed } = start();
  const fired: string[] = [];
  const cleared = setTimeout(() => fired.push('cleared'), STALL_MS - 100);
  const due = sleep(STALL_MS);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STALL_MS);
  for (const ms of elapsed()) expect(ms).toBeLessThanOrEqual(51);
  await sleep(100);
  clearTimeout(cleared);
  await due;
  for (const ms of elapsed()) expect(ms).toBeGreaterThan(STALL_MS - 3);
  expect(fired).toEqual([]);
});

test('a deliberate block counts', () => {
  const { clock, elapsed } = start();
  clock.block(STALL_MS);
  for (const ms of elapsed()) expect(ms).toBeGreaterThan(STALL_MS - 3);
});

test('it stands still for a slow engine, but not for any other server', async () => {
  const [engine, other] = [await serve(() => sleepInRealTime(2 * STALL_MS)), await serve(() => sleep(STALL_MS))];
  const { elapsed } = start(engine);
  await ask(engine);
  for (const ms of elapsed()) expect(ms).toBeLessThan(STALL_MS);
  await ask(other); // would never respond if the clock stood still
});
