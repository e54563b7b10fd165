/** A job whose work is an ECS task, on virtual time. The rehearsal of the alarms runs its bundle and its role. */
import { describe, expect, test, vi } from 'vitest';
import { jobMetricsOf } from '../../../lib/serverless/jobs/metrics.js';
import { HEALTHY } from '../../support/account/services/ecs-tasks.js';
import { NO_FAULT } from '../../support/required-faults.js';
import { CONTAINER_SCENARIOS } from '../../support/simulation/container/scenarios.js';
import { MINUTE, TickedJob } from '../../support/simulation/container/ticked-job.js';

const QUIET = { JobFailed: 0, JobOverdue: 0 };

/** Its first tick is at 09:59, and records the schedule. */
function jobWith(script = {}, options = {}) {
  const job = new TickedJob({ cron: '0 * * * *', ...options });
  job.ecs.script = { ...HEALTHY, ...script };
  return job;
}

const metricsOf = async (job: TickedJob) => jobMetricsOf(await job.status(), job.now);
const outcomesOf = async (job: TickedJob) => (await job.status()).runs.map(({ outcome }) => outcome);
const refusal = (name: string, status = 400) => ({
  status,
  body: { __type: `com.amazonaws.ecs#${name}`, message: 'no' },
});

test.each(Object.entries(CONTAINER_SCENARIOS))('%s', async (_, { play }) => {
  expect(await play()).toEqual([]);
});

describe('a healthy run', () => {
  test('gets its firing and its token, and is shown with its task', async () => {
    const job = jobWith();
    job.settings = { ...job.settings, command: ['run'], environment: { BUCKET: 'b' } };
    await job.tick(2);
    const [{ arn, environment, input }] = job.ecs.tasks;
    const running = { outcome: 'running', host: `task-${arn.split('/').at(-1)}`, term: 1 };
    expect(await job.status()).toMatchObject({ state: 'running', container: { task: arn }, runs: [running] });
    expect(input.overrides.containerOverrides).toMatchObject([{ name: 'export', command: ['run'] }]);
    expect(environment).toEqual({
      BUCKET: 'b',
      TENURE_ELECTION: 'test',
      TENURE_TABLE: 'in-memory',
      TENURE_FIRING: '2030-01-07T10:00:00.000Z',
      TENURE_TRY: '1',
      TENURE_TERM: '1',
    });
    await job.tick(3);
    const { state, runs, container } = await job.status();
    expect([state, Math.round(runs[0].durationMs / MINUTE), container]).toEqual(['done', 2, undefined]);
  });

  test('may outlast firings, of which the latest then runs', async () => {
    const job = jobWith({ runsMs: 16 * MINUTE }, { cron: '*/5 * * * *' });
    for (let minute = 0; minute < 22; minute += 1) {
      await job.tick(1);
      expect(await metricsOf(job)).toEqual(QUIET);
    }
    expect(job.tries).toEqual(['10:00#1', '10:15#1']);
  });

  test('hides no firing that is past its starting deadline, or that a dead tick has missed', async () => {
    const late = jobWith({ runsMs: 13 * MINUTE }, { cron: '*/10 * * * *', startingDeadlineMs: 3 * MINUTE });
    await late.tick(17);
    const dead = jobWith({}, { cron: '*/10 * * * *' });
    await dead.tick(2);
    await dead.world.pass(30 * MINUTE);
    await dead.tick(1);
    expect([await outcomesOf(late), await outcomesOf(dead)]).toEqual([
      ['missed', 'done'],
      ['running', 'missed', 'done'],
    ]);
  });

  test.each([
    ['*/10 * * * *', 3],
    ['*/2 * * * *', 5],
  ])(
    'at %s is overdue once a firing has waited for its deadline of %d minutes, and recovers',
    async (cron, minutes) => {
      const job = jobWith({ runsMs: 25 * MINUTE }, { cron, startingDeadlineMs: minutes * MINUTE });
      const lateAfter = (cron.includes('10') ? 10 : 2) + minutes;
      await job.tick(1 + lateAfter);
      expect(await metricsOf(job)).toEqual(QUIET);
      job.ecs.script = { ...HEALTHY, runsMs: 10_000, stopsMs: 0 };
      for (let minute = lateAfter; minute < 25; minute += 1) {
        await job.tick(1);
        expect([(await job.status()).state, await metricsOf(job)]).toEqual([
          'running',
          { JobFailed: 0, JobOverdue: 1 },
        ]);
      }
      await job.tick(15);
      expect([await metricsOf(job), job.ecs.violations]).toEqual([QUIET, []]);
    },
  );

  test('misses no firing while the job is paused', async () => {
    const job = jobWith({ runsMs: 10 * MINUTE }, { cron: '*/2 * * * *', startingDeadlineMs: 3 * MINUTE });
    await job.tick(2);
    await job.settle(job.operator.pauseJob());
    await job.tick(13);
    expect(await outcomesOf(job)).toEqual(['done']);
  });

  test('has succeeded if its container has exited in time, and the task is still stopping at the timeout', async () => {
    const job = jobWith({ runsMs: MINUTE, stopsMs: 4 * MINUTE });
    job.settings = { ...job.settings, timeoutMs: 2 * MINUTE };
    await job.tick(8);
    expect(await outcomesOf(job)).toEqual(['done']);
  });
});

