/**
 * The app is redeployed with changed and with unchanged settings. Destroying it then leaves nothing behind.
 */

import type { Deployed, Environment } from '../environment.js';
import { inventory } from '../inventory.js';

const LEASE_MS = 12_000;
/**
 * In the emulator, an update kills running invocations. Their timers trigger the next election, or the tick does if a
 * timer fires during the update.
 */
const LED_AGAIN_LIMIT_MS = 90_000;

/** @returns the deployment as it is now */
export async function update(world: Environment, before: Deployed): Promise<Deployed> {
  const { report } = world;
  const { watch } = before;
  const { record } = await watch.leader();
  const startedAt = performance.now();
  const place = watch.gaps.length;
  const { again } = await world.redeploy(before, { leaseMs: String(LEASE_MS) });
  report.time('update in place: cdk deploy', performance.now() - startedAt);
  report.equal('the functions have the new lease', again.stack.leaseMs, LEASE_MS);
  const next = await watch.until(
    'a leader with the new lease',
    (now) => now.holder !== undefined && now.leaseMs === LEASE_MS && now.term > record.term,
    { limitMs: LED_AGAIN_LIMIT_MS },
  );
  report.time('update in place: until somebody leads with the new settings', next.at - again.at, LED_AGAIN_LIMIT_MS);
  const since = watch.sightings.length;
  await watch.until('heartbeats after the update', ({ holder, beat }) => holder !== undefined && beat > 1, { since });
  const without = watch.gaps.slice(place).reduce((sum, { ms }) => sum + ms, 0);
  report.time('update in place: time without a leader', without);
  return again;
}

export async function noChange(world: Environment, deployed: Deployed): Promise<void> {
  const { report } = world;
  const { record } = await deployed.watch.leader();
  const { said } = await world.redeploy(deployed);
  report.check('a deploy without changes says so', /no changes/.test(said), said.slice(-500));
  const now = (await deployed.watch.leader()).record;
  report.equal('and the leader stays', [now.holder, now.leaseMs], [record.holder, record.leaseMs]);
}

/** The resource types that every stack of the app has. */
const SEEN_KINDS =
  'stack table queue function mapping bus rule schedule schedule-group log-group alarm dashboard role'.split(' ');
const kindOf = (thing: string): string => thing.split(' ')[0] ?? '';

/**
 * @param before the inventory before the first deployment
 * @param destroyedAt when the destruction of the other scenarios' stacks started
 */
export async function destroy(world: Environment, before: readonly string[], destroyedAt: number): Promise<void> {
  const { report, cloud } = world;
  // A resource type that the inventory never sees could not be found left over.
  const kinds = new Set((await inventory(cloud)).filter((thing) => !before.includes(thing)).map(kindOf));
  const unseen = SEEN_KINDS.filter((kind) => !kinds.has(kind));
  report.equal('what the stacks hold is seen', unseen, []);
  for (const [place, { context }] of world.all.entries()) {
    const startedAt = performance.now();
    // The first is destroyed as the docs describe, which synthesises the app again.
    await (place === 0 ? cloud.cdk('destroy', ['--force'], context) : cloud.destroy(context.stackName!));
    report.time(`cdk destroy ${context.stackName}`, performance.now() - startedAt);
  }
  const left = (await inventory(cloud, destroyedAt)).filter((thing) => !before.includes(thing));
  report.equal('cdk destroy leaves nothing', left, []);
}
