/** Hosts whose own scheduler calls `runOnce()`, under generated workloads and faults. */
import { Election, type JobHandler } from 'tenure';
import { wait } from '../../../../../lib/base/wait.js';
import { runFamilies } from '../generated.js';
import { cost, count, duration, familyOf, mean, sum, type Workload } from './harness/family.js';
import { drawFaults, scheduleFaults, spanOf, textOf } from './harness/faults.js';
import { Host, type Start } from './harness/host.js';
import { type Inputs, listOf, MINUTE_MS, SECOND_MS, seconds } from './harness/inputs.js';
import { LEASE_TABLE, Tables } from './harness/tables.js';
import { MANNERS, type Manner, work } from './harness/work.js';

interface JobPlan {
  readonly leaseMs: number;
  readonly periodMs: number;
  readonly maxTries: number;
  readonly workMs: number;
  readonly manner: Manner;
  /** For how long the job throws at the start of each period, because something that it needs is down. */
  readonly throwsMs: number;
  /** For how long each try blocks the event loop. */
  readonly blockMs: number;
}

/** For each period, how long after its start the job has reached its end. */
type Finishes = readonly number[][];

function periodicJob(inputs: Inputs): Workload {
  const size = inputs.magnitude(1, 10);
  const leaseMs = inputs.pick([10, 30]) * SECOND_MS;
  const periodMs = inputs.pick([1, 2, 5]) * MINUTE_MS;
  const plan: JobPlan = {
    leaseMs,
    periodMs,
    maxTries: inputs.pick([1, 2, 3, 5]),
    workMs: inputs.magnitude(SECOND_MS, 0.8 * periodMs),
    manner: inputs.pick(MANNERS),
    throwsMs: inputs.withProbability(0.25) ? inputs.magnitude(100, 20 * SECOND_MS) : 0,
    blockMs: inputs.withProbability(0.15) ? inputs.magnitude(leaseMs / 3, 1.5 * leaseMs) : 0,
  };
  const faults = drawFaults(inputs, inputs.pick([0, 1, 1, 2]), { leaseMs });
  const periods = Math.ceil(spanOf(faults) / periodMs) + 3;

  return {
    text: `${size} hosts; ${periods} periods; ${textOfJob(plan)}; ${textOf(faults)}`,
    async run(world) {
      const tables = new Tables(world);
      const finishes: Finishes = listOf(periods, () => []);
      const program = (start: Start) => runScheduler(start, plan, finishes);
      const hosts = listOf(size, (n) => new Host(`host-${n}`, world, tables, program));
      for (const host of hosts) host.start();
      scheduleFaults(world, hosts, faults, periodMs);
      await world.runUntil((periods + 2) * periodMs);
      const delaysMs = finishes.map(([firstMs = periodMs]) => Math.min(periodMs, firstMs) - plan.workMs);
      return {
        'periods without a finished run': count(finishes.filter((one) => one.length === 0).length),
        'repeats of a finished run': count(sum(finishes.map((one) => one.slice(1).length))),
        'mean delay of a run in s': duration(mean(delaysMs), leaseMs / 2 + periodMs / periods),
        'requests a period': { ...cost(tables.requests / periods), slack: size },
      };
    },
  };
}

/** Calls `runOnce()` at the start of each period, from the second of the simulation, as cron would. */
async function runScheduler(start: Start, plan: JobPlan, finishes: Finishes): Promise<void> {
  const { host, process, client, id, stopping } = start;
  const { leaseMs, periodMs, maxTries } = plan;
  const election = new Election({ name: 'invoices', tableName: LEASE_TABLE, client, id, leaseMs });
  election.on('error', () => {});

  const jobOf =
    (period: number): JobHandler =>
    async (leadership) => {
      const elapsedMs = () => process.nowMs - period * periodMs;
      if (elapsedMs() < plan.throwsMs) throw new Error('The database is restarting.');
      process.block(plan.blockMs);
      host.load += 1;
      const isFinished = await work(plan.manner, plan.workMs, leadership).finally(() => {
        host.load -= 1;
      });
      if (isFinished) finishes[period - 1]!.push(elapsedMs());
    };

  for (let period = Math.floor(process.nowMs / periodMs) + 1; ; period++) {
    await wait(period * periodMs - process.nowMs, stopping);
    if (stopping.aborted) return election.close();
    const at = new Date(Date.now() - process.nowMs + period * periodMs);
    if (period <= finishes.length) election.runOnce(jobOf(period), { periodMs, maxTries, at }).catch(() => {});
  }
}

function textOfJob({ leaseMs, periodMs, maxTries, workMs, manner, throwsMs, blockMs }: JobPlan): string {
  return [
    `a job of ${seconds(workMs)} every ${seconds(periodMs)} that ${manner}`,
    ...(throwsMs > 0 ? [`throws for the first ${seconds(throwsMs)}`] : []),
    ...(blockMs > 0 ? [`blocks for ${seconds(blockMs)}`] : []),
    `maxTries ${maxTries}`,
    `a lease of ${seconds(leaseMs)}`,
  ].join(', ');
}

await runFamilies({ jobs: familyOf({ short: 4, full: 48 }, periodicJob) });