describe('a failed try', () => {
  test.each([
    [{ exitCode: 3 }, 'Exit code 3'],
    [{ failure: 'ATTRIBUTE' }, 'The task did not start: ATTRIBUTE'],
    [{ stopCode: 'TaskFailedToStart', stoppedReason: 'No image', exitCode: undefined }, 'TaskFailedToStart: No image'],
    [{ stopCode: 'SpotInterruption', stoppedReason: 'Interrupted', exitCode: 0 }, 'SpotInterruption: Interrupted'],
    [{ invisibleMs: Number.POSITIVE_INFINITY }, 'ECS no longer knows the task, so its exit code is lost.'],
  ])('with %o has its reason, and is retried after the backoff', async (script, error) => {
    const job = jobWith(script, { maxTries: 2, backoffMs: 10 * MINUTE });
    await job.tick(9);
    job.ecs.script = HEALTHY;
    expect((await job.status()).runs).toMatchObject([{ outcome: 'failed', try: 1, error }]);
    await job.tick(14);
    expect(await outcomesOf(job)).toEqual(['done', 'failed']);
  });

  test('is a task that ECS has forgotten while the tick was dead', async () => {
    const job = jobWith({}, { cron: '0 10 * * *' });
    await job.tick(2);
    await job.world.pass(90 * MINUTE);
    expect((await job.status()).state).toBe('failed');
    await job.tick(1);
    expect([(await job.status()).runs[0].error, job.tries]).toEqual([expect.stringMatching(/no longer/), ['10:00#1']]);
  });
});

test("a long reason is whole in the run's event, and keeps its cause in the record", async () => {
  const stoppedReason = `ResourceInitializationError: ${'unable to pull secrets: '.repeat(20)}no such secret`;
  const sidecar = { exitCode: undefined, reason: 'not started' };
  const job = jobWith({ stopCode: 'TaskFailedToStart', stoppedReason, exitCode: undefined, sidecar });
  const reported: unknown[] = [];
  job.between = ({ election }) => election.on('run', report);
  const report = ({ error }) => reported.push(error);
  await job.tick(5);
  expect(reported).toEqual([`TaskFailedToStart: ${stoppedReason} (sidecar: not started)`]);
  expect((await job.status()).runs[0].error).toMatch(/^(?=.{200}$)TaskFailedToStart: Res.* \.\.\. .*no such secret$/);
});

test.each([
  [{ exitCode: 1 }, ['sidecar'], 'failed'],
  [{ exitCode: 137, reason: 'OutOfMemoryError: Container killed due to memory usage' }, ['sidecar'], 'failed'],
  [{ exitCode: undefined, reason: 'CannotStartContainerError: no such file' }, ['sidecar'], 'failed'],
  [{ exitCode: 137 }, ['sidecar'], 'done'],
  [{ exitCode: 143 }, ['sidecar'], 'done'],
  [{ exitCode: 1 }, undefined, 'done'],
])(
  'if another container ends with %o, and %o may be the work, the run is %s',
  async (sidecar, alternatives, outcome) => {
    const job = jobWith({ sidecar });
    job.settings = { ...job.settings, alternatives };
    await job.tick(2);
    job.settings = { ...job.settings, alternatives: undefined }; // a deployment during the run
    await job.tick(3);
    expect(await outcomesOf(job)).toEqual([outcome]);
  },
);

