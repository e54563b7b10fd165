/** An operator's pause: what it claims, how candidates and functions wait, and what happens when requests fail. */
import { beforeEach, describe, expect, test as plain, vi } from 'vitest';
import { UnconfirmedStops } from '../../../lib/election/operator/unconfirmed-stops.js';
import { type Leadership, wait } from '../../../lib/index.js';
import { PAUSE_BUILD } from '../../../lib/lease/reasons.js';
import { leaderOnly } from '../../../lib/serverless/index.js';
import { isRaise, isRead, isWrite } from '../../support/requests.js';
import { triggerAt } from '../../support/required-faults.js';
import { type CandidateOptions, latch, type Scene, TIMINGS, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const hasValue = (text: string) => (request) => isWrite(request) && JSON.stringify(request.body).includes(text);
const isPause = (request) => hasValue('"paused"')(request) && !hasValue('"resigned"')(request);
const isResume = (request) => hasValue('"paused"')(request) && hasValue('"resigned"')(request);

function operator(scene: Scene, options: CandidateOptions = {}) {
  const { election } = scene.candidate({ id: 'operator', build: PAUSE_BUILD, ...options });
  const { pause, resume, retire } = election.internals;
  return {
    election,
    resume,
    retire,
    pause: ({ interrupt = true, signal = new AbortController().signal } = {}) => pause(interrupt, signal),
  };
}

async function server(scene: Scene, options: CandidateOptions = {}) {
  const candidate = scene.candidate(options);
  const { terms } = candidate.run();
  await until(
    'the campaign',
    async () => (await candidate.office()).holder && candidate.election.state !== 'contending',
  );
  return { ...candidate, terms };
}

describe('a pause', () => {
  test('keeps servers waiting quietly, and they go on after the resume', async ({ scene }) => {
    const via = await scene.proxy();
    const servers = [await server(scene, { via }), await server(scene, { via })];
    const { pause, resume } = operator(scene);
    expect(await pause()).toEqual({ term: 2, unconfirmed: [] });
    expect(servers.flatMap(({ seen }) => seen('challenged'))[0]?.challenger.to).toBeUndefined(); // it would only take room
    await wait(TIMINGS.leaseMs);
    const sentBefore = via.log.length;
    await wait(60 * TIMINGS.renewMs);
    const sent = via.log.slice(sentBefore);
    expect([sent.every(isRead), sent.length <= 2 * 61]).toEqual([true, true]);
    expect(servers.flatMap(({ terms }) => terms)).toEqual([1]);
    expect(servers.flatMap(({ seen }) => seen('error'))).toEqual([]);
    await resume(2);
    await wait(2 * TIMINGS.renewMs);
    expect(servers.flatMap(({ terms }) => terms).toSorted()).toEqual([1, 3]);
  });

  test('goes before the reservation of a busy function', async ({ scene }) => {
    const { election } = scene.candidate();
    const run = () => election.tryRun(() => wait(300), { successor: election.id });
    await run();
    const pausing = operator(scene).pause({ interrupt: false });
    expect(await wait(TIMINGS.renewMs).then(run)).toMatchObject({
      led: false,
      why: 'operator has paused the election',
    });
    expect(await pausing).toEqual({ term: 2, unconfirmed: [] });
  });

  test('ends a try that was already campaigning', async ({ scene }) => {
    await scene.dead({ renewedAt: { N: '1' } });
    const pausing = operator(scene).pause();
    await wait(TIMINGS.renewMs);
    const startedAt = performance.now();
    const tried = await scene.candidate().election.tryRun(() => {});
    expect(tried).toMatchObject({ led: false, why: 'operator has paused the election' });
    expect(performance.now() - startedAt).toBeLessThan(1.5 * TIMINGS.leaseMs);
    expect(await pausing).toEqual({ term: 2, unconfirmed: ['ghost'] });
  });

  test('by two operators at once succeeds for one', async ({ scene }) => {
    await server(scene);
    const results = await Promise.allSettled(['x', 'y'].map((id) => operator(scene, { id }).pause()));
    expect(results.map(({ status }) => status).toSorted()).toEqual(['fulfilled', 'rejected']);
    await expect(operator(scene).pause()).rejects.toMatchObject({ code: 'Busy' });
  });

  test('is not stored if its signal aborts while the fence is raised', async ({ scene }) => {
    const { terms } = await server(scene);
    const [via, stop] = [await scene.proxy(), new AbortController()];
    via.on(triggerAt(isRaise, () => stop.abort()));
    expect(await operator(scene, { via }).pause({ signal: stop.signal })).toBeUndefined();
    await until('the next term', () => terms.length === 2);
  });

  test('is confirmed, as is its resume, although a reply is lost', async ({ scene }) => {
    const via = await scene.proxy();
    for (const write of [isPause, isResume]) via.next(write, { kind: 'lose-reply', by: 'reset' });
    const { pause, resume, election } = operator(scene, { via });
    expect(await pause()).toEqual({ term: 1, unconfirmed: [] });
    await resume(1);
    expect(await election.leader()).toMatchObject({ term: 1, reason: 'resigned' });
  });

  test('is not claimed, nor is its resume, if the write is throttled for good', async ({ scene }) => {
    const via = await scene.proxy();
    via.on((request) => (isPause(request) || isResume(request) ? { kind: 'throttle' } : undefined));
    const throttled = operator(scene, { via });
    await expect(throttled.pause()).rejects.toMatchObject({ code: 'LeadershipLost' });
    const { term } = (await operator(scene, { id: 'other' }).pause())!;
    await expect(throttled.resume(term)).rejects.toMatchObject({ code: 'RequestFailed' });
    await expect(operator(scene).resume(term - 1)).rejects.toMatchObject({ code: 'Busy' });
    expect(await throttled.election.leader()).toMatchObject({ term, reason: 'paused' });
  });

  test('outlasts a change of the checkpoint, which the next leader finds', async ({ scene }) => {
    const { pause, resume } = operator(scene);
    await pause();
    const { election } = scene.candidate();
    expect(await election.setCheckpoint(7)).toEqual({ changed: true, previous: undefined });
    expect(await election.setCheckpoint(8, { expect: 7 })).toEqual({ changed: true, previous: 7 });
    expect(await election.leader()).toMatchObject({ term: 1, reason: 'paused' });
    await resume(1);
    expect((await scene.candidate().lead()).checkpoint.value).toBe(8);
  });

  test('does not let a late change of the checkpoint reach the next term', async ({ scene }) => {
    const { pause, resume } = operator(scene);
    await pause();
    const [via, held] = [await scene.proxy(), latch()];
    via.next(isRaise, { kind: 'hold', release: held.release });
    const change = scene.candidate({ via }).election.setCheckpoint(7);
    await until('the save', () => via.log.some(isRaise), { everyMs: 5 });
    await resume(1);
    const { election, lead } = scene.candidate();
    await lead();
    held.open();
    await expect(change).rejects.toMatchObject({ code: 'LeadershipLost' });
    expect(await election.checkpointStatus()).toEqual({ value: undefined });
  });
});

describe('leaderOnly()', () => {
  const context = { getRemainingTimeInMillis: () => 60_000 } as never;
  const EVENT = { order: 17 };
  const TICK = { source: 'aws.scheduler', 'detail-type': 'Scheduled Event' };
  const BUSY = { code: 'Busy' };
  const SKIP = { ifNotLeader: 'skip' } as const;
  const nothing = () => 'ran';
  beforeEach(() => {
    const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
    return () => write.mockRestore();
  });

  test('fails an event during a pause, but skips a tick and respects `otherwise`', async ({ scene }) => {
    const { pause, resume } = operator(scene);
    await pause();
    const { election } = scene.candidate();
    const skipping = leaderOnly(election, nothing, SKIP);
    await expect(skipping(EVENT, context)).rejects.toMatchObject(BUSY);
    await expect(leaderOnly(election, nothing)(EVENT, context)).rejects.toMatchObject(BUSY);
    expect(await skipping(TICK, context)).toBeUndefined();
    expect(await leaderOnly(election, nothing, { otherwise: ({ reason }) => reason })(EVENT, context)).toBe('paused');
    await resume(1);
    expect(await skipping(EVENT, context)).toBe('ran');
  });

  test('sees the pause in an invocation that overlaps with another in its process', async ({ scene }) => {
    await operator(scene).pause();
    const twice = (options: object, event: object) => {
      const handler = leaderOnly(scene.candidate().election, nothing, options);
      return Promise.all([1, 2].map(() => handler(event, context).catch(({ code }) => code)));
    };
    expect(await twice(SKIP, EVENT)).toEqual(['Busy', 'Busy']);
    expect(await twice(SKIP, TICK)).toEqual([undefined, undefined]);
    expect(await twice({ otherwise: ({ reason }: { reason: string }) => reason }, EVENT)).toEqual(['paused', 'paused']);
  });

  test('fails an event while the operator takes the lease, but skips one for any other leader', async ({ scene }) => {
    const leader = await server(scene);
    const handler = leaderOnly(scene.candidate().election, nothing, SKIP);
    expect(await handler(EVENT, context)).toBeUndefined();
    const [via, held] = [await scene.proxy(), latch()];
    via.next(isPause, { kind: 'hold', release: held.release });
    const pausing = operator(scene, { via }).pause();
    await until('the challenge', async () => (await leader.office()).challenger, { everyMs: 5 });
    await expect(handler(EVENT, context)).rejects.toMatchObject(BUSY);
    await until("the operator's term", () => via.log.some(isPause), { everyMs: 5 });
    await expect(handler(EVENT, context)).rejects.toMatchObject(BUSY);
    const deciding = leaderOnly(scene.candidate().election, nothing, { otherwise: ({ reason }) => reason });
    expect(await deciding(EVENT, context)).toBe('paused');
    held.open();
    await pausing;
  });

  test.for([
    ['a pause', (scene: Scene) => operator(scene).pause(), 'LeadershipLost'],
    ['another challenge', (scene: Scene) => scene.candidate().election.challenge(), 'returned'],
  ] as const)('ends an event that %s interrupts', async ([, interrupt, outcome], { scene }) => {
    const { election } = scene.candidate();
    const handler = leaderOnly(election, (_event, leadership: Leadership) => untilAborted(leadership), SKIP);
    const invocation = handler(EVENT, context).then(
      () => 'returned',
      (error) => error.code,
    );
    await until('the lease', () => election.state === 'leading');
    await interrupt(scene);
    expect(await invocation).toBe(outcome);
  });
});

describe('the leaders that may still be working', () => {
  const NOW = 100_000;
  const held = (term: number, holder: string, rest = {}) => ({
    term,
    holder,
    renewedAt: NOW,
    leaseMs: 10_000,
    ...rest,
  });
  const ended = (previous: string, reason: string, rest = {}) => ({ previous, reason, ...rest });

  plain.for([
    ['a hand-over', [held(1, 'a'), held(2, 'op', ended('a', 'yielded'))], []],
    ['an expiry', [held(1, 'a'), held(2, 'op', ended('a', 'expired'))], ['a']],
    ['an expiry before the command', [{ term: 1, ...ended('a', 'expired') }], ['a']],
    ['an expiry before the leader that was found', [held(2, 'b', ended('a', 'expired')), held(2, 'b')], []],
    [
      'an expiry that a standby has followed',
      [held(1, 'a'), held(2, 'b', ended('a', 'expired')), held(3, 'op', ended('b', 'yielded'))],
      ['a'],
    ],
    [
      'an expiry that a short term has hidden',
      [held(1, 'a', { renewedAt: NOW - 10_000 }), { term: 2, ...ended('b', 'resigned') }],
      ['a'],
    ],
    ['short terms between two reads', [held(1, 'a'), { term: 3, ...ended('b', 'resigned') }], []],
    ['a revocation', [{ term: 1, ...ended('a', 'revoked') }], ['a']],
    [
      'a revocation of a dead leader',
      [
        { term: 1, ...ended('a', 'revoked') },
        { term: 1, ...ended('a', 'revoked', { dead: true }) },
        held(2, 'op', ended('a', 'revoked')),
      ],
      [],
    ],
    [
      'the death of a later process with the same id',
      [held(1, 'a'), held(2, 'a', ended('a', 'expired')), { term: 2, ...ended('a', 'revoked', { dead: true }) }],
      ['a'],
    ],
    ["a guardian's release", [held(1, 'a'), { term: 1, ...ended('a', 'crashed') }], []],
  ] as const)('after %s', ([, sightings, leaders]) => {
    const stops = new UnconfirmedStops();
    for (const sighting of sightings) stops.see(sighting, NOW);
    expect(stops.leaders).toEqual(leaders);
  });
});
