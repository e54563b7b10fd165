/** A firing that has finished never starts by itself, and the status agrees. */
import { describe, expect, test } from 'vitest';
import { newKeyText } from '../../../lib/jobs/job-view.js';
import { DAY, HOUR, JobHosts, MINUTE, ORIGIN } from '../../support/simulation/jobs/job-hosts.js';

const DAILY = { cron: '0 1 * * *' };
const FIRING = ORIGIN + HOUR;

function scene() {
  const job = new JobHosts();
  const runs: number[] = [];
  const failing = new Set<number>();
  const work = (_, { period }) => {
    runs.push(+period);
    if (failing.has(+period)) throw new Error('Down.');
  };
  const deploy = async (options) => {
    job.killAll();
    job.deploy(work, options);
    await job.pass(MINUTE);
  };
  return { job, runs, failing, work, deploy };
}

/** The hosts were down at the firing, and are back after its deadline. */
async function missed() {
  const all = scene();
  await all.deploy({ ...DAILY, startingDeadlineMs: MINUTE });
  all.job.killAll();
  await all.job.pass(2 * HOUR);
  await all.deploy({ ...DAILY, startingDeadlineMs: MINUTE });
  return all;
}

describe.each([{ catchUpMs: DAY }, { startingDeadlineMs: 12 * HOUR }, {}])('after a deployment of %j', (options) => {
  test.each([
    ['was run again', (operator) => operator.rerunJob(new Date(FIRING)), [FIRING]],
    ['was dismissed', (operator) => operator.dismissFirings({ from: FIRING, until: FIRING }), []],
  ])('a missed firing that %s does not start, and its job is healthy', async (_, remedy, expected) => {
    const { job, runs, deploy } = await missed();
    await job.operate(remedy);
    await job.pass(MINUTE);
    await deploy({ ...DAILY, ...options });
    expect(runs).toEqual(expected);
    expect(await job.status()).toMatchObject({ state: 'done', dueAt: undefined });
    await job.pass(DAY);
    expect(runs).toEqual([...expected, FIRING + DAY]);
  });

  test('a missed firing that nobody has made up for starts', async () => {
    const { job, runs, deploy } = await missed();
    expect(await job.status()).toMatchObject({ state: 'overdue', dueAt: FIRING });
    await deploy({ ...DAILY, ...options });
    expect(runs).toEqual([FIRING]);
  });
});

test('a plain run is refused after a failed firing, also behind a missed one, but not after that alone', async () => {
  expect(newKeyText(await (await missed()).job.status(), 'job')).toBeUndefined();
  const { job, failing, deploy } = scene();
  failing.add(FIRING);
  await deploy(DAILY);
  await job.pass(2 * HOUR);
  job.killAll();
  await job.pass(DAY);
  await deploy({ ...DAILY, startingDeadlineMs: MINUTE });
  expect(newKeyText(await job.status(), 'job')).toContain(new Date(FIRING).toISOString());
});

describe('an operator whose clock is ahead', () => {
  async function beforeFiring() {
    const all = scene();
    await all.deploy({ periodMs: MINUTE });
    const next = Math.ceil(all.job.now / MINUTE) * MINUTE;
    return { ...all, next, hurry: (call) => all.job.operate(call, undefined, 2 * MINUTE) };
  }

  test('starts no firing early, and none twice', async () => {
    const { job, runs, next, hurry } = await beforeFiring();
    await hurry((operator) => operator.rerunJob(new Date(next), { ifUnfinished: true }));
    await job.pass(next - job.now - 1);
    expect(runs).not.toContain(next);
    await job.pass(3 * MINUTE);
    expect([runs.filter((firing) => firing === next), (await job.status()).reruns]).toEqual([[next], undefined]);
  });

  test('dismisses no future firing, and hides no failure of it', async () => {
    const { job, failing, next, hurry } = await beforeFiring();
    failing.add(next);
    await hurry((operator) => operator.dismissFirings({ from: next, until: next }));
    await job.pass(3 * MINUTE);
    expect((await job.status()).unfinished).toMatchObject([{ from: next, until: next, why: 'failed' }]);
  });
});

test.each([
  [{ periodMs: DAY }, undefined],
  [{ cron: '0 0 * * *' }, [{ from: ORIGIN + 3 * DAY, until: ORIGIN + 4 * DAY, why: 'missed' }]],
])('runOnce() with %j lists the days without a call only if they are wanted', async (schedule, unfinished) => {
  const { job, work } = scene();
  const { election } = job.host();
  for (const days of [1, 1, 3, 0]) {
    await job.settle(election.runOnce(work, schedule));
    await job.pass(days * DAY);
  }
  expect({ list: (await job.status()).unfinished }).toMatchObject({ list: unfinished });
});

test('a second unblock skips only the firings that have run ahead', async () => {
  const { job, runs, work } = scene();
  const tick = (aheadMs = 0) => job.settle(job.host({ aheadMs }).election.runDue(work, { periodMs: MINUTE }));
  await tick();
  await job.pass(3 * MINUTE);
  await job.settle(job.host().election.runDue(work, { periodMs: MINUTE, startingDeadlineMs: 1 })); // records a miss
  for (const aheadMs of [20 * MINUTE, 40 * MINUTE]) {
    await job.pass(3 * MINUTE);
    await tick(aheadMs);
    await job.operate((operator) => operator.unblockJob());
  }
  await job.pass(MINUTE);
  expect([await tick(), runs.length]).toMatchObject([{ ran: true }, 3]);
});
