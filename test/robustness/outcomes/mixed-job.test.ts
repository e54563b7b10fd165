/** The guarantees of jobs while hosts of the last release and of the working tree share a periodic job. */
import { expect, type TestContext, test } from 'vitest';
import type { JobStatus } from '../../../lib/index.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import type { HostCommand, HostReport } from './programs/job-host.js';
import { startProgram, type Version } from './project.js';

const HOUR_MS = 3_600_000;

async function sharedJob(context: TestContext) {
  const { tableName } = await freshTable();
  // Past hours, so that the time of day does not matter.
  const firstAt = (Math.floor(Date.now() / HOUR_MS) - 24) * HOUR_MS;
  const hourOf = (periodAt: number) => (periodAt - firstAt) / HOUR_MS;
  const starts: [hour: number, host: string][] = [];
  const errors: string[] = [];
  const startHost = async (version: Version, host: string) => {
    const replies: unknown[] = [];
    const onReport = (report: HostReport) => {
      if ('started' in report) starts.push([hourOf(report.started), host]);
      else if ('error' in report) errors.push(report.error);
      else replies.push(report.reply);
    };
    const env = { TENURE_TABLE: tableName, HOST: host };
    const program = await startProgram<HostReport, HostCommand>(context, 'job-host', version, onReport, env);
    const reply = () => until(`a reply of the ${host} host`, () => replies.shift());
    await reply();
    const ask = (command: HostCommand) => {
      program.send(command);
      return reply();
    };
    const fire = (hour: number, lingers = false) => ask({ fireAt: firstAt + hour * HOUR_MS, lingers });
    return { ask, fire, finish: () => program.send('finish') };
  };
  const [old, current] = [await startHost('the last release', 'old'), await startHost('the working tree', 'new')];
  return { old, current, firstAt, hourOf, starts, errors };
}

test('each build makes a rerun that the other has requested, and can use the name of a job that it has removed', async (context) => {
  const { old, current, firstAt, starts, errors } = await sharedJob(context);
  expect([await current.fire(0), await old.fire(1)]).toEqual(['ran', 'ran']);
  await current.ask({ rerunAt: firstAt });
  expect([await old.fire(1), await old.fire(1), await current.fire(1)]).toEqual(['ran', 'done', 'done']);
  await old.ask({ rerunAt: firstAt });
  expect([await current.fire(1), await current.fire(1), await old.fire(1)]).toEqual(['ran', 'done', 'done']);
  expect(await current.ask('removeJob')).toBe(true);
  expect(await old.fire(2)).toBe('ran');
  expect(await old.ask('removeJob')).toBe(true);
  expect(await current.fire(3)).toBe('ran');
  expect(starts.map((start) => start.join(' '))).toEqual(['0 new', '1 old', '0 old', '0 new', '2 old', '3 new']);
  expect(errors).toEqual([]);
});

test("each period runs once, each build obeys the other's pause, and both list the same history", async (context) => {
  const { old, current, hourOf, starts, errors } = await sharedJob(context);

  // Each release sees that the other has run a period, and of two that race, one runs it.
  expect([await old.fire(0), await current.fire(0)]).toEqual(['ran', 'done']);
  expect([await current.fire(1), await old.fire(1)]).toEqual(['ran', 'done']);
  const race = await Promise.all([old.fire(2), current.fire(2)]);
  expect(race.filter((result) => result === 'ran')).toHaveLength(1);
  const winner = race[0] === 'ran' ? 'old' : 'new';

  // The pause arrives during a run of the last release.
  const lingering = old.fire(3, true);
  await until('the old host runs the job', () => starts.some(([hour]) => hour === 3));
  expect(await current.ask('pauseJob')).toMatchObject({ state: 'running', pausedAt: expect.any(Number) });
  old.finish();
  expect([await lingering, await old.fire(3)]).toEqual(['ran', 'done']);

  expect([await current.fire(4), await old.fire(4)]).toEqual(['paused', 'paused']);
  await old.ask('resumeJob');
  // A firing that was due before the resume stays skipped, so the next ones are in the future.
  expect([await current.fire(4), await old.fire(4), await current.fire(26)]).toEqual(['paused', 'paused', 'ran']);
  await old.ask('pauseJob');
  expect(await current.fire(27)).toBe('paused');
  await current.ask('resumeJob');
  expect([await old.fire(28), await current.fire(28)]).toEqual(['ran', 'done']);

  const hosts = ['old', 'new', winner, 'old', 'new', 'old'];
  expect(starts).toEqual([0, 1, 2, 3, 26, 28].map((hour, index) => [hour, hosts[index]]));
  for (const reader of [old, current]) {
    const { runs } = (await reader.ask('jobStatus')) as JobStatus;
    expect(runs.map(({ periodAt, outcome, host }) => [hourOf(periodAt), outcome, host]).reverse()).toEqual(
      starts.map(([hour, host]) => [hour, 'done', host]),
    );
  }
  expect(errors).toEqual([]);
});
