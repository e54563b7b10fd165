/** The requests that `tenure job pause` finds pending. */

import { expect, test } from 'vitest';
import { actOnJob, PARK_REQUESTS } from '../../../lib/jobs/job-control.js';
import { untilIdle } from '../../../lib/jobs/operator-pause.js';
import { Colours } from '../../support/simulation/jobs/colours.js';
import { HOUR, MINUTE, ORIGIN } from '../../support/simulation/jobs/job-hosts.js';

const HOURLY = { cron: '0 * * * *', startingDeadlineMs: MINUTE };
const MISSED = new Date(ORIGIN + HOUR);

/** A paused job whose hosts were down for a firing, with a parked rerun of it and a parked plain request. */
async function parked() {
  const colours = new Colours('servers');
  const { job } = colours;
  colours.start(HOURLY);
  await job.pass(MINUTE);
  colours.stopAll();
  await job.pass(HOUR + 5 * MINUTE);
  await job.operate((operator) => operator.rerunJob(MISSED));
  await job.operate((operator) => operator.requestRun());
  await job.operate((operator) => operator.pauseJob());
  await job.operate((operator) => actOnJob(operator.internals.jobContext, PARK_REQUESTS));
  colours.start(HOURLY);
  const runsSoon = () => job.pass(2 * MINUTE).then(() => colours.runs.length);
  const resume = () => job.operate((operator) => operator.resumeJob());
  return { job, runsSoon, resume };
}

test("the wait for a run ends at its timeout, by the election's clock", async () => {
  const colours = new Colours('servers');
  const { job } = colours;
  colours.takesMs = HOUR;
  colours.start(HOURLY);
  await job.pass(HOUR + MINUTE);
  const startedAt = job.now;
  const { is } = await job.operate(async (operator) =>
    untilIdle(operator.internals.jobContext, await operator.pauseJob(), { timeoutMs: MINUTE, onWait() {} }),
  );
  expect([is, Math.round((job.now - startedAt) / MINUTE)]).toEqual(['timedOut', 1]);
});

test('they stay in the status, and start once after the resume', async () => {
  const { job, runsSoon, resume } = await parked();
  expect(await runsSoon()).toBe(0);
  expect(await job.status()).toMatchObject({
    requestsParked: true,
    requestedAt: expect.any(Number),
    reruns: [+MISSED],
  });
  await resume();
  expect([job.item.parked, await runsSoon(), await runsSoon()]).toEqual([undefined, 2, 2]);
});

test('they start from a stored record that release 0.14 has resumed', async () => {
  const { job, runsSoon } = await parked();
  const { pausedAt, ...item } = job.item;
  job.put({ ...item, resumedAt: { N: `${job.now}` } });
  expect([await runsSoon(), await runsSoon()]).toEqual([2, 2]);
});

test('a rerun that release 0.14 has stored beside its parked request runs only once', async () => {
  const { job, runsSoon, resume } = await parked();
  job.put({ ...job.item, [`rerun${+MISSED}`]: { N: `${job.now}` } });
  expect(await runsSoon()).toBe(1);
  await resume();
  expect(await runsSoon()).toBe(2);
});

test('they do not start from a stored record that release 0.14 has removed', async () => {
  const { job, runsSoon } = await parked();
  const { parked: requests } = job.item;
  await job.operate((operator) => operator.removeJob());
  job.put({ ...job.item, parked: requests! });
  expect(await runsSoon()).toBe(0);
});

test('one that is made again starts during the pause, and not again after it', async () => {
  const { job, runsSoon, resume } = await parked();
  await job.operate((operator) => operator.rerunJob(MISSED));
  expect(await runsSoon()).toBe(1);
  await job.operate((operator) => operator.requestRun());
  expect(await runsSoon()).toBe(2);
  await resume();
  expect(await runsSoon()).toBe(2);
});

test('a dismissal withdraws its rerun', async () => {
  const { job, runsSoon, resume } = await parked();
  await job.operate((operator) => operator.dismissFirings({ from: 0, until: job.now }));
  await resume();
  expect(await runsSoon()).toBe(1);
});
