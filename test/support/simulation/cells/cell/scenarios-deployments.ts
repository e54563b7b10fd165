/** A deployment stops a client's gateway, and a load balancer sends the client to one that has crashed. It checks C18 and C19. */
import { must, scenario } from '../../tasks/cluster/scenarios.js';
import { answer, SECRET, served, session } from './directed.js';
import { CellSimulation, LEASE_MS } from './simulation.js';

const TIMEOUTS_MS = [4_000, 10_000, 30_000];
/** The allowances in a cell's guarantees. */
const [DRIFT, RECOVERY_MS, NOTICE_MS] = [1.02, 15_000, 2_000];
/** The time that a client needs to resume its session. */
const ATTACH_MS = 500;

/** The gateways that serve after the stop and the crash. */
const SURVIVORS = [
  'an old gateway',
  'an old gateway and a replacement',
  'a replacement that joins before the eviction',
  'a replacement that joins after the eviction',
] as const;

interface Sequence {
  readonly ttlMs: number;
  /** The time from the stop to the crash. Negative if the crash comes first. */
  readonly gapMs: number;
  readonly survivors: (typeof SURVIVORS)[number];
}

const gapsOf = (ttlMs: number): number[] => [-10_000, -2_000, -500, 0, 500, ttlMs / 4, ttlMs - NOTICE_MS - ATTACH_MS];

/** The stopped gateway has two sessions. One client comes back as late as it may, and the other has died. */
async function stopAndCrash(seed: number, sequence: Sequence): Promise<void> {
  const { ttlMs, gapMs, survivors } = sequence;
  const on = Object.assign(new CellSimulation(seed), { hasNotifications: true });
  const { world } = on;
  if (world.random.withProbability(0.7)) on.connectPeers();
  const gateways = [await served(on), await served(on), await served(on)];
  const take = () => gateways.splice(gateways.indexOf(world.random.pick(gateways)), 1)[0]!;
  const [stopping, crashing, old] = [take(), take(), take()];
  await on.pass(world.random.between(2, 3) * LEASE_MS);
  const [live, dead] = [await session(on, stopping, ttlMs), await session(on, stopping, ttlMs)];
  const exists = (id: number) => on.checker.replicated.sessions.has(id);
  const ping = () => {
    if (!stopping.isOpen) return;
    for (const id of [live, dead]) stopping.machine.run(() => void stopping.cell!.keepAlive(id));
    world.after(ttlMs / 3, ping);
  };
  ping();

  const stopsInMs = Math.max(0, -gapMs);
  const crashesInMs = Math.max(0, gapMs);
  const [stoppedAt, crashedAt] = [world.now + stopsInMs, world.now + crashesInMs];
  world.after(stopsInMs, () => stopping.machine.run(() => stopping.close()));
  world.after(crashesInMs, () => crashing.kill());
  let survivor = old;
  if (survivors !== 'an old gateway') {
    const joinsInMs = crashesInMs + (survivors.endsWith('after the eviction') ? 1.3 * LEASE_MS : 0);
    world.after(joinsInMs, async () => {
      const replacement = on.start(1);
      while (!replacement.cell?.isServing) await new Promise<void>((resolve) => world.after(50, resolve));
      survivor = replacement;
      if (survivors.startsWith('a replacement')) old.machine.run(() => old.close());
    });
  }

  const returnsAt = Math.max(stoppedAt, crashedAt + NOTICE_MS) + ttlMs - ATTACH_MS;
  await on.pass(returnsAt - world.now);
  const resumed = await answer(on, (callback) => survivor.cell!.attachSession(live, ttlMs, SECRET, callback));
  const where = `seed ${seed}, ${JSON.stringify(sequence)}`;
  must(`C18: the live client resumes its session (${where})`, resumed.ok);
  const endsBy = Math.max(stoppedAt, crashedAt) + DRIFT * ttlMs + RECOVERY_MS;
  await on.until(`C19: the dead client's session ends (${where})`, () => !exists(dead), endsBy - world.now);
}

/** The longest wait: the session is orphaned just before it would end, and other gateways then keep crashing. */
async function stopAndCrashLoop(seed: number, ttlMs: number, how: 'close' | 'kill', everyMs: number): Promise<void> {
  const on = Object.assign(new CellSimulation(seed), { hasNotifications: true });
  on.connectPeers();
  const [own] = [await served(on), await served(on)];
  let crashing = await served(on);
  const id = await session(on, own, ttlMs);
  const diedAt = on.world.now;
  const found = () => on.checker.replicated.sessions.get(id);
  await on.pass(ttlMs - ATTACH_MS);
  own.machine.run(() => own[how]());
  await on.until('it is orphaned', () => found()?.gateway === 0);
  const crash = () => {
    crashing.kill();
    crashing = on.start(1);
    on.world.after(everyMs, crash);
  };
  crash();
  const endsBy = Math.min(on.world.now + DRIFT * 2 * ttlMs + RECOVERY_MS, diedAt + DRIFT * 3 * ttlMs + 2 * RECOVERY_MS);
  const what = `C19: a session of ${ttlMs} ms ends after a ${how} and a crash every ${everyMs} ms`;
  await on.until(what, () => found() === undefined, endsBy - on.world.now);
}

export const DEPLOYMENT_SCENARIOS = [
  ...SURVIVORS.map((survivors) =>
    scenario(`a crash during a deployment expires only dead clients, with ${survivors}`, async () => {
      let seed = 0;
      for (const ttlMs of TIMEOUTS_MS)
        for (const gapMs of gapsOf(ttlMs)) await stopAndCrash(++seed, { ttlMs, gapMs, survivors });
    }),
  ),

  scenario('a crash loop restarts an orphaned session only once', async () => {
    let seed = 0;
    for (const ttlMs of TIMEOUTS_MS)
      for (const how of ['close', 'kill'] as const)
        for (const everyMs of [2_000, 5_000, 0.9 * ttlMs]) await stopAndCrashLoop(++seed, ttlMs, how, everyMs);
  }),
];
