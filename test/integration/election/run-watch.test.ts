/** While `runOnce()` campaigns, it polls the job's record in the background. */
import { expect } from 'vitest';
import type { SeenRequest } from '../../support/fault-proxy.js';
import type { Fault } from '../../support/faults.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { LONG_TIMINGS, latch, type Scene, test } from '../../support/scene.js';
import { until } from '../../support/until.js';

ignoreStalls();

const readsRun = ({ op, body }: SeenRequest) => op === 'GetItem' && JSON.stringify(body.Key).includes('"run"');

/** The campaign lasts until `win()` is called. Meanwhile, one poll meets the fault. */
async function pollWith(scene: Scene, fault: Fault) {
  const proxy = await scene.proxy();
  const ada = scene.candidate({ ...LONG_TIMINGS, via: proxy });
  const { release, open: win } = latch();
  proxy.on(({ op }) => (op === 'GetItem' ? undefined : { kind: 'hold', release }));
  const result = ada.election.runOnce(() => {}, { periodMs: 3_600_000, at: new Date(0) });
  await until('the campaign', () => ada.election.state === 'contending');
  await proxy.next(readsRun, fault).happened;
  const isFailedPoll = ({ operation, outcome }) => operation === 'readRun' && outcome === 'unknown';
  const pollFailed = () => until('the poll to fail', () => ada.requests.some(isFailedPoll));
  return { ada, proxy, result, win, pollFailed };
}

test('a poll that is cut off after the job has run is not reported', async ({ scene }) => {
  const { ada, proxy, result, win, pollFailed } = await pollWith(scene, { kind: 'hang' });
  win();
  expect((await result).ran).toBe(true);
  await ada.election.close();
  proxy.partition(true); // `close()` ends the connection only if no other election shares its pool
  await pollFailed();
  expect(ada.seen('error')).toEqual([]);
});

test('a poll that fails during the campaign is reported', async ({ scene }) => {
  const { ada, result, win, pollFailed } = await pollWith(scene, { kind: 'throttle' });
  await pollFailed();
  win();
  expect([(await result).ran, ada.seen('error')]).toMatchObject([true, [{ code: 'RequestFailed' }]]);
});
