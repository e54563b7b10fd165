/**
 * The leader's process is killed. Its expiry timer detects that, or the tick does if timers and
 * events are lost.
 */
import { formatSeconds } from '../../../../lib/base/durations.js';
import { until } from '../../../support/until.js';
import type { Deployed, Environment } from '../environment.js';
import type { Held, Sighting } from '../watch.js';

const TICK_LIMIT_MS = 120_000;

/** The outcome of a kill. */
export interface Failover {
  readonly dead: Held;
  /** The last heartbeat that was seen. */
  readonly last: Sighting;
  readonly next: Held;
}

/**
 * Kills the leader in mid-invocation and reports the time until another leads. The emulator's cold starts dominate that time, so
 * its bound is asserted in the simulator: test/unit/serverless/failover.test.ts.
 */
export async function killLeader(world: Environment, deployed: Deployed, what: string): Promise<Failover> {
  const { watch, stack } = deployed;
  // Wait for a heartbeat first. A leader that dies during its election may not have sent its timer.
  const dead = (await watch.until(
    'a heartbeat of the leader',
    ({ holder, beat }) => holder !== undefined && stack.candidates.has(holder) && beat > 0,
    { since: watch.sightings.length, limitMs: TICK_LIMIT_MS + 60_000 },
  )) as Held;
  return kill(world, deployed, dead, what);
}

async function kill(world: Environment, deployed: Deployed, dead: Held, what: string): Promise<Failover> {
  const { report } = world;
  const { watch, stack } = deployed;
  const { term, holder } = dead.record;
  const killedAt = performance.now();
  const processes = stack.kill(holder);
  report.check(`${what}: ${holder} is killed in term ${term} (kill -9, ${processes} processes)`, processes > 0);
  const limitMs = stack.leaseMs + 60_000;
  const next = (await watch.until('the next leader', (now) => now.term > term && now.holder !== undefined, {
    limitMs,
  })) as Held;
  if (next.record.reason === 'yielded') {
    report.log(`  ${holder} had just handed over to its next runner, as each does when its time is up: once more`);
    return killLeader(world, deployed, what);
  }
  const last = watch.sightings.findLast(({ record }) => record.term === term && record.holder === holder) ?? dead;
  const vacancy = watch.sightings.find(({ record }) => record.term === term && record.holder === undefined);
  const expired =
    vacancy === undefined ? 'without a release' : `${formatSeconds(vacancy.at - last.at, 2)} to the release`;
  report.log(`  ${next.record.holder} leads term ${next.record.term}; from the last heartbeat ${expired}`);
  report.time(`${what}, from the kill`, next.at - killedAt);
  report.time(`${what}, from the last heartbeat seen`, next.at - last.at);
  report.check(
    `${what}: another runner leads, for the last one expired`,
    next.record.attempt !== dead.record.attempt && next.record.reason === 'expired' && next.record.term === term + 1,
    next.record,
  );
  return { dead, last, next };
}

export async function crash(world: Environment, deployed: Deployed): Promise<void> {
  const { report } = world;
  const first = await killLeader(world, deployed, 'killed in mid-invocation');
  // The new leader has sent no heartbeat yet, but its work has started. One that dies earlier may not have sent its
  // timer, and is found by the tick.
  const { term } = first.next.record;
  await until(
    'its work to begin',
    async () => (await deployed.stack.work())?.[`fence:${deployed.stack.election}`] === term,
    {
      everyMs: 10,
    },
  );
  const again = await kill(world, deployed, first.next, 'killed right after its election');
  report.log(`  it had written ${again.last.record.beat} heartbeats`);
  // A tick takes over without a release. It may beat a slow watchdog once, but the kills are less than a minute apart.
  const successors = [first, again].map(({ next }) => next.record);
  const isByWatchdog = successors.some(({ vacatedAt }) => vacatedAt !== undefined);
  report.check('the watchdog expired the lease of a killed leader', isByWatchdog, successors);
  for (const { dead } of [first, again]) await expiryIsPublished(world, deployed, dead.record.term);
  await forgedNotices(world, deployed);
}

async function expiryIsPublished({ report }: Environment, { hearing }: Deployed, term: number): Promise<void> {
  const heard = await hearing
    .until(`Leader Expired of term ${term}`, ({ type, detail }) => type === 'Leader Expired' && detail.term === term)
    .catch((error: Error) => error.message);
  report.check(`Leader Expired of term ${term} went over the bus`, typeof heard === 'object', heard);
}

/** Somebody who can read the record and write to the queue knows every field of a timer except its key. */
async function forgedNotices({ report }: Environment, { watch, stack, hearing }: Deployed): Promise<void> {
  const { record } = await watch.leader();
  const { term, beat, attempt, mark } = record;
  const { election } = stack;
  const since = watch.sightings.length;
  for (const key of [mark, attempt, `${term}.${beat}`]) await stack.mail(JSON.stringify({ election, key }));
  const isDone = async () => (await stack.noticesDue()) === 0;
  const done = await until('the watchdog to take them', isDone).catch(({ message }: Error) => message);
  report.check('forged timers are consumed', done === true, done);
  await until('three heartbeats after', () => watch.sightings.length >= since + 3);
  report.equal('they depose nobody', watch.interruptions(record, since), []);
  const deposed = hearing.heard.filter(({ type, detail }) => type !== 'Leader Elected' && detail.term === term);
  report.equal('and no release is published', deposed, []);
}

/** Timers and events are both lost. */
export async function tickRecovers(world: Environment, deployed: Deployed): Promise<void> {
  const { report } = world;
  const { stack, watch } = deployed;
  await watch.leader(stack.candidates);
  await stack.switch(stack.vacancyRules, false);
  try {
    const since = watch.sightings.length;
    const dead = (await watch.until('a heartbeat', ({ holder }) => stack.candidates.has(holder ?? ''), {
      since,
    })) as Held;
    const processes = stack.kill(dead.record.holder);
    await stack.purgeNotices();
    report.check(
      `${dead.record.holder} is killed, its timers are purged, and the wake-up rule is disabled`,
      processes > 0,
    );
    const { term } = dead.record;
    const next = await watch.until('the next leader', (now) => now.term > term && now.holder !== undefined, {
      limitMs: TICK_LIMIT_MS + 60_000,
    });
    const last = watch.sightings.findLast((one) => one.record.term === term) ?? dead;
    report.time('killed, timers purged, events off: by the tick', next.at - last.at, TICK_LIMIT_MS);
    report.check('nothing had expired the lease before', last.record.holder === dead.record.holder, last.record);
    report.equal('the tick took over at the expiry', next.record.reason, 'expired');
  } finally {
    await stack.switch(stack.vacancyRules, true);
  }
}
