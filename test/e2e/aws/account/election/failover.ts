/**
 * Checks each link of a re-election: the watchdog, the publisher and the rule. The tick replaces a dead leader without
 * any of them, so a new leader alone proves nothing.
 */
import type { LeaseRecord } from '../../../../../lib/lease/record.js';
import type { Deployed, Environment } from '../../environment.js';
import { TOLD_LIMIT_MS } from '../../scenarios/hand-over.js';
import { isWakeByEvent, leaderDies } from '../../scenarios/shared-table.js';
import { attempt, settle } from '../checking.js';

export const FAILOVER_CHECKS = {
  stream: "the publisher sends the stream's first event",
  watchdog: 'the watchdog ends the lease, in at least one of two kills',
  published: 'that expiry is published',
  woken: 'its event wakes the candidates',
  prompt: `one of them leads within ${TOLD_LIMIT_MS / 1_000} s of the expiry`,
};

/** Lambda can take several minutes to start polling a new stream. */
const STREAM_LIMIT_MS = 7 * 60_000;
const LOGS_LIMIT_MS = 2 * 60_000;

export interface Observed extends Deployed {
  /** Fills with the record of each leader that is told to die. */
  readonly killed: LeaseRecord[];
  readLog(logGroup: string): Promise<readonly { readonly message: string; readonly timestamp: number }[]>;
}

export async function firstEvent({ report }: Environment, { stack, hearing, readLog, at }: Observed): Promise<void> {
  // The event may come before this run's own rule is active. The publisher logs a term once the bus has accepted it.
  const isPublished = async () =>
    hearing.heard.length > 0 ||
    (await readLog(stack.publisher.logGroup)).some(({ message }) => message.includes('"Term"'));
  const hasStarted = await settle(isPublished, Boolean, STREAM_LIMIT_MS);
  report.check(FAILOVER_CHECKS.stream, hasStarted, `There was none in ${STREAM_LIMIT_MS / 60_000} minutes.`);
  if (hasStarted) report.time('until the first event is seen, from the end of the deploy', performance.now() - at);
}

export async function twoKills(world: Environment, observed: Observed): Promise<void> {
  const { report } = world;
  const { watchdog, published, woken, prompt } = FAILOVER_CHECKS;
  const successors = [await kill(world, observed), await kill(world, observed)];
  // A tick takes the lease over without a release. It may be faster than the watchdog once.
  const released = successors.filter(({ reason, vacatedAt }) => reason === 'expired' && vacatedAt !== undefined);
  const [first] = released;
  report.check(watchdog, first !== undefined, 'Both successors took over a lease that nothing had ended.');
  if (first === undefined) {
    for (const what of [published, woken, prompt]) report.unchecked(what, 'the watchdog has ended no lease');
    return;
  }
  await attempt(report, published, async () => {
    const type = 'Leader Expired';
    await observed.hearing.until(type, (event) => event.type === type && event.detail.term === first.term - 1);
    report.check(published, true);
  });
  await attempt(report, woken, async () => {
    const isWoken = await settle(() => hasWokenSince(observed, first.vacatedAt!), Boolean, LOGS_LIMIT_MS);
    report.check(woken, isWoken, 'Their logs show only ticks.');
  });
  const waitsMs = released.map(({ acquiredAt, vacatedAt }) => acquiredAt - vacatedAt!);
  report.check(prompt, Math.min(...waitsMs) <= TOLD_LIMIT_MS, { waitsMs });
}

/** @returns the successor's record */
export async function kill(world: Environment, { watch, stack, killed }: Observed): Promise<LeaseRecord> {
  // A leader that dies before its first heartbeat may not have sent its timer.
  const since = watch.sightings.length;
  const { record } = await watch.until('a heartbeat', ({ holder, beat }) => holder !== undefined && beat > 0, {
    since,
  });
  killed.push(record);
  return leaderDies(world, watch, stack, stack.election);
}

async function hasWokenSince({ stack, readLog }: Observed, since: number): Promise<boolean> {
  const logs = await Promise.all([...stack.candidates.values()].map(({ logGroup }) => readLog(logGroup)));
  return logs.flat().some(({ message, timestamp }) => timestamp >= since && isWakeByEvent(message));
}
