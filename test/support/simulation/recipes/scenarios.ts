/**
 * Random and directed scenarios of the recipes. Each returns the violations it finds. Every mutant of the recipes must
 * fail one of them (`npm run mutants`).
 */
import { sleep } from '../../../../lib/base/clock.js';
import { Barrier, type Lease, type Lock, Mutex, ReadWriteLock, Semaphore } from '../../../../lib/recipes/index.js';
import type { Scenario } from '../election/directed.js';
import { must, scenario } from '../tasks/cluster/scenarios.js';
import { LEASE_MS } from '../tasks/cluster/table.js';
import { KEYED_SCENARIOS } from './keyed-scenarios.js';
import { QUEUE_SCENARIOS, waitUnseen } from './queue-scenarios.js';
import { onSeeds, underFaults } from './random-runs.js';
import { OPTIONS, type Process, RecipeSimulation } from './simulation.js';

/** Repeatedly acquires a lock and holds it for a while, counting the acquisitions. */
async function acquireRepeatedly(sim: RecipeSimulation, process: Process, lock: () => Lock<Lease>): Promise<void> {
  const { random } = sim;
  for (;;) {
    const stop = new AbortController();
    const cancel = random.withProbability(0.2)
      ? process.machine.clock.after(random.between(0, 2_000), () => stop.abort())
      : () => {};
    const { signal } = stop;
    const tried = random.withProbability(0.3) ? lock().tryAcquire({ signal }) : lock().acquire({ signal });
    const lease = await tried.catch(() => undefined).finally(cancel);
    if (lease !== undefined) {
      acquisitions.set(process, (acquisitions.get(process) ?? 0) + 1);
      await sim.hold(process, lease, random.pick([10, 1_000, 5_000, 25_000]));
    }
    await sleep(process.machine.clock, random.pick([10, 5_000]));
  }
}

/** The number of acquisitions per process. */
const acquisitions = new WeakMap<Process, number>();

/** Checks for starvation: every live process acquires the lock once more. */
async function checkNoStarvation(sim: RecipeSimulation): Promise<void> {
  const living = sim.processes.filter(({ machine }) => machine.alive);
  const before = living.map((process) => acquisitions.get(process) ?? 0);
  await sim.until('each process has acquired the lock again', () =>
    living.every((process, n) => (acquisitions.get(process) ?? 0) > before[n]!),
  );
}

/** Two processes that share a mutex. */
function twoMutexes() {
  const sim = new RecipeSimulation(1);
  const [a, b] = [sim.start(), sim.start()];
  return { world: sim, a, b, ofA: new Mutex(OPTIONS, a.effects), ofB: new Mutex(OPTIONS, b.effects) };
}

