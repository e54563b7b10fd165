/** The results and the table of the comparison with an earlier release. */
import type { Setting } from '../setup.js';
import { spread } from '../statistics.js';
import { ms, table } from '../table.js';

export interface ReleaseRow {
  readonly title: string;
  /** The samples of the release. */
  readonly before: readonly number[];
  /** The samples of the working tree. */
  readonly now: readonly number[];
}

export interface BesideRelease {
  readonly setting: Setting;
  readonly version: string;
  readonly rows: readonly ReleaseRow[];
}

const shown = (figure: number): string => (figure < 100 ? figure.toFixed(figure < 10 ? 2 : 1) : ms(figure));

export function releaseTable({ version, rows }: BesideRelease): string[] {
  const body = rows.map((row) => {
    const before = spread(row.before)!.p50;
    const now = spread(row.now)!.p50;
    return [row.title, `${row.now.length}`, shown(before), shown(now), (now / before).toFixed(2)];
  });
  return [`Beside release ${version}`, table(['median', 'samples', version, 'now', 'ratio'], body)];
}
