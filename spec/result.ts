/** The result of one check, and the summary table. */

export interface Result {
  readonly part: string;
  /** How many states, traces or mutants were checked. */
  readonly checked: string;
  readonly seconds: number;
  readonly fine: boolean;
  /** The finding, or a remark. */
  readonly detail: string;
}

export const grouped = (n: number): string => Math.round(n).toLocaleString('en');

export function tableOf(results: readonly Result[]): string {
  const rows = [
    ['part', 'checked', 'seconds', 'result'],
    ...results.map(({ part, checked, seconds, fine, detail }) => [
      part,
      checked,
      seconds.toFixed(1),
      `${fine ? 'holds' : 'FAILED'}${detail === '' ? '' : `: ${detail}`}`,
    ]),
  ];
  const widths = [0, 1, 2].map((column) => Math.max(...rows.map((row) => row[column]!.length)));
  return rows
    .map((row) =>
      row
        .map((cell, column) => (column === 2 ? cell.padStart(widths[2]!) : cell.padEnd(widths[column] ?? 0)))
        .join('  '),
    )
    .join('\n');
}
