/** The number of requests in the steady state (bounded traffic), and a thousand elections in one process. */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { expect } from 'vitest';
import { Election } from '../../../lib/index.js';
import { partitionKey } from '../../../lib/lease/key.js';
import { manualClock } from '../../support/manual-clock.js';
import { MemoryTable } from '../../support/memory-table/memory-table.js';
import { isHeartbeat, isRead, isWrite } from '../../support/requests.js';
import { latch, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

// Guards against a standby that re-reads on every heartbeat or waits by writing, and a leader that renews twice.
test('the steady state has one write per heartbeat, and at most 1.2 reads per heartbeat and standby', async ({
  scene,
}) => {
  const toLeader = await scene.proxy();
  const toStandby = await scene.proxy();
  const timings = { leaseMs: 120_000, renewMs: 400, stepDownMs: 300, requestTimeoutMs: 400 };
  const a = scene.candidate({ via: toLeader, ...timings });
  const b = scene.candidate({ via: toStandby, ...timings });
  const leadership = await a.lead();
  const stop = new AbortController();
  const campaigning = b.election.campaign({ signal: stop.signal }).catch(() => {});
  const beats = () => a.seen('heartbeat').length;
  await until('the standby has locked on', () => beats() >= 12);
  const counts = () => ({ writes: toLeader.log.filter(isWrite).length, reads: toStandby.log.filter(isRead).length });
  const before = counts();
  await until('thirty more heartbeats', () => beats() >= 42);
  expect(beats()).toBe(42);
  expect(counts().writes - before.writes).toBe(30);
  const readsPerHeartbeat = (counts().reads - before.reads) / 30;
  expect(readsPerHeartbeat).toBeLessThanOrEqual(1.2);
  expect(readsPerHeartbeat).toBeGreaterThanOrEqual(0.8);
  expect(toStandby.log.filter(isWrite)).toEqual([]);
  expect(toLeader.log.filter(isHeartbeat).length).toBeGreaterThanOrEqual(42);
  leadership.assertHeld();
  stop.abort();
  await campaigning;
});

// Guards against serialized heartbeats, a mutex held during a request, and a leak per election.
test('a thousand elections in one process are all elected, renewed and closed', async () => {
  const { clock, pass, timers } = manualClock();
  const timings = { leaseMs: 900_000, renewMs: 200_000, stepDownMs: 1_000, requestTimeoutMs: 200_000 };
  const untilInTime = (what: string, probe: () => boolean) => until(what, () => pass(50).then(probe), { everyMs: 0 });
  const table = new MemoryTable();
  const slow = latch();
  const holds: Promise<void>[] = [];
  const send = async (command: Parameters<MemoryTable['serve']>[0]) => {
    await holds.pop();
    return table.serve(command);
  };
  const client = { send } as unknown as DynamoDBClient;
  const ends: string[] = [];
  const beaten = new Set<string>();
  const elections = Array.from({ length: 1_000 }, (_, n) => {
    const election = new Election({ name: `e-${n}`, tableName: 'tenure', client, ...timings }, { clock });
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
  expect(table.items.get(`${partitionKey('e-0')} leader`)?.reason).toEqual({ S: 'resigned' });
});
