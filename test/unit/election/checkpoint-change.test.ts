/** An operator's change of a checkpoint: that it holds, and whom it disturbs. */
import { describe, expect } from 'vitest';
import { type Leadership, wait } from '../../../lib/index.js';
import { isChallenge, isHeartbeat, isRaise } from '../../support/requests.js';
import { type CandidateOptions, type Scene, TIMINGS, untilAborted, WAIT_MS } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const YEARLY = { cron: '@yearly' };
const isSave = (request) => isRaise(request) && JSON.stringify(request.body).includes('#checkpoint');

/** A leader that has saved 7, and then idles. `starts` has the value with which each of its terms began. */
async function idleLeader(scene: Scene, options: CandidateOptions = {}) {
  const leader = scene.candidate(options);
  const starts: unknown[] = [];
  void leader.election.run(async (leadership) => {
    const { checkpoint, term } = leadership;
    if (term === 1) await checkpoint.save(7);
    starts.push(checkpoint.value);
    await untilAborted(leadership);
  });
  await until('the first save', () => starts.length === 1);
  const expectUndisturbed = async () => {
    await wait(2 * TIMINGS.leaseMs);
    expect(await leader.office()).toMatchObject({ term: 1, holder: leader.election.id, challenger: undefined });
    expect([leader.election.state, starts]).toEqual(['leading', [7]]);
  };
  return { leader, starts, expectUndisturbed };
}

describe('a change', () => {
  test('reaches the next term, and returns the last value that the leader has saved', async ({ scene }) => {
    const saved: number[] = [];
    // It keeps its cursor in a variable, and goes on saving for a while after it has released the lease.
    const count = async ({ checkpoint }: Leadership) => {
      for (let next = Number(checkpoint.value ?? 0) + 1; ; next += 1) {
        await checkpoint.save(next);
        saved.push(next);
        await wait(20);
      }
    };
    void scene.candidate().election.run((leadership) => {
      count(leadership).catch(() => {});
      return untilAborted(leadership);
    });
    await until('a few saves', () => saved.length > 3);
    const { changed, previous } = await scene.candidate().election.setCheckpoint(1_000);
    await until('the next term', () => saved.includes(1_002));
    expect(changed).toBe(true);
    expect(saved.slice(Number(previous) - 1, Number(previous) + 2)).toEqual([previous, 1_001, 1_002]);
  });

  test('can be repeated at once, reserves the lease for nobody, and replaces a damaged value', async ({ scene }) => {
    const { election } = scene.candidate();
    const startedAt = performance.now();
    expect(await election.setCheckpoint({ a: 1, b: null })).toEqual({ changed: true, previous: undefined });
    expect(await election.setCheckpoint(null, { expect: { b: null, a: 1 } })).toMatchObject({ changed: true });
    expect(await election.resetCheckpoint({ expect: null })).toEqual({ changed: true, previous: null });
    expect(await election.setCheckpoint(1, { expect: null })).toEqual({ changed: false, previous: undefined });
    expect(await election.leader()).toMatchObject({ term: 3, holder: undefined, successor: undefined });
    await (await election.campaign()).resign({ to: election.id });
    expect(performance.now() - startedAt).toBeLessThan(TIMINGS.leaseMs);
    await scene.table.put(scene.name, { ...(await scene.item('fence')), checkpoint: { S: '{' } }, 'fence');
    await expect(election.checkpointStatus()).rejects.toMatchObject({ code: 'MalformedRecord' });
    expect(await election.setCheckpoint(2)).toEqual({ changed: true, previous: undefined });
    expect([await election.checkpointStatus(), election.state]).toEqual([{ value: 2 }, 'idle']);
  });

  test('is refused if the leader moves the value while it stops', async ({ scene }) => {
    const { election } = scene.candidate();
    void scene.candidate().election.run(async (leadership) => {
      if (leadership.term === 1) await leadership.checkpoint.save(7);
      await untilAborted(leadership);
      await leadership.checkpoint.save(9);
    });
    await until('the save', async () => (await election.checkpointStatus()).value === 7);
    expect(await election.setCheckpoint(8, { expect: 7 })).toEqual({ changed: false, previous: 9 });
    expect(await election.checkpointStatus()).toEqual({ value: 9 });
  });

  test('by two operators at once takes one challenge of the leader, and one of them wins', async ({ scene }) => {
    const proxy = await scene.proxy();
    await idleLeader(scene);
    const change = (value: number) => scene.candidate({ via: proxy }).election.setCheckpoint(value, { expect: 7 });
    const results = await Promise.all([change(8), wait(150).then(() => change(9))]);
    expect(results).toEqual([
      { changed: true, previous: 7 },
      { changed: false, previous: 8 },
    ]);
    expect(proxy.log.filter(isChallenge).length).toBeLessThanOrEqual(3);
  });

  test('takes over from a dead leader without waiting for standbys of a higher priority', async ({ scene }) => {
    await scene.dead({ priority: { N: '10' } });
    const startedAt = performance.now();
    expect(await scene.candidate().election.setCheckpoint(1)).toMatchObject({ changed: true });
    expect(performance.now() - startedAt).toBeGreaterThan(WAIT_MS);
    expect(performance.now() - startedAt).toBeLessThan(WAIT_MS + 200);
  });

  test('without interruption waits until a busy function has stopped reserving the lease', async ({ scene }) => {
    const { election } = scene.candidate();
    const run = () => election.tryRun(() => wait(300), { successor: election.id });
    await run();
    const change = scene.candidate().election.setCheckpoint(1, { interrupt: false });
    for (let n = 0; n < 3; n += 1) expect(await wait(TIMINGS.renewMs).then(run)).toMatchObject({ term: n + 2 });
    expect(await change).toMatchObject({ changed: true });
  });
});

