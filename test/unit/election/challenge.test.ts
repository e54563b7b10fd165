/** Challenges: which ones make a leader hand over, how one is corrected, and how a candidate that leaves withdraws its own. */
import { describe, expect } from 'vitest';
import { judge, OPERATOR_RANK, RELAY_RANK } from '../../../lib/election/campaign/challenge-rules.js';
import { isChallenge } from '../../support/requests.js';
import { gate, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const challenger = (rank: number, id = 'c') => ({ id, attempt: 'x', rank, why: '', stands: true });

test.each([
  ['an operator', OPERATOR_RANK, 'c', 'operator', true],
  ['an operator above all others', OPERATOR_RANK + 1, 'c', 'priority', true],
  ['a newer runner of the same candidate', RELAY_RANK, 'me', 'operator', true],
  ['a relay of another candidate', RELAY_RANK, 'c', 'priority', false],
  ['a higher priority, where that is the rule', 6, 'c', 'priority', true],
  ['a higher priority, where it is not', 6, 'c', 'operator', false],
  ['the same priority', 5, 'c', 'priority', false],
  ['a lower priority', 4, 'c', 'priority', false],
  ['the highest priority there is', 1_000_000, 'c', 'priority', true],
] as const)('%s', (_, rank, id, yieldTo, yields) => {
  expect(judge(challenger(rank, id), { id: 'me', priority: 5, yieldTo })).toBe(yields);
});

const SLOW = { leaseMs: 6_000, renewMs: 1_800, stepDownMs: 300, requestTimeoutMs: 900 };

describe('a challenge to which nobody stands', () => {
  // Caught: a leader that has seen the first challenge vacates a whole period later, for the candidate that it named.
  test('may be corrected until the office is vacated', async ({ scene }) => {
    const a = scene.candidate(SLOW);
    const operator = scene.candidate(SLOW);
    const leading = a.election.run(untilAborted);
    await until('a leads', () => a.election.state === 'leading');
    await operator.election.challenge({ to: 'wrong' });
    await until('a has seen it', () => a.seen('challenged').length === 1, { everyMs: 2 });
    expect(await operator.election.challenge({ to: 'right' })).toMatchObject({ challenged: true });
    const office = await until('a vacancy', async () => {
      const found = await operator.election.leader();
      return found.holder === undefined && found;
    });
    expect(office).toMatchObject({ term: 1, successor: 'right', reason: 'resigned' });
    expect(a.troubles()).toEqual([]);
    await a.election.close();
    await leading;
  });

  // Caught: hundreds of refused writes, one at once after the other, until the lease had run out.
  test('and a vacancy that is refused again and again: it is tried less and less often', async ({ scene }) => {
    const client = scene.client();
    const send = client.send.bind(client) as (command: object, options: object) => Promise<unknown>;
    const stand = async (command: { input: Record<string, unknown> }, options: object) => {
      const isVacating = /#vacatedAt/.test(String(command.input.UpdateExpression));
      const refused = { ConditionExpression: `#holder = #beat AND ${command.input.ConditionExpression}` };
      if (isVacating) Object.assign(command.input, refused); // something in the item stands against it
      return send(command, options);
    };
    const a = scene.candidate({ client: Object.assign(client, { send: stand }) });
    const operator = scene.candidate(SLOW);
    const leading = a.election.run(untilAborted);
    await until('a leads', () => a.election.state === 'leading');
    await operator.election.challenge();
    await until('the lease has run out', () => a.seen('released').length > 0);
    expect(a.seen('released')[0]).toEqual({ term: 1, released: false });
    expect(a.requests.filter(({ operation }) => operation === 'resign').length).toBeLessThan(15);
    expect(a.troubles()).toContain('RefusedUnchanged');
    await a.election.close();
    await leading;
  });
});

/** Long enough for a heartbeat not to come between: then the challenge would be granted before anyone can leave. */
const RARE_HEARTBEATS = { leaseMs: 20_000, renewMs: 6_000, stepDownMs: 1_000, requestTimeoutMs: 2_000 };

describe('a candidate that leaves', () => {
  // Caught: a challenge that was still under way when its candidate had looked for it three times, and landed after that.
  test('while its challenge is under way: it waits for the answer, and withdraws', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate(RARE_HEARTBEATS);
    const leadership = await a.lead();
    const b = scene.candidate({ via: proxy, ...RARE_HEARTBEATS });
    const standing = b.election.run(untilAborted);
    await until('b stands', () => b.election.state === 'standby');
    const late = proxy.next(isChallenge, { kind: 'delay', beforeMs: 800 });
    const challenging = b.election.challenge();
    await late.happened;
    await b.election.close();
    expect(await challenging).toMatchObject({ challenged: true });
    await standing;
    expect(await scene.item()).toMatchObject({ holder: { S: 'a' } });
    expect(await scene.item()).not.toHaveProperty('challenger');
    expect(await leadership.resign()).toEqual({ released: true });
    expect(a.seen('challenged')).toEqual([]);
  });

  // Caught: a challenge that was withdrawn once, and came back with its first try, which landed late.
  test('after a try of its challenge had no answer: it looks for it again, and withdraws it again', async ({
    scene,
  }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ ...RARE_HEARTBEATS, yieldTo: 'priority' });
    const leadership = await a.lead();
    const first = gate();
    const late = proxy.next(isChallenge, { kind: 'hold', release: first.release });
    const b = scene.candidate({ via: proxy, priority: 1, ...RARE_HEARTBEATS });
    const standing = b.election.run(untilAborted);
    await late.happened; // and a second try follows, which is answered
    await until('the second try', () => proxy.log.filter(isChallenge).length === 2);
    await Promise.all(proxy.log.filter((one) => isChallenge(one) && !one.fault).map(({ landed }) => landed));
    const closing = b.election.close();
    await until('it is withdrawn', async () => (await scene.item())?.challenger === undefined, { everyMs: 1 });
    first.open();
    await late.landed;
    await closing;
    await standing;
    expect(await scene.item()).not.toHaveProperty('challenger');
    expect(await leadership.resign()).toEqual({ released: true });
    expect(a.seen('challenged')).toEqual([]);
  });
});

describe('a table that does not answer', () => {
  // Caught: three rounds of looks, each with all of its tries: 11 s at the default timings, longer than a function has.
  test('is not asked for long by a candidate that leaves', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate(RARE_HEARTBEATS);
    const leadership = await a.lead();
    const b = scene.candidate({ via: proxy, priority: 1, ...RARE_HEARTBEATS });
    const standing = b.election.run(untilAborted);
    await until('it has asked', () => proxy.log.some(isChallenge));
    proxy.on(() => ({ kind: 'hang' }));
    await b.election.close();
    await standing;
    const looks = b.requests.filter(({ operation, outcome }) => operation === 'withdraw' && outcome === 'unknown');
    expect(looks.length).toBeLessThanOrEqual(4);
    leadership.assertHeld();
  });
});
