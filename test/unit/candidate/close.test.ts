/** A close releases the lease when the next heartbeat is due, and always ends. */
import { describe, expect, vi } from 'vitest';
import type { Work } from '../../../lib/candidate/term/work.js';
import { manualClock } from '../../support/manual-clock.js';
import { isHeartbeat } from '../../support/requests.js';
import { LONG_TIMINGS, latch, longer, type Scene, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

/** A leader whose first heartbeat has just landed, on a virtual clock. */
async function leaderOf(scene: Scene, work: Work) {
  const proxy = await scene.proxy();
  const { clock, pass } = manualClock();
  const a = scene.candidate({ via: proxy, effects: { clock }, ...LONG_TIMINGS });
  const stop = new AbortController();
  const running = a.election.run(work, { signal: stop.signal });
  await until('a leads', () => pass(5).then(() => a.election.state === 'leading'));
  await pass((await a.office()).acquiredAt! + LONG_TIMINGS.renewMs - clock.now().wall);
  await until('a heartbeat', () => a.seen('heartbeat').length === 1);
  /** When the release was sent, in ms after that heartbeat. */
  const releasedAfterMs = async () => {
    await running;
    expect(proxy.log.filter(isHeartbeat)).toHaveLength(1);
    expect(a.seen('released')).toEqual([{ term: 1, released: true }]);
    return (await a.office()).vacatedAt! - a.seen('heartbeat')[0]!.sentAt;
  };
  return { a, stop, pass, vacatedAfterMs: releasedAfterMs };
}

describe('a timed close', () => {
  // Guards against releasing half a period before any standby polls, stopping the work that early, or also sending a
  // heartbeat.
  test('stops the work when the next heartbeat is due, and releases at once', async ({ scene }) => {
    const stopped = vi.fn();
    const {
      a,
      stop,
      pass,
      vacatedAfterMs: releasedAfterMs,
    } = await leaderOf(scene, (led) => untilAborted(led).then(stopped));
    stop.abort();
    const stops: number[] = [];
    for (const ms of [0, LONG_TIMINGS.renewMs - 1, 1]) {
      await pass(ms);
      stops.push(stopped.mock.calls.length);
    }
    expect(stops).toEqual([0, 0, 1]);
    expect(await releasedAfterMs()).toBe(LONG_TIMINGS.renewMs); // when every phase-locked standby polls
    expect(a.seen('lost').map(({ reason }) => reason)).toEqual(['closed']);
  });

  test('leaves a gap of only a fraction of a period if there is a standby', async ({ scene }) => {
    const period = longer(2.5);
    const a = scene.candidate(period);
    const b = scene.candidate(period);
    const leadership = a.election.run(untilAborted);
    await until('a leads', () => a.seen('elected').length === 1);
    const next = b.lead();
    await until('b is phase-locked', () => a.seen('heartbeat').length >= 3);
    await a.election.close();
    await leadership;
    await next;
    const leaderlessMs = b.times('elected')[0]! - a.times('lost')[0]!;
    expect(leaderlessMs).toBeGreaterThan(0);
    expect(leaderlessMs).toBeLessThan(period.renewMs / 2);
  });

  test('resign() from within the work releases without waiting', async ({ scene }) => {
    const a = scene.candidate({ ...LONG_TIMINGS, leaseMs: 900_000, renewMs: 300_000 });
    const manual = await a.lead();
    const closing = a.election.close();
    const resigned = manual.resign();
    await until('the release, long before the next heartbeat is due', () => a.seen('released').length === 1);
    expect(await resigned).toEqual({ released: true });
    await closing;
  });

  test('work that ends early does not move the release forward', async ({ scene }) => {
    const end = latch();
    const { a, pass, vacatedAfterMs: releasedAfterMs } = await leaderOf(scene, () => end.release);
    void a.election.close();
    end.open();
    for (const ms of [0, LONG_TIMINGS.renewMs - 250, 249, 1]) await pass(ms);
    expect(await releasedAfterMs()).toBe(LONG_TIMINGS.renewMs);
  });

  test('ends with the lease if the table is unreachable', async ({ scene }) => {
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

  test('resolves when the lease expires if the work never ends, and reports that', async ({ scene }) => {
    const a = scene.candidate();
    const running = a.election.run(() => new Promise(() => {}));
    await until('a leads', () => a.election.state === 'leading');
    await a.election.close();
    await running;
    expect(a.errorCodes()).toEqual(['WorkOverran']);
    expect(a.seen('lost')).toHaveLength(1);
    expect((await scene.item())?.holder).toEqual({ S: 'a' }); // not released while the work continues
  });
});
