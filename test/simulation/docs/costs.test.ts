/** The manual's tables and prices are generated from the cost model. */
import { expect, test } from 'vitest';
import { documented, expectPrices, expectRow, expectTable } from '../../support/cost-page.js';
import {
  appTable,
  DEMO_STACK,
  defaultCosts,
  defaultsTable,
  dollars,
  FROM_TABLE,
  HTTP_LOCK,
  HTTP_LOCK_PRICES,
  hourly,
  ONCE_PRICES,
  TABLES,
} from '../../support/costs.js';
import { tableAt } from '../../support/markers.mjs';

test.each(Object.entries({ ...TABLES, 'demo-costs': appTable() }))('the table %s', (marker, table) => {
  expectTable(marker, table);
});

/** The deployments' costs, with the amounts that other tests compare with counted requests and resources. */
function deployments() {
  const ofCell = (item: string) => Number(tableAt('cell-fixed-costs').split(`\n| ${item} | $`)[1]!.split(' ')[0]);
  const [, , jobLogs, jobAlarms, job] = documented('a run of 2 s every minute');
  return defaultCosts({
    serverJob: documented('every minute')[0]!,
    job: job!,
    jobMonitoring: jobLogs! + jobAlarms!,
    pool: documented('idle').at(-1)!,
    cell: documented('two gateways, load balancer')[0]!,
    cellMonitoring: ['Container Insights', 'metrics', 'alarms', 'logs', 'dashboard']
      .map(ofCell)
      .reduce((a, b) => a + b),
  });
}

test('the table of costs with the defaults', () => {
  expectTable('default-costs', defaultsTable(deployments()));
});

test('the prices that pages quote', () => {
  const { servers, monitoredServers, leader, serverJob, job, pool, cell } = deployments();
  const inTables = {
    servers: servers.total,
    'monitored-servers': monitoredServers.total,
    leader: leader.running,
    'monitored-leader': leader.total,
    'server-job': serverJob.total,
    job: job.running,
    'monitored-job': job.total,
    'million-locks': documented('acquire a mutex and release it').at(-1)!,
    'million-once': documented('run work once').at(-1)!,
    'once-alarm': ONCE_PRICES.alarm,
    'once-index': ONCE_PRICES.index,
    pool: pool.total,
    cell: cell.total,
  };
  const optional = {
    'demo-hour': hourly(DEMO_STACK),
    'leader-monitoring': leader.monitoring,
    'from-table': FROM_TABLE,
    'polling-second': HTTP_LOCK_PRICES.pollingSecond,
    'long-poll-second': HTTP_LOCK_PRICES.waitingSecond,
  };
  expect(expectPrices({ ...inTables, ...optional })).toEqual(expect.arrayContaining(Object.keys(inTables)));
});

test.each(['agent', 'function'] as const)('a million locks through the %s', (way) => {
  const cells = [`${HTTP_LOCK.writes}`, `${HTTP_LOCK.reads}`, dollars(HTTP_LOCK_PRICES[way])];
  expectRow(`a lock through the ${way}`, cells, 0);
});