const SCENARIOS = [
  scenario('semaphores under random faults', () =>
    onSeeds(async (sim) => {
      const permits = sim.random.pick([1, 2, 3]);
      sim.broken = () => (sim.held.length > permits ? `${sim.held.length} hold ${permits} permits` : undefined);
      await underFaults(sim, (process) => {
        const semaphore = new Semaphore({ ...OPTIONS, permits }, process.effects);
        return acquireRepeatedly(sim, process, () => semaphore);
      });
      await checkNoStarvation(sim);
    }),
  ),

  scenario('read-write locks under random faults', () =>
    onSeeds(async (sim) => {
      const writing = new Set<Lease>();
      sim.broken = () => {
        const { held } = sim;
        const writers = held.filter((lease) => writing.has(lease)).length;
        return writers > 0 && held.length > 1 ? `${writers} write while ${held.length - writers} read` : undefined;
      };
      await underFaults(sim, (process) => {
        const lock = new ReadWriteLock(OPTIONS, process.effects);
        const { acquire, tryAcquire } = lock.writeLock;
        const noted = (how: typeof acquire | typeof tryAcquire) => async (options?: object) => {
          const lease = await how.call(lock.writeLock, options);
          if (lease !== undefined) writing.add(lease);
          return lease!;
        };
        Object.assign(lock.writeLock, { acquire: noted(acquire), tryAcquire: noted(tryAcquire) });
        const pick = () => (sim.random.withProbability(0.3) ? lock.writeLock : lock.readLock);
        return acquireRepeatedly(sim, process, pick);
      });
      await checkNoStarvation(sim);
    }),
  ),

  scenario('barriers under random faults', () =>
    onSeeds(async (sim) => {
      const came = new Set<string>();
      const passed = new Set<Process>();
      sim.broken = () =>
        passed.size > 0 && came.size < 5 ? `it is open, and only ${[...came]} have arrived` : undefined;
      await underFaults(sim, async (process) => {
        const barrier = new Barrier({ name: 'x', tableName: 'x', parties: 5 }, process.effects);
        const me = `p${sim.random.pick([1, 2, 3, 4])}`; // a restarted process reuses a name
        await sleep(process.machine.clock, sim.random.between(0, 5) * LEASE_MS);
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
      const last = sim.start();
      const barrier = new Barrier({ name: 'x', tableName: 'x', parties: 5 }, last.effects);
      for (const name of ['p1', 'p2', 'p3', 'p4', 'p5']) {
        must('it is closed until the last arrival', passed.size === 0);
        came.add(name);
        await sim.answer(barrier.arrive(name));
      }
      await sim.answer(barrier.wait());
    }),
  ),

  scenario("a crashed holder's mutex is acquired after its lease, and not before", async () => {
    const { world: sim, a, b, ofA, ofB } = twoMutexes();
    a.held.add(await sim.answer(ofA.acquire()));
    await sim.pass(2 * LEASE_MS);
    const triedAt = sim.world.now;
    must('no other process acquires it while its holder is alive', (await sim.answer(ofB.tryAcquire())) === undefined);
    must('tryAcquire gives up by the next heartbeat', sim.world.now - triedAt < 0.5 * LEASE_MS);
    a.machine.alive = false;
    const diedAt = sim.world.now;
    b.held.add(await sim.answer(ofB.acquire()));
    const tookMs = sim.world.now - diedAt;
    must(`it takes about one lease: ${tookMs} ms`, tookMs > 0.6 * LEASE_MS && tookMs < 1.2 * LEASE_MS);
  }),

  scenario('tryAcquire takes over from a crashed holder', async () => {
    const { world: sim, a, ofA, ofB } = twoMutexes();
    await sim.answer(ofA.acquire());
    a.machine.alive = false;
    await sim.pass(5 * LEASE_MS);
    must('it waits the lease out', (await sim.answer(ofB.tryAcquire())) !== undefined);
  }),

  scenario('a process that keeps reacquiring a mutex does not starve others', async () => {
    const { world: sim, a, b, ofA, ofB } = twoMutexes();
    waitUnseen(b);
    void (async () => {
      for (;;) await sim.hold(a, await ofA.acquire(), 1_000);
    })();
    await sim.pass(5_000);
    let hasAcquired = false;
    void ofB.acquire().then(() => {
      hasAcquired = true;
    });
    await sim.until('the other acquires it soon', () => hasAcquired, 2 * LEASE_MS);
  }),

  scenario('a queue of callers in one process does not starve others', async () => {
    const { world: sim, a, b, ofB } = twoMutexes();
    waitUnseen(b);
    for (let n = 0; n < 200; n += 1) void new Mutex(OPTIONS, a.effects).run(() => sleep(a.machine.clock, 500));
    await sim.pass(5_000);
    const beganAt = sim.world.now;
    await sim.answer(ofB.acquire());
    must('the other acquires it soon', sim.world.now - beganAt < 2 * LEASE_MS);
  }),

  scenario('tokens increase whichever items of a released mutex expire, and a held one has no TTL', async () => {
    const { world: sim, ofA, ofB } = twoMutexes();
    const { items } = sim.table;
    const [record, fence] = ['election#mutex.x leader', 'election#mutex.x fence'];
    const expiring = () => [record, fence].filter((key) => items.get(key)?.expiresAt !== undefined);
    let last = 0;
    for (const [n, deleted] of [[], [record], [fence], [record, fence], []].entries()) {
      const lease = await sim.answer((n % 2 === 0 ? ofA : ofB).acquire());
      must('the token is above all earlier ones', lease.token > last);
      must('a held mutex has no TTL', expiring().length === 0);
      last = lease.token;
      await sim.answer(lease.release());
      must('a released mutex has a TTL', expiring().length === 2);
      await sim.pass(10 * LEASE_MS); // more than the clocks differ
      for (const key of deleted) items.delete(key);
    }
  }),

  scenario('a nested read lock is granted at once while a writer waits', async () => {
    const sim = new RecipeSimulation(1);
    const [a, b] = [sim.start(), sim.start()];
    const read = <T>(work: () => T | Promise<T>) => new ReadWriteLock(OPTIONS, a.effects).readLock.run(work);
    let waitedMs = Number.POSITIVE_INFINITY;
    const reading = read(async () => {
      await sleep(a.machine.clock, 3_000);
      const beganAt = sim.world.now;
      await read(() => read(() => (waitedMs = sim.world.now - beganAt)));
    });
    await sim.pass(1_000);
    const writing = new ReadWriteLock(OPTIONS, b.effects).writeLock.acquire();
    await sim.answer(Promise.all([reading, writing]));
    must('the nested reader does not wait', waitedMs < 100);
  }),

  scenario('a mutex is released when the work has ended, and not before', async () => {
    const { world: sim, a, ofA, ofB } = twoMutexes();
    const working = ofA.run(() => sleep(a.machine.clock, 3 * LEASE_MS));
    await sim.pass(0.5 * LEASE_MS);
    must('it is held while the work runs', (await sim.answer(ofB.tryAcquire())) === undefined);
    await sim.answer(working);
    must('then it is free', (await sim.answer(ofB.tryAcquire())) !== undefined);
  }),

  scenario('a paused writer is fenced off once readers start', async () => {
    const sim = new RecipeSimulation(1);
    const [a, b] = [sim.start(), sim.start()];
    const lease = await sim.answer(new ReadWriteLock(OPTIONS, a.effects).writeLock.acquire());
    await sim.answer(sim.stamp(a, lease, 'old'));
    a.machine.freeze(false);
    await sim.answer(new ReadWriteLock(OPTIONS, b.effects).readLock.acquire());
    const { term } = lease.fence;
    const fence = sim.table.items.get('election#lock.x fence');
    must('a transaction under its fence is refused', Number(fence?.term?.N) > term);
  }),

  scenario('readers share the lock, and a waiting writer blocks new readers', async () => {
    const sim = new RecipeSimulation(1);
    const locks = [sim.start(), sim.start(), sim.start()].map(({ effects }) => new ReadWriteLock(OPTIONS, effects));
    const [a, b, c] = locks as [ReadWriteLock, ReadWriteLock, ReadWriteLock];
    const first = await sim.answer(a.readLock.acquire());
    const second = await sim.answer(b.readLock.acquire());
    must('two read at the same time', first.remainingMs() > 0 && second.remainingMs() > 0);
    const writing = c.writeLock.acquire();
    await sim.pass(1_000);
    must('no new reader overtakes the writer', (await sim.answer(b.readLock.tryAcquire())) === undefined);
    await sim.answer(Promise.all([first.release(), second.release()]));
    const writer = await sim.answer(writing);
    must('no reader acquires it meanwhile', (await sim.answer(a.readLock.tryAcquire())) === undefined);
    await sim.answer(writer.release());
    must('then readers acquire it again', (await sim.answer(a.readLock.tryAcquire())) !== undefined);
  }),
];

export const RECIPE_SCENARIOS: Readonly<Record<string, Scenario>> = Object.fromEntries([
  ...SCENARIOS,
  ...KEYED_SCENARIOS,
  ...QUEUE_SCENARIOS,
]);
