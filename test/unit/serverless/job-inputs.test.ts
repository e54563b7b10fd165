/** The inputs that a template passes to a job's function. */
import { afterEach, expect, test, vi } from 'vitest';
import { jobHandler } from '../../../lambda/shared/job-inputs.js';

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

function invoke(settings) {
  vi.stubEnv('TENURE_ELECTION', 'report');
  vi.stubEnv('TENURE_JOB', JSON.stringify(settings));
  return jobHandler((options) => async () => options)();
}

test.each([
  [
    { schedule: 'rate(2 hours)', timeZone: 'UTC', maxTries: 2 },
    { periodMs: 7_200_000, maxTries: 2 },
  ],
  [
    { schedule: '@daily', timeZone: 'Asia/Tokyo' },
    { cron: '@daily', timeZone: 'Asia/Tokyo' },
  ],
])('%j becomes %j', async (settings, options) => {
  expect(await invoke(settings)).toEqual(options);
});

test.each([
  ['0 25 * * *', 'UTC', 'schedule'],
  ['0 0 30 2 *', 'UTC', 'schedule'],
  ['@daily', 'Europe/Londn', 'time_zone'],
  ['rate(1 day)', 'Europe/London', 'time_zone'],
])('%s in %s fires the alarm, and the log names %s', async (schedule, timeZone, input) => {
  const lines = [];
  vi.spyOn(process.stdout, 'write').mockImplementation((text) => lines.push(JSON.parse(text)) > 0);
  await expect(invoke({ schedule, timeZone })).rejects.toMatchObject({ code: 'BadOption' });
  expect(lines).toMatchObject([
    { message: expect.stringContaining(`The input \`${input}\``) },
    { Election: 'report', JobFailed: 1 },
  ]);
});
