/** Faults whose effect depends on the SDK's own HTTP handler: requests that hang, reset connections, error responses. */
import { describe, expect } from 'vitest';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { isCreate, isHeartbeat, isRaise } from '../../support/requests.js';
import { type Candidate, HOLD_MS, longer, test } from '../../support/scene.js';
import { until } from '../../support/until.js';

ignoreStalls();

/** Waits until this many more heartbeats have landed. */
async function heartbeats(candidate: Candidate, more: number): Promise<void> {
  const from = candidate.seen('heartbeat').length;
  await until(`${more} more heartbeats`, () => candidate.seen('heartbeat').length >= from + more);
}

describe.concurrent('no request timeout', () => {
  // This client has no timeout, so without our own a heartbeat would hang forever.
  test('a hung heartbeat is aborted in time for the next one, and the term continues', async ({ scene }) => {
    const proxy = await scene.proxy();
    const patient = scene.table.clientAt(proxy.endpoint, { maxAttempts: 1 }); // the SDK's defaults: no timeout at all
    scene.afterwards(() => patient.destroy());
    const a = scene.candidate({ client: patient, ...longer(2) });
    const leadership = await a.lead();
    await proxy.next(isHeartbeat, { kind: 'hang' }).happened;
    await heartbeats(a, 2);
    leadership.assertHeld();
    expect(a.seen('lost')).toEqual([]);
    // On a busy machine, other requests time out too.
    const hung = a.requests.find(({ operation, outcome }) => operation === 'renew' && outcome === 'unknown');
    expect(hung?.latencyMs).toBeLessThan(HOLD_MS);
  });

  test('hung reads, acquisitions and fence writes are aborted too', async ({ scene }) => {
    const proxy = await scene.proxy();
    const patient = scene.table.clientAt(proxy.endpoint, { maxAttempts: 1 });
    scene.afterwards(() => patient.destroy());
    const a = scene.candidate({ client: patient });
    const hung = [
      proxy.next(({ op }) => op === 'GetItem', { kind: 'hang' }),
      proxy.next(isCreate, { kind: 'hang' }),
      proxy.next(isRaise, { kind: 'hang' }),
    ];
    expect((await a.lead()).term).toBe(1);
    await Promise.all(hung.map(({ happened }) => happened));
  });
});

// An error must neither count as a lost term nor end the loop.
test.concurrent('throttles, errors applied and not applied, resets: the leader keeps its term', async ({ scene }) => {
  const proxy = await scene.proxy();
  const a = scene.candidate({ via: proxy });
  const leadership = await a.lead();
  for (const fault of [
    { kind: 'throttle' },
    { kind: 'error500', applied: true },
    { kind: 'error500', applied: false },
    { kind: 'reset' },
    { kind: 'drop-request' },
  ] as const) {
    const from = a.seen('heartbeat').length;
    await proxy.next(isHeartbeat, fault).happened;
    await until(`a heartbeat after ${fault.kind}`, () => a.seen('heartbeat').length >= from + 1);
  }
  leadership.assertHeld();
  expect(a.seen('lost')).toEqual([]);
  expect(leadership.term).toBe(1);
});
