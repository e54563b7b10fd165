/**
 * Counts the requests that fail while the leader changes, with three Express servers behind nginx, the default timings
 * and a fenced write in each request. A deployment takes the leader out of nginx before its SIGTERM, whereas a paused
 * leader stays in, so a third of the requests wait until it resumes.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { violationsOf } from '../../test/integration/forward/fleet/checker.js';
import { Fleet, type FleetOptions, SERVER_PROGRAM } from '../../test/integration/forward/fleet/fleet.js';
import { ROOT } from '../setup.js';
import { between } from '../statistics.js';
import { type FailureCount, type ForwardResults, PAUSE_MS, REQUESTS_PER_SECOND } from './results.js';

export async function failures(table: FleetOptions['table']): Promise<ForwardResults['failures']> {
  return {
    deployments: await during(table, async (fleet) => {
      for (let count = 0; count < 6; count += 1) await fleet.replace(fleet.leader);
    }),
    kill: await during(table, (fleet) => fleet.leader.process.end('SIGKILL')),
    pause: await during(table, async ({ leader }) => {
      leader.process.pause();
      await sleep(PAUSE_MS);
      leader.process.resume();
    }),
  };
}

/** @throws Error if a request has run twice, or its answer was false */
async function during(table: FleetOptions['table'], fault: (fleet: Fleet) => Promise<unknown>): Promise<FailureCount> {
  await using fleet = await Fleet.start({ program: join(ROOT, SERVER_PROGRAM), table, framework: 'Express' });
  fleet.client.startLoad(REQUESTS_PER_SECOND);
  await sleep(between(2_000, 5_000));
  await fault(fleet);
  await fleet.untilServing();
  const history = await fleet.finish();
  const violations = violationsOf(history);
  if (violations.length > 0) throw new Error(`Forwarding has broken its promises: ${violations.join('; ')}.`);
  const { outcomes } = history;
  return {
    requests: outcomes.length,
    failed: outcomes.filter(({ status }) => status !== 200).length,
    slowestMs: Math.max(...outcomes.map(({ from, to }) => to - from)),
  };
}
