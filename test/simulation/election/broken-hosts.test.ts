/** Hosts that have failed let others go first, and that costs little where there is no other, or no failure. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { untilAborted } from '../../support/scene.js';
import { HOUR, JobHosts, MINUTE, SECOND } from '../../support/simulation/jobs/job-hosts.js';

const fail = () => Promise.reject(new Error('No space left on device'));

describe('a job', () => {
  /** Starts hosts whose work always fails, and returns how late each firing has started. */
  function failing(job: JobHosts, hosts: number, options, workMs = 0): number[] {
    const delays = [];
    for (let n = 0; n < hosts; n += 1) {
      const host = job.deploy(async (_, { period }) => {
        delays.push(job.now - period.getTime());
        await host.sleep(workMs);
        await fail();
      }, options);
    }
    return delays;
  }

  test.each([
    ['one host', 1, {}, 0],
    ['a failure everywhere', 3, {}, 0],
    ['a short deadline', 1, { startingDeadlineMs: 400 }, 0],
    ['a short deadline on three hosts', 3, { startingDeadlineMs: 400 }, 0],
    ['work that takes most of its period', 2, {}, 57 * SECOND],
  ])('with %s starts each firing, and only beside another host a second late', async (_, hosts, options, workMs) => {
    const job = new JobHosts();
    const delays = failing(job, hosts, { periodMs: MINUTE, ...options }, workMs);
    await job.pass(20 * MINUTE);
    expect(delays).toHaveLength(20);
    expect(Math.max(...delays)).toBeLessThan(hosts === 1 ? 300 : 1_300);
  });

  test('whose deadline leaves no time to spare loses no firing to a host that is gone', async () => {
    const job = new JobHosts();
    const starts = [];
    const options = { periodMs: MINUTE, startingDeadlineMs: SECOND };
    job.deploy((_, { firing }) => starts.push(firing) === 1 && fail(), options, { distanceMs: 45 });
    const other = job.deploy(() => {}, options, { distanceMs: 200 });
    await job.until('its hint', () => job.item.passedOver !== undefined);
    other.isAlive = false;
    await job.pass(19 * MINUTE);
    expect(starts.length).toBe(20);
  });

  test.each([
    [1, 'preferred'],
    [2, 'spare'],
  ])('whose preferred host has failed %i times in a row stays with the %s one', async (failures, expected) => {
    const job = new JobHosts();
    const tried = [];
    const work = () => tried.push('preferred') <= failures && fail();
    job.deploy(work, { periodMs: MINUTE }, { election: { priority: 1 } });
    job.deploy(() => tried.push('spare'), { periodMs: MINUTE }, { distanceMs: 30 });
    await job.pass(6 * MINUTE);
    expect(tried.slice(failures)).toEqual(Array(6 - failures).fill(expected));
  });

  test('starts within two seconds on another host, long after an outage that all have shared', async () => {
    const job = new JobHosts();
    const recoveredAt = job.now + 5 * HOUR;
    const starts = [];
    for (let n = 0; n < 3; n += 1) {
      const host = job.deploy(
        (_, { period }) => starts.push({ host, lateMs: job.now - period.getTime() }) && job.now < recoveredAt && fail(),
        { periodMs: HOUR },
      );
    }
    await job.pass(7 * HOUR);
    starts.at(-1).host.isAlive = false;
    await job.pass(HOUR + 2 * MINUTE);
    expect(starts).toHaveLength(8);
    expect(starts.at(-1).lateMs).toBeLessThan(2 * SECOND);
  });

  test('with twenty healthy hosts sends few writes for each firing', async () => {
    const job = new JobHosts();
    const hosts = Array.from({ length: 20 }, () => job.deploy(() => {}, { periodMs: MINUTE }));
    await job.pass(MINUTE);
    const requests = [];
    for (const host of hosts) host.beforeRequest = (command) => void requests.push(command.constructor.name);
    await job.pass(10 * MINUTE);
    expect(requests.filter((name) => name === 'UpdateItemCommand').length / 10).toBeLessThan(12);
  });

  test('starts one firing a second late once the host that it gave way to is gone', async () => {
    const job = new JobHosts();
    const options = { periodMs: MINUTE };
    const delays = [];
    job.deploy((_, { period }) => delays.push(job.now - period.getTime()) === 1 && fail(), options);
    const healthy = job.deploy(() => {}, options, { distanceMs: 50 });
    await job.pass(3 * MINUTE);
    healthy.isAlive = false;
    await job.pass(2 * MINUTE);
    expect(delays.map((ms) => Math.floor(ms / SECOND))).toEqual([0, 1, 0]);
  });

  test('starts one firing late, and loses none, once the host that had spoken up is gone', async () => {
    const job = new JobHosts();
    const options = { periodMs: HOUR };
    const delays = [];
    const work = (_, { period }) => delays.push(job.now - period.getTime()) <= 2 && fail();
    job.deploy(work, options, { aheadMs: 5 * SECOND });
    const healthy = job.deploy(() => {}, options);
    await job.pass(4 * HOUR);
    expect(delays).toHaveLength(2);
    healthy.isAlive = false;
    await job.pass(2 * HOUR + 2 * MINUTE);
    expect(delays.map((ms) => Math.round(ms / SECOND) + 5)).toEqual([0, 1, 100, 0]);
  });

  test.each([undefined, 20 * SECOND])(
    'gives its third try to the host that has not failed (backoff %s)',
    async (backoffMs) => {
      const job = new JobHosts();
      const options = { periodMs: HOUR, maxTries: 3, backoffMs };
      const tried = [];
      for (const id of ['a', 'b']) job.deploy(() => tried.push(id) && fail(), options);
      job.deploy(() => tried.push('healthy'), options, { aheadMs: -150, distanceMs: 20 });
      await job.pass(HOUR + 5 * MINUTE);
      expect(tried.at(-1)).toBe('healthy');
    },
  );

  test('of a crontab, with a new process for each call, passes from the broken machine to another', async () => {
    const job = new JobHosts();
    const tried = [];
    for (let call = 1; call <= 12; call += 1) {
      const runOn = (machine, work, distanceMs) => {
        const { election } = job.host({ distanceMs, election: { id: `${machine}-${call}-0123abcd` } });
        return election.runOnce(() => tried.push(machine) && work(), { periodMs: MINUTE });
      };
      await job.settle(Promise.allSettled([runOn('broken', fail, 0), runOn('healthy', () => {}, 60)]));
      await job.pass(MINUTE - (job.now % MINUTE));
    }
    expect(tried).toEqual(['broken', ...Array(11).fill('healthy')]);
  });

  test('in Lambda functions asks none of them to wait, because their time is short', async () => {
    vi.stubEnv('AWS_LAMBDA_FUNCTION_NAME', 'nightly');
    onTestFinished(() => void vi.unstubAllEnvs());
    const job = new JobHosts();
    failing(job, 2, { periodMs: MINUTE });
    await job.pass(3 * MINUTE);
    expect(job.item.passedOver).toBeUndefined();
  });
});

