/**
 * After a deployment, the tick elects a leader. It keeps renewing, and standbys return quickly. Without ticks and
 * events, an invocation elects one.
 */
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import { until } from '../../../support/until.js';
import type { Deployed, Environment } from '../environment.js';
import type { Held } from '../watch.js';

/** The first tick comes within a minute, and the emulator adds a few seconds. */
const TICK_LIMIT_MS = 90_000;
/** Much less than the next tick would take. */
const AT_ONCE_MS = 20_000;

/** The tick elects the first leader. */
export async function firstByTick({ report }: Environment, { watch, at }: Deployed): Promise<void> {
  // Looks at everything since the deployment, because other stacks were deployed meanwhile.
  const first = await watch.until('the first leader', ({ holder }) => holder !== undefined);
  report.time('first leader by the tick, from the end of the deploy', first.at - at, TICK_LIMIT_MS);
  report.equal('the first term is 1', watch.sightings[0]?.record.term, 1);
}

/** The first leader renews and works, and the other candidates leave it alone. */
export async function firstLeaderWorks(world: Environment, deployed: Deployed): Promise<void> {
  await deployed.watch.until('three heartbeats of one term', ({ beat }) => beat >= 3);
  world.report.check('heartbeats go on in the same term', true);
  await workIsVisible(world, deployed);
  await standbysEndAtOnce(world, deployed);
}

/**
 * A manual invocation fills a vacancy. A new schedule fires at once, so a call after the deployment would race with the
 * first tick. Instead, the leader is killed while nothing else can wake a candidate.
 */
export async function leaderByCall({ report, cloud }: Environment, { stack, watch }: Deployed): Promise<void> {
  await stack.switchTicks(false);
  await stack.switch(stack.vacancyRules, false);
  try {
    // A leader that dies before its first heartbeat may not have sent its timer.
    const { record } = (await watch.until('a heartbeat', ({ holder, beat }) => holder !== undefined && beat > 0, {
      since: watch.sightings.length,
    })) as Held;
    stack.kill(record.holder);
    await watch.until('the expiry', ({ holder, term }) => holder === undefined && term === record.term);
    const calledAt = performance.now();
    await cloud.wake(stack.candidates.get(record.holder)!.name);
    const next = await watch.leader();
    report.time('a leader by a call, cold', next.at - calledAt, AT_ONCE_MS);
    report.equal('the candidate that was called leads', next.record.holder, record.holder);
  } finally {
    await stack.switch(stack.vacancyRules, true);
    await stack.switchTicks(true);
  }
}

async function workIsVisible({ report }: Environment, { stack, watch }: Deployed): Promise<void> {
  const { record } = await watch.leader();
  const first = await until('the work to show', () => stack.work());
  const later = await until('the work to go on', async () => {
    const now = await stack.work();
    return now && Number(now.count) > Number(first.count) ? now : undefined;
  });
  report.equal('its work goes on, by the leader', later.leader, record.holder);
  const carried = await until("the work to carry the leader's term", async () => {
    const term = (await stack.work())?.[`fence:${stack.election}`];
    return term === watch.latest?.record.term ? term : undefined;
  });
  report.check("its work carries the leader's term", Number(carried) >= record.term, carried);
}

async function standbysEndAtOnce({ report, cloud }: Environment, { stack, watch }: Deployed): Promise<void> {
  const { record } = await watch.leader();
  const standbys = [...stack.candidates].filter(([id]) => id !== record.holder);
  for (const [id, { name }] of standbys) {
    await cloud.invoke(name, {}); // the first one is cold
    const { result, ms } = await cloud.invoke<{ led: boolean; why?: string }>(name, {});
    report.check(`${id} is called, and does not lead`, result.led === false, result);
    report.check(`${id} names the leader`, result.why?.includes(record.holder) === true, result);
    // A standby that waited for the lease to expire would take longer than a lease.
    report.time(`standby ${id}, invoked while another leads`, ms, stack.leaseMs);
  }
}

/** IAM is enforced: a user without permissions is denied. */
export async function strangersAreRefused({ report, cloud }: Environment, { stack }: Deployed): Promise<void> {
  const stranger = await cloud.stranger();
  const Key = { pk: { S: `election#${stack.election}` }, sk: { S: 'leader' } };
  const refusal = await stranger.dynamodb.send(new GetItemCommand({ TableName: stack.table, Key })).then(
    () => 'it was answered',
    (error: Error) => error.name,
  );
  report.equal('IAM is enforced: a user without rights is refused', refusal, 'AccessDeniedException');
}
