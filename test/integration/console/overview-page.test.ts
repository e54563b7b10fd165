/** One `tenure console` process in a real browser: its overview leads to elections, jobs, pools and cells. */

import { DeleteTableCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { etcdProtocol } from '../../../lib/cells/etcd/protocol.js';
import { startGateway } from '../../../lib/cells/gateway/gateway.js';
import { zookeeperProtocol } from '../../../lib/cells/zookeeper/protocol.js';
import { WatchedCells } from '../../../lib/console/watched-cells.js';
import { createTable, Election, type Leadership } from '../../../lib/index.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../lib/tasks/workforce/index.js';
import { Due } from '../../../lib/tasks/workforce/store/due.js';
import { JsonApi } from '../../support/cells/etcd/json-api.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { manualClock } from '../../support/manual-clock.js';
import { LONG_TIMINGS } from '../../support/scene.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { Tenure } from '../cli/cli.js';
import { axeViolations } from './axe.js';
import { findChromium } from './browser.js';
import { addressAt } from './console-client.js';
import { badContrasts } from './contrast.js';
import { layoutFaults } from './layout.js';
import { Pages } from './pages.js';
import { HOSTILE } from './sample-cluster.js';

ignoreStalls();

const chromium = findChromium();

let table: TestTable;
let cellsTable: string;
let overviewUrl: string;
let pages: Pages;
let billing: Election;
let leadership: Leadership;
let served: Tenure;
let gateways: { close(): Promise<void> }[] = [];

const start = (...args: string[]): Tenure =>
  new Tenure(['console', '--port', '0', '--json', ...args], {
    ...process.env,
    ...engineEnv(table.endpoint),
    TENURE_TABLE: table.tableName,
  });

const overviewOf = async (program: Tenure): Promise<string> =>
  (await program.waitFor(/"overviewUrl": ?"(.*?)"/, 'out'))[1]!;

async function openAnother(...args: string[]): Promise<Page> {
  const program = start(...args);
  onTestFinished(() => program.stop());
  return pages.open(await overviewOf(program));
}

const waitForText = (page: Page, selector: string, text: string) =>
  until(`${selector} to show "${text}"`, async () => (await page.textContent(selector))?.includes(text));

describe.skipIf(chromium === undefined)('the overview', () => {
  beforeAll(async () => {
    table = await freshTable();
    const { client, tableName } = table;
    cellsTable = `${tableName}-cells`;
    billing = new Election({ name: 'billing', tableName, client, id: HOSTILE, ...LONG_TIMINGS });
    leadership = await billing.campaign();
    await using job = new Election({ name: 'reports', tableName, client, ...LONG_TIMINGS });
    await expect(job.runOnce(() => Promise.reject(new Error('full')), { cron: '0 0 29 2 *' })).rejects.toThrow();

    // No member has ever joined this cluster, so it has no election.
    await using cluster = new Cluster({ name: 'shop', tableName, client });
    for (const name of ['mail', 'lost']) {
      await createWorkTable({ client, tableName: `${tableName}-${name}` });
      await using pool = new Workforce({ cluster, name, tableName: `${tableName}-${name}`, lanes: 2 });
      await pool.submit(1, { key: 'tomorrow', delayMs: 86_400_000 });
    }
    await using stalled = new Workforce({ cluster, name: 'stalled', tableName: `${tableName}-mail`, lanes: 2 });
    await stalled.submit(1, { key: 'old' });
    const old = { Key: { pk: { S: 'task#shop#stalled#old' }, sk: { S: 'task' } }, UpdateExpression: 'SET due = :due' };
    const ExpressionAttributeValues = { ':due': { S: Due.of(2, Date.now() - 3_600_000, 'old').sortKey } };
    await client.send(new UpdateItemCommand({ TableName: `${tableName}-mail`, ...old, ExpressionAttributeValues }));
    await client.send(new DeleteTableCommand({ TableName: `${tableName}-lost` }));

    await createTable({ client, tableName: cellsTable, stream: false });
    const etcd = await startGateway(etcdProtocol, {
      name: 'config',
      table: { tableName: cellsTable, client },
      etcd: { port: 0 },
    });
    await new JsonApi(`http://${etcd.address}`).put('feature-flag');
    const imported = { name: 'kafka', table: { tableName, client }, zookeeper: { port: 0 } };
    gateways = [etcd, await startGateway(zookeeperProtocol, imported)];

    served = start();
    overviewUrl = await overviewOf(served);
    pages = await Pages.start(chromium!);
  });

  afterEach(() => pages.clear());

  test('marks an election whose leader keeps changing, also on its own page', async () => {
    const { client, tableName } = await freshTable();
    const lead = (id: string) => new Election({ name: 'relay', tableName, client, id, ...LONG_TIMINGS }).campaign();
    let current = await lead('first');
    onTestFinished(() => current[Symbol.asyncDispose]());
    const page = await openAnother('--table', tableName);
    await waitForText(page, 'body', 'first leads term 1');
    for (const id of 'abcde') {
      await current.resign();
      current = await lead(id);
    }
    await waitForText(page, 'body', 'The leader keeps changing');
    expect(await page.locator('[data-status="down"]').count()).toBe(1);
    await page.click('a:has-text("relay")');
    await page.waitForSelector('#leadership[data-state="flapping"]');
    expect(await page.textContent('#why')).toContain('work that fails or returns at once');
    expect(await axeViolations(page)).toEqual([]);
  });

  afterAll(async () => {
    await pages?.close();
    await served?.stop();
    await Promise.all(gateways.map((gateway) => gateway.close()));
    await leadership?.resign();
    await billing?.close();
  });

  test('leads to each page and back, and keeps the token', async () => {
    const page = await pages.open(overviewUrl);
    await waitForText(page, '#headline', '1 election, 1 job, 3 pools, 2 cells');
    await waitForText(page, '#elections-card', `${HOSTILE} leads term 1`);
    await waitForText(page, '#jobs-card', 'The last run failed');
    await waitForText(page, '#pools-card', `There is no table "${table.tableName}-lost".`);
    // A read that times out marks one more for a moment.
    await until('three to be marked', async () => (await page.textContent('#why')) === '3 of these need attention.');
    await until('both cells', async () => (await page.locator('#cells-card [data-status]').count()) === 2);
    expect(await page.locator('#cells-card td').allTextContents()).toEqual([
      `Servedetcd, in table ${cellsTable}`,
      `ServedZooKeeper, in table ${table.tableName}`,
    ]);
    await waitForText(
      page,
      '#pools-card',
      'there is no workerNo live worker. 1 task due or running. The oldest has waited for 1 h',
    );
    expect(await page.locator('main img').count()).toBe(0);

    const follow = (name: string) => page.getByRole('link', { name, exact: true }).click();
    for (const [name, selector, text] of [
      ['billing', '#headline', 'leads term 1'],
      ['reports', '#headline', 'The last run failed'],
      ['shop', '#pools', 'Pool mail'],
      ['config', 'main', 'feature-flag'],
      ['kafka', '#tree', 'zookeeper'],
    ] as const) {
      await follow(name);
      await waitForText(page, selector, text);
      await follow('Overview');
    }
    await follow('shop/mail');
    await page.click('#pause');
    await waitForText(page, '#said', 'Done: paused the pool.');
    await follow('Overview');
    await waitForText(page, '#pools-card', 'The pool has been paused since');
  });

  test.each(['light', 'dark'] as const)(
    '%s: passes axe, has enough contrast, and fits a phone',
    async (colorScheme) => {
      const page = await pages.open(overviewUrl, { colorScheme, viewport: { width: 390, height: 844 } });
      await waitForText(page, '#headline', '3 pools, 2 cells');
      expect(await axeViolations(page)).toEqual([]);
      expect((await badContrasts(page)).bad).toEqual([]);
      expect(await layoutFaults(page)).toEqual([]);
    },
  );

  test.each([
    ['cell=none', 'There is no cell "none"'],
    ['cell=config&table=other', 'The console does not read table "other".'],
    ['', 'No cell is selected.'],
  ])('says why it shows no cell for "%s"', async (query, why) => {
    const response = await fetch(addressAt(overviewUrl, `/cell?${query}`));
    expect(await response.json()).toMatchObject({ trouble: expect.stringContaining(why) });
  });

  test('keeps a cell in memory only while it is viewed, and needs no scan to open it', async () => {
    const { clock, pass, timers } = manualClock();
    const load = vi.fn(async () => etcdProtocol);
    const namesIn = vi.fn(async () => []);
    const catalog = { tableNames: [cellsTable], namesIn, protocolOf: async () => ({ name: 'etcd', load }) };
    const cells = new WatchedCells(catalog, { client: table.client }, clock);
    const loadsAfter = async (ms: number) => {
      await pass(ms);
      await cells.read({ cell: 'config', path: '/', prefix: '', skip: 0, service: '' });
      return load.mock.calls.length;
    };
    expect([await loadsAfter(0), await loadsAfter(50_000), await loadsAfter(50_000)]).toEqual([1, 1, 1]);
    expect(await loadsAfter(60_000)).toBe(2);
    cells.close();
    expect([timers.size, namesIn.mock.calls]).toEqual([0, []]);
  });

  test('with names, it shows only those, and names a cells table that is missing', async () => {
    const page = await openAnother('billing', '--cells-table', 'no-such-cells', '--cells-table', cellsTable);
    await waitForText(page, '#headline', '1 election, 1 cell');
    await waitForText(page, '#cells-card', 'There is no table "no-such-cells".');
    expect(await page.textContent('#pools-card')).toContain('started with names');
  });

  test('shows the cells although the elections table is missing', async () => {
    const page = await openAnother('--table', 'no-such-table', '--cells-table', cellsTable);
    await waitForText(page, '#headline', '1 cell');
    await waitForText(page, '#elections-card', 'There is no table "no-such-table".');
    expect(await page.textContent('#why')).toContain('Some lists are incomplete');
  });
});
