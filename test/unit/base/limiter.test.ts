/** The limiter: priorities, reserved permits, weights, and the release of permits after failures. */
import { expect, test } from 'vitest';
import { realClock } from '../../../lib/base/clock.js';
import { Limiter } from '../../../lib/base/limiter.js';
import type { Context } from '../../../lib/candidate/context.js';
import { Emitter } from '../../../lib/candidate/events.js';
import { sendRequest } from '../../../lib/candidate/request.js';

/** Requests that the test completes by hand. */
function requests(limiter: Limiter) {
  const sent: string[] = [];
  const end = new Map<string, () => void>();
  const send = (name: string, priority: 'leader' | 'other') =>
    limiter.enter(priority, () => {
      sent.push(name);
      end.set(name, () => limiter.leave(priority));
    });
  const settle = (name: string) => end.get(name)!();
  return { sent, send, settle };
}

test("standbys' requests queue in FIFO order", () => {
  const { sent, send, settle } = requests(new Limiter(3, 2));
  for (const name of ['a', 'b', 'c', 'd']) send(name, 'other');
  expect(sent).toEqual(['a', 'b']);
  settle('a');
  expect(sent).toEqual(['a', 'b', 'c']);
  settle('c');
  expect(sent).toEqual(['a', 'b', 'c', 'd']);
});

test('a leader has reserved permits, and goes before waiting standbys', () => {
  const { sent, send, settle } = requests(new Limiter(3, 2));
  for (const name of ['a', 'b', 'c']) send(name, 'other');
  send('beat 1', 'leader');
  send('beat 2', 'leader');
  expect(sent).toEqual(['a', 'b', 'beat 1']);
  settle('a');
  expect(sent).toEqual(['a', 'b', 'beat 1', 'beat 2']);
  settle('beat 1');
  settle('beat 2');
  expect(sent).toEqual(['a', 'b', 'beat 1', 'beat 2', 'c']);
});

test('without a limit nothing waits', () => {
  const { sent, send } = requests(new Limiter());
  for (let n = 0; n < 200; n += 1) send(`${n}`, n % 2 === 0 ? 'leader' : 'other');
  expect(sent).toHaveLength(200);
});

test("standbys' reads proceed beside heartbeats while a permit is free", () => {
  const { sent, send, settle } = requests(new Limiter(4, 1));
  for (const name of ['beat 1', 'beat 2', 'beat 3']) send(name, 'leader');
  send('look 1', 'other');
  send('look 2', 'other');
  expect(sent).toEqual(['beat 1', 'beat 2', 'beat 3', 'look 1']);
  settle('beat 1'); // the freed permit is reserved for leaders
  expect(sent).toHaveLength(4);
  settle('look 1');
  expect(sent.at(-1)).toBe('look 2');
});

test('a request that fails, throws or times out releases its permit', async () => {
  const timings = { requestTimeoutMs: 10 } as Context['timings'];
  const context = { limiter: new Limiter(1), clock: realClock, emitter: new Emitter(), timings } as Context;
  const lost = [
    () => Promise.reject(new Error('lost')),
    () => {
      throw new Error('thrown');
    },
    () => new Promise(() => {}),
  ];
  for (const send of lost)
    await expect(sendRequest(context, 'acquire', send)).rejects.toMatchObject({ code: 'RequestFailed' });
  expect(await sendRequest(context, 'acquire', async () => 'answered')).toBe('answered');
});

test('an operation that takes all permits runs alone, and is not overtaken', async () => {
  const limiter = new Limiter(2);
  const started: string[] = [];
  const releaseFirst = await limiter.acquire(1);
  const exclusive = limiter.acquire(2).finally(() => started.push('exclusive'));
  const later = limiter.run(async () => started.push('later'));
  expect(limiter.isWanted).toBe(true);
  releaseFirst();
  const releaseExclusive = await exclusive;
  expect(started).toEqual(['exclusive']);
  releaseExclusive();
  await later;
  expect(started).toEqual(['exclusive', 'later']);
  expect(limiter.isWanted).toBe(false);
});
