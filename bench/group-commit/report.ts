/** The results of the part `group-commit`, and their table. */
import { ms, type Section, table } from '../table.js';

export const LATENCY_MS = 15;
export const LOADS = ['distinct items', '20 % of the conditions fail', 'one hot item'] as const;
export const WAYS = ['plain', 'grouped', 'unfenced'] as const;

export type Load = (typeof LOADS)[number];
export type Way = (typeof WAYS)[number];

export interface Throughput {
  readonly commitsPerSecond: number;
  readonly p99Ms: number;
  readonly unitsPerCall: number;
}

export interface GroupCommitRow extends Record<Way, Throughput> {
  readonly load: Load;
  readonly callers: number;
}

export function groupCommitTable(rows: readonly GroupCommitRow[]): Section {
  const cell = ({ commitsPerSecond, p99Ms, unitsPerCall }: Throughput): string =>
    `${ms(commitsPerSecond)} / ${ms(p99Ms)} / ${unitsPerCall.toFixed(1)}`;
  const busiest = rows.findLast(({ load }) => load === 'distinct items')!;
  const ratioTo = (way: Way): number => busiest.grouped.commitsPerSecond / busiest[way].commitsPerSecond;
  return [
    'Group commit',
    `The table is ${LATENCY_MS} ms away. Each entry has the commits a second / the p99 of a call in ms / the write units for each call.`,
    table(
      ['load', 'callers', '`write()`', 'with `groupCommit`', 'unfenced transactions'],
      rows.map((row) => [row.load, `${row.callers}`, ...WAYS.map((way) => cell(row[way]))]),
    ),
    `With ${busiest.callers} callers on distinct items, group commit has ${ratioTo('plain').toFixed(1)} times the rate of ` +
      `plain \`write()\`, and ${ratioTo('unfenced').toFixed(2)} times the unfenced rate.`,
  ];
}
