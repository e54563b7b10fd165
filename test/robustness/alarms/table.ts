/** The manual's tables of faults, alarms and times, which are made from the scenarios' expectations. */

import { pageOf, sectionOf, writeSection } from '../../support/markers.mjs';
import type { Scenario } from './scenario.js';

const MARKER = 'rehearsed-alarms';
const HEAD = '| fault | alarm | within |\n| --- | --- | --- |\n';

/** A table's set-ups by name, each with the words for it in a row that does not hold for all of them. */
type Variants = Readonly<Record<string, string>>;

const TABLES: Readonly<Record<string, Variants>> = {
  '`ScheduledJob` with bundled code': { job: '' },
  '`ScheduledJob` with a container': { 'container job': '' },
  '`JobAlarms`': { 'job on servers': '' },
  '`ServerlessElection` with functions in `candidates`': {
    always: 'mode `always`',
    own: 'mode `always`',
    scheduled: 'mode `scheduled`',
    listed: '`leaderOnly()`',
  },
  '`ServerlessElection` with a connected function': {
    hourly: 'on a schedule',
    defaults: 'on a schedule',
    queue: 'behind SQS',
  },
  '`ServerlessElection` with servers': {
    servers: 'with `fromTable`',
    app: 'with `fromTable`',
    mixed: 'beside a function',
  },
  'The SAM template, with `leaderOnly()`': { SAM: '' },
  '`OnceAlarms`': { once: '' },
  '`TenureCluster`': { cluster: '' },
  '`Cell`': { cell: '', 'cell with its own image': '' },
};

/** The cells "alarm" and "within". */
function outcomeOf({ expectations = [] }: Scenario): string {
  const alarms = expectations.map(({ alarm }) => (alarm ? `\`${alarm}\`` : 'none: no run is lost'));
  const times = expectations.flatMap(({ alarm, minutes }) => (alarm ? [`${minutes} min`] : []));
  return `${alarms.join(', ')} | ${times.join(', ')}`;
}

/** Set-ups share a row if the same fault has the same outcome in them. */
function tableOf(variants: Variants, scenarios: readonly Scenario[]): string {
  const all = new Set(Object.values(variants));
  const rows = scenarios.map((scenario) => {
    const alike = scenarios.filter((one) => one.title === scenario.title && outcomeOf(one) === outcomeOf(scenario));
    const tested = new Set(alike.map(({ setUp }) => variants[setUp.name]));
    const only = tested.size === all.size ? '' : ` (${[...tested].join(', ')})`;
    return `| ${scenario.title}${only} | ${outcomeOf(scenario)} |\n`;
  });
  return HEAD + [...new Set(rows)].join('');
}

function tablesOf(scenarios: readonly Scenario[]): string {
  const promised = scenarios.filter(({ expectations = [] }) => expectations.length > 0);
  const unlisted = promised.find(({ setUp }) => !Object.values(TABLES).some((variants) => setUp.name in variants));
  if (unlisted !== undefined) throw new Error(`Add the set-up "${unlisted.setUp.name}" to TABLES in table.ts.`);
  const tables = Object.entries(TABLES).map(([heading, variants]) => {
    const own = promised.filter(({ setUp }) => setUp.name in variants);
    return `### ${heading}\n\n${tableOf(variants, own)}`;
  });
  return tables.join('\n');
}

export const writeTable = (scenarios: readonly Scenario[]): void => writeSection(MARKER, tablesOf(scenarios));

export const tableProblems = (scenarios: readonly Scenario[]): string[] =>
  sectionOf(MARKER).trim() === tablesOf(scenarios).trim()
    ? []
    : [`The tables in ${pageOf(MARKER)} are out of date: npm run rehearse:alarms -- --write`];
