/** The costs of a job on servers in the docs match the requests of two hosts with `schedule()`, counted on the virtual clock. */
import { onTestFinished, test, vi } from 'vitest';
import { systemRandom } from '../../../lib/base/random.js';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { meter } from '../../support/capacity-units.js';
import { expectRow } from '../../support/cost-page.js';
import { dollars, monthly } from '../../support/costs.js';
import { JobFunction } from '../../support/job-function.js';
import { sleep } from '../../support/until.js';
import { startVirtualTime } from '../../support/virtual-time.js';

const SEED = Number(process.env.SIMULATION_SEED ?? 1);
const RUN_MS = 2_000;
/** The run record reaches its full size first. */
const [WARM_UP_S, COUNTED_S] = [15 * 60, 30 * 60];

test.for([
  ['every minute', '* * * * *'],
  ['rarely', '@yearly'],
] as const)('a job that fires %s', async ([label, cron], { onTestFailed }) => {
  onTestFailed(() => console.error(`Seed of the failed test: SIMULATION_SEED=${SEED}`));
  const random = new SeededRandom(SEED);
  vi.spyOn(systemRandom, 'unit').mockImplementation(() => random.unit());
  const stopTime = startVirtualTime();
  const hosts = new JobFunction();
  onTestFinished(async () => {
    await hosts.close();
    stopTime();
    vi.restoreAllMocks();
  });
  const job = () => sleep(RUN_MS);
  for (const election of [hosts.election(), hosts.election()]) void election.schedule(job, { cron });
  await sleep(WARM_UP_S * 1_000);
  const units = meter(hosts.table);
  await sleep(COUNTED_S * 1_000);
  expectRow(label, [dollars(monthly({ writes: units.writes / COUNTED_S, reads: units.reads / COUNTED_S }))], 0.05);
});
