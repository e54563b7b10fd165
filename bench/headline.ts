/** The README's table: the median failover times with the default leases. Each row can be read alone. */
import type { DefaultFailovers, Parts, Results } from './results.js';
import { spread } from './statistics.js';
import { HEADLINE_SYSTEMS, TITLES } from './systems/system.js';
import { ms, table } from './table.js';
import { LEASE_MS as WORKER_LEASE_MS } from './workers/protocol.js';
import type { Kill } from './workers/report.js';

const SET_UPS: Readonly<Record<(typeof HEADLINE_SYSTEMS)[number], string>> = {
  tenure: 'a leader on a server, without options',
  'tenure-guardian': 'a leader on a server, with `guardian` and `wake`',
  'tenure-container': 'a leader in a container, with `guardian`, `wake` and the entry script `start.sh`',
  etcd: `for comparison, a leader that one server of ${TITLES.etcd} elects`,
};

const median = (values: readonly number[]): string => `${ms(spread(values)!.p50)} ms`;
const seconds = (leaseMs: number): string => `${leaseMs / 1000} s`;

/** Rows that have not been measured are left out. */
export function headline({ failover, functions, workers }: Results): string {
  const head = ['set-up', 'the crash', 'lease', 'work resumes after the crash', 'after a shutdown'];
  return table(head, [
    ...(failover?.defaults === undefined ? [] : serverRows(failover.defaults)),
    ...(functions === undefined ? [] : functionRows(functions)),
    ...(workers === undefined ? [] : workerRows(workers)),
  ]);
}

function serverRows({ leaseMs, systems }: DefaultFailovers): string[][] {
  return HEADLINE_SYSTEMS.flatMap((system) => {
    const times = systems[system];
    if (times === undefined) return [];
    const crashes = times.crashes.map(({ gapMs }) => gapMs);
    return [[SET_UPS[system], '`SIGKILL`', seconds(leaseMs), median(crashes), median(times.shutdowns)]];
  });
}

function functionRows({ leaseMs, plain, guarded }: Parts['functions']): string[][] {
  const row = (setUp: string, crash: string, times: number[]) => [setUp, crash, seconds(leaseMs), median(times), ''];
  return [
    row('a leader in Lambda, without options', 'an uncaught exception', plain),
    row('a leader in Lambda, with `guardian`', 'an uncaught exception, after leading for at least 10 s', guarded),
  ];
}

function workerRows({ unguarded, lanes }: Parts['workers']): string[][] {
  const row = (setUp: string, kills: readonly Kill[]) => {
    const times = kills.flatMap(({ continuedMs }) => continuedMs ?? []);
    return [setUp, '`SIGKILL`', seconds(WORKER_LEASE_MS), median(times), ''];
  };
  return [
    row('a worker that owns shards, without options', unguarded),
    row('a worker that owns shards, with `guardian` and `wake`', lanes),
  ];
}
