/** The manual's table of faults, alarms and times, which is made from the scenarios' expectations. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, read } from '../../support/markdown.js';
import type { Scenario } from './scenario.js';

const PAGE = 'docs/reference/monitoring.md';
const HEAD = '| set-up | fault | alarm | within |\n| --- | --- | --- | --- |\n';

/** Set-ups share a row if the same fault has the same outcome in them. */
function tableOf(scenarios: readonly Scenario[]): string {
  const rows = new Map<string, { readonly title: string; readonly setUps: string[] }>();
  const promises = scenarios.flatMap(({ expectations = [], ...rest }) =>
    expectations.map((one) => ({ ...rest, ...one })),
  );
  for (const { setUp, title, alarm, minutes } of promises) {
    const cells = `${title} | ${alarm ? `\`${alarm}\` | ${minutes} min` : 'none: no run is lost | '}`;
    const row = rows.get(cells) ?? { title, setUps: [] };
    rows.set(cells, row);
    row.setUps.push(setUp.name);
  }
  const titles = scenarios.map(({ title }) => title);
  const sorted = [...rows].sort(([, a], [, b]) => titles.indexOf(a.title) - titles.indexOf(b.title));
  return HEAD + sorted.map(([cells, { setUps }]) => `| ${setUps.join(', ')} | ${cells} |\n`).join('');
}

function pageWith(scenarios: readonly Scenario[]): string {
  const [before, rest] = read(PAGE).split(HEAD);
  if (rest === undefined) throw new Error(`${PAGE} has no table of faults.`);
  return before + tableOf(scenarios) + rest.replace(/^(\|.*\n)*/, '');
}

export const writeTable = (scenarios: readonly Scenario[]): void =>
  writeFileSync(join(ROOT, PAGE), pageWith(scenarios));

export const tableProblems = (scenarios: readonly Scenario[]): string[] =>
  pageWith(scenarios) === read(PAGE) ? [] : [`The table in ${PAGE} is out of date: npm run rehearse:alarms -- --write`];
