/** The results of the etcd benchmark, and their table. */
import type { Setting } from '../setup.js';
import { spread } from '../statistics.js';
import { ms, table, whole } from '../table.js';

export interface Pair<T> {
  readonly etcd: T;
  readonly tenure: T;
}

export interface BesideEtcd {
  readonly setting: Setting;
  readonly putsPerSecond: Pair<number>;
  /** With values that compression cannot shrink. */
  readonly distinctPutsPerSecond: Pair<number>;
  /** The server's CPU time per request, in microseconds. */
  readonly putUs: Pair<number>;
  readonly rangeUs: Pair<number>;
  readonly listUs: Pair<number>;
  readonly waitingReads: { readonly reads: number; readonly queries: number };
  readonly leases: { readonly count: number; readonly lost: Pair<number>; readonly unitsPerSecond: number };
  readonly idle: { readonly leases: number; readonly watches: number; readonly corePercent: Pair<number> };
  readonly beyondTtlMs: Pair<readonly number[]>;
  readonly outlivesLargePuts: Pair<boolean>;
  readonly kubernetes: { readonly readyMs: Pair<number>; readonly idleRequests: number } | undefined;
}

export function etcdTable(found: BesideEtcd): string[] {
  const { waitingReads, leases, idle, beyondTtlMs, kubernetes } = found;
  const tenths = (value: number) => value.toFixed(1);
  const ratio = (what: string, { etcd, tenure }: Pair<number>) => [
    what,
    ms(etcd),
    ms(tenure),
    (tenure / etcd).toFixed(2),
  ];
  const both = <T>(what: string, { etcd, tenure }: Pair<T>, show: (value: T) => string) => [
    what,
    show(etcd),
    show(tenure),
    '',
  ];
  const ours = (what: string, value: string) => [what, '', value, ''];
  const rows = [
    ratio('Puts/s, 100 outstanding', found.putsPerSecond),
    ratio('the same, each with a new random value', found.distinctPutsPerSecond),
    ratio('CPU per Put, 50 outstanding, µs', found.putUs),
    ratio('CPU per Range, 50 outstanding, µs', found.rangeUs),
    ratio('CPU per Range of 500 keys, µs', found.listUs),
    ours(`table queries for ${whole(waitingReads.reads)} waiting linearizable reads`, `${waitingReads.queries}`),
    both(`leases lost, of ${whole(leases.count)} with a TTL of 10 s`, leases.lost, whole),
    ours('write units/s for those leases', tenths(leases.unitsPerSecond)),
    both(
      `% of a core for ${whole(idle.leases)} idle leases and ${whole(idle.watches)} idle watches`,
      idle.corePercent,
      tenths,
    ),
    ratio('a crashed leader is replaced, ms beyond its TTL, p50', {
      etcd: spread(beyondTtlMs.etcd)!.p50,
      tenure: spread(beyondTtlMs.tenure)!.p50,
    }),
    both(`the same, max of ${beyondTtlMs.tenure.length}`, beyondTtlMs, (times) => ms(Math.max(...times))),
    both('a 2 s lease outlives ten Puts of 1.4 MiB', found.outlivesLargePuts, (isAlive) => (isAlive ? 'yes' : 'no')),
  ];
  if (kubernetes !== undefined) {
    const { readyMs, idleRequests } = kubernetes;
    rows.push(
      ratio('kube-apiserver is ready, ms', readyMs),
      ours('table requests/s while it is idle, those of the gateways included', tenths(idleRequests)),
    );
  }
  return [
    'Gateways and etcd, with etcd’s Go client',
    table(['', 'etcd 3.7.4, one member', 'Tenure on a table', 'ratio'], rows),
  ];
}
