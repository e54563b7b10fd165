/** Scheduled jobs in the console, in a real browser. */

import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { realClock } from '../../../lib/base/clock.js';
import { formatTime } from '../../../lib/base/durations.js';
import { anySet, Latch } from '../../../lib/base/latch.js';
import { type Console, startConsole, tableSource } from '../../../lib/console/console.js';
import { Election, type JobHandler } from '../../../lib/index.js';
import { firingsText } from '../../../lib/jobs/job-view.js';
import { LONG_TIMINGS } from '../../support/scene.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { axeViolations } from './axe.js';
import { findChromium } from './browser.js';
import { addressAt } from './console-client.js';
import { layoutFaults } from './layout.js';
import { agree, log, Pages, PHONE } from './pages.js';

const chromium = findChromium();
const LEAP_DAYS = { cron: '0 0 29 2 *', timeZone: 'Europe/London' };
const MARKUP = '<b>The disk is full.</b>';

let table: TestTable;
let hosts: Record<'reports' | 'invoices' | 'backup' | 'yearly', Election>;
let served: Console;
let pages: Pages;

const headline = (page: Page, text: string) => until(text, async () => (await page.textContent('#headline')) === text);

// Skipped without a browser; the suite installs one.
describe.skipIf(chromium === undefined)('a job in the console', () => {
  beforeAll(async () => {
    table = await freshTable();
    const { tableName, client } = table;
    const host = (name: string) => new Election({ name, tableName, client, id: 'ada', ...LONG_TIMINGS });
    hosts = { reports: host('reports'), invoices: host('invoices'), backup: host('backup'), yearly: host('yearly') };
    await hosts.reports.runOnce(() => {}, LEAP_DAYS);
    await expect(hosts.invoices.runOnce(() => Promise.reject(new Error(MARKUP)), LEAP_DAYS)).rejects.toThrow();
    await hosts.backup.runDue(() => {}, LEAP_DAYS);
    await hosts.yearly.runOnce(() => {}, { cron: '0 0 1 1 *', at: new Date('2000-01-01') });
    const source = tableSource({ tableName, client, elections: [...Object.keys(hosts), 'plain', 'sync'] });
    served = await startConsole({ source, port: 0 });
    pages = await Pages.start(chromium!);
  });

  afterEach(() => pages.clear());

  afterAll(async () => {
    await pages?.close();
    await served?.close();
    await Promise.all(Object.values(hosts).map((host) => host.close()));
    table.client.destroy();
  });

  test('tells a healthy job from a failed one, and shows neither as an outage', async () => {
    const page = await pages.open(served.viewUrl);
    await headline(page, 'The last run succeeded');
    await page.waitForSelector('#runs tbody tr');
    const cutOff = "[...document.querySelectorAll('nav small')].filter((tab) => tab.scrollWidth > tab.clientWidth)";
    expect(await page.evaluate(`${cutOff}.map((tab) => tab.textContent)`)).toEqual([]);
    const outage = page.locator('main').getByText(/no leader|without a leader/i);
    expect(await outage.filter({ visible: true }).count()).toBe(0);
    expect(await page.textContent('#next-run')).toMatch(/^\d{4}-02-2\d .*, in \d/);
    expect(await page.locator('.of-job button:visible:disabled').count()).toBe(5);
    expect(await page.locator('.of-job button:visible:enabled').count()).toBe(0);
    await page.click('[data-election="invoices"][data-health="failed"]');
    await headline(page, 'The last run failed');
    expect(await page.textContent('#runs tbody')).toMatch(new RegExp(`failedError: ${MARKUP}\\d.*sadaRun again$`));
    expect(await axeViolations(page)).toEqual([]);
    await page.click('[data-election="plain"]');
    await headline(page, 'No leader has been elected yet');
    expect(await page.textContent('#to-type')).toMatch(/^tenure run plain /);
    expect(await page.locator('.of-job:visible').count()).toBe(0);
  });

  test('pauses, runs and resumes a job that has not fired yet', async () => {
    const page = await pages.open(`${served.url}&election=backup`);
    await headline(page, 'Waiting for the first run');
    await page.click('#pauseJob');
    await headline(page, 'Paused');
    await until('the advice', async () =>
      (await page.textContent('#said'))?.includes('Firings are skipped until the job is resumed'),
    );
    await page.click('#runJob');
    await page.waitForSelector('#requested:has-text("No host has started the run")');
    expect(await hosts.backup.runDue(() => {}, LEAP_DAYS)).toMatchObject({ ran: true });
    await page.click('#resumeJob');
    await headline(page, 'The last run succeeded');
    expect(await page.isVisible('#requested')).toBe(false);
    expect((await log(page)).join()).toMatch(/the run requested at .* succeeded on ada/);
  });

  test('asks before it repeats a listed firing that has succeeded, and runs none from before the job existed', async () => {
    const page = await pages.open(`${served.url}&election=reports`);
    await headline(page, 'The last run succeeded');
    const refused = await fetch(addressAt(served.viewUrl, 'actions'), {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        authorization: `Bearer ${new URL(served.url).searchParams.get('token')}`,
      },
      body: JSON.stringify({ action: 'runJob', election: 'reports', firing: '2020-02-29T00:00:00Z' }),
    });
    expect([refused.status, await refused.json()]).toEqual([409, { error: expect.stringContaining('backfill') }]);
    const period = new Date((await hosts.reports.jobStatus())!.runs[0]!.periodAt);
    expect(await page.textContent('#runs tbody th')).toBe(formatTime(period.getTime()));
    await page.click('#runs button');
    expect(await page.textContent('#confirm p:visible')).toContain('This firing has already succeeded.');
    expect(await axeViolations(page)).toEqual([]);
    await page.getByRole('button', { name: 'Cancel' }).click();
    expect(await page.textContent('#said')).toBe('');
    await page.click('#runs button');
    await page.click('#confirm-yes');
    await page.waitForSelector(`#reruns:has-text("${formatTime(period.getTime())}")`);
    expect(await hosts.reports.runDue(() => {}, LEAP_DAYS)).toMatchObject({ period });
    await page.waitForSelector('#runs td:text-is("rerun")');
  });

  test('has a button on each of the oldest unfinished firings, which runs only that firing', async () => {
    const yearly = { cron: '0 0 1 1 *' };
    const job = hosts.yearly;
    job.on('error', () => {});
    await job.runOnce(() => {}, { ...yearly, at: new Date('2024-01-01') });
    await job.runOnce(() => {}, yearly);
    const page = await pages.open(`${served.url}&election=yearly`);
    await page.waitForSelector('#backlog-firings li:has-text("2001-01-01 00:00:00Zmissed")');
    expect(await page.locator('#backlog-firings button:enabled:text-is("Run")').count()).toBe(20);
    expect(await page.textContent('#backlog-notes')).toContain('3 missed: 2021-01-01 00:00:00Z to 2023-01-01');
    expect(await axeViolations(page)).toEqual([]);
    const second = page.locator('#backlog-firings li', { hasText: '2002-01-01' });
    await second.getByRole('button', { name: 'Run' }).click();
    await second.getByText('Requested').waitFor();
    expect(await job.runDue(() => {}, yearly)).toMatchObject({ period: new Date('2002-01-01') });
    await second.waitFor({ state: 'detached' });
    await page.goto(addressAt(served.viewUrl, 'overview.html'));
    await page.locator('[data-status="silent"]', { hasText: /Unfinished firings: \d\d/ }).waitFor();
    expect(await page.locator('tr:has-text("reports") [data-status="up"]').count()).toBe(1);
  });

  test('dismisses one firing, a range or all, each after a question', async () => {
    const listed = async () => (await hosts.yearly.jobStatus())!.unfinished?.map(firingsText).join();
    const before = await listed();
    const page = await pages.open(`${served.url}&election=yearly`, { viewport: PHONE });
    await page.getByRole('button', { name: 'Dismiss the firing of 2001-01-01' }).click();
    expect(await page.innerText('#backlog')).not.toMatch(/`|--/);
    expect(await listed()).toBe(before);
    await agree(page);
    await page.waitForSelector('#backlog-firings li:has-text("2001-01-01")', { state: 'detached' });
    expect(await listed()).toMatch(/^21 missed: 2003-/);
    expect(await layoutFaults(page)).toEqual([]);
    await page.locator('#backlog-notes button').first().click();
    await agree(page);
    await until('the range to go', async () => /^20 missed: 2003-.* to 2022-/.test((await listed())!));
    await page.click('#dismiss-all');
    await agree(page);
    await page.waitForSelector('#backlog', { state: 'hidden' });
    expect(await listed()).toBeUndefined();
  });

  test('offers to finish a failed firing or to start a new run', async () => {
    const page = await pages.open(`${served.url}&election=invoices`);
    await headline(page, 'The last run failed');
    const { periodAt } = (await hosts.invoices.jobStatus())!.runs[0]!;
    await page.click('#runJob');
    await page.click('#confirm-finish');
    await page.waitForSelector('#reruns');
    expect(await hosts.invoices.jobStatus()).toMatchObject({ reruns: [periodAt], requestedAt: undefined });
    await page.click('#runJob');
    await agree(page);
    await page.waitForSelector('#requested');
  });

  test('a pause waits for the run, and then holds a pending request back', async () => {
    const { tableName, client } = table;
    await using host = new Election({ name: 'export', tableName, client, ...LONG_TIMINGS });
    const ended = new Latch();
    const run = host.runOnce(() => anySet(ended).then(() => {}), LEAP_DAYS);
    await until('the run', async () => (await host.jobStatus())?.state === 'running');
    await host.requestRun();
    const source = tableSource({ tableName, client, elections: ['export'] });
    onTestFinished(() => source.close());
    source.start(() => {});
    expect(await source.act({ action: 'pauseJob', election: 'export' })).toContain('the run in progress continues');
    ended.set();
    await run;
    await until('the request to be held back', async () => (await host.jobStatus())?.requestsParked);
  });

  test('in a maintenance window, says who and why on the overview, and refuses as the command does', async () => {
    const { tableName, client } = table;
    await using operator = new Election({
      name: 'window',
      tableName,
      client,
      id: 'eve (schema change)',
      ...LONG_TIMINGS,
    });
    await operator.runOnce(() => {}, LEAP_DAYS);
    await operator.internals.pause(true, new AbortController().signal);
    const source = tableSource({ tableName, client, elections: ['window'] });
    const own = await startConsole({ source, port: 0 });
    onTestFinished(() => own.close());
    const page = await pages.open(addressAt(own.viewUrl, 'overview.html'));
    await page.waitForSelector('#jobs-card td:has-text("By eve (schema change)")');
    for (const action of ['pauseJob', 'resumeJob', 'runJob'] as const)
      await expect(source.act({ action, election: 'window' })).rejects.toThrow('maintenance window');
    expect(await operator.jobStatus()).toMatchObject({ pausedAt: undefined, requestedAt: undefined });
  });

  test('offers only actions on the job, and asks before it stops a run', async () => {
    const { tableName, client } = table;
    await using host = new Election({ name: 'sync', tableName, client, id: 'ben', ...LONG_TIMINGS });
    host.on('error', () => {});
    const page = await pages.open(`${served.url}&election=reports`);
    await headline(page, 'The last run succeeded');
    expect(await page.isEnabled('#stopRun')).toBe(false);
    await page.click('[data-election="sync"]');
    const work: JobHandler = ({ signal }) => anySet(signal).then(() => signal.throwIfAborted());
    const run = host.runOnce(work, LEAP_DAYS).catch(() => 'stopped');
    await headline(page, 'Running');
    await page.click('#stopRun');
    expect(await page.locator('#challenge:visible, #revoke:visible').count()).toBe(0);
    expect(await page.textContent('#confirm-title')).toBe('Stop the run on ben?');
    expect((await host.leader()).challenger).toBeUndefined();
    await page.click('#confirm-yes');
    expect(await run).toBe('stopped');
  });

  test('drops a removed job while it runs', async () => {
    const { tableName, client } = table;
    const { after } = realClock;
    const scansSooner = vi
      .spyOn(realClock, 'after')
      .mockImplementation((ms, run) => after(ms === 30_000 ? 100 : ms, run));
    onTestFinished(() => scansSooner.mockRestore());
    const removed: string[] = [];
    const elections = async () => ({
      elections: removed.length > 0 ? ['reports'] : ['backup', 'reports'],
      clusters: [],
      removed,
    });
    const source = tableSource({ tableName, client, elections });
    const own = await startConsole({ source, port: 0 });
    onTestFinished(() => own.close());
    const page = await pages.open(own.viewUrl);
    await page.waitForSelector('[data-election="backup"]');
    removed.push('backup');
    await page.waitForSelector('[data-election="backup"]', { state: 'detached' });
    await headline(page, 'The last run succeeded');
  });

  test('an action needs the token, and creates no job', async () => {
    const post = (election: string, token: string | null) =>
      fetch(addressAt(served.viewUrl, 'actions'), {
        method: 'POST',
        headers: { 'content-type': 'application/json', ...(token !== null && { authorization: `Bearer ${token}` }) },
        body: JSON.stringify({ action: 'pauseJob', election }),
      });
    expect((await post('reports', null)).status).toBe(401);
    expect((await hosts.reports.jobStatus())?.state).toBe('done');
    const refused = await post('plain', new URL(served.url).searchParams.get('token'));
    expect([refused.status, await refused.json()]).toEqual([409, { error: '"plain" has no job.' }]);
  });
});
