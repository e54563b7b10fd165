/** A reconnect uses fresh addresses if they come quickly, and otherwise the last good ones. */
import type { LookupOptions } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Lookups } from '../../../lib/dynamo/lookup.js';
import { sleep } from '../../support/until.js';
import { startVirtualTime } from '../../support/virtual-time.js';

let stop: () => void;
beforeEach(() => {
  stop = startVirtualTime();
});
afterEach(() => stop());

function setUp() {
  const dns = { address: '192.0.2.1' as string | Error, delayMs: 1, asked: 0 };
  const resolver: LookupFunction = (_name, { all, family }, done) => {
    dns.asked += 1;
    const address = family === 6 ? '2001:db8::1' : dns.address;
    setTimeout(() => {
      if (address instanceof Error) done(address, undefined as never);
      else if (all) done(null, [{ address, family: 4 }]);
      else done(null, address, family === 6 ? 6 : 4);
    }, dns.delayMs);
  };
  const lookups = new Lookups();
  const find = (options: LookupOptions = {}, lookup = lookups.remembering(resolver)) =>
    new Promise((resolve) => lookup('table.test', options, (error, address) => resolve(error ?? address)));
  return { dns, lookups, find, resolver };
}

test('a changed address is used at once', async () => {
  const { dns, find } = setUp();
  await find();
  dns.address = '192.0.2.2';
  expect(await find()).toBe('192.0.2.2');
});

test('a slow lookup is not waited for or repeated, and its answer serves the next connection', async () => {
  const { dns, find } = setUp();
  await find();
  Object.assign(dns, { address: '192.0.2.2', delayMs: 5_000 });
  const from = performance.now();
  expect([await find(), await find(), await find(), dns.asked]).toEqual(['192.0.2.1', '192.0.2.1', '192.0.2.1', 2]);
  expect(performance.now() - from).toBeLessThan(100);
  await sleep(5_000);
  expect(await find()).toBe('192.0.2.2');
});

test('a lookup that never answers is sent again', async () => {
  const { dns, find } = setUp();
  await find();
  dns.delayMs = 3_600_000;
  await find();
  Object.assign(dns, { address: '192.0.2.2', delayMs: 1 });
  await sleep(30_000);
  expect(await find()).toBe('192.0.2.2');
});

test('a failure is reported only until there is a good answer', async () => {
  const { dns, find } = setUp();
  const failure = new Error('EAI_AGAIN');
  const found: unknown[] = [];
  for (dns.address of [failure, '192.0.2.1', failure]) found.push(await find());
  expect(found).toEqual([failure, '192.0.2.1', '192.0.2.1']);
});

test('`all` and `family` each have their own answer, which a new pool knows too', async () => {
  const { dns, find, resolver } = setUp();
  const options = [{}, { all: true }, { family: 6 }];
  const fresh = await Promise.all(options.map((one) => find(one)));
  expect(fresh).toEqual(['192.0.2.1', [{ address: '192.0.2.1', family: 4 }], '2001:db8::1']);
  Object.assign(dns, { address: '192.0.2.2', delayMs: 3_600_000 });
  expect(await Promise.all(options.map((one) => find(one, new Lookups().remembering(resolver))))).toEqual(fresh);
});

test('addresses are refreshed while a connection lasts', async () => {
  const { dns, find, lookups } = setUp();
  await find();
  dns.address = '192.0.2.2';
  for (let seconds = 0; seconds < 40; seconds += 1) {
    await sleep(1_000);
    lookups.refreshOld();
  }
  expect(dns.asked).toBe(2);
  dns.delayMs = 3_600_000;
  expect(await find()).toBe('192.0.2.2');
});
