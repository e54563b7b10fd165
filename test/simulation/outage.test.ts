/** While the table is unavailable, every retry loop reports why, and every shutdown ends. */
import { expect } from 'vitest';
import { Election, type TenureError } from '../../lib/index.js';
import { Barrier, Configuration, Mutex, ReadWriteLock, Semaphore } from '../../lib/recipes/index.js';
import { Cluster } from '../../lib/tasks/cluster/index.js';
import { optional } from '../support/required-faults.js';
import { type Scene, untilAborted } from '../support/scene.js';
import { sleep } from '../support/until.js';
import { test } from '../support/virtual-scene.js';

/** The defaults of elections and locks. */
const LEASE_MS = 10_000;
const RENEW_MS = 3_000;

async function setUp(scene: Scene, name: string) {
  const proxy = await scene.proxy();
  const errors: TenureError[] = [];
  const onError = (error: TenureError) => void errors.push(error);
  const options = { name, tableName: scene.table.tableName, client: scene.client(proxy) };
  const stop = new AbortController();
  const election = new Election(options);
  const cluster = new Cluster({ ...options, leaseMs: LEASE_MS });
  election.on('error', onError);
  cluster.on('error', onError);
  /** Returns a function that cancels the call and waits for its end. */
  const cancelling = (call: Promise<unknown>) => {
    const ended = call.catch(() => {});
    return () => {
      stop.abort();
      return ended;
    };
  };
  return { proxy, errors, election, cluster, recipe: { ...options, onError }, signal: stop.signal, cancelling };
}

/** Starts something, and returns the function that shuts it down. */
type Case = (given: Awaited<ReturnType<typeof setUp>>) => Promise<() => Promise<unknown>>;

const CASES: Record<string, Case> = {
  'a candidate': async ({ election }) => {
    void election.run(untilAborted);
    return () => election.close();
  },
  'runOnce()': async ({ election, signal, cancelling }) =>
    cancelling(election.runOnce(untilAborted, { periodMs: 60_000, signal })),
  'observe()': async ({ election, signal, cancelling }) => cancelling(drain(election.observe({ signal }))),
  'a member': async ({ cluster }) => {
    cluster.join().catch(() => {});
    return () => cluster.close();
  },
  "a cluster's watch()": async ({ cluster, signal, cancelling }) => cancelling(drain(cluster.watch({ signal }))),
  'a mutex': async ({ recipe, signal, cancelling }) => cancelling(new Mutex(recipe).run(work(signal), { signal })),
  'a semaphore': async ({ recipe, signal, cancelling }) =>
    cancelling(new Semaphore({ ...recipe, permits: 2 }).run(work(signal), { signal })),
  'a read lock': async ({ recipe, signal, cancelling }) =>
    cancelling(new ReadWriteLock(recipe).readLock.run(work(signal), { signal })),
  'a write lock': async ({ recipe, signal, cancelling }) =>
    cancelling(new ReadWriteLock(recipe).writeLock.run(work(signal), { signal })),
  'a barrier': async ({ recipe, signal, cancelling }) =>
    cancelling(new Barrier({ ...recipe, parties: 2 }).wait({ signal })),
  "a configuration's watch()": async ({ recipe, signal, cancelling }) =>
    cancelling(drain(new Configuration(recipe).watch({ signal }))),
};

const work = (signal: AbortSignal) => () => untilAborted({ signal });

async function drain(values: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of values);
}

const FAULTS = { throttle: /ProvisionedThroughputExceeded/, hang: /No (reply|complete response)/ } as const;
/** A request takes 4 ms, so these hit several steps of starting, and then the steady state. */
const STARTS_MS = [0, 19, 27, 35, 3_100];

const rows = Object.keys(CASES).flatMap((name) => (['throttle', 'hang'] as const).map((kind) => [name, kind] as const));

test.for(rows)('%s, when the fault is %s', async ([name, kind], { scene }) => {
  for (const startMs of STARTS_MS) {
    for (const waitMs of [0, 2 * LEASE_MS]) {
      const given = await setUp(scene, `x-${startMs}-${waitMs}`);
      const shutDown = await CASES[name]!(given);
      await sleep(startMs);
      const fail = () => ({ kind });
      // A shutdown that follows at once may have nothing to send.
      given.proxy.on(waitMs === 0 ? optional(fail) : fail);
      await sleep(waitMs);
      if (waitMs > 0) expect(given.errors.map(({ message }) => message).join()).toMatch(FAULTS[kind]);
      const began = performance.now(); // virtual time
      await shutDown();
      expect(performance.now() - began).toBeLessThanOrEqual(LEASE_MS + RENEW_MS);
    }
  }
});
