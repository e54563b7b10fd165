/** The cluster page in a real browser: content, accessibility and stale data. */

import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { ClusterView } from '../../../lib/console/cluster-view.js';
import { type Console, startConsole } from '../../../lib/console/console.js';
import { TenureError } from '../../../lib/index.js';
import { until } from '../../support/until.js';
import { axeViolations } from './axe.js';
import { findChromium } from './browser.js';
import { addressAt } from './console-client.js';
import { badContrasts } from './contrast.js';
import { layoutFaults } from './layout.js';
import { type PageSettings, Pages } from './pages.js';
import { HOSTILE, sampleCluster } from './sample-cluster.js';
import { TOKEN } from './test-group.js';

const chromium = findChromium();

let shown: Console;
let pages: Pages;
let asked = 0;
/** The result of the console's next read. */
let read: () => ClusterView = sampleCluster;

const open = (settings?: PageSettings): Promise<Page> => pages.open(addressAt(shown.viewUrl, 'cluster.html'), settings);

describe.skipIf(chromium === undefined)('the page of a cluster', () => {
  beforeAll(async () => {
    const clusters = {
      names: () => ['shop', 'bank'],
      read: async (name: string) => {
        asked += 1;
        return { ...read(), name };
      },
    };
    const nothing = { title: 'planted', actions: [], start: () => {}, act: async () => '', close: async () => {} };
    shown = await startConsole({ source: { ...nothing, clusters }, port: 0, token: TOKEN });
    pages = await Pages.start(chromium!);
  });

  afterEach(async () => {
    read = sampleCluster;
    await pages.clear();
  });

  afterAll(async () => {
    await pages?.close();
    await shown?.close();
  });

  test("shows members by zone, the registrar, the brake and each pool's lanes, and escapes all text", async () => {
    const page = await open();
    expect(await page.textContent('#headline')).toBe('7 members');
    expect(await page.textContent('#why')).toMatch(/^3 up, 1 starting, 1 draining, 1 down, 1 silent\. .* Many members/);
    expect(await page.textContent('#why')).toContain('Pool stuck cannot be read.');
    expect(await page.textContent('#registrar')).toMatch(/^web-1, since/);
    expect(await page.textContent('#brake')).toBe('on');
    const rows = await page.locator('.members tbody tr').allTextContents();
    expect(rows.find((row) => row.startsWith('web-4'))).toContain('down its disk is full');
    expect(rows.filter((row) => /^(No z|Z)one/.test(row))).toEqual([
      'No zone',
      `Zone ${HOSTILE}`,
      'Zone eu-west-1a',
      'Zone eu-west-1b',
    ]);
    expect(rows.find((row) => row.startsWith('web-2'))).toContain('draining10.0.0.7:8080');
    expect(await page.textContent('[data-pool="invoices"] .tasks')).toMatch(
      /^More than 2,016 tasks are open, the oldest due/,
    );
    expect(await page.textContent('[data-pool="stuck"] .tasks')).toBe(`Unknown: ${HOSTILE}.`);
    expect(await page.textContent('[data-owner="web-1"] small')).toMatch(/^\d+ lanes, [\d,]+ open/);
    expect(await page.locator('main img').count()).toBe(0);
    expect(await page.title()).toBe('Cluster shop – Tenure');
  });

  test('lists the departures, and names only a member that was lost lately', async () => {
    const page = await open();
    expect(await page.textContent('#why')).toMatch(/silent\. <img.*> crashed at [\d: -]+Z\. Many/);
    expect(await page.textContent('#why')).toContain('Pool invoices has 1 failing lane.');
    expect(await page.locator('#departures tbody tr').allTextContents()).toEqual([
      expect.stringMatching(/^<img.*crashedIts guardian.*\dZ$/),
      expect.stringMatching(/^web-8.*left/),
      expect.stringMatching(/^web-7.*expiredIts heartbeats stopped.*\dZ$/),
      expect.stringMatching(/^web-6.*unknown$/),
    ]);
    read = () => ({ ...sampleCluster(), departures: { trouble: 'The log is malformed.' } });
    await page.waitForSelector('#departures-note:text("The log is malformed.")');
    expect(await page.textContent('#headline')).toBe('7 members');
  });

  test('lanes that move are marked', async () => {
    let turn = 0;
    read = () => sampleCluster(turn);
    const page = await open();
    const marked = () => page.locator('[data-pool="invoices"] path.new:not([d=""])').count();
    expect(await marked()).toBe(0);
    turn = 1;
    await until('lanes that have just come', async () => (await marked()) > 0);
  });

  test.each(['light', 'dark'] as const)(
    '%s: passes axe, has enough contrast, and does not overflow',
    async (colorScheme) => {
      const page = await open({ colorScheme, viewport: { width: 390, height: 844 } });
      expect(await axeViolations(page)).toEqual([]);
      const { texts, bad } = await badContrasts(page);
      expect(texts).toBeGreaterThan(40);
      expect(bad).toEqual([]);
      expect(await layoutFaults(page)).toEqual([]);
    },
  );

  test('selects another cluster by keyboard, and updates the URL', async () => {
    const page = await open();
    await page.focus('#clusters button:last-child');
    await page.keyboard.press('Enter');
    await until('the other cluster', async () => (await page.textContent('#name')) === 'Cluster bank');
    expect(page.url()).toMatch(/\?cluster=bank$/);
    expect(await page.getAttribute('#clusters button:last-child', 'aria-pressed')).toBe('true');
  });

  test('marks data as stale after a failed read, and does not poll while hidden', async () => {
    const page = await open();
    read = () => {
      throw new TenureError('RequestFailed', 'arn:aws:dynamodb:secret');
    };
    await until('the failure', async () => (await page.getAttribute('#summary', 'data-state')) === 'unknown');
    expect(await page.textContent('#headline')).toMatch(/^Unknown\. Last seen \d\d:\d\d:\d\dZ: 7 members$/);
    expect(await page.textContent('#why')).toBe('The console is running, but the table does not answer.');
    read = sampleCluster;
    await until('the members again', async () => (await page.textContent('#headline')) === '7 members');

    // The fake clock affects all pages of the context, so no page is opened after this.
    await page.clock.install();
    await page.evaluate("Object.defineProperty(document, 'hidden', { value: true, configurable: true })");
    await page.evaluate("document.dispatchEvent(new Event('visibilitychange'))");
    const earlierRequests = () => page.evaluate("fetch('icon.svg').then((answer) => answer.text())");
    await earlierRequests();
    const before = asked;
    await page.clock.runFor(20_000);
    await earlierRequests();
    expect(asked).toBe(before);
  });
});
