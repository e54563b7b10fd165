/**
 * Challenges: which ones make a leader hand over, how they are corrected, and how a leaving candidate withdraws them.
 */
import { describe, expect } from 'vitest';
import { OPERATOR_RANK, RELAY_RANK, shouldYield } from '../../../lib/candidate/challenge-rules.js';
import { isChallenge } from '../../support/requests.js';
import { latch, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const challenger = (rank: number, id = 'c') => ({ id, attempt: 'x', rank, why: '', stands: true });

test.each([
  ['an operator', OPERATOR_RANK, 'c', 'operator', true],
  ['an operator above all others', OPERATOR_RANK + 1, 'c', 'priority', true],
  ['a newer process of the same candidate', RELAY_RANK, 'me', 'operator', true],
  ['a relay of another candidate', RELAY_RANK, 'c', 'priority', false],
  ['a higher priority, if the leader yields to priority', 6, 'c', 'priority', true],
  ['a higher priority, if it does not', 6, 'c', 'operator', false],
  ['the same priority', 5, 'c', 'priority', false],
  ['a lower priority', 4, 'c', 'priority', false],
  ['the highest possible priority', 1_000_000, 'c', 'priority', true],
] as const)('%s', (_, rank, id, yieldTo, yields) => {
  expect(shouldYield(challenger(rank, id), { id: 'me', priority: 5, yieldTo })).toBe(yields);
});

const SLOW = { leaseMs: 6_000, renewMs: 1_800, stepDownMs: 300, requestTimeoutMs: 900 };

describe('a challenge by a process that is not campaigning', () => {
  // Regression: the leader released a period later, to the successor that the first challenge had named.
  test('can be corrected until the lease is released', async ({ scene }) => {
    const a = scene.candidate(SLOW);
    const operator = scene.candidate(SLOW);
    const leading = a.election.run(untilAborted);
    await until('a leads', () => a.election.state === 'leading');
    await operator.election.challenge({ to: 'wrong' });
    await until('a has seen it', () => a.seen('challenged').length === 1, { everyMs: 2 });
    expect(await operator.election.challenge({ to: 'right' })).toMatchObject({ challenged: true });
    const office = await until('the release', async () => {
      const found = await operator.election.leader();
      return found.holder === undefined && found;
    });
    expect(office).toMatchObject({ term: 1, successor: 'right', reason: 'resigned' });
    expect(a.errorCodes()).toEqual([]);
    await a.election.close();
    await leading;
  });

  // Regression: hundreds of refused writes in a tight loop, until the lease expired.
  test('backs off if the release keeps being refused', async ({ scene }) => {
    const client = scene.client();
    const send = client.send.bind(client) as (command: object, options: object) => Promise<unknown>;
    const stub = async (command: { input: Record<string, unknown> }, options: object) => {
      const isRelease = /#vacatedAt/.test(String(command.input.UpdateExpression));
      const refused = { ConditionExpression: `#holder = #beat AND ${command.input.ConditionExpression}` };
      if (isRelease) Object.assign(command.input, refused); // another attribute fails the condition
      return send(command, options);
    };
    const a = scene.candidate({ client: Object.assign(client, { send: stub }) });
    const operator = scene.candidate(SLOW);
    const leading = a.election.run(untilAborted);
    await until('a leads', () => a.election.state === 'leading');
    await operator.election.challenge();
    await until('the lease has expired', () => a.seen('released').length > 0);
    expect(a.seen('released')[0]).toEqual({ term: 1, released: false });
    expect(a.requests.filter(({ operation }) => operation === 'resign').length).toBeLessThan(15);
    expect(a.errorCodes()).toContain('RefusedUnchanged');
    await a.election.close();
    await leading;
  });
});

/** Long enough that no heartbeat grants the challenge before the candidate can leave. */
const RARE_HEARTBEATS = { leaseMs: 20_000, renewMs: 6_000, stepDownMs: 1_000, requestTimeoutMs: 2_000 };

describe('a candidate that leaves', () => {
  // Regression: a challenge was still in flight after the candidate's three final reads, and landed afterwards.
  test('waits for a challenge in flight, then withdraws it', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate(RARE_HEARTBEATS);
    const leadership = await a.lead();
    const b = scene.candidate({ via: proxy, ...RARE_HEARTBEATS });
    const campaigning = b.election.run(untilAborted);
    await until('b is a standby', () => b.election.state === 'standby');
    const late = proxy.next(isChallenge, { kind: 'delay', beforeMs: 800 });
    const challenging = b.election.challenge();
    await late.happened;
    await b.election.close();
    expect(await challenging).toMatchObject({ challenged: true });
    await campaigning;
    expect(await scene.item()).toMatchObject({ holder: { S: 'a' } });
    expect(await scene.item()).not.toHaveProperty('challenger');
    expect(await leadership.resign()).toEqual({ released: true });
    expect(a.seen('challenged')).toEqual([]);
  });

  // Regression: a withdrawn challenge came back when its first try landed late.
  test('withdraws again if a try of its challenge got no reply', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ ...RARE_HEARTBEATS, yieldTo: 'priority' });
    const leadership = await a.lead();
    const first = latch();
    const late = proxy.next(isChallenge, { kind: 'hold', release: first.release });
    const b = scene.candidate({ via: proxy, priority: 1, ...RARE_HEARTBEATS });
    const campaigning = b.election.run(untilAborted);
    await late.happened; // the second try gets a reply
    await until('the second try', () => proxy.log.filter(isChallenge).length === 2);
    await Promise.all(proxy.log.filter((one) => isChallenge(one) && !one.fault).map(({ landed }) => landed));
    const closing = b.election.close();
    await until('it is withdrawn', async () => (await scene.item())?.challenger === undefined, { everyMs: 1 });
    first.open();
    await late.landed;
    await closing;
    await campaigning;
    expect(await scene.item()).not.toHaveProperty('challenger');
    expect(await leadership.resign()).toEqual({ released: true });
    expect(a.seen('challenged')).toEqual([]);
  });
});

describe('an unresponsive table', () => {
  // Regression: three reads with all their retries took 11 s at the default timings, longer than a function has.
  test('does not delay a leaving candidate for long', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate(RARE_HEARTBEATS);
    const leadership = await a.lead();
    const b = scene.candidate({ via: proxy, priority: 1, ...RARE_HEARTBEATS });
    const campaigning = b.election.run(untilAborted);
    await until('it has challenged', () => proxy.log.some(isChallenge));
    proxy.on(() => ({ kind: 'hang' }));
    await b.election.close();
    await campaigning;
    const reads = b.requests.filter(({ operation, outcome }) => operation === 'withdraw' && outcome === 'unknown');
    expect(reads.length).toBeLessThanOrEqual(4);
    leadership.assertHeld();
  });
});
