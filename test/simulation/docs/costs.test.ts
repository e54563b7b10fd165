/** The amounts in the docs match the cost model. */
import { expect, test } from 'vitest';
import { page } from '../../support/cost-page.js';
import {
  appTable,
  DEMO_STACK,
  defaultsTable,
  dollars,
  FROM_TABLE,
  HTTP_LOCK,
  HTTP_LOCK_PRICES,
  hourly,
  TABLES,
} from '../../support/costs.js';
import { read } from '../../support/markdown.js';

test.each(Object.entries(TABLES))('the table `%s`', (_, table) => {
  expect(page).toContain(table);
});

/** The first amount in a row that another test compares with counted requests. */
const amountOf = (label: string, heading = '## Tasks'): number =>
  Number(new RegExp(`^\\| ${label} \\|.*?\\$([\\d.]+)`, 'm').exec(page.slice(page.indexOf(heading)))![1]);

test('the table of costs with the defaults', () => {
  const cellMonitoring = ['Container Insights', 'metrics', 'alarms', 'logs', 'dashboard'].map((item) => amountOf(item));
  const jobRow = page.split('\n').find((line) => line.startsWith('| a run of 2 s every minute |'))!;
  const [, , jobLogs, jobAlarms, job] = jobRow.match(/(?<=\$)[\d.]+/g)!.map(Number);
  const counted = {
    serverJob: amountOf('every minute', '## Scheduled jobs'),
    job: job!,
    jobMonitoring: jobLogs! + jobAlarms!,
    pool: amountOf('idle'),
    cell: amountOf('two gateways, load balancer'),
  };
  expect(page).toContain(defaultsTable({ ...counted, cellMonitoring: cellMonitoring.reduce((a, b) => a + b) }));
});

test('the amounts that the README quotes', () => {
  const totalsIn = (text: string) => text.match(/\$[\d.]+(?= \|$)/gm)!;
  const [election, , leader, , serverJob, job, pool, , cell] = totalsIn(page);
  const [lock] = totalsIn(read('docs/elections/costs.md').match(/^\| acquire a mutex.*/m)![0]);
  expect(totalsIn(read('README.md'))).toEqual([election, election, leader, serverJob, job, lock, pool, cell]);
});

test('the summary of elections and jobs repeats the overview', () => {
  const amountsIn = (text: string) => text.match(/\$\d+\.\d+/g)!;
  const rowOf = (label: string) => amountsIn(page.split('\n').find((line) => line.startsWith(`| ${label}`))!);
  const [servers] = rowOf('an election between two servers');
  const [, , serversWithConstruct] = rowOf('the same with `ServerlessElection`');
  const [leader, , monitoredLeader] = rowOf('`ServerlessElection` with a continuous leader');
  const [job, , monitoredJob] = rowOf('a job in Lambda');
  const [lock] = rowOf('acquire a mutex');
  const summary = amountsIn(read('docs/elections/costs.md').split('\n## ')[0]!);
  expect(summary).toEqual([servers, serversWithConstruct, leader, monitoredLeader, job, monitoredJob, lock]);
});

test('the prices of the demo app', () => {
  expect(read('README.md')).toContain(`about ${dollars(hourly(DEMO_STACK))} an hour`);
  expect(page).toContain(`\`fromTable\` adds about ${dollars(FROM_TABLE)}`);
  const [own, monitoring, total] = page.match(/^.*continuous leader in Lambda.*/m)![0].match(/\$[\d.]+/g)!;
  expect(page).toContain(`adds ${monitoring} to the ${own} above, so [the demo app](app.md) costs ${total}`);
  expect(read('docs/elections/app.md')).toContain(appTable());
});

test('the prices of a million locks over HTTP', () => {
  const units = `${HTTP_LOCK.writes} | ${HTTP_LOCK.reads}`;
  expect(page).toContain(`through the agent | ${units} | ${dollars(HTTP_LOCK_PRICES.agent)} |`);
  expect(page).toContain(`with its three invocations | ${units} | ${dollars(HTTP_LOCK_PRICES.function)} |`);
  expect(page).toContain(`each second of waiting adds ${dollars(HTTP_LOCK_PRICES.pollingSecond)}`);
  expect(page).toContain(`A long poll adds ${dollars(HTTP_LOCK_PRICES.waitingSecond)}`);
});
