/**
 * Random and directed scenarios of the recipes. Each returns the violations it finds. Every mutant of the recipes must
 * fail one of them (`npm run mutants`).
 */
import { sleep } from '../../../../lib/base/clock.js';
import { Barrier, type Lease, type Lock, Mutex, ReadWriteLock, Semaphore } from '../../../../lib/recipes/index.js';
import { mishapsOf } from '../cluster/faults.js';
import { must, scenario } from '../cluster/scenarios.js';
import { LEASE_MS } from '../cluster/table.js';
import type { Scenario } from '../election/directed.js';
import { OPTIONS, type Process, RecipeWorld } from './simulation.js';

/** The first seed, and the number of random runs per recipe. */
const { RECIPE_SEED = '1', RECIPE_WORLDS = '4' } = process.env;

const RATES = {
  'request lost': 0.03,
  'reply lost': 0.03,
  'late landing': 0.02,
  duplicate: 0.03,
  'error 500': 0.02,
  slow: 0.02,
};

const INCIDENTS = ['kill', 'clock', 'cut off', 'outage', 'clock', 'start', 'nothing'] as const;

async function onSeeds(play: (world: RecipeWorld) => Promise<void>): Promise<void> {
  const first = Number(RECIPE_SEED);
  for (let seed = first; seed < first + Number(RECIPE_WORLDS); seed += 1) {
    await play(new RecipeWorld(seed, RATES)).catch((error: Error) => {
      throw new Error(`RECIPE_SEED=${seed} RECIPE_WORLDS=1 reproduces it: ${error.message}`);
    });
  }
}

/** Starts four processes, injects twelve incidents, then stops all faults. */
async function underFaults(world: RecipeWorld, work: (process: Process) => Promise<void>): Promise<void> {
  const { random, processes } = world;
  const start = () => void work(world.start(random.between(0.991, 1.009)));
  const mishaps = mishapsOf(world, random);
  // One of the two clocks must be right, so a run either suspends machines or steps wall clocks.
  const stepsClocks = random.chance(0.5);
  for (let n = 0; n < 4; n += 1) start();
  for (let n = 0; n < 12; n += 1) {
    await world.pass(random.between(0.1, 1.2) * LEASE_MS);
    const living = processes.filter(({ machine }) => machine.alive);
    const victim = random.pick(living);
    const incident = random.pick(INCIDENTS);
    if (incident === 'kill' && living.length > 2) victim.machine.alive = false;
    if (incident === 'clock' && !stepsClocks) mishaps.freeze(victim);
    if (incident === 'clock' && stepsClocks) victim.machine.stepWall(random.between(-3, 3) * LEASE_MS);
    if (incident === 'cut off') mishaps.cutOff(victim);
    if (incident === 'outage') mishaps.outage();
    if (incident === 'start') start();
  }
  world.cease();
}

/** Repeatedly acquires a lock and holds it for a while, counting the acquisitions. */
async function useAgainAndAgain(world: RecipeWorld, process: Process, lock: () => Lock<Lease>): Promise<void> {
  const { random } = world;
  for (;;) {
    const stop = new AbortController();
    const cancel = random.chance(0.2)
      ? process.machine.clock.after(random.between(0, 2_000), () => stop.abort())
      : () => {};
    const { signal } = stop;
    const tried = random.chance(0.3) ? lock().tryAcquire({ signal }) : lock().acquire({ signal });
    const lease = await tried.catch(() => undefined).finally(cancel);
    if (lease !== undefined) {
      turns.set(process, (turns.get(process) ?? 0) + 1);
      await world.hold(process, lease, random.pick([10, 1_000, 5_000, 25_000]));
    }
    await sleep(process.machine.clock, random.pick([10, 5_000]));
  }
}

/** The number of acquisitions per process. */
const turns = new WeakMap<Process, number>();

/** Checks for starvation: every live process acquires the lock once more. */
async function allHaveTurns(world: RecipeWorld): Promise<void> {
  const living = world.processes.filter(({ machine }) => machine.alive);
  const before = living.map((process) => turns.get(process) ?? 0);
  await world.until('each process has acquired the lock again', () =>
    living.every((process, n) => (turns.get(process) ?? 0) > before[n]!),
  );
}

/** Two processes that share a mutex. */
function twoMutexes() {
  const world = new RecipeWorld(1);
  const [a, b] = [world.start(), world.start()];
  return { world, a, b, ofA: new Mutex(OPTIONS, a.effects), ofB: new Mutex(OPTIONS, b.effects) };
}

