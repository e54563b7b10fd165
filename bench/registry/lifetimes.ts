/** Measurements that mostly wait: how long dead instances stay listed, and what living ones cost. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { FaultProxy } from '../../test/support/fault-proxy.js';
import { writeUnitsSince } from '../cells.js';
import { between } from '../statistics.js';
import { call, type Instance, idOf, instancesOf, RENEWAL_MS, registerInEureka, renewInEureka } from './instances.js';
import type { AtRest, Deaths } from './report.js';

const POLL_MS = 500;

const anyOf = (urls: readonly string[]): string => urls[Math.floor(between(0, urls.length))]!;

/**
 * Keeps instances alive while `use` runs, each request at a random server. Their starts are spread over one renewal
 * interval. Rejects if a renewal is refused.
 * @param dying these renew once; `use` gets the time of that renewal for each that has died
 */
async function withInstances<T>(
  urls: readonly string[],
  instances: readonly Instance[],
  dying: readonly Instance[],
  use: (diedAt: ReadonlyMap<Instance, number>) => Promise<T>,
): Promise<T> {
  const stopping = new AbortController();
  const diedAt = new Map<Instance, number>();
  const live = async (instance: Instance) => {
    await sleep(between(0, RENEWAL_MS));
    await registerInEureka(anyOf(urls), instance);
    for (let at = performance.now(); !diedAt.has(instance); at += RENEWAL_MS) {
      await sleep(at + RENEWAL_MS - performance.now());
      if (stopping.signal.aborted) return;
      const sentAt = performance.now();
      await renewInEureka(anyOf(urls), instance);
      if (dying.includes(instance)) diedAt.set(instance, sentAt);
    }
  };
  const result = use(diedAt);
  return Promise.race([result, Promise.all(instances.map(live)).then(() => result)]).finally(() => stopping.abort());
}

/** Lets `dead` of `count` instances die, and watches the full list until they are gone, or for `limitMs`. */
export function deaths(urls: readonly string[], count: number, dead: number, limitMs: number): Promise<Deaths> {
  const instances = instancesOf(count, 1);
  return withInstances(urls, instances, instances.slice(0, dead), async (diedAt) => {
    const listedMs = new Map<Instance, number>();
    const isOver = () => diedAt.size === dead && performance.now() > Math.max(...diedAt.values()) + limitMs;
    const seen = new Set<Instance>();
    while (listedMs.size < dead && !isOver()) {
      await sleep(POLL_MS);
      const list = await call('GET', `${anyOf(urls)}/eureka/apps`);
      // Eureka caches the list, so an instance can be missing because it is new.
      for (const [instance, at] of diedAt) {
        if (list.includes(`"${idOf(instance)}"`)) seen.add(instance);
        else if (seen.has(instance) && !listedMs.has(instance)) listedMs.set(instance, performance.now() - at);
      }
    }
    return { listedMs: [...listedMs.values()], stillListed: dead - listedMs.size };
  });
}

/** Counts the writes to the table while instances only renew. */
export function atRest(urls: readonly string[], proxy: FaultProxy, count: number, windowMs: number): Promise<AtRest> {
  return withInstances(urls, instancesOf(count / 10, 10), [], async () => {
    await sleep(1.5 * RENEWAL_MS);
    const from = proxy.log.length;
    await sleep(windowMs);
    const puts = proxy.log.slice(from).filter(({ op }) => !/Get|Query|Describe/.test(op)).length;
    const perSecond = (total: number) => total / (windowMs / 1_000);
    return { count, putsPerSecond: perSecond(puts), unitsPerSecond: perSecond(writeUnitsSince(proxy, from)) };
  });
}
