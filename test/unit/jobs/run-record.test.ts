/** The item in which `runOnce()` records its runs, under lost, late and refused requests. */
import { expect, vi } from 'vitest';
import { anySet, Latch } from '../../../lib/base/latch.js';
import { Election } from '../../../lib/index.js';
import type { SeenRequest } from '../../support/fault-proxy.js';
import { TIMINGS } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const HOUR = { periodMs: 3_600_000, at: new Date('2024-05-01T10:20:00Z') };
const PERIOD = new Date('2024-05-01T10:00:00Z');

const records =
  (state: string) =>
  ({ op, body }: SeenRequest) =>
    op === 'UpdateItem' && JSON.stringify(body).includes(`":state":{"S":"${state}"}`);

test('a run is stored beside the lease, which is released', async ({ scene }) => {
  const { election } = scene.candidate();
  expect(await election.runOnce(() => {}, HOUR)).toEqual({ ran: true, period: PERIOD, term: 1 });
  expect(await scene.table.item(scene.name, 'run')).toEqual({
    pk: { S: `election#${scene.name}` },
    sk: { S: 'run' },
    format: { N: '1' },
    periodAt: { N: `${PERIOD.getTime()}` },
    tries: { N: '1' },
    state: { S: 'done' },
    term: { N: '1' },
    mark: { S: expect.any(String) },
    history: { S: expect.stringContaining('"outcome":"done"') },
    unfinished: { S: expect.stringContaining('"ranges":[]') },
    listedIn: { S: expect.any(String) },
  });
  expect(await election.leader()).toMatchObject({ holder: undefined, reason: 'resigned' });
});

test.for(['started', 'done'])('a lost reply to `%s` neither drops nor repeats the run', async (state, { scene }) => {
  const via = await scene.proxy();
  const lost = via.next(records(state), { kind: 'lose-reply', by: 'reset' });
  const job = vi.fn();
  expect(await scene.candidate({ via }).election.runOnce(job, HOUR)).toMatchObject({ ran: true, term: 1 });
  await lost.happened;
  expect(await scene.candidate().election.runOnce(job, { ...HOUR, maxTries: 2 })).toMatchObject({ why: 'done' });
  expect(job).toHaveBeenCalledOnce();
});

test('a start that was recorded but not confirmed before the lease ended uses no try', async ({ scene }) => {
  const via = await scene.proxy();
  const lost = via.next(records('started'), { kind: 'lose-reply', by: 'hang' });
  const host = scene.candidate({ via });
  const job = vi.fn();
  const result = host.election.runOnce(job, HOUR);
  await lost.happened;
  via.partition(true);
  await until('the term to end', () => host.seen('lost').length > 0);
  via.partition(false);
  expect(await result).toMatchObject({ ran: true, term: 2 });
  expect(job).toHaveBeenCalledExactlyOnceWith(expect.anything(), {
    firing: '2024-05-01T10:00:00.000Z',
    period: PERIOD,
    tries: 0,
  });
});

test('a shutdown while the start is being recorded leaves the try to another host', async ({ scene }) => {
  const via = await scene.proxy();
  const slow = via.next(records('started'), { kind: 'delay', afterMs: 100 });
  const { election } = scene.candidate({ via });
  const job = vi.fn();
  const result = election.runOnce(job, HOUR);
  await slow.happened;
  await election.close();
  expect(await result).toMatchObject({ why: 'stopped' });
  expect(job).not.toHaveBeenCalled();
  expect(await scene.candidate().election.runOnce(job, HOUR)).toMatchObject({ ran: true });
});

test('a job whose end cannot be recorded before its call stops has run, and looks like a crash to the others', async ({
  scene,
}) => {
  const via = await scene.proxy();
  const host = scene.candidate({ via });
  const stop = new AbortController();
  const job = () => {
    via.partition(true);
    stop.abort();
  };
  expect(await host.election.runOnce(job, { ...HOUR, signal: stop.signal })).toMatchObject({ ran: true });
  expect(host.seen('error')).toContainEqual(expect.objectContaining({ message: expect.stringContaining('last run') }));
  expect(await scene.candidate().election.runOnce(() => {}, HOUR)).toMatchObject({ why: 'started' });
});

test('the repair that `PeriodAhead` names lets the job run again', async ({ scene }) => {
  const host = scene.candidate();
  await host.election.runOnce(() => {}, { ...HOUR, at: new Date('2999-01-01') });
  expect(await host.election.runOnce(() => {}, HOUR)).toMatchObject({ why: 'superseded' });
  expect(host.errorCodes()).toEqual(['PeriodAhead']);
  await host.election.unblockJob();
  const fire = (at: string) => host.election.runOnce(() => {}, { ...HOUR, at: new Date(at) });
  expect([await fire('2998-01-01'), await fire('2999-01-01')]).toMatchObject([{ ran: true }, { why: 'started' }]);
});

