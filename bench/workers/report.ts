/** The results of `workers.ts`, and their table. */
import { spread } from '../statistics.js';
import { ms, type Section, table } from '../table.js';
import { LEASE_MS } from './protocol.js';

const TITLES = {
  lanes: 'Tenure with `guardian` and `wake`: an owner of lanes',
  leader: 'the same, if it is the registrar and the assigner',
  tasks: 'the same, with a running task',
  unguarded: 'Tenure without options: an owner of lanes',
  zookeeper: 'ZooKeeper: an ephemeral node',
  etcd: 'etcd: a key with a lease',
  bullmq: 'BullMQ: a stalled job',
} as const;

export type Row = keyof typeof TITLES;

/** A time is missing if the system has no watcher, or no work to move. */
export interface Kill {
  readonly noticedMs?: number;
  readonly continuedMs?: number;
}

export type WorkerKills = Record<Row, Kill[]>;

export function workersTable(found: WorkerKills): Section {
  const spreadOf = (row: Row, time: keyof Kill) => spread(found[row].flatMap((kill) => kill[time] ?? []));
  const cell = (row: Row, time: keyof Kill) => {
    const times = spreadOf(row, time);
    return times === undefined ? '' : `${ms(times.p50)} / ${ms(times.max)}`;
  };
  const ratio = (slow: Row, quick: Row, time: keyof Kill) => ms(spreadOf(slow, time)!.p50 / spreadOf(quick, time)!.p50);
  const body = (Object.keys(TITLES) as Row[]).map((row) => [
    TITLES[row],
    `${found[row].length}`,
    cell(row, 'noticedMs'),
    cell(row, 'continuedMs'),
  ]);
  return [
    'A killed worker',
    `Milliseconds from the \`kill -9\` of one of three workers, with a lease of ${LEASE_MS / 1000} s. Each entry is the median / maximum.`,
    table(['system', 'kills', 'until the watchers know', 'until its work continues'], body),
    `By the medians, a watcher knows ${ratio('zookeeper', 'lanes', 'noticedMs')} times sooner than with ZooKeeper and ` +
      `${ratio('etcd', 'lanes', 'noticedMs')} times sooner than with etcd. A task continues ` +
      `${ratio('bullmq', 'tasks', 'continuedMs')} times sooner than with BullMQ.`,
  ];
}