const SCENARIOS = [
  scenario('semaphores under random faults', () =>
    onSeeds(async (world) => {
      const permits = world.random.pick([1, 2, 3]);
      world.broken = () => (world.held.length > permits ? `${world.held.length} hold ${permits} permits` : undefined);
      await underFaults(world, (process) => {
        const semaphore = new Semaphore({ ...OPTIONS, permits }, process.effects);
        return useAgainAndAgain(world, process, () => semaphore);
      });
      await allHaveTurns(world);
    }),
  ),

  scenario('read-write locks under random faults', () =>
    onSeeds(async (world) => {
      const writing = new Set<Lease>();
      world.broken = () => {
        const { held } = world;
        const writers = held.filter((lease) => writing.has(lease)).length;
        return writers > 0 && held.length > 1 ? `${writers} write while ${held.length - writers} read` : undefined;
      };
      await underFaults(world, (process) => {
        const lock = new ReadWriteLock(OPTIONS, process.effects);
        const { acquire, tryAcquire } = lock.writeLock;
        const noted = (how: typeof acquire | typeof tryAcquire) => async (options?: object) => {
          const lease = await how.call(lock.writeLock, options);
          if (lease !== undefined) writing.add(lease);
          return lease!;
        };
        Object.assign(lock.writeLock, { acquire: noted(acquire), tryAcquire: noted(tryAcquire) });
        const pick = () => (world.random.chance(0.3) ? lock.writeLock : lock.readLock);
        return useAgainAndAgain(world, process, pick);
      });
      await allHaveTurns(world);
    }),
  ),

  scenario('barriers under random faults', () =>
    onSeeds(async (world) => {
      const came = new Set<string>();
      const passed = new Set<Process>();
      world.broken = () =>
        passed.size > 0 && came.size < 5 ? `it is open, and only ${[...came]} have arrived` : undefined;
      await underFaults(world, async (process) => {
        const barrier = new Barrier({ name: 'x', tableName: 'x', parties: 5 }, process.effects);
        const me = `p${world.random.pick([1, 2, 3, 4])}`; // a restarted process reuses a name
        await sleep(process.machine.clock, world.random.between(0, 5) * LEASE_MS);
        came.add(me);
        while (
          !(await barrier.arrive(me).then(
            () => true,
            () => false,
          ))
        )
          await sleep(process.machine.clock, 100);
        await barrier.wait();
        passed.add(process);
      });
      const last = world.start();
      const barrier = new Barrier({ name: 'x', tableName: 'x', parties: 5 }, last.effects);
      for (const name of ['p1', 'p2', 'p3', 'p4', 'p5']) {
        must('it is closed until the last arrival', passed.size === 0);
        came.add(name);
        await world.answer(barrier.arrive(name));
      }
      await world.answer(barrier.wait());
    }),
  ),

  scenario("a crashed holder's mutex is acquired after its lease, and not before", async () => {
    const { world, a, b, ofA, ofB } = twoMutexes();
    a.held.add(await world.answer(ofA.acquire()));
    await world.pass(2 * LEASE_MS);
    const triedAt = world.world.now;
    must(
      'no other process acquires it while its holder is alive',
      (await world.answer(ofB.tryAcquire())) === undefined,
    );
    must('tryAcquire gives up by the next heartbeat', world.world.now - triedAt < 0.5 * LEASE_MS);
    a.machine.alive = false;
    const diedAt = world.world.now;
    b.held.add(await world.answer(ofB.acquire()));
    const tookMs = world.world.now - diedAt;
    must(`it takes about one lease: ${tookMs} ms`, tookMs > 0.6 * LEASE_MS && tookMs < 1.2 * LEASE_MS);
  }),

  scenario('tryAcquire takes over from a crashed holder', async () => {
    const { world, a, ofA, ofB } = twoMutexes();
    await world.answer(ofA.acquire());
    a.machine.alive = false;
    await world.pass(5 * LEASE_MS);
    must('it waits the lease out', (await world.answer(ofB.tryAcquire())) !== undefined);
  }),

  scenario('a process that keeps reacquiring a mutex does not starve others', async () => {
    const { world, a, ofA, ofB } = twoMutexes();
    void (async () => {
      for (;;) await world.hold(a, await ofA.acquire(), 1_000);
    })();
    await world.pass(5_000);
    const beganAt = world.world.now;
    await world.answer(ofB.acquire());
    must('the other acquires it soon', world.world.now - beganAt < 2 * LEASE_MS);
  }),

  scenario('a mutex is released when the work has ended, and not before', async () => {
    const { world, a, ofA, ofB } = twoMutexes();
    const working = ofA.run(() => sleep(a.machine.clock, 3 * LEASE_MS));
    await world.pass(0.5 * LEASE_MS);
    must('it is held while the work runs', (await world.answer(ofB.tryAcquire())) === undefined);
    await world.answer(working);
    must('then it is free', (await world.answer(ofB.tryAcquire())) !== undefined);
  }),

  scenario('a paused writer is fenced off once readers start', async () => {
    const world = new RecipeWorld(1);
    const [a, b] = [world.start(), world.start()];
    const lease = await world.answer(new ReadWriteLock(OPTIONS, a.effects).writeLock.acquire());
    await world.answer(world.stamp(a, lease, 'old'));
    a.machine.freeze(false);
    await world.answer(new ReadWriteLock(OPTIONS, b.effects).readLock.acquire());
    const { term } = lease.fence;
    const fence = world.table.items.get('election#lock.x fence');
    must('a transaction under its fence is refused', Number(fence?.term?.N) > term);
  }),

  scenario('readers share the lock, and a waiting writer blocks new readers', async () => {
    const world = new RecipeWorld(1);
    const locks = [world.start(), world.start(), world.start()].map(
      ({ effects }) => new ReadWriteLock(OPTIONS, effects),
    );
    const [a, b, c] = locks as [ReadWriteLock, ReadWriteLock, ReadWriteLock];
    const first = await world.answer(a.readLock.acquire());
    const second = await world.answer(b.readLock.acquire());
    must('two read at the same time', first.remainingMs() > 0 && second.remainingMs() > 0);
    const writing = c.writeLock.acquire();
    await world.pass(1_000);
    must('no new reader overtakes the writer', (await world.answer(b.readLock.tryAcquire())) === undefined);
    await world.answer(Promise.all([first.release(), second.release()]));
    const writer = await world.answer(writing);
    must('no reader acquires it meanwhile', (await world.answer(a.readLock.tryAcquire())) === undefined);
    await world.answer(writer.release());
    must('then readers acquire it again', (await world.answer(a.readLock.tryAcquire())) !== undefined);
  }),
];

export const RECIPE_SCENARIOS: Readonly<Record<string, Scenario>> = Object.fromEntries(SCENARIOS);
