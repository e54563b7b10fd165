/** Formats the results as Markdown tables, for the terminal and the docs. */
import { etcdTable } from './etcd/report.js';
import { forwardTable } from './forward/report.js';
import { groupCommitTable } from './group-commit/report.js';
import { locksTable } from './locks/report.js';
import { onceRequestsTable, onceTable } from './once/report.js';
import { origin } from './origin.js';
import { PARTS, type Part } from './parts.js';
import { registryTable } from './registry/report.js';
import type { DefaultFailovers, Parts, PerSystem, Results, TargetRow, ZooKeeperServer } from './results.js';
import { roundTripsTable } from './round-trips/report.js';
import { type Spread, spread } from './statistics.js';
import { hasGuardian, SYSTEMS, type SystemName, TITLES } from './systems/system.js';
import { ms, type Section, table, whole } from './table.js';
import { LEASE_MS } from './team.js';
import { workersTable } from './workers/report.js';

/** The tables of all measured parts, below a description of the machines. */
export function tables(results: Results): string {
  const { setting, partSettings, failover, guardian, requests, cpu, locks, tasks, zookeeper, etcd, registry } = results;
  const sections: Record<Part, Section | undefined> = {
    failover: failover && failoverTable(failover),
    guardian: guardian && guardianTable(guardian),
    functions: results.functions && functionsTable(results.functions),
    requests: requests && requestsTable(requests),
    'lost-replies': results['lost-replies'] && lostRepliesTable(results['lost-replies']),
    cpu: cpu && heartbeatTable(cpu),
    import: results.import && importTable(results.import),
    locks: locks && locksTable(locks),
    once: results.once && onceTable(results.once),
    'once-requests': results['once-requests'] && onceRequestsTable(results['once-requests']),
    python: results.python && pythonTable(results.python),
    postgres: results.postgres && postgresTable(results.postgres),
    'postgres-raise': results['postgres-raise'] && postgresRaiseTable(results['postgres-raise']),
    forward: results.forward && forwardTable(results.forward),
    'group-commit': results['group-commit'] && groupCommitTable(results['group-commit']),
    'round-trips': results['round-trips'] && roundTripsTable(results['round-trips']),
    tasks: tasks && tasksTable(tasks),
    workers: results.workers && workersTable(results.workers),
    zookeeper: zookeeper && zooKeeperTable(zookeeper),
    etcd: etcd && etcdTable(etcd),
    registry: registry && registryTable(registry),
  };
  const measured = PARTS.flatMap((part) => {
    const section = sections[part];
    if (section === undefined) return [];
    const [title, ...paragraphs] = section;
    return [{ part, title, paragraphs, setting: partSettings?.[part] ?? setting }];
  });
  return [origin(measured), ...measured.flatMap(({ title, paragraphs }) => [`### ${title}`, ...paragraphs])].join(
    '\n\n',
  );
}

const median = (values: readonly number[]): number => spread(values)!.p50;

function percentiles(values: readonly number[]): string[] {
  const { p50, p90, max } = spread(values)!;
  return [p50, p90, max].map(ms);
}

function rows<T>(found: PerSystem<T>, cells: (one: T, system: SystemName) => string[]): string[][] {
  return SYSTEMS.flatMap((system) => {
    const one = found[system];
    return one === undefined ? [] : [[TITLES[system], ...cells(one, system)]];
  });
}

function medianAndMax(values: readonly number[]): string {
  return `${ms(median(values))} / ${ms(Math.max(...values))}`;
}

function failoverTable({ defaults, ...found }: Parts['failover']): Section {
  const body = rows(found, ({ crashes, shutdowns, resignations }, system) => {
    const times = [crashes.map((crash) => crash.gapMs), shutdowns, resignations];
    const beyond = hasGuardian(system) ? '' : ms(median(crashes.map((crash) => crash.beyondLeaseMs)));
    return [...times.map(medianAndMax), beyond];
  });
  const { crashes, shutdowns, resignations } = found.tenure!;
  return [
    'Failover',
    `Milliseconds from the end of one leader's work to the start of the next one's, with a lease of ${LEASE_MS / 1000} s. ` +
      `Each entry is the median / maximum of ${crashes.length} crashes, ${shutdowns.length} shutdowns or ${resignations.length} resignations.`,
    table(['system', 'crash', 'shutdown', 'resignation', 'crash, median beyond the lease'], body),
    ...(defaults === undefined ? [] : defaultLeaseTable(defaults)),
  ];
}

