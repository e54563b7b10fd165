/** The results of the benchmarks beside Consul and Eureka, and their table. */
import type { Spread } from '../statistics.js';
import { ms, type Section, table, whole } from '../table.js';

export interface Pair<T> {
  readonly real: T;
  readonly tenure: T;
}

export interface Lookups {
  readonly perSecond: number;
  /** The server's CPU time for one, in microseconds. */
  readonly cpuUs: number;
}

export interface BesideRegistries {
  readonly consul: Pair<Lookups>;
  readonly eureka: Pair<Lookups>;
  /** From a change until its blocking queries are answered. */
  readonly wakeUps: { readonly queries: number; readonly woken: number; readonly ms: Pair<Spread> };
}

export function registryTable({ consul, eureka, wakeUps }: BesideRegistries): Section {
  const row = <T>(what: string, { real, tenure }: Pair<T>, of: (one: T) => number) => [
    what,
    ms(of(real)),
    ms(of(tenure)),
  ];
  const lookupRows = (what: string, pair: Pair<Lookups>) => [
    row(what, pair, (one) => one.perSecond),
    row('CPU for each, µs', pair, (one) => one.cpuUs),
  ];
  const change = `Consul: a change answers ${whole(wakeUps.woken)} of ${whole(wakeUps.queries)} waiting queries, ms, p50`;
  const rows = [
    ...lookupRows('Consul: service lookups/s', consul),
    ...lookupRows('Eureka: application lookups/s', eureka),
    row(change, wakeUps.ms, (one) => one.p50),
    row('the same, p90', wakeUps.ms, (one) => one.p90),
  ];
  return ['A gateway beside Consul and Eureka', table(['', 'Consul 1.7.3 or Eureka 2.0.6', 'Tenure'], rows)];
}
