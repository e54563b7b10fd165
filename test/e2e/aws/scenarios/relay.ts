/** One candidate leads through several invocations, with a valid lease at every moment. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Deployed, Environment } from '../environment.js';
import { invocationsOf } from '../logs.js';

const WATCHED_MS = 300_000;
/** A relay happens on the first tick after a third of the function's timeout, which is every minute here. */
const MIN_RELAYS = 3;

export async function relay(world: Environment, deployed: Deployed): Promise<void> {
  const { report, cloud } = world;
  const { watch, stack } = deployed;
  const first = await watch.leader();
  const { holder } = first.record;
  const [from, fromWall, readsBefore, failuresBefore] = [performance.now(), Date.now(), watch.reads, watch.failures];
  const place = watch.sightings.length;
  watch.longestPauseMs = 0;
  report.log(`  ${holder} leads term ${first.record.term}; the table is read every 50 ms for five minutes ...`);
  await sleep(WATCHED_MS);

  const reads = watch.reads - readsBefore;
  const gaps = watch.gaps.filter((gap) => gap.from + gap.ms > from);
  report.log(`  ${reads} reads, the longest pause between two ${watch.longestPauseMs.toFixed(0)} ms`);
  report.check('the table was read throughout', reads > 0.5 * (WATCHED_MS / 50) && watch.failures === failuresBefore, {
    reads,
    failures: watch.failures - failuresBefore,
  });
  // A longer gap could hide a heartbeat.
  report.time('relay: the longest time between two reads', watch.longestPauseMs, stack.renewMs);
  const seen = watch.sightings.slice(place).map(({ record }) => record);
  report.equal('the same candidate keeps leading', [...new Set(seen.map((record) => record.holder))], [holder]);
  report.equal('no moment without a valid lease', gaps, []);
  const handed = seen.filter((record, at) => record.term !== (seen[at - 1] ?? first.record).term);
  report.check(`${handed.length} invocations took over, at least ${MIN_RELAYS}`, handed.length >= MIN_RELAYS, handed);
  const whole = handed.every(
    (record, at) =>
      record.term === first.record.term + at + 1 && record.reason === 'yielded' && record.previous === holder,
  );
  report.check('each was handed the lease in one write', whole, handed);
  for (const [id, one] of stack.candidates) {
    const all = await invocationsOf(cloud.account, one.logGroup);
    // The invocations that started meanwhile. The leader's first one started earlier.
    const within = all.filter(({ endedAt, ms }) => endedAt - (id === holder ? 0 : ms) >= fromWall);
    const longest = Math.max(0, ...within.map(({ ms }) => ms));
    if (id === holder) {
      const long = within.filter(({ ms }) => ms > 30_000);
      report.check(`${id} led in ${long.length} invocations that ended meanwhile`, long.length >= MIN_RELAYS, within);
    } else {
      report.check(`standby ${id} was woken ${within.length} times`, within.length >= 3 && within.length <= 8, within);
      // A standby that waited for the lease to expire would take longer than a lease.
      report.time(`relay: the longest invocation of standby ${id}`, longest, stack.leaseMs);
    }
  }
}
