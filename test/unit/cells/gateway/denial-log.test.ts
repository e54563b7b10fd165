import { afterEach, beforeEach, expect, test } from 'vitest';
import { realClock } from '../../../../lib/base/clock.js';
import { show } from '../../../../lib/base/errors.js';
import { DenialLog } from '../../../../lib/cells/gateway/denial-log.js';
import { sleep } from '../../../support/until.js';
import { startVirtualTime } from '../../../support/virtual-time.js';

let lines: string[];
let denials: DenialLog;
let stop: () => void;
beforeEach(() => {
  stop = startVirtualTime();
  lines = [];
  denials = new DenialLog(realClock, (line) => lines.push(line));
});
afterEach(() => {
  denials.close();
  stop();
});

const deny = (from: string, user: string, what = 'a login') =>
  denials.log({ from, who: `user ${show(user)}`, what, why: 'the password is wrong' });

test('logs a repeated denial once a minute, and then the number of the others', async () => {
  for (let port = 1; port <= 100; port++) deny(`10.0.0.1:${port}`, 'ann');
  deny('10.0.0.1:7', 'bob');
  await sleep(60_001);
  deny('10.0.0.1:8', 'ann');
  deny('10.0.0.1:9', 'ann');
  denials.close();
  expect(lines).toEqual([
    'Refused a login from 10.0.0.1:1 (user "ann"): the password is wrong.',
    'Refused a login from 10.0.0.1:7 (user "bob"): the password is wrong.',
    'Further denials in the last minute, which were not logged: 99.',
    'Refused a login from 10.0.0.1:8 (user "ann"): the password is wrong.',
    'Further denials in the last minute, which were not logged: 1.',
  ]);
});

test('one address gets 20 lines a minute, and all together 60', () => {
  for (let user = 0; user < 1_000; user++) deny('10.0.0.1:1', `u${user}`);
  expect(lines).toHaveLength(20);
  for (let host = 2; host < 200; host++) deny(`10.0.0.${host}:1`, 'ann');
  expect(lines).toHaveLength(60);
});

test("a client's text cannot forge a line, or the JSON that becomes metrics", () => {
  deny('10.0.0.1:1', '\n{"Cell":"main","Gateways":0}', `a write of \u001b[2J\r\n${'k'.repeat(10_000)}`);
  expect(lines[0]).toMatch(/^Refused [ -~]{1,500}$/);
  expect(lines[0]).not.toContain('"Cell"');
});
