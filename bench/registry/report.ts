/** The results of the benchmarks beside Consul and Eureka, and their tables. */
import type { Setting } from '../setup.js';
import type { Spread } from '../statistics.js';
import { ms, table, whole } from '../table.js';

export interface Pair<T> {
  readonly real: T;
  readonly tenure: T;
}

export interface Lookups {
  readonly perSecond: number;
  /** The server's CPU time for one, in microseconds. */
  readonly cpuUs: number;
}

export interface RegistryReads {
  readonly setting: Setting;
  readonly lookups: Readonly<Record<'consul' | 'stale' | 'eureka', Pair<Lookups>>>;
  /** The server's CPU time while applications start: each registers, and then fetches the whole registry. */
  readonly starts?: { readonly count: number; readonly among: number; readonly cpuMs: Pair<number> };
  /** From a change until its blocking queries are answered. */
  readonly wakeUps: readonly { readonly queries: number; readonly woken: number; readonly ms: Pair<Spread> }[];
}

type DnsLookups = Readonly<Record<'a' | 'srv' | 'missing', Pair<Lookups>>>;

export interface RegistryDns {
  readonly setting: Setting;
  /** Beside Consul with its defaults, and with `use_cache`. */
  readonly byDefault: DnsLookups;
  readonly cached: DnsLookups;
}

export interface Deaths {
  /** From the last renewal of each instance that has left the list. */
  readonly listedMs: readonly number[];
  readonly stillListed: number;
}

export interface AtRest {
  readonly count: number;
  readonly putsPerSecond: number;
  readonly unitsPerSecond: number;
}

export interface RegistryLifetimes {
  readonly setting: Setting;
  /** How long the list was watched after the last death. */
  readonly limitMs: number;
  readonly few: Pair<Deaths>;
  readonly many: Pair<Deaths>;
  readonly atRest: AtRest;
}

const row = <T>(what: string, pair: Pair<T>, of: (one: T) => number) => {
  const real = of(pair.real);
  const tenure = of(pair.tenure);
  return [what, ms(real), ms(tenure), (tenure / real).toFixed(2)];
};
const lookupRows = (what: string, pair: Pair<Lookups>) => [
  row(what, pair, (one) => one.perSecond),
  row('CPU for each, µs', pair, (one) => one.cpuUs),
];

export function readsTable({ lookups, starts, wakeUps }: RegistryReads): string[] {
  const rows = [
    ...lookupRows('Consul: service lookups/s', lookups.consul),
    ...lookupRows('Consul: the same with `stale`', lookups.stale),
    ...lookupRows('Eureka: application lookups/s', lookups.eureka),
    ...(starts
      ? [
          row(
            `Eureka: CPU for ${starts.count} starts among ${whole(starts.among)} instances, ms`,
            starts.cpuMs,
            (one) => one,
          ),
        ]
      : []),
    ...wakeUps.flatMap(({ queries, woken, ms: times }) => [
      row(
        `Consul: a change answers ${whole(woken)} of ${whole(queries)} waiting queries, ms, p50`,
        times,
        (one) => one.p50,
      ),
      row('the same, p99', times, (one) => one.p99),
    ]),
  ];
  return [
    'Gateways, Consul and Eureka: reads',
    table(['', 'Consul 1.7.3 or Eureka 2.0.6', 'Tenure on a table', 'ratio'], rows),
  ];
}

export function dnsTable({ byDefault, cached }: RegistryDns): string[] {
  const titles = { a: 'A, 3 of 10 instances', srv: 'SRV, 10 instances', missing: 'a missing service' } as const;
  const rowsOf = (lookups: DnsLookups, suffix: string) =>
    Object.entries(titles).flatMap(([kind, title]) =>
      lookupRows(`${title}${suffix}, answers/s`, lookups[kind as keyof DnsLookups]),
    );
  const rows = [...rowsOf(byDefault, ''), ...rowsOf(cached, ", with Consul's `use_cache`")];
  return ['Gateways and Consul: DNS over UDP', table(['', 'Consul 1.7.3', 'Tenure on a table', 'ratio'], rows)];
}

export function lifetimesTable({ limitMs, few, many, atRest }: RegistryLifetimes): string[] {
  const longest = ({ listedMs, stillListed }: Deaths) =>
    stillListed > 0 ? `${stillListed} still listed after ${limitMs / 1_000}` : ms(Math.max(...listedMs) / 1_000);
  const rows = [
    ['a dead instance stays listed, s', longest(few.real), longest(few.tenure)],
    ['20 of 39 instances die, and stay listed, s', longest(many.real), longest(many.tenure)],
    [`table puts/s for ${whole(atRest.count)} instances at rest`, '', atRest.putsPerSecond.toFixed(1)],
    ['write units/s for those instances', '', atRest.unitsPerSecond.toFixed(1)],
  ];
  return ['Gateways and Eureka: dead and idle instances', table(['', 'Eureka 2.0.6', 'Tenure on a table'], rows)];
}
