/** Scenarios of the hint with which a waiter asks for a place in the queue. */
import { isDeepStrictEqual } from 'node:util';
import { sleep } from '../../../../lib/base/clock.js';
import * as recipes from '../../../../lib/recipes/index.js';
import { must, scenario } from '../tasks/cluster/scenarios.js';
import { onSeeds, underFaults } from './random-runs.js';
import { OPTIONS, type Process, RecipeSimulation } from './simulation.js';

type Recipes = typeof recipes;

const isHint = (command): boolean => /waiter/.test(command.input.ConditionExpression ?? '');

/** Makes a process wait unseen, as one does whose hints are not written. */
export function waitUnseen({ effects: { client } }: Process): void {
  const { send } = client;
  client.send = (command) => (isHint(command) ? Promise.reject(new Error('not sent')) : send(command));
}

/** Counts the hints that are written, and notes one that does more than a hint may. */
function watchHints({ table }: RecipeSimulation): { count: number; fault?: string } {
  const hints: { count: number; fault?: string } = { count: 0 };
  const rest = ({ waiter, transition, ...others } = {}) => others;
  const serve = table.serve.bind(table);
  table.serve = (command) => {
    table.changed = (was, is) => {
      if (!isHint(command)) return;
      hints.count += 1;
      if (!isDeepStrictEqual(rest(was), rest(is))) hints.fault = 'a hint has changed the lease';
      if (is.transition !== undefined) hints.fault = 'a hint has invoked the publisher';
    };
    return serve(command);
  };
  return hints;
}

/** The processes take their locks from each of the releases in turn. */
export const queueUnderFaults = (...releases: Recipes[]): Promise<void> =>
  onSeeds(async (sim) => {
    const { random } = sim;
    const hints = watchHints(sim);
    const kind = random.pick(['mutex', 'semaphore', 'read-write']);
    const options = { ...OPTIONS, ...random.pick([{}, { key: 'a' }]) };
    const reads = new WeakSet<recipes.Lease>();
    const served = new Set<Process>();
    sim.broken = () => {
      const { held } = sim;
      const isShared = held.length > (kind === 'semaphore' ? 2 : 1) && !held.every((lease) => reads.has(lease));
      return isShared ? `${held.length} hold one ${kind}` : hints.fault;
    };
    await underFaults(sim, async (process) => {
      const { Mutex, ReadWriteLock, Semaphore } = releases[sim.processes.length % releases.length]!;
      const open = (isReader: boolean) => {
        if (kind === 'mutex') return new Mutex(options, process.effects);
        if (kind === 'semaphore') return new Semaphore({ ...options, permits: 2 }, process.effects);
        return new ReadWriteLock(options, process.effects)[isReader ? 'readLock' : 'writeLock'];
      };
      for (;;) {
        const isReader = kind === 'read-write' && random.withProbability(0.5);
        const trying = open(isReader).tryAcquire({ waitMs: random.pick([3_000, 60_000]) });
        const lease = await trying.catch(() => undefined);
        if (lease === undefined) continue;
        if (isReader) reads.add(lease);
        served.add(process);
        await sim.hold(process, lease, random.pick([10, 1_000, 5_000]));
      }
    });
    served.clear();
    await sim.until('every process gets the lock', () =>
      sim.processes.every((one) => !one.machine.alive || served.has(one)),
    );
    must('waiters have named themselves', hints.count > 0);
  });

export const QUEUE_SCENARIOS = [
  scenario('the queue under random faults', () => queueUnderFaults(recipes)),

  scenario('waiters that come and go fail no write of the holder, and leave no hint', async () => {
    const sim = new RecipeSimulation(1);
    const hints = watchHints(sim);
    const [holder, waiter] = [sim.start(), sim.start()];
    const { client } = holder.effects;
    const { send } = client;
    let failures = 0;
    client.send = (command) =>
      send(command).catch((error) => {
        failures += 1;
        throw error;
      });
    const holding = new recipes.Mutex(OPTIONS, holder.effects).run(() => sleep(holder.machine.clock, 20_000));
    await sim.pass(1_000);
    const wait = (waitMs: number) => sim.answer(new recipes.Mutex(OPTIONS, waiter.effects).tryAcquire({ waitMs }));
    await wait(1_900);
    must('a short wait writes nothing', hints.count === 0);
    await wait(3_000);
    await wait(3_000);
    await sim.answer(holding);
    must('each long wait writes and withdraws one hint', hints.count === 4);
    must("the holder's writes pass", failures === 0);
    const items = [...sim.table.items.values()];
    must(
      'the free lock has a TTL and no hint',
      items.every((item) => item.expiresAt && !item.waiter),
    );
  }),
];
