/** A turn that is held while sleeping: in a process of its own, because so many elections leave others little time. */
import { describe, expect, inject } from 'vitest';
import { Election } from '../../../../lib/index.js';
import { startProxy } from '../../../support/fault-proxy.js';
import { isResign } from '../../../support/requests.js';
import { test } from '../../../support/scene.js';
import { freshTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';

describe('pitfall 38, a shared turn held while sleeping', () => {
  // Caught: leaders that cannot give their offices back on one table keep all turns, and a leader on another table ends.
  test('pitfall 38, shared turns: 130 leaders that close on a table that does not answer cost no leader on another one', async ({
    scene,
  }) => {
    const { dynoxide, main } = inject('engines');
    const [dead, alive] = await Promise.all([1, 2].map(() => freshTable(dynoxide.endpoint ?? main.endpoint)));
    const proxy = await startProxy({ target: dead!.endpoint });
    scene.afterwards(() => proxy.stop());
    const client = dead!.clientAt(proxy.endpoint);
    scene.afterwards(() => client.destroy());
    // Long enough that 130 elections leave this process time for one more.
    const timings = { leaseMs: 12_000, renewMs: 3_600, stepDownMs: 600, requestTimeoutMs: 2_400 };
    const leads = async (name: string, tableName: string) => {
      const election = new Election({ name, tableName, client, ...timings });
      scene.afterwards(() => election.close());
      return { election, leadership: await election.campaign() };
    };
    const many = await Promise.all(Array.from({ length: 130 }, (_, n) => leads(`many-${n}`, dead!.tableName)));
    const other = await leads('other', alive!.tableName);
    let [beats, lost] = [0, 0];
    other.election.on('heartbeat', () => {
      beats += 1;
    });
    other.election.on('lost', () => {
      lost += 1;
    });
    const answersAgain = proxy.on((request) => (isResign(request) ? { kind: 'hang' } : undefined));
    await Promise.all(many.map(({ leadership }) => leadership.resign())); // until their leases have run out
    const from = beats;
    await until('the other leader goes on', () => beats > from || lost > 0);
    expect([lost, other.leadership.remainingMs() > 0]).toEqual([0, true]);
    answersAgain();
    await other.leadership.resign();
  });
});