test.each([
  [{ exitCode: 137, reason: 'OutOfMemoryError: Container killed due to memory usage' }, ['sidecar'], 'failed'],
  [{ exitCode: 137, reason: 'OutOfMemoryError: Container killed due to memory usage' }, undefined, 'done'],
  [{ exitCode: 1 }, ['sidecar'], 'done'],
])('if a sidecar ends with %o, and %o are essential, the run is %s', async (sidecar, sidecars, outcome) => {
  const job = jobWith({ sidecar });
  job.settings = { ...job.settings, sidecars };
  await job.tick(5);
  expect(await outcomesOf(job)).toEqual([outcome]);
});

describe('a lack of capacity', () => {
  const DAILY = { cron: '0 10 * * *' };

  test.each([
    { failures: [{ reason: 'Capacity is unavailable at this time. Please try again later' }] },
    { failures: [{ reason: 'ATTRIBUTE' }, { reason: 'RESOURCE:MEMORY' }] },
    { failures: [{ reason: 'You’ve reached the limit on the number of vCPUs you can run concurrently' }] },
    { __type: 'InvalidParameterException', message: 'No Container Instances were found in your cluster.' },
    { __type: 'InvalidParameterException', message: 'Request limit exceeded. (ErrorCode: RequestLimitExceeded)' },
    { __type: 'ClientException', message: 'Tasks provisioning capacity limit exceeded.' },
  ])('costs no try, and the try stays running beyond its timeout: %j', async (body) => {
    const job = jobWith({}, DAILY);
    job.settings = { ...job.settings, timeoutMs: 5 * MINUTE };
    job.intercept = () => ({ status: body.failures ? 200 : 400, body });
    await job.tick(21);
    expect([await outcomesOf(job), job.failures.length]).toEqual([['running'], 20]);
    job.intercept = NO_FAULT;
    await job.tick(4);
    expect([await outcomesOf(job), job.tries]).toEqual([['done'], ['10:00#1']]);
  });

  test('is asked about with a new client token, in case ECS repeats its answer to the old one', async () => {
    const job = jobWith({ failure: 'RESOURCE:CPU' }, DAILY);
    const serve = vi.spyOn(job.ecs, 'serve');
    await job.tick(4);
    expect(new Set(serve.mock.calls.map(([, { clientToken }]) => clientToken)).size).toBe(3);
  });

  /** A try that has been throttled once, and refused twice. ECS has capacity again. */
  async function waitingJob() {
    const job = jobWith({ failure: 'RESOURCE:CPU' }, DAILY);
    job.intercept = () => refusal('ThrottlingException');
    await job.tick(2);
    job.intercept = NO_FAULT;
    await job.tick(2);
    job.ecs.script = HEALTHY;
    return job;
  }

  test('ends with a deployment to another cluster', async () => {
    const job = await waitingJob();
    job.settings = { ...job.settings, cluster: 'cluster/green' };
    await job.tick(1);
    expect(job.ecs.tasks.map(({ input }) => input.cluster)).toEqual(['cluster/green']);
  });

  test.each(['pause', 'suspension'])('starts no task during a %s', async (how) => {
    const job = await waitingJob();
    if (how === 'pause') await job.settle(job.operator.pauseJob());
    else job.options = { ...job.options, suspended: true };
    await job.tick(2);
    expect([await job.status(), job.tries]).toMatchObject([{ state: 'paused', runs: [{ outcome: 'failed' }] }, []]);
  });

  test.each(['TaskFailedToStart: RESOURCE:CPU', 'Timeout waiting for network interface provisioning to complete.'])(
    'costs no try if ECS finds it only after accepting the task: %s',
    async (stoppedReason) => {
      const script = { stopCode: 'TaskFailedToStart', stoppedReason, exitCode: undefined };
      const job = jobWith({ ...script, sidecar: { exitCode: undefined } }, DAILY);
      await job.tick(2);
      job.ecs.script = HEALTHY;
      await job.tick(8);
      expect([await outcomesOf(job), job.tries]).toEqual([['done'], ['10:00#1', '10:00#1']]);
      expect(job.failures).toMatchObject([{ message: expect.stringMatching(`no capacity.*${stoppedReason}`) }]);
    },
  );

  test.each([
    ['25 minutes', {}, 25],
    ['the starting deadline', { startingDeadlineMs: 5 * MINUTE }, 4],
  ])('fails the try with its reason after %s', async (_, options, minutes) => {
    const job = jobWith({ failure: 'RESOURCE:CPU' }, { ...DAILY, ...options });
    await job.tick(1 + minutes);
    expect(await outcomesOf(job)).toEqual(['running']);
    await job.tick(2);
    expect((await job.status()).runs).toMatchObject([
      { outcome: 'failed', error: 'The task did not start: RESOURCE:CPU' },
    ]);
  });
});

