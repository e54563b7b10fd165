/** The README's table: a few medians of the failover benchmark, and what each system needs for them. */
import type { Parts } from './results.js';
import { spread } from './statistics.js';
import { type SystemName, TITLES } from './systems/system.js';
import { ms, table } from './table.js';

const SET_UPS: readonly (readonly [SystemName, string])[] = [
  ['tenure', 'a DynamoDB table'],
  ['tenure-guardian', 'the table, [two options and a UDP port](docs/elections/concepts.md#fast-failover)'],
  ['tenure-container', 'those, and [an entry script](docs/elections/containers.md#failover-after-a-crash)'],
  ['etcd', 'servers with disks: one here, usually three'],
];

const median = (values: readonly number[]): string => `${ms(spread(values)!.p50)} ms`;

export function headline(failover: Parts['failover']): string {
  const rows = SET_UPS.flatMap(([system, setUp]) => {
    const times = failover[system];
    if (times === undefined) return [];
    const crashes = times.crashes.map(({ gapMs }) => gapMs);
    return [[TITLES[system], setUp, median(crashes), median(times.shutdowns)]];
  });
  return table(['system', 'it needs', 'after a crash', 'after a shutdown'], rows);
}
