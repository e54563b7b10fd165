/** A pool of shards in a real browser: its failing and hung lanes, and the commands that the page names. */
import { execFileSync } from 'node:child_process';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { anySet, Latch } from '../../../lib/base/latch.js';
import { type Console, startConsole, tableSource } from '../../../lib/console/console.js';
import { engineClient, engineEnv } from '../../../lib/local/engine/engine.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, type OwnedLane, Workforce } from '../../../lib/tasks/workforce/index.js';
import { untilAborted } from '../../support/scene.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { Tenure } from '../cli/cli.js';
import { axeViolations } from './axe.js';
import { findChromium } from './browser.js';
import { addressAt } from './console-client.js';
import { badContrasts } from './contrast.js';
import { layoutFaults } from './layout.js';
import { Pages, PHONE } from './pages.js';
import { HOSTILE } from './sample-cluster.js';

const chromium = findChromium();
/** Lane 0 is healthy, and lane 4 hangs. The others fail until their checkpoint changes. */
const CHECKPOINTS = [7, 41, { at: `${HOSTILE}'  $HOME\u202e` }, undefined, 5];

let table: TestTable;
let cluster: Cluster;
let pool: Workforce;
let shown: Console;
let pages: Pages;
let mayReadCheckpoints = true;
const finished = new Latch();

function work({ number, checkpoint, signal }: OwnedLane): Promise<unknown> {
  if (number === 4) return anySet(finished);
  const isStuck = number > 0 && JSON.stringify(checkpoint.value) === JSON.stringify(CHECKPOINTS[number]);
  return isStuck ? Promise.reject(new Error('a poison message')) : untilAborted({ signal });
}

/** Splits the command as a shell does, and runs it. */
async function paste(command: string): Promise<number | null> {
  const words = execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' });
  const args = [...words.trimEnd().split('\n').slice(1), '--yes'];
  return (await new Tenure(args, { ...process.env, ...engineEnv(table.endpoint) }, '').ended).code;
}

const open = () => pages.open(addressAt(shown.viewUrl, 'tasks.html?cluster=shop&pool=feed'), { viewport: PHONE });
const lane = (number: number) => `#lane-list li:has(h3:has-text("Lane ${number} "))`;

describe.skipIf(chromium === undefined)('the page of a pool of shards', () => {
  beforeAll(async () => {
    table = await freshTable();
    const { client, tableName, endpoint } = table;
    await createWorkTable({ client, tableName: `${tableName}-work` });
    cluster = new Cluster({ name: 'shop', tableName, client, leaseMs: 8_000 });
    cluster.on('error', () => {});
    pool = new Workforce({ cluster, name: 'feed', tableName: `${tableName}-work`, lanes: 5, drainMs: 4_000 });
    for (const [n, value] of CHECKPOINTS.entries()) if (value !== undefined) await pool.lane(n).setCheckpoint(value);
    const hasStarted = new Latch();
    pool.own(await cluster.join({ id: 'ada' }), async (owned) => {
      if (owned.number === 4) hasStarted.set();
      await work(owned);
    });
    await anySet(hasStarted);
    await pool.lane(4).setCheckpoint(6); // aborts the signal, which that work ignores
    const limited = engineClient(endpoint);
    limited.middlewareStack.add(
      (next) => async (args) => {
        if (mayReadCheckpoints || !JSON.stringify(args.input).includes('election#lane.')) return next(args);
        throw Object.assign(new Error('not allowed'), { name: 'AccessDeniedException' });
      },
      { step: 'initialize' },
    );
    shown = await startConsole({
      source: tableSource({ tableName, client: limited, elections: ['cluster.shop'] }),
      port: 0,
    });
    pages = await Pages.start(chromium!);
    await until('the failures', async () => (await pool.lanes()).filter(({ isFailing }) => isFailing).length === 4);
  });

  afterEach(() => {
    mayReadCheckpoints = true;
    return pages.clear();
  });

  afterAll(async () => {
    finished.set();
    await pages?.close();
    await shown?.close();
    await pool?.close();
    await cluster?.close();
  });

  test('is marked on the overview, and advises a skip only on a condition, and never for a hung lane', async () => {
    const page = await pages.open(addressAt(shown.viewUrl, 'overview.html'), { viewport: PHONE });
    await page.waitForSelector('#pools-card [data-status="down"]:has-text("4 failing lanes")');
    expect(await page.textContent('#pools-card')).toContain('A cluster with 1 live member and 1 pool');
    await page.click('a:text("shop/feed")');
    await page.waitForSelector('#headline:text("4 failing lanes")');
    expect(await page.textContent('#lanes-cause')).toContain('a cause that they share');
    expect(await page.textContent(lane(1))).toContain('Checkpoint: 41Only if a message itself is at fault');
    expect(await page.textContent(lane(3))).toMatch(/no checkpoint.*shop\/feed\/3 NEW_VALUE --table/);
    expect(await page.textContent(lane(4))).toMatch(/is hung on ada.*tenure member down shop ada --table/);
    expect(await page.textContent(lane(4))).not.toContain('skip');
    expect([await page.isVisible('#pause'), await page.isVisible('#states')]).toEqual([false, false]);
    expect(await page.locator('main img').count()).toBe(0);
    expect(await axeViolations(page)).toEqual([]);
    expect((await badContrasts(page)).bad).toEqual([]);
    expect(await layoutFaults(page)).toEqual([]);
  });

  test('works for a role that may not read checkpoints', async () => {
    mayReadCheckpoints = false;
    const page = await open();
    expect(await page.textContent('#headline')).toBe('4 failing lanes');
    expect(await page.textContent(lane(1))).toMatch(/cannot be read.*pool-operator.*checkpoint get shop\/feed\/1/);
  });

  test('names commands that skip a message when they are pasted', async () => {
    const page = await open();
    const commandOf = (number: number) => page.innerText(`${lane(number)} .to-type`);
    const [advance, replace] = [await commandOf(1), await commandOf(2)];
    expect(advance).toBe(`tenure checkpoint set shop/feed/1 42 --expect 41 --table ${table.tableName}`);
    const codes = [await paste(advance), await paste(replace), await paste(replace.replace('NEW_VALUE', '9'))];
    expect(codes).toEqual([0, 2, 0]);
    await page.waitForSelector('#headline:text("2 failing lanes")');
    expect(await page.locator('#lane-list h3').allTextContents()).toEqual([
      'Lane 3 is failing on ada',
      'Lane 4 is hung on ada',
    ]);
  });
});