describe('ECS', () => {
  test.each(['ThrottlingException', 'ServerException'])('says nothing about a task with %s', async (name) => {
    const job = jobWith();
    for (const failing of ['RunTask', 'DescribeTasks']) {
      const reply = refusal(name, name === 'ServerException' ? 500 : 400);
      job.intercept = (operation) => (operation === failing ? reply : undefined);
      await job.tick(8);
    }
    job.intercept = NO_FAULT;
    await job.tick(1);
    expect([await outcomesOf(job), job.tries, job.failures.length]).toEqual([['done'], ['10:00#1'], 14]);
  });

  test('may deny one launch during a deployment, without costing the try', async () => {
    const job = jobWith();
    job.intercept = () => refusal('AccessDeniedException');
    await job.tick(2);
    job.intercept = NO_FAULT;
    await job.tick(4);
    expect(await outcomesOf(job)).toEqual(['done']);
  });

  test('is searched for the task of a lost reply, if the launch cannot be repeated', async () => {
    const job = jobWith({ runsMs: 5 * MINUTE }, { maxTries: 2 });
    job.intercept = (operation, serve) => {
      if (operation !== 'RunTask') return undefined;
      return job.ecs.tasks.length > 0 ? refusal('AccessDeniedException') : { ...serve(), ...refusal('Lost', 502) };
    };
    await job.tick(9);
    expect([await outcomesOf(job), job.tries]).toEqual([['done'], ['10:00#1']]);
  });

  test('gets no repeated launch once it may have forgotten the token', async () => {
    const job = jobWith({}, { cron: '0 10 * * *' });
    job.intercept = (_, serve) => ({ ...serve(), ...refusal('Lost', 502) });
    await job.tick(2);
    job.intercept = NO_FAULT;
    await job.world.pass(70 * MINUTE);
    await job.tick(2);
    expect([await outcomesOf(job), job.tries]).toEqual([['failed'], ['10:00#1']]);
  });
});

describe('while a container runs', () => {
  test('a pause lets it end, and a requested run waits for it', async () => {
    const job = jobWith({ runsMs: 3 * MINUTE }, { cron: '*/2 * * * *' });
    await job.tick(2);
    await job.settle(job.operator.pauseJob());
    await job.settle(job.operator.requestRun());
    await job.tick(12);
    expect([await outcomesOf(job), job.ecs.violations]).toEqual([['done', 'done'], []]);
    expect(await job.status()).toMatchObject({ state: 'paused', runs: [{ requested: true }, { try: 1 }] });
  });

  test('a deployment with `suspended` lets it end, and starts no other', async () => {
    const job = jobWith({ runsMs: 3 * MINUTE }, { cron: '*/2 * * * *' });
    await job.tick(2);
    job.options = { ...job.options, suspended: true };
    await job.tick(10);
    expect([await outcomesOf(job), await metricsOf(job)]).toEqual([['done'], QUIET]);
  });

  test('the job cannot be removed, and a rerun waits and gets its own firing', async () => {
    const job = jobWith({ runsMs: 3 * MINUTE });
    await job.tick(2);
    await expect(job.settle(job.operator.removeJob())).rejects.toMatchObject({
      code: 'Busy',
      message: expect.stringContaining('tenure job abandon test'),
    });
    await job.settle(job.operator.rerunJob('2030-01-07T08:00:00Z'));
    await job.tick(10);
    expect([job.tries, await outcomesOf(job), job.ecs.violations]).toEqual([
      ['10:00#1', '08:00#1'],
      ['done', 'done'],
      [],
    ]);
  });

  test('a host with other work starts nothing, says why, and runs once the container is abandoned', async () => {
    const job = jobWith({}, { cron: '*/2 * * * *' });
    await job.tick(2);
    const { election } = job.host();
    const seen = new Set();
    election.on('error', ({ message }) => seen.add(/tenure job abandon test/.test(message) ? 'told' : message));
    void election.schedule(() => seen.add('ran'), job.options);
    await job.world.pass(2 * MINUTE);
    expect([[...seen], await outcomesOf(job)]).toEqual([['told'], ['running']]);
    await job.settle(job.operator.abandonContainer());
    await job.world.pass(MINUTE / 2);
    expect([[...seen], await outcomesOf(job)]).toEqual([
      ['told', 'ran'],
      ['done', 'failed'],
    ]);
  });
});
