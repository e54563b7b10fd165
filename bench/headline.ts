/** The README's table: a few medians of the failover benchmark, and what each system needs for them. */
import type { Parts } from './results.js';
import { spread } from './statistics.js';
import { type SystemName, TITLES } from './systems/system.js';
import { ms, table } from './table.js';

const SET_UPS: readonly (readonly [SystemName, string])[] = [
  ['tenure', 'a DynamoDB table'],
  ['tenure-guardian', 'the table, two options and a UDP port'],
  ['tenure-container', 'those, and an entry script'],
  ['etcd', 'servers with disks: one here, usually three'],
];

const median = (values: readonly number[]): string => `${ms(spread(values)!.p50)} ms`;

export function headline(failover: Parts['failover'], functions: Parts['functions'] | undefined): string {
  const rows = SET_UPS.flatMap(([system, setUp]) => {
    const times = failover[system];
    if (times === undefined) return [];
    const crashes = times.crashes.map(({ gapMs }) => gapMs);
    return [[TITLES[system], setUp, '`SIGKILL`', median(crashes), median(times.shutdowns)]];
  });
  const head = ['system', 'it needs', 'the crash', 'after it', 'after a shutdown'];
  return table(head, [...rows, ...(functions === undefined ? [] : functionRows(functions))]);
}

function functionRows({ leaseMs, plain, guarded }: Parts['functions']): string[][] {
  return [
    [
      `Tenure on Lambda, with a lease of ${leaseMs / 1000} s`,
      '`ServerlessElection`',
      'an uncaught exception',
      median(plain),
      '',
    ],
    ['the same with `guardian`', 'that, and one option', 'the same, in a term of at least 10 s', median(guarded), ''],
  ];
}