describe('an election', () => {
  /** Candidates that lead until they are stopped. `leader()` waits for the next one. */
  function service() {
    const hosts = new JobHosts();
    const started = [];
    const start = (id, election = {}, distanceMs = 0) => {
      const host = hosts.host({ distanceMs, election: { id, ...election } });
      void host.election.run((leadership) => started.push(host) && untilAborted(leadership));
      return host;
    };
    /** Ends the leader, and resolves with the next one's id and how long that took. */
    const replace = async (how: 'kill' | 'close') => {
      await hosts.pass(MINUTE); // the standbys' polls get in step with the heartbeats
      const leader = started.at(-1);
      if (how === 'close') await hosts.settle(leader.election.close());
      leader.isAlive = false;
      const from = hosts.now;
      await hosts.until('the next leader', () => started.at(-1) !== leader);
      const tookMs = hosts.now - from;
      await hosts.pass(5 * SECOND);
      return { id: started.at(-1).election.id, tookMs };
    };
    return { hosts, start, replace };
  }

  /** A host of low priority has seen two preferred ones crash, and a fourth has just started. */
  async function afterTwoCrashes() {
    const { hosts, start, replace } = service();
    start('first', { priority: 1 });
    await hosts.pass(SECOND);
    const fallback = start('fallback');
    start('second', { priority: 1 });
    expect(await replace('kill')).toMatchObject({ id: 'second' });
    expect(hosts.lease.waiter).toBeUndefined();
    start('third', { priority: 1 });
    expect(await replace('kill')).toMatchObject({ id: 'third' });
    start('fourth', { priority: 1 });
    return { hosts, replace, fallback };
  }

  test('passes to the standby that has waited longest at the third failure in a row', async () => {
    const { hosts, replace } = await afterTwoCrashes();
    expect(await replace('kill')).toMatchObject({ id: 'fallback' });
    expect(hosts.lease.waiter).toBeUndefined();
  });

  test('keeps its order at a shutdown', async () => {
    const { replace } = await afterTwoCrashes();
    const { id, tookMs } = await replace('close');
    expect(id).toBe('fourth');
    expect(tookMs).toBeLessThan(400); // it includes the senior's short head start
  });

  test('keeps its order if the failures are ten minutes apart', async () => {
    const { hosts, start, replace } = service();
    start('first', { priority: 1 });
    await hosts.pass(SECOND);
    start('fallback');
    for (const id of ['second', 'third', 'fourth']) {
      start(id, { priority: 1 });
      await hosts.pass(9 * MINUTE);
      expect(await replace('kill')).toMatchObject({ id });
    }
  });

  test('passes to a distant standby while nearer hosts keep being shut down', async () => {
    const { hosts, start, replace } = service();
    start('first');
    await hosts.pass(SECOND);
    start('distant', {}, 30);
    const leaders = [];
    while (leaders.length < 10 && leaders.at(-1) !== 'distant') {
      start(`near-${leaders.length}`);
      leaders.push((await replace('close')).id);
    }
    expect(leaders.at(-1)).toBe('distant');
  });

  test.each([
    ['returns', () => {}, false],
    ['resigns', (leadership) => leadership.resign(), false],
    ['throws while it stops', (leadership, close) => close() && untilAborted(leadership).then(fail), false],
    ['throws', fail, true],
  ])('records whether work that %s has failed', async (_, work, hasFailed) => {
    const hosts = new JobHosts();
    const { election } = hosts.host();
    void election.run((leadership) => work(leadership, () => election.close()));
    await hosts.pass(5 * SECOND);
    expect([hosts.lease.reason.S, 'failedTerm' in hosts.lease]).toEqual(['resigned', hasFailed]);
  });

  test('records that a health check has failed', async () => {
    const hosts = new JobHosts();
    void hosts.host({ election: { healthCheck: () => false } }).election.run(untilAborted);
    await hosts.pass(5 * SECOND);
    expect(hosts.lease.failedTerm).toEqual({ N: '1' });
  });

  test('keeps its order after a term of five minutes', async () => {
    const { hosts, replace } = await afterTwoCrashes();
    await hosts.pass(5 * MINUTE);
    expect(await replace('kill')).toMatchObject({ id: 'fourth' });
  });

  test('ignores the hint of a killed standby after half an hour', async () => {
    const { hosts, replace, fallback } = await afterTwoCrashes();
    fallback.isAlive = false;
    await hosts.pass(30 * MINUTE);
    expect((await replace('kill')).tookMs).toBeLessThan(10.5 * SECOND);
  });

  test('waits for a killed standby once, and not for one that has closed', async () => {
    const tookMs = async (how: 'kill' | 'close') => {
      const { hosts, replace, fallback } = await afterTwoCrashes();
      if (how === 'close') await hosts.settle(fallback.election.close());
      fallback.isAlive = false;
      return (await replace('kill')).tookMs;
    };
    expect(await tookMs('close')).toBeLessThan(10.5 * SECOND);
    expect(await tookMs('kill')).toBeLessThan(16 * SECOND);
  });

  test('stores no hint during a deployment', async () => {
    const { hosts, start, replace } = service();
    start('first');
    await hosts.pass(SECOND);
    start('distant', {}, 100);
    for (const id of ['a', 'b', 'c', 'd']) {
      start(id);
      expect(await replace('close')).toMatchObject({ id });
      expect([hosts.lease.waiter, hosts.lease.failedTerm]).toEqual([undefined, undefined]);
    }
  });

  test('works for most of the time beside two preferred hosts that keep crashing', async () => {
    const hosts = new JobHosts();
    const supervisor = hosts.host();
    let leader: unknown;
    const start = (priority) => {
      const host = hosts.host({ election: { priority, yieldTo: 'priority' } });
      void host.election.run(async (leadership) => {
        leader = host;
        await (priority === 0 ? untilAborted(leadership) : host.sleep(8 * SECOND));
        leader = undefined;
        if (priority === 0) return;
        host.isAlive = false;
        void supervisor.sleep(5 * SECOND).then(() => start(priority));
        await new Promise(() => {});
      });
    };
    for (const priority of [0, 5, 5]) start(priority);
    let workingS = 0;
    for (let second = 0; second < 1_800; second += 1) {
      await hosts.pass(SECOND);
      if (leader !== undefined) workingS += 1;
    }
    expect(workingS / 1_800).toBeGreaterThan(0.8);
  });
});
