/** Formats the results as Markdown tables, for the terminal and the docs. */
import { etcdTable } from './etcd/report.js';
import type { HandOver } from './failovers.js';
import { manyGatewaysTable } from './many-gateways.js';
import { dnsTable, lifetimesTable, readsTable } from './registry/report.js';
import { releaseTable } from './release/report.js';
import type { Results, Scale } from './results.js';
import { spread } from './statistics.js';
import { SYSTEMS, type SystemName, TITLES } from './systems/system.js';
import { ms, quantiles, type Section, section, table, whole } from './table.js';
import { taskTables } from './task-report.js';

/** The tables of all measured parts. */
export function tables(results: Results): string {
  const { failover, handover, requests, lostReplies, scale, guardian, imports, zookeeper } = results;
  const { manyGateways, etcd, registryReads, registryDns, registryLifetimes, release } = results;
  const parts: Section[] = [];
  if (failover !== undefined) {
    parts.push([
      failover,
      `Failover after a crash: ms beyond the last heartbeat plus the lease (${results.leaseMs} ms)`,
      table(
        ['system', 'crashes', 'p50', 'p90', 'p99', 'max'],
        rows(failover.beyond, (beyond) => quantiles(beyond, true)),
      ),
    ]);
  }
  if (handover !== undefined) {
    parts.push([
      handover,
      'Hand-over: ms without a leader (in brackets, ms without work)',
      table(
        ['system', 'shutdown p50', 'p90', 'max', 'resignation p50', 'p90', 'max'],
        rows(handover.closes, (closes, system) => [...gaps(closes), ...gaps(handover.resigns[system] ?? [])]),
      ),
    ]);
  }
  if (requests !== undefined) {
    parts.push([
      requests,
      'Requests while idle',
      table(
        [
          'system',
          'heartbeats/s',
          'units per heartbeat',
          'reads/s per standby',
          'rejected writes/s per standby',
          'total units/s',
          'standby reads per heartbeat',
        ],
        rows(requests.traffic, ({ seconds, heartbeats, leader, standbys }) => {
          const perStandby = (count: number) => (count / seconds / standbys.count).toFixed(2);
          return [
            (heartbeats / seconds).toFixed(2),
            (leader.units / heartbeats).toFixed(2),
            perStandby(standbys.reads),
            perStandby(standbys.writes),
            ((leader.units + standbys.units) / seconds).toFixed(2),
            (standbys.reads / heartbeats / standbys.count).toFixed(2),
          ];
        }),
      ),
    ]);
  }
  if (lostReplies !== undefined) {
    parts.push([
      lostReplies,
      'Lost heartbeat replies',
      table(
        ['system', 'lost replies that cost the leader its term', 'ms without a leader, p50', 'max'],
        rows(lostReplies.replies, (replies) => {
          const lost = replies.filter((one) => one.lost);
          const found = spread(lost.flatMap(({ withoutLeader }) => withoutLeader ?? []));
          return [`${lost.length} of ${replies.length}`, ms(found?.p50), ms(found?.max)];
        }),
      ),
    ]);
  }
  if (scale !== undefined) {
    parts.push([scale, 'Many elections led by one process', scaleTable(scale.runs)]);
  }
  if (results.heartbeatCpu !== undefined) {
    const { heartbeatMs, bareMs } = results.heartbeatCpu;
    const median = (values: readonly number[]) => (spread(values)?.p50 ?? Number.NaN).toFixed(2);
    const ratios = heartbeatMs.map((cpuMs, round) => cpuMs / bareMs[round]!);
    parts.push([
      results.heartbeatCpu,
      'CPU time of a heartbeat, and of a bare SDK call with the same input',
      table(
        ['rounds', 'heartbeat p50', 'SDK call p50', 'ratio p50'],
        [[`${ratios.length}`, `${median(heartbeatMs)} ms`, `${median(bareMs)} ms`, median(ratios)]],
      ),
    ]);
  }
  if (guardian !== undefined) {
    const { bareMb, guardianMb, bareStartMs, guardianStartMs } = guardian.process;
    parts.push([
      guardian,
      'A crash with `guardian` and `wake`: ms without a leader',
      table(
        ['lease', 'crashes', 'p50', 'p90', 'p99', 'max'],
        guardian.runs.map(({ leaseMs, crashes }) => [`${leaseMs / 1000} s`, ...quantiles(crashes, true)]),
      ),
      `The guardian has ${guardianMb.toFixed(1)} MB of private memory (bare Node: ${bareMb.toFixed(1)}), and starts in ${ms(guardianStartMs)} ms (${ms(bareStartMs)}).`,
    ]);
  }
  if (results.planned !== undefined) parts.push([results.planned, ...plannedTable(results.planned)]);
  if (imports !== undefined) {
    const medians = imports.found.map(({ module, cpuMs }) => ({ module, p50: spread(cpuMs)?.p50 ?? Number.NaN }));
    parts.push([
      imports,
      'CPU time of an import, including Node’s start-up',
      table(
        ['import', 'starts', 'p50', 'ratio'],
        medians.map(({ module, p50 }, at) => [
          `\`${module}\``,
          `${imports.found[at]!.cpuMs.length}`,
          `${p50.toFixed(0)} ms`,
          (p50 / medians[0]!.p50).toFixed(2),
        ]),
      ),
    ]);
  }
  parts.push(...taskTables(results));
  if (zookeeper !== undefined) parts.push([zookeeper, ...besideZooKeeper(zookeeper)]);
  if (manyGateways !== undefined) parts.push([manyGateways, ...manyGatewaysTable(manyGateways)]);
  if (etcd !== undefined) parts.push([etcd, ...etcdTable(etcd)]);
  if (registryReads !== undefined) parts.push([registryReads, ...readsTable(registryReads)]);
  if (registryDns !== undefined) parts.push([registryDns, ...dnsTable(registryDns)]);
  if (registryLifetimes !== undefined) parts.push([registryLifetimes, ...lifetimesTable(registryLifetimes)]);
  if (release !== undefined) parts.push([release, ...releaseTable(release)]);
  return parts.map(section).join('\n\n');
}

