/**
 * One seeded life of a job with hosts whose work always fails. They are nearer to the table than the healthy host, or
 * their clocks are ahead. Some crash instead of throwing, and are restarted on the same machine. Some lives begin with
 * an outage in which the healthy host fails too.
 *
 * Each broken host may cost one firing, and one more if its clock is further ahead than its first wait.
 */
import type { JobHandler } from '../../../../lib/index.js';
import { HOUR, type JobHost, JobHosts, MINUTE, SECOND } from './job-hosts.js';
import { onEachSeed } from './seeds.js';

const PERIOD_MS = 2 * MINUTE;
const FIRINGS = 15;

async function run(seed: number) {
  const job = new JobHosts(seed);
  const { random } = job;
  const settings = {
    broken: random.pick([1, 1, 2, 3]),
    distanceMs: random.pick([0, 1, 30, 100]),
    aheadMs: random.pick([0, 5, 100, 3 * SECOND, 20 * SECOND]),
    crashes: random.withProbability(0.3),
    outageMs: random.pick([0, 0, 5 * PERIOD_MS]),
    catchUpMs: random.pick([undefined, HOUR]),
  };
  const timeline = [JSON.stringify(settings)];
  const options = { periodMs: PERIOD_MS, catchUpMs: settings.catchUpMs };
  const recoveredAt = job.now + settings.outageMs;
  const finished = new Set<number>();
  let processes = 0;

  const start = (machine: number): void => {
    const isBroken = machine > 0;
    const work: JobHandler = async (_, { period, firing }) => {
      timeline.push(`${new Date(job.now).toISOString()} ${host.election.id} starts ${firing}`);
      await host.sleep(200);
      if (isBroken && settings.crashes) {
        host.isAlive = false;
        void supervisor.sleep(5 * SECOND).then(() => start(machine));
        await new Promise(() => {});
      }
      if (isBroken || period.getTime() < recoveredAt) throw new Error('The work has failed.');
      finished.add(period.getTime());
    };
    processes += 1;
    const place = isBroken ? { aheadMs: settings.aheadMs } : { distanceMs: settings.distanceMs };
    const election = { id: `machine${machine}-${processes}-0123abcd` };
    const host: JobHost = job.deploy(work, options, { ...place, election });
  };
  const supervisor = job.host();
  for (let machine = 0; machine <= settings.broken; machine += 1) start(machine);
  await job.pass(settings.outageMs + FIRINGS * PERIOD_MS);
  job.killAll();

  const lost = FIRINGS - finished.size;
  const isTooMany = lost > settings.broken + 1;
  return { timeline, violation: isTooMany ? `${lost} of ${FIRINGS} firings have failed: ${timeline[0]}` : undefined };
}

export const simulateBrokenHosts = (defaultSeeds: number): Promise<string[]> => onEachSeed(defaultSeeds, run);