test.for([
  ['tries', { S: 'one' }, 'MalformedRecord'],
  ['format', { N: '2' }, 'NewerFormat'],
] as const)('an item with an unreadable `%s` stops the call', async ([attribute, value, code], { scene }) => {
  const { election } = scene.candidate();
  await election.runOnce(() => {}, HOUR);
  await scene.table.set(scene.name, attribute, value, 'run');
  await expect(election.runOnce(() => {}, { periodMs: 1 })).rejects.toMatchObject({ code });
});

test('an injected lease store needs a store for the runs too', async () => {
  await using election = new Election({ name: 'job', tableName: 'tenure', ...TIMINGS }, { store: {} as never });
  await expect(election.runOnce(() => {}, HOUR)).rejects.toThrow('`effects.runs` must be given');
});

test('a request whose reply is lost while a host serves it causes one run', async ({ scene }) => {
  const via = await scene.proxy();
  const { election } = scene.candidate();
  const job = vi.fn();
  await election.runOnce(() => {}, HOUR);
  const lost = via.next(({ op }) => op === 'UpdateItem', { kind: 'lose-reply', by: 'hang' });
  const requested = scene.candidate({ via }).election.requestRun();
  await lost.happened;
  await election.runOnce(job, HOUR);
  await requested;
  await election.runOnce(job, HOUR);
  expect(job).toHaveBeenCalledOnce();
});

test('a pause keeps the nonce, so that a running try of any release can record its end', async ({ scene }) => {
  const operator = scene.candidate().election;
  const marks: unknown[] = [];
  const note = async () => marks.push((await scene.table.item(scene.name, 'run'))!.mark);
  await scene.candidate().election.runOnce(async () => {
    await note();
    await operator.pauseJob();
    await operator.requestRun();
    await note();
  }, HOUR);
  expect(marks[1]).toEqual(marks[0]);
  const status = await operator.jobStatus();
  expect(status).toMatchObject({ state: 'paused', requestedAt: expect.any(Number), runs: [{ outcome: 'done' }] });
});

test('a pause that lands just before the start uses no try', async ({ scene }) => {
  const via = await scene.proxy();
  const paused = new Latch();
  const release = anySet(paused);
  const held = via.next(records('started'), { kind: 'hold', release });
  const operator = scene.candidate().election;
  await operator.runOnce(() => {}, { ...HOUR, at: new Date(0) });
  const job = vi.fn();
  const result = scene.candidate({ via }).election.runOnce(job, HOUR);
  await held.happened;
  await operator.pauseJob();
  paused.set();
  expect(await result).toMatchObject({ why: 'paused' });
  expect(job).not.toHaveBeenCalled();
  expect((await operator.jobStatus())!.runs).toHaveLength(1);
});

test('a try that sets only the attributes of release 0.4 is listed, and stays in the history', async ({ scene }) => {
  const { election } = scene.candidate({ id: 'ada' });
  await election.runOnce(() => {}, HOUR);
  const later = (hours: number) => PERIOD.getTime() + hours * HOUR.periodMs;
  const { term } = await election.campaign().then(async (leadership) => {
    await leadership.resign();
    return leadership;
  });
  await scene.table.set(scene.name, 'periodAt', { N: `${later(1)}` }, 'run');
  await scene.table.set(scene.name, 'term', { N: `${term}` }, 'run');
  await scene.table.set(scene.name, 'state', { S: 'failed' }, 'run');
  expect(await election.jobStatus()).toMatchObject({ state: 'failed' });
  await election.runOnce(() => {}, { ...HOUR, at: new Date(later(2)) });
  const { runs } = (await election.jobStatus())!;
  expect(runs.map(({ outcome, host }) => `${outcome} ${host}`)).toEqual(['done ada', 'failed undefined', 'done ada']);
});

test.for(['history', 'schedule', 'missed'])('a damaged `%s` does not stop the job', async (attribute, { scene }) => {
  const { election } = scene.candidate();
  await election.runOnce(() => {}, HOUR);
  await scene.table.set(scene.name, attribute, { S: '[null, 5' }, 'run');
  expect(await election.runOnce(() => {}, { cron: '* * * * *' })).toMatchObject({ ran: true });
  expect(await election.jobStatus()).toMatchObject({ state: 'done', schedule: { cron: '* * * * *' } });
});