const HAND_OVERS = { first: 'the first resignation', resign: 'a resignation', challenge: 'a challenge' };

function plannedTable({ rows, missing }: NonNullable<Results['planned']>): string[] {
  const body = rows.map(({ title, how, gapMs, writeMs }) => {
    const gap = spread(gapMs)!;
    const write = spread(writeMs)!;
    const figures = [gap.p50, gap.p90, gap.max, write.p50, gap.p50 / write.p50].map((value) => value.toFixed(1));
    return [title, HAND_OVERS[how], `${gap.count}`, ...figures];
  });
  return [
    'Planned hand-over with `wake`: ms without a leader',
    table(['system', 'after', 'samples', 'p50', 'p90', 'max', 'one conditional write, p50', 'ratio'], body),
    ...missing,
  ];
}

function besideZooKeeper(found: NonNullable<Results['zookeeper']>): string[] {
  const { servers, units, bytes, pair, sessions, timeoutMs } = found;
  const tenths = (value: number | undefined) => (value === undefined ? '' : value.toFixed(1));
  const both = (times: readonly number[]) => `${tenths(spread(times)?.p50)} / ${tenths(spread(times)?.p99)}`;
  const perSecond = (value: number) => whole(Math.round(value));
  const row = (what: string, cell: (server: (typeof servers)[number]) => string) => [what, ...servers.map(cell)];
  const inBytes = bytes ? ` That is ${bytes.alone.toFixed()} and ${bytes.together.toFixed()} bytes.` : '';
  const [one, other] = pair.both;
  const size = servers[0]?.herd;
  const herdRows = size
    ? [
        row(`CPU to list ${whole(size.children)} unchanged children, ms`, ({ herd }) => herd!.listCpuMs.toFixed(2)),
        row(
          `bystanders dropped by a herd of ${size.watchers}, of ${size.bystanders}`,
          ({ herd }) => `${herd!.dropped}`,
        ),
        row('longest read of a bystander, ms', ({ herd }) => ms(herd!.longestWaitMs)),
      ]
    : [];
  return [
    'Gateways and ZooKeeper, with the same client',
    table(
      ['', ...servers.map(({ title }) => title)],
      [
        row('create, ms (p50 / p99)', ({ create }) => both(create)),
        row('set, ms', ({ set }) => both(set)),
        row('of which the engine’s conditional put, ms', ({ putMs }) => (putMs ? both(putMs) : '')),
        row('get, ms', ({ get }) => both(get)),
        row('watch latency, ms', ({ eventMs }) => both(eventMs)),
        row('writes/s, 100 in flight', ({ writesPerSecond }) => perSecond(writesPerSecond)),
        row('sessions opened/s', ({ sessionsPerSecond }) => perSecond(sessionsPerSecond)),
        row('memory at start-up, MB', ({ startMb }) => ms(startMb)),
        row(`memory of ${whole(sessions)} sessions, MB`, ({ sessionsMb }) => ms(sessionsMb)),
        row(`ephemeral node deleted (timeout ${timeoutMs} ms), ms`, (server) => both(server.clientDiedMs)),
        ...herdRows,
      ],
    ),
    `With two gateways on one table, a write reaches a watcher on the other gateway in ${both(pair.eventMs)} ms (p50 / p99). With 100 writes in ` +
      `flight on each, they total ${perSecond(one! + other!)} writes/s (${perSecond(one!)} and ${perSecond(other!)}), against ${perSecond(pair.alone)} for one alone. ` +
      `When a client's gateway is killed, the other acknowledges its next write in ${both(pair.gatewayDiedMs)} ms.`,
    `A 100-byte write costs ${units.alone.toFixed(2)} write capacity units for a sequential client, and ${units.together.toFixed(2)} with 100 in flight.${inBytes}`,
  ];
}