function defaultLeaseTable({ leaseMs, heartbeatMs, systems }: DefaultFailovers): string[] {
  const body = rows(systems, ({ crashes, shutdowns }) =>
    [crashes.map(({ gapMs }) => gapMs), shutdowns].map(medianAndMax),
  );
  const { crashes, shutdowns } = systems.tenure!;
  return [
    `The next table has the default lease of ${leaseMs / 1000} s, with a heartbeat every ${heartbeatMs / 1000} s. ` +
      `Each entry is the median / maximum of ${crashes.length} crashes or ${shutdowns.length} shutdowns.`,
    table(['system', 'crash', 'shutdown'], body),
  ];
}

function guardianTable({ leaseMs, crashes, process }: Parts['guardian']): Section {
  const { bareMb, guardianMb, bareStartMs, guardianStartMs } = process;
  return [
    'A crash with `guardian`, `wake` and a long lease',
    table(
      ['lease', 'crashes', 'ms to the next leader, p50', 'p90', 'max'],
      [[`${leaseMs / 1000} s`, `${crashes.length}`, ...percentiles(crashes)]],
    ),
    `The guardian has ${guardianMb.toFixed(1)} MB of private memory (bare Node: ${bareMb.toFixed(1)}), ` +
      `and starts in ${ms(guardianStartMs)} ms (${ms(bareStartMs)}).`,
  ];
}

function functionsTable({ leaseMs, plain, guarded, traced }: Parts['functions']): Section {
  const row = (title: string, times: number[]) => [
    title,
    `${leaseMs / 1000} s`,
    `${times.length}`,
    ...percentiles(times),
  ];
  return [
    'A crash of a Lambda function',
    table(
      ['candidates', 'lease', 'crashes', 'ms to the next leader’s work, p50', 'p90', 'max'],
      [row('functions', plain), row('functions with `guardian`', guarded), row('the same with Sentry', traced)],
    ),
    `The guardian makes the median ${ms(median(plain) / median(guarded))} times shorter, ` +
      `and ${ms(median(plain) / median(traced))} times with Sentry. ` +
      'AWS’s deliveries and a small function’s slower CPU come on top of all rows.',
  ];
}

function postgresTable({ version, atATime, bare, fenced }: Parts['postgres']): Section {
  const row = (title: string, rates: number[]) => [
    title,
    ...[median(rates), Math.min(...rates), Math.max(...rates)].map(ms),
  ];
  const ratio = median(fenced.map((rate, round) => rate / bare[round]!));
  return [
    'Fenced transactions in PostgreSQL',
    table(
      [`${atATime} at a time, on PostgreSQL ${version}`, 'transactions a second, median', 'min', 'max'],
      [row('bare', bare), row('`fence.transaction()`', fenced)],
    ),
    `Fenced transactions reach ${ratio.toFixed(2)} of the bare rate, as the median of ${bare.length} rounds.`,
  ];
}

function postgresRaiseTable({ keys, empty, filled }: Parts['postgres-raise']): Section {
  const row = (title: string, { p50, p99 }: Spread) => [title, p50.toFixed(2), p99.toFixed(2)];
  const ratio = (filled.p50 / empty.p50).toFixed(2);
  return [
    'Raising the fence in PostgreSQL',
    table(['keys in `tenure_fences`', 'median, ms', 'p99'], [row('none', empty), row(whole(keys), filled)]),
    `Beside those keys, a raise takes ${ratio} times as long, by the medians of ${filled.count} raises each.`,
  ];
}

function requestsTable(found: Parts['requests']): Section {
  const body = rows(found, ({ seconds, heartbeats, leader, standbys }) => {
    const counts = [
      heartbeats,
      standbys.reads / standbys.count,
      standbys.writes / standbys.count,
      leader.units + standbys.units,
    ];
    return counts.map((count) => (count / seconds).toFixed(1));
  });
  const head = ['system', 'heartbeats/s', 'reads/s per standby', 'rejected writes/s per standby', 'total units/s'];
  return ['Requests while idle', table(head, body)];
}

