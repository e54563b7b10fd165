/** Scenarios of keyed locks whose callers are request handlers: each makes a new lock, and waits for less than a lease. */
import { sleep } from '../../../../lib/base/clock.js';
import { ExpiringLeaseStore } from '../../../../lib/recipes/expiry.js';
import { type Lease, type Lock, Mutex, ReadWriteLock, Semaphore } from '../../../../lib/recipes/index.js';
import { mutexKeys, readerKeys, writerKeys } from '../../../../lib/recipes/lock-keys.js';
import { MultiMutex } from '../../../../lib/recipes/multi-mutex.js';
import { must, scenario } from '../tasks/cluster/scenarios.js';
import { LEASE_MS } from '../tasks/cluster/table.js';
import { onSeeds, underFaults } from './random-runs.js';
import { OPTIONS, type Process, RecipeSimulation } from './simulation.js';

type Open = (process: Process, key: string) => Lock<Lease>;

const KINDS = {
  mutex: ({ effects }, key) => new Mutex({ ...OPTIONS, key }, effects),
  semaphore: ({ effects }, key) => new Semaphore({ ...OPTIONS, key, permits: 1 }, effects),
  writer: ({ effects }, key) => new ReadWriteLock({ ...OPTIONS, key }, effects).writeLock,
  reader: ({ effects }, key) => new ReadWriteLock({ ...OPTIONS, key }, effects).readLock,
} satisfies Record<string, Open>;
type Kind = keyof typeof KINDS;

/** Each holder, and a caller that it keeps out. */
const CONFLICTS: readonly (readonly [Kind, Kind])[] = [
  ['mutex', 'mutex'],
  ['semaphore', 'semaphore'],
  ['writer', 'writer'],
  ['writer', 'reader'],
  ['reader', 'writer'],
];

function waitBriefly(process: Process, lock: Lock<Lease>, waitMs: number): Promise<Lease | undefined> {
  const stop = new AbortController();
  const cancel = process.machine.clock.after(waitMs, () => stop.abort());
  return lock
    .acquire({ signal: stop.signal })
    .catch(() => undefined)
    .finally(cancel);
}

/** Calls once a second, for a twentieth of a lease. Returns after how many ms a call got the lock, if one did. */
async function shortCalls(sim: RecipeSimulation, process: Process, open: Open): Promise<number | undefined> {
  const beganAt = sim.world.now;
  while (sim.world.now - beganAt < 3 * LEASE_MS) {
    if (await sim.answer(waitBriefly(process, open(process, 'a'), LEASE_MS / 20))) return sim.world.now - beganAt;
    await sim.pass(1_000);
  }
  return undefined;
}

const isAboutOneLease = (ms: number | undefined) => ms !== undefined && ms > LEASE_MS && ms < 1.4 * LEASE_MS;

export const KEYED_SCENARIOS = [
  scenario('keyed locks with short waits under random faults', () =>
    onSeeds(async (sim) => {
      const { random } = sim;
      const keys = ['a', 'a#1', 'b'];
      const kinds = random.pick<Kind[]>([['mutex'], ['semaphore'], ['writer', 'reader']]);
      const uses = new Map<Lease, { key: string; kind: Kind }>();
      sim.broken = () => {
        const held = sim.held.map((lease) => uses.get(lease)!);
        const shared = held.find((one) => one.kind !== 'reader' && held.some((it) => it !== one && it.key === one.key));
        return shared && `key ${shared.key} has two holders`;
      };
      const handleRequests = async (process: Process) => {
        for (;;) {
          const use = { key: random.pick(keys), kind: random.pick(kinds) };
          const lock = KINDS[use.kind](process, use.key);
          const lease = await waitBriefly(process, lock, random.between(0.02, 0.4) * LEASE_MS);
          if (lease !== undefined) {
            uses.set(lease, use);
            await sim.hold(process, lease, random.pick([10, 1_000, 5_000, 15_000]));
          }
          await sleep(process.machine.clock, random.pick([10, 2_000]));
        }
      };
      await underFaults(sim, (process) => handleRequests(process));
      // Whoever holds a lock now crashes, and one new process must still get every key.
      for (const { machine } of sim.processes) machine.alive = false;
      uses.clear();
      void handleRequests(sim.start());
      await sim.until('short waits get every key', () =>
        keys.every((key) => [...uses.values()].some((use) => use.key === key && use.kind === kinds[0])),
      );
    }),
  ),

  scenario('transfers that lock several keys under random faults', () =>
    onSeeds(async (sim) => {
      const served = new Set<Process>();
      sim.broken = () => {
        const keys = sim.held.flatMap((lease) => [...lease.fences.keys()]);
        return new Set(keys).size < keys.length ? `one of ${keys} has two holders` : undefined;
      };
      await underFaults(sim, async (process) => {
        for (;;) {
          const keys = Array.from({ length: 3 }, () => sim.random.pick(['a', 'b', 'c', 'd']));
          const lease = await new MultiMutex({ ...OPTIONS, keys }, process.effects).acquire();
          served.add(process);
          await sim.hold(process, lease, sim.random.pick([10, 1_000, 5_000]));
          await sleep(process.machine.clock, 2_000);
        }
      });
      await sim.until('somebody holds its keys', () => sim.held.length > 0);
      for (const { machine, held } of sim.processes) machine.alive &&= held.size === 0;
      served.clear();
      await sim.until('every process gets its keys', () =>
        sim.processes.every((one) => !one.machine.alive || served.has(one)),
      );
    }),
  ),

  scenario("short waits get a crashed holder's lock after one lease, and never a live holder's", async () => {
    for (const [holder, caller] of CONFLICTS) {
      const sim = new RecipeSimulation(1);
      const [a, b, c] = [sim.start(), sim.start(), sim.start()];
      await sim.answer(KINDS[holder](a, 'a').acquire());
      must(`a live ${holder} keeps the lock`, (await shortCalls(sim, b, KINDS[caller])) === undefined);
      a.machine.alive = false;
      await sim.pass(1_000); // a heartbeat in flight
      const tookMs = await shortCalls(sim, c, KINDS[caller]);
      must(`a ${caller} follows a crashed ${holder} after one lease: ${tookMs} ms`, isAboutOneLease(tookMs));
    }
  }),

  scenario("short waits get a revoked holder's lock after one lease", async () => {
    const lock = { ...OPTIONS, key: 'a' };
    const places = [mutexKeys(lock), writerKeys(lock), ...Array.from({ length: 8 }, (_, n) => readerKeys(lock, n))];
    for (const [holder, caller] of CONFLICTS.filter(([kind]) => kind !== 'semaphore')) {
      const sim = new RecipeSimulation(1);
      const [a, b] = [sim.start(), sim.start()];
      await sim.answer(KINDS[holder](a, 'a').acquire());
      for (const { place } of places) {
        const store = new ExpiringLeaseStore({ ...OPTIONS, client: b.effects.client, tableTime: () => 0 }, place);
        const seen = await sim.answer(store.read());
        if (seen !== undefined) await sim.answer(store.revoke({ seen, dead: false, at: seen.renewedAt }));
      }
      const items = [...sim.table.items.values()];
      must(
        'a revoked lock has a TTL',
        items.every(({ expiresAt }) => expiresAt !== undefined),
      );
      const tookMs = await shortCalls(sim, b, KINDS[caller]);
      must(`a ${caller} follows a revoked ${holder} after one lease: ${tookMs} ms`, isAboutOneLease(tookMs));
    }
  }),
];
