/** The documented alarms and metrics of a cell are those of the construct. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CELL_ALARMS, GATEWAY_ALARMS } from '../../../lib/cloud/cell/alarm-table.js';
import { CELL_METRICS } from '../../../lib/names/cell-metrics.js';

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const page = read('docs/cell-on-aws.md');

/** The cells of a table below a heading, row by row. */
function rowsOf(heading: string, text = page): string[][] {
  const part = text.split(`\n## ${heading}\n`)[1]!.split('\n## ')[0]!;
  const rows = [...part.matchAll(/^\| (.*) \|$/gm)].map(([, row = '']) => row.split(' | ').map((cell) => cell.trim()));
  return rows.slice(2);
}

test('the alarms and the metrics are those of the construct', () => {
  const names = (heading: string) => rowsOf(heading).map(([name]) => name!.replaceAll('`', ''));
  expect(names('Alarms').sort()).toEqual(Object.keys({ ...CELL_ALARMS, ...GATEWAY_ALARMS }).sort());
  expect(names('Metrics')).toEqual(Object.keys(CELL_METRICS));
});
