/** Selecting one of several elections, by button and by URL, in a real browser. */

import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { type Console, startConsole, tableSource } from '../../../lib/console/console.js';
import { Election, type Leadership } from '../../../lib/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { findChromium } from './browser.js';
import { addressAt } from './console-client.js';
import { agree, leader, Pages, pressEnter } from './pages.js';
import { TOKEN } from './test-group.js';

ignoreStalls();

const chromium = findChromium();
const OFFICES = { billing: 'ada', mail: 'ben', search: undefined } as const;

let table: TestTable;
let shown: Console;
let pages: Pages;
const candidates: Election[] = [];
const leaderships: Leadership[] = [];

const choice = (name: string) => `#elections [data-election="${name}"]`;

describe.skipIf(chromium === undefined)('a page of several elections', () => {
  beforeAll(async () => {
    table = await freshTable();
    const { client, tableName } = table;
    for (const [name, id] of Object.entries(OFFICES)) {
      if (id === undefined) continue;
      // A long lease, so that a leader on a busy machine does not lose its term during a test.
      const timings = { leaseMs: 20_000, renewMs: 1_000 };
      const candidate = new Election({ name, id, tableName, client, ...timings });
      candidates.push(candidate);
      leaderships.push(await candidate.campaign());
    }
    const source = tableSource({ tableName, client, elections: Object.keys(OFFICES) });
    shown = await startConsole({ source, port: 0, token: TOKEN });
    pages = await Pages.start(chromium!);
  });

  afterEach(() => pages.clear());

  afterAll(async () => {
    await pages?.close();
    await shown?.close();
    // Resign first, because close() alone would wait for the lease to end.
    await Promise.all(leaderships.map((leadership) => leadership.resign()));
    await Promise.all(candidates.map((candidate) => candidate.close()));
    table?.client.destroy();
  });

  test('lists each with its leader, selects one by button, and keeps the choice in the URL', async () => {
    const page = await pages.open(shown.url);
    expect((await leader(page)).id).toBe('ada');
    await until('the row', async () => (await page.textContent(choice('mail')))?.includes('ben leads term 1'));
    expect(await page.textContent(choice('search'))).toContain('No leader has been elected yet');
    const pressed = () => page.locator('#elections [aria-pressed="true"]').getAttribute('data-election');
    expect(await pressed()).toBe('billing');
    await page.click(choice('mail'));
    await until('the other election', async () => (await leader(page)).id === 'ben');
    expect(await pressed()).toBe('mail');
    expect(await page.textContent('#election-name')).toBe('Election mail');
    expect((await page.locator('#log li').allTextContents()).join()).not.toContain('ada');
    expect(await page.getAttribute('#lanes', 'aria-label')).toContain('term 1 of ben');
    expect(new URL(page.url()).search).toBe('?election=mail');
    await page.reload();
    await until('the same election', async () => (await leader(page)).id === 'ben');
  });

  test('selects one by URL, and applies actions only to that one', async () => {
    const address = new URL(shown.url);
    address.searchParams.set('election', 'mail');
    const page = await pages.open(address.href);
    expect((await leader(page)).id).toBe('ben');
    expect(new URL(page.url()).search).toBe('?election=mail');
    await pressEnter(page, '#challenge');
    await agree(page);
    await until('the answer', async () =>
      (await page.textContent('#said'))?.includes('ben, leader of term 1, is asked'),
    );
    await until('the challenge', async () => (await page.locator('#log [data-is="challenge"]').count()) > 0);
    await page.click(choice('billing'));
    await until('the other election', async () => (await leader(page)).id === 'ada');
    expect(await page.locator('#log [data-is="challenge"]').count()).toBe(0);
  });

  test('disables the actions of an election that has never had a leader', async () => {
    const page = await pages.open(shown.url);
    await leader(page);
    await page.focus(choice('search'));
    await page.keyboard.press('Enter');
    await until('the election', async () => (await page.textContent('#headline')) === 'No leader has been elected yet');
    expect(await page.isDisabled('#challenge')).toBe(true);
    expect(await page.isDisabled('#revoke')).toBe(true);
  });

  test('reports an unknown name, instead of showing another election', async () => {
    const page = await pages.open(addressAt(shown.viewUrl, '?election=none'));
    await until(
      'the headline',
      async () => (await page.textContent('#headline')) === 'There is no election "none" here',
    );
  });

  test('hides the selector if there is only one election', async () => {
    const { client, tableName } = table;
    const single = await startConsole({ source: tableSource({ tableName, client, elections: ['billing'] }), port: 0 });
    try {
      const page = await pages.open(single.viewUrl);
      await leader(page);
      expect(await page.isVisible('#elections')).toBe(false);
    } finally {
      await pages.clear();
      await single.close();
    }
  });
});
