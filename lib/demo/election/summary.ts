/** What the tour measured, as a table for people. */
import { exactMs } from '../../base/durations.js';
import { count } from '../terminal/layout.js';
import type { CandidateGroup } from './candidate-group.js';
import type { CandidateProcess } from './candidate-process.js';
import { ALLOWANCE_MS, failoverBoundMs } from './invariants.js';

export interface Measurements {
  /** From the last heartbeat that landed to the next leader's acquisition. */
  readonly failovers: { cause: string; tookMs: number }[];
  /** From the SIGKILL of a guarded leader to the next leader's acquisition; undefined where there are no guardians. */
  crashMs?: number;
  /** From the vacancy to the next leader's acquisition. */
  handOverMs: number;
  traffic?: { heartbeats: number; standbys: number; reads: number; writes: number };
}

export function tourSummary(
  { failovers, crashMs, handOverMs, traffic }: Measurements,
  group: CandidateGroup,
): string[] {
  const { timings } = group.options;
  const { leaseMs } = timings;
  const rows = failovers.map(({ cause, tookMs }) => [
    cause,
    exactMs(tookMs),
    exactMs(leaseMs),
    `+${exactMs(tookMs - leaseMs)}`,
  ]);
  const lines = table([['failover', 'last heartbeat to next leader', 'the lease', 'beyond it'], ...rows]);
  const bound = failoverBoundMs(timings);
  lines.push(`  (at most ${exactMs(bound)} by bound L1; ${exactMs(ALLOWANCE_MS)} more are allowed for a busy machine)`);
  const facts = [['hand-over', `nobody led for ${exactMs(handOverMs)}`]];
  if (crashMs !== undefined) facts.unshift(['guarded crash', `the next leader after ${exactMs(crashMs)}`]);
  if (traffic !== undefined) {
    const { heartbeats, standbys, reads, writes } = traffic;
    facts.push(
      [
        'reads',
        `${(reads / heartbeats / standbys).toFixed(2)} per heartbeat and standby (${reads} in ${heartbeats} heartbeats)`,
      ],
      ['writes', `${(writes / heartbeats).toFixed(2)} per heartbeat`],
    );
  }
  const sum = (count: (candidate: CandidateProcess) => number) =>
    group.all.reduce((total, candidate) => total + count(candidate), 0);
  const [stamped, checked] = [sum((m) => m.accepted.stamp), sum((m) => m.accepted.check)];
  const refused = sum((m) => m.refusals.length);
  facts.push([
    'fenced writes',
    `${stamped + checked} accepted (${stamped} by stamp, ${checked} by check), ${refused} refused`,
  ]);
  return [...lines, '', ...table(facts), '', ...invariantSummary(group)];
}

/** What was checked all the while, and how much of it. */
export function invariantSummary({ invariants: { counts, violations } }: CandidateGroup): string[] {
  const rows = [
    ['one leader at a time', `${count(counts.claims)} passings of assertHeld() compared`],
    ['terms only rise', `${count(counts.terms)} elections`],
    ['elected and lost alternate', `${count(counts.terms)} elected, ${count(counts.ends)} lost`],
    ['no old write after a new one', `${count(counts.writes)} fenced writes in order`],
    ...(counts.failovers > 0 ? [['failover within its bound', `${count(counts.failovers)} failovers`]] : []),
  ];
  const title = violations.length === 0 ? 'invariants: all held' : `invariants: BROKEN, ${violations.length} times`;
  return [title, ...table(rows), ...violations.map((sentence) => `  ${sentence}`)];
}

/** Columns as wide as their widest cell; the first is for names, the others are put after it. */
function table(rows: string[][]): string[] {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  return rows.map((row) => `  ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('   ')}`.trimEnd());
}
