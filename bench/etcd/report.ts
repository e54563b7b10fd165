/** The results of the etcd benchmark, and their table. */
import { ms, type Section, table, whole } from '../table.js';

export interface Pair<T> {
  readonly etcd: T;
  readonly tenure: T;
}

export interface BesideEtcd {
  readonly putsPerSecond: Pair<number>;
  /** With values that compression cannot shrink. */
  readonly distinctPutsPerSecond: Pair<number>;
  /** The server's CPU time per request, in microseconds. */
  readonly putUs: Pair<number>;
  readonly rangeUs: Pair<number>;
  readonly listUs: Pair<number>;
  readonly leases: { readonly count: number; readonly lost: Pair<number>; readonly unitsPerSecond: number };
}

export function etcdTable(found: BesideEtcd): Section {
  const { leases } = found;
  const both = (what: string, { etcd, tenure }: Pair<number>) => [what, ms(etcd), ms(tenure)];
  const rows = [
    both('Puts/s, 100 in flight', found.putsPerSecond),
    both('the same, each with a new random value', found.distinctPutsPerSecond),
    both('CPU per Put, µs', found.putUs),
    both('CPU per Range, µs', found.rangeUs),
    both('CPU per Range of 500 keys, µs', found.listUs),
    both(`leases lost, of ${whole(leases.count)} with a TTL of 10 s`, leases.lost),
    ['write units/s for those leases, on three gateways', '', leases.unitsPerSecond.toFixed(1)],
  ];
  return ['A gateway beside etcd', table(['', 'etcd 3.7.5', 'Tenure'], rows)];
}