function scaleTable(runs: readonly Scale[]): string {
  const head = [
    'store',
    'elections',
    'period',
    'heartbeats',
    'late',
    'p99 lateness',
    'CPU per heartbeat',
    'CPU of one core',
    'memory per election',
    'event-loop delay p99 / max',
    'terms lost',
  ];
  const body = runs.map((run) => [
    run.store,
    whole(run.elections),
    `${run.heartbeatMs / 1000} s`,
    whole(run.heartbeats),
    `${((100 * run.late) / run.heartbeats).toFixed(2)} %`,
    `${run.lateness.p99.toFixed(1)} ms`,
    `${run.cpuMsPerHeartbeat.toFixed(3)} ms`,
    `${run.cpuPercent.toFixed(0)} %`,
    `${run.kilobytesPerElection.toFixed(1)} KB`,
    `${run.loopDelay.p99.toFixed(1)} / ${run.loopDelay.max.toFixed(0)} ms`,
    `${run.lost}`,
  ]);
  return table(head, body);
}

function rows<T>(found: Partial<Record<SystemName, T>>, cells: (one: T, system: SystemName) => string[]): string[][] {
  return SYSTEMS.flatMap((system) => {
    const one = found[system];
    return one === undefined ? [] : [[TITLES[system], ...cells(one, system)]];
  });
}

function gaps(handOvers: readonly HandOver[]): string[] {
  const leader = spread(handOvers.map((one) => one.withoutLeader));
  const work = spread(handOvers.map((one) => one.withoutWork));
  const cell = (a: number | undefined, b: number | undefined) => (ms(a) === ms(b) ? ms(a) : `${ms(a)} (${ms(b)})`);
  return [cell(leader?.p50, work?.p50), cell(leader?.p90, work?.p90), cell(leader?.max, work?.max)];
}