function lostRepliesTable(found: Parts['lost-replies']): Section {
  const body = rows(found, (replies) => {
    const lost = replies.filter((one) => one.lost);
    const gap = spread(lost.flatMap(({ withoutLeader }) => withoutLeader ?? []));
    return [`${lost.length} of ${replies.length}`, ms(gap?.p50)];
  });
  const head = ['system', 'lost replies that cost the leader its term', 'ms without a leader, p50'];
  return ['Lost heartbeat replies', table(head, body)];
}

function heartbeatTable({ heartbeatMs, bareMs }: Parts['cpu']): Section {
  const ratio = median(heartbeatMs.map((value, round) => value / bareMs[round]!));
  return [
    'CPU time of a heartbeat',
    table(
      ['heartbeat, ms', 'a bare SDK call with the same input, ms', `ratio, median of ${bareMs.length} rounds`],
      [[median(heartbeatMs), median(bareMs), ratio].map((value) => value.toFixed(2))],
    ),
  ];
}

function pythonTable({ version, urlMs, invokeMs }: Parts['python']): Section {
  const [url, invoke] = [median(urlMs), median(invokeMs)];
  return [
    'CPU time of a lock in Python',
    table(
      ['Python', 'by a signed URL, ms', 'by `Invoke`, ms', 'URL / `Invoke`'],
      [[version, ...[url, invoke, url / invoke].map((value) => value.toFixed(2))]],
    ),
  ];
}

function importTable(found: Parts['import']): Section {
  const baselineMs = found[0]!.cpuMs;
  const body = found.map(({ module, cpuMs }) => [
    `\`${module}\``,
    ms(median(cpuMs)),
    median(cpuMs.map((value, round) => value / baselineMs[round]!)).toFixed(2),
  ]);
  const head = ['import', 'ms', `ratio to the SDK, median of ${baselineMs.length} pairs`];
  return ['CPU time of an import, including Node’s start-up', table(head, body)];
}

function tasksTable({ tenure, bullmq, bullmqVersion, polledStartMs }: Parts['tasks']): Section {
  const both = (what: string, cell: (row: TargetRow) => string) => [what, cell(bullmq), cell(tenure)];
  const times = ({ p50, p90 }: Spread) => `${p50.toFixed(1)} / ${p90.toFixed(1)}`;
  return [
    'A pool beside BullMQ',
    table(
      ['', `BullMQ ${bullmqVersion}`, 'Tenure'],
      [
        both('submission to start, idle, with `wake`, ms (p50 / p90)', ({ startMs }) => times(startMs)),
        ['the same with default settings', '', times(polledStartMs)],
        both('tasks/s, end to end', ({ perSecond }) => ms(perSecond)),
        both("a worker's CPU time per task, ms", ({ cpuMsPerTask }) => cpuMsPerTask.toFixed(2)),
        both("a worker's heap, MB", ({ heapMb }) => ms(heapMb)),
      ],
    ),
  ];
}

function zooKeeperTable({ real, tenure, units }: Parts['zookeeper']): Section {
  const both = (what: string, cell: (server: ZooKeeperServer) => string) => [what, cell(real), cell(tenure)];
  const times = ({ p50, p99 }: Spread) => `${p50.toFixed(1)} / ${p99.toFixed(1)}`;
  return [
    'A gateway beside ZooKeeper',
    table(
      ['', 'ZooKeeper 3.9', 'Tenure'],
      [
        both('set, ms (p50 / p99)', ({ set }) => times(set)),
        both('get, ms', ({ get }) => times(get)),
        both('from a write to its watch event, ms', ({ eventMs }) => times(eventMs)),
        both('writes/s, 100 in flight', ({ writesPerSecond }) => ms(writesPerSecond)),
        both('sessions opened/s', ({ sessionsPerSecond }) => ms(sessionsPerSecond)),
        both('memory at start-up, MB', ({ startMb }) => ms(startMb)),
        ['write units per 100-byte write, one at a time', '', units.alone.toFixed(2)],
        ['the same, 100 in flight', '', units.together.toFixed(2)],
      ],
    ),
  ];
}
