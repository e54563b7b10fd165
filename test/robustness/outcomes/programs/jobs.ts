/** Hosts whose own scheduler calls `runOnce()`. */
import { Election, type JobHandler, type RunOnceOptions } from 'tenure';
import { sleep } from '../../../support/until.js';
import { aborted, blockPastLease, LEASE_MS, nameOf, runAll, tableName } from './stage.js';

const HOUR_MS = 3_600_000;

type Job = (...args: [...Parameters<JobHandler>, shutDown: () => void]) => unknown;

/** A job, and the starts and reported errors of all its hosts. */
function periodicJob(name: string, options: Partial<RunOnceOptions> = {}) {
  const starts: string[] = [];
  const errors: string[] = [];
  /** A new host calls `runOnce()` for that hour of 1 January 2026, and ends. */
  const fire = async (hour: number, job: Job = () => {}) => {
    const election = new Election({ name, tableName, leaseMs: LEASE_MS });
    election.on('error', (error) => errors.push(nameOf(error)));
    const recorded: JobHandler = (leadership, run) => {
      starts.push(`hour ${run.period.getUTCHours()}, try ${run.tries + 1}`);
      return job(leadership, run, () => void election.close());
    };
    const at = new Date(Date.UTC(2026, 0, 1, hour, 5));
    return election
      .runOnce(recorded, { periodMs: HOUR_MS, at, ...options })
      .then((result) => (result.ran ? 'ran' : `skipped: ${result.why}`))
      .catch((error) => `threw: ${nameOf(error)}`)
      .finally(() => election.close());
  };
  return { fire, seen: { starts, errors } };
}

const fail = () => Promise.reject(new Error('no database'));

await runAll({
  async 'three hosts fire in each of three periods'(name) {
    const { fire, seen } = periodicJob(name);
    const runners: number[] = [];
    for (const hour of [1, 2, 3]) {
      const results = await Promise.all([fire(hour), fire(hour), fire(hour)]);
      runners.push(results.filter((result) => result === 'ran').length);
    }
    return { runners, late: [await fire(3), await fire(2)], ...seen };
  },

  async 'a scheduler fires less often than the period'(name) {
    const { fire, seen } = periodicJob(name);
    return { results: [await fire(1), await fire(2), await fire(9)], ...seen };
  },

  async 'a job throws in its only try'(name) {
    const { fire, seen } = periodicJob(name);
    return { results: [await fire(1, fail), await fire(1), await fire(2)], ...seen };
  },

  async 'a job throws once, and has a second try'(name) {
    const { fire, seen } = periodicJob(name, { maxTries: 2 });
    return { results: [await fire(1, (_, { tries }) => tries === 0 && fail()), await fire(1)], ...seen };
  },

  async 'a job stops on its signal during a shutdown'(name) {
    const { fire, seen } = periodicJob(name, { maxTries: 2 });
    const stopping: Job = ({ signal }, _, shutDown) => {
      shutDown();
      return aborted(signal);
    };
    return { results: [await fire(1, stopping), await fire(1)], ...seen };
  },

  async 'a job ignores its signal and finishes during a shutdown'(name) {
    const { fire, seen } = periodicJob(name, { maxTries: 2 });
    const finishing: Job = (_leadership, _run, shutDown) => {
      shutDown();
      return sleep(300);
    };
    return { results: [await fire(1, finishing), await fire(1)], ...seen };
  },

  async 'a job blocks the event loop past its lease in each try, and then checks its signal'(name) {
    const { fire, seen } = periodicJob(name, { maxTries: 2 });
    const blocking: Job = async ({ signal }) => {
      blockPastLease();
      await sleep(50);
      signal.throwIfAborted();
    };
    return { results: [await fire(1, blocking), await fire(1), await fire(2)], ...seen };
  },
});
