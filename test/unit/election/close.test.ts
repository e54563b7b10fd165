/** A close releases the lease when the next heartbeat is due, and always ends. */
import { describe, expect, vi } from 'vitest';
import type { Work } from '../../../lib/election/term/work.js';
import { manualClock } from '../../support/manual-clock.js';
import { isHeartbeat } from '../../support/requests.js';
import { gate, longer, OUTSIDE, type Scene, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

/** A leader whose first heartbeat has just landed, on a clock that the test moves. */
async function leaderOf(scene: Scene, work: Work) {
  const proxy = await scene.proxy();
  const { clock, pass } = manualClock();
  const a = scene.candidate({ via: proxy, effects: { clock }, ...OUTSIDE });
  const stop = new AbortController();
  const running = a.election.run(work, { signal: stop.signal });
  await until('a leads', () => pass(5).then(() => a.election.state === 'leading'));
  await pass((await a.office()).acquiredAt! + OUTSIDE.renewMs - clock.now().wall);
  await until('a heartbeat', () => a.seen('heartbeat').length === 1);
  /** When the vacancy was sent, in ms after that heartbeat. */
  const vacatedAfterMs = async () => {
    await running;
    expect(proxy.log.filter(isHeartbeat)).toHaveLength(1);
    expect(a.seen('released')).toEqual([{ term: 1, released: true }]);
    return (await a.office()).vacatedAt! - a.seen('heartbeat')[0]!.sentAt;
  };
  return { a, stop, pass, vacatedAfterMs };
}

describe('a timed close', () => {
  // Caught: a vacancy written at once, half a period before anybody looks; work that is stopped that much too early; a
  // heartbeat sent beside it.
  test("the work goes on, is stopped 250 ms before the heartbeat's place, and the vacancy lands in that place", async ({
    scene,
  }) => {
    const stopped = vi.fn();
    const { a, stop, pass, vacatedAfterMs } = await leaderOf(scene, (led) => untilAborted(led).then(stopped));
    stop.abort();
    const stops: number[] = [];
    for (const ms of [0, OUTSIDE.renewMs - 251, 1, 249, 1]) {
      await pass(ms);
      stops.push(stopped.mock.calls.length);
    }
    expect(stops).toEqual([0, 0, 1, 1, 1]);
    expect(await vacatedAfterMs()).toBe(OUTSIDE.renewMs); // where every phase-locked standby looks
    expect(a.seen('lost').map(({ reason }) => reason)).toEqual(['closed']);
  });

  // Caught: a standby that looks half a period later; a leader that is gone before.
  test('with a standby, nobody leads for a small part of a period only', async ({ scene }) => {
    const period = longer(2.5);
    const a = scene.candidate(period);
    const b = scene.candidate(period);
    const leadership = a.election.run(untilAborted);
    await until('a leads', () => a.seen('elected').length === 1);
    const next = b.lead();
    await until('b is in step', () => a.seen('heartbeat').length >= 3);
    await a.election.close();
    await leadership;
    await next;
    const leaderlessMs = b.times('elected')[0]! - a.times('lost')[0]!;
    expect(leaderlessMs).toBeGreaterThan(0);
    expect(leaderlessMs).toBeLessThan(period.renewMs / 2);
  });

  test('asked for with less than 250 ms to go, the work has to stop at once', async ({ scene }) => {
    const stopped = vi.fn();
    const { a, pass, vacatedAfterMs } = await leaderOf(scene, (led) => untilAborted(led).then(stopped));
    await pass(OUTSIDE.renewMs - 200);
    void a.election.close();
    await until('the work sees its signal', () => pass(0).then(() => stopped.mock.calls.length === 1));
    await pass(200);
    expect(await vacatedAfterMs()).toBe(OUTSIDE.renewMs);
  });

  test('resign() from within cuts it short', async ({ scene }) => {
    const a = scene.candidate({ ...OUTSIDE, leaseMs: 900_000, renewMs: 300_000 });
    const byHand = await a.lead();
    const closing = a.election.close();
    const resigned = byHand.resign();
    await until("the vacancy, long before the heartbeat's place", () => a.seen('released').length === 1);
    expect(await resigned).toEqual({ released: true });
    await closing;
  });

  test('work that ends early does not: the vacancy keeps its place', async ({ scene }) => {
    const end = gate();
    const { a, pass, vacatedAfterMs } = await leaderOf(scene, () => end.release);
    void a.election.close();
    end.open();
    for (const ms of [0, OUTSIDE.renewMs - 250, 249, 1]) await pass(ms);
    expect(await vacatedAfterMs()).toBe(OUTSIDE.renewMs);
  });

  // Caught: a close that waits for the table for ever.
  test('without a table it ends with the lease', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const running = a.election.run(untilAborted);
    await until('a leads', () => a.election.state === 'leading');
    proxy.partition(true);
    await a.election.close();
    await running;
    expect(a.seen('released')).toEqual([{ term: 1, released: false }]);
    expect(a.seen('lost')).toHaveLength(1);
    expect(a.election.state).toBe('closed');
  });

  // Caught: work that never ends and holds the close for ever.
  test('with work that does not end, it resolves when the lease has run out, and that is reported', async ({
    scene,
  }) => {
    const a = scene.candidate();
    const running = a.election.run(() => new Promise(() => {}));
    await until('a leads', () => a.election.state === 'leading');
    await a.election.close();
    await running;
    expect(a.troubles()).toEqual(['WorkOverran']);
    expect(a.seen('lost')).toHaveLength(1);
    expect((await scene.item())?.holder).toEqual({ S: 'a' }); // not released while its work goes on
  });
});
