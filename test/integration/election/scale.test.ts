/** At rest (S12), and many at once: how many requests an election costs, and a thousand of them in one process. */
import { randomBytes } from 'node:crypto';
import { expect } from 'vitest';
import { Election } from '../../../lib/index.js';
import { manualClock } from '../../support/manual-clock.js';
import { isHeartbeat, isRead, isWrite } from '../../support/requests.js';
import { gate, test, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';

// Caught: a standby that polls, or that is locked on the wrong phase and reads again at each heartbeat; one that waits
// by refused writes; a leader that renews twice.
test('at rest there is one write per heartbeat, and at most 1.2 reads per heartbeat and standby', async ({ scene }) => {
  const toLeader = await scene.proxy();
  const toStandby = await scene.proxy();
  // Quick heartbeats leave each try 200 ms, which a busy machine may miss for many seconds. The lease outlasts that.
  const timings = { leaseMs: 120_000, renewMs: 400, stepDownMs: 300, requestTimeoutMs: 400 };
  const a = scene.candidate({ via: toLeader, ...timings });
  const b = scene.candidate({ via: toStandby, ...timings });
  const leadership = await a.lead();
  const stop = new AbortController();
  const standing = b.election.campaign({ signal: stop.signal }).catch(() => {});
  const beats = () => a.seen('heartbeat').length;
  await until('the standby has locked on', () => beats() >= 12);
  const before = { beats: beats(), writes: toLeader.log.filter(isWrite).length };
  // Any thirty in a row: on a noisy machine answers come late now and then, and each costs a read.
  await until('thirty heartbeats with so few reads', () => {
    const writes = toLeader.log.filter(isWrite).slice(before.writes).slice(-31);
    expect(writes.length).toBe(31);
    const isBetween = ({ at }: { at: number }) => at >= writes[0]!.at && at < writes[30]!.at;
    const perHeartbeat = toStandby.log.filter((request) => isRead(request) && isBetween(request)).length / 30;
    expect(perHeartbeat).toBeLessThanOrEqual(1.2);
    expect(perHeartbeat).toBeGreaterThanOrEqual(0.8); // and it does look
    return true;
  });
  const writes = toLeader.log.filter(isWrite).length - before.writes;
  const unanswered = a.requests.filter(({ outcome }) => outcome === 'unknown').length;
  expect(Math.abs(writes - (beats() - before.beats))).toBeLessThanOrEqual(1 + 2 * unanswered); // one may be under way at either end
  expect(toStandby.log.filter(isWrite)).toEqual([]);
  expect(toLeader.log.filter(isHeartbeat).length).toBeGreaterThanOrEqual(42);
  leadership.assertHeld();
  stop.abort();
  await standing;
});

// Caught: heartbeats one after another (a slow one starves the rest); a mutex held over a request; a leak for each.
test('a thousand elections in one process: all are elected, all beat, all are closed', async ({ scene }) => {
  const { tableName } = scene.table;
  // On the real clock, a busy engine may fall behind the heartbeats and never catch up. Here each round is due at one moment, and
  // takes as long as it needs. How many a second a process can do is measured by `npm run bench -- --only scale`.
  const { clock, pass, timers } = manualClock();
  const timings = { leaseMs: 900_000, renewMs: 200_000, stepDownMs: 1_000, requestTimeoutMs: 200_000 };
  const untilInTime = (what: string, probe: () => boolean) =>
    until(what, () => pass(50).then(probe), { limitMs: 180_000 });
  const client = scene.client(undefined, timings.requestTimeoutMs);
  const slow = gate();
  const holds: Promise<void>[] = [];
  client.middlewareStack.add((next) => async (request) => {
    await holds.pop();
    return next(request);
  });
  const prefix = randomBytes(4).toString('hex');
  const ends: string[] = [];
  const beaten = new Set<string>();
  const elections = Array.from({ length: 1_000 }, (_, n) => {
    const election = new Election({ name: `${prefix}-${n}`, tableName, client, ...timings }, { clock });
    election.on('heartbeat', () => beaten.add(election.name));
    election.on('lost', ({ reason }) => ends.push(reason));
    return election;
  });
  const terms: number[] = [];
  const running = elections.map((election) =>
    election.run(async (leadership) => {
      terms.push(leadership.term);
      await untilAborted(leadership);
    }),
  );
  await untilInTime('all lead', () => terms.length === 1_000);

  holds.push(slow.release);
  await pass(timings.renewMs);
  await untilInTime('a heartbeat of each but the slow one', () => beaten.size >= 999);
  expect(beaten.size).toBe(999);
  slow.open();
  await untilInTime('its heartbeat', () => beaten.size === 1_000);

  const closing = elections.map((election) => election.close());
  await pass(0);
  await pass(timings.renewMs);
  await untilInTime('all are closed', () => elections.every(({ state }) => state === 'closed'));
  await Promise.all([...closing, ...running]);
  expect(terms).toEqual(Array(1_000).fill(1));
  expect(ends).toEqual(Array(1_000).fill('closed'));
  expect(timers.size).toBe(0);
  expect((await scene.item('leader', `${prefix}-0`))?.reason).toEqual({ S: 'resigned' });
});