describe('a change that does not happen leaves the leader at work', () => {
  test('after bad input, a mismatch, an aborted signal, or on an election that campaigns', async ({ scene }) => {
    const { leader, expectUndisturbed } = await idleLeader(scene);
    const { election } = scene.candidate();
    const refuses = (change: Promise<unknown>, code: string) => expect(change).rejects.toMatchObject({ code });
    await refuses(election.setCheckpoint(undefined), 'BadOption');
    await refuses(election.setCheckpoint(Number.NaN), 'BadOption');
    await refuses(election.setCheckpoint('x'.repeat(700)), 'RecordTooLarge');
    await refuses(election.resetCheckpoint({ expected: 6 } as never), 'BadOption');
    await refuses(leader.election.setCheckpoint(8), 'Busy');
    expect(await election.setCheckpoint(8, { expect: '7' })).toEqual({ changed: false, previous: 7 });
    await expect(election.setCheckpoint(8, { signal: AbortSignal.abort('no') })).rejects.toBe('no');
    await expectUndisturbed();
  });

  test('if the signal aborts after the challenge', async ({ scene }) => {
    const { leader, expectUndisturbed } = await idleLeader(scene);
    const stop = new AbortController();
    const change = scene.candidate().election.setCheckpoint(8, { signal: stop.signal });
    await until('the challenge', async () => (await leader.office()).challenger, { everyMs: 5 });
    stop.abort('Ctrl-C');
    await expect(change).rejects.toBe('Ctrl-C');
    await expectUndisturbed();
  });

  test('without interruption, even if the operator has the higher priority', async ({ scene }) => {
    const { expectUndisturbed } = await idleLeader(scene, { yieldTo: 'priority' });
    const { election } = scene.candidate({ priority: 1 });
    const change = election.setCheckpoint(8, { interrupt: false }).catch((error) => error.code);
    await expectUndisturbed();
    await election.close();
    expect(await change).toBe('Closed');
  });

  test('if the operator may not write, which is reported at once', async ({ scene }) => {
    const { expectUndisturbed } = await idleLeader(scene);
    const via = await scene.proxy();
    via.on(({ op }) => (op === 'UpdateItem' ? { kind: 'refuse', name: 'AccessDeniedException' } : undefined));
    await expect(scene.candidate({ via }).election.setCheckpoint(8)).rejects.toMatchObject({ code: 'AccessDenied' });
    await expectUndisturbed();
  });

  test.for([
    ['raise', isRaise, 'RequestFailed'],
    ['heartbeat', isHeartbeat, 'RequestFailed'],
    ['term', (request) => isRaise(request) || isHeartbeat(request), 'RequestFailed'],
    ['save', isSave, 'LeadershipLost'],
  ] as const)('after one interruption if the %s is throttled for good', async ([, matches, code], { scene }) => {
    const { starts, leader } = await idleLeader(scene);
    const via = await scene.proxy();
    via.on((request) => (matches(request) ? { kind: 'throttle' } : undefined));
    await expect(scene.candidate({ via }).election.setCheckpoint(8)).rejects.toMatchObject({ code });
    await wait(2 * TIMINGS.leaseMs);
    expect([leader.election.state, starts]).toEqual(['leading', [7, 7]]);
  });
});

describe('a term of one run', () => {
  test("is not interrupted if it is a job's try, also the first one", async ({ scene }) => {
    const via = await scene.proxy();
    via.next(({ op, body }) => op === 'UpdateItem' && JSON.stringify(body.Key).includes('"run"'), {
      kind: 'delay',
      beforeMs: 500,
    });
    const host = scene.candidate({ via });
    const run = host.election.runOnce(async ({ checkpoint, signal }) => {
      await wait(10_000, undefined, { signal });
      await checkpoint.save('done');
    }, YEARLY);
    await until('the lease', () => host.election.state === 'leading', { everyMs: 5 });
    expect(await scene.candidate().election.setCheckpoint('set')).toEqual({ changed: true, previous: 'done' });
    expect(await run).toMatchObject({ ran: true });
  });

  test("is followed by the change in the short gap between a job's runs", async ({ scene }) => {
    const seen: unknown[] = [];
    const job = ({ checkpoint }: Leadership) => wait(1_700, seen.push(checkpoint.value));
    void scene.candidate().election.schedule(job, { periodMs: 2_000 });
    await until('a run', () => seen.length > 0);
    await scene.candidate().election.setCheckpoint('set');
    await until('the next run', () => seen.length > 1);
    expect(seen[1]).toBe('set');
  });

  test('is interrupted if it is a call of tryRun()', async ({ scene }) => {
    const { election } = scene.candidate();
    const run = election.tryRun(untilAborted);
    await until('the lease', () => election.state === 'leading');
    await scene.candidate().election.setCheckpoint(1);
    expect(await run).toMatchObject({ led: true, reason: 'yielded' });
  });
});
