/** `tenure console` on a table that was in use before it started, in a real browser. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { Election, type ElectionOptions, type Leadership } from '../../../lib/index.js';
import { PAUSE_BUILD } from '../../../lib/lease/reasons.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { LONG_TIMINGS } from '../../support/scene.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { Tenure } from '../cli/cli.js';
import { findChromium } from './browser.js';
import { leader, log, Pages, row } from './pages.js';

const chromium = findChromium();
const MARKUP = '<b>ben</b>';

let pages: Pages;
let url: string;
const cleanups: (() => unknown)[] = [];

async function tableOf(stream: boolean): Promise<TestTable> {
  const table = await freshTable(undefined, { stream });
  cleanups.push(() => table.client.destroy());
  return table;
}

function candidate({ tableName, client }: TestTable, options: Omit<ElectionOptions, 'tableName'>): Election {
  const election = new Election({ tableName, client, ...LONG_TIMINGS, ...options });
  cleanups.push(() => election.close());
  return election;
}

async function lead(election: Election): Promise<Leadership> {
  const leadership = await election.campaign();
  cleanups.push(() => leadership.resign());
  return leadership;
}

async function startConsole({ tableName, endpoint }: TestTable): Promise<string> {
  const tenure = new Tenure(['console', '--table', tableName, '--port', '0'], {
    ...process.env,
    ...engineEnv(endpoint),
  });
  cleanups.push(() => tenure.stop());
  return (await tenure.waitFor(/http:\S+token=\S+(?=\n)/, 'out'))[0];
}

/** The headlines of the log, newest first. */
const headlines = (page: Page): Promise<string[]> => page.locator('#log li b').allTextContents();

// Skipped without a browser; the suite installs one.
describe.skipIf(chromium === undefined)('the console on a table in use', () => {
  beforeAll(async () => {
    const table = await tableOf(true);
    const { tableName, client } = table;
    const payroll = (id: string) => candidate(table, { name: 'payroll', id, succession: 'seniority' });
    await (await lead(payroll('ada'))).resign();
    const revoked = await lead(payroll(MARKUP));
    await payroll('operator').revoke({ term: 2, holder: MARKUP, dead: true });
    await revoked.resign();
    await (await lead(payroll('cleo'))).checkpoint.save({ cursor: `${MARKUP}\u202e` });
    const standby = payroll('dora');
    void standby.run(() => {});
    await until('the standby', async () => (await standby.roster()).some(({ id }) => id === 'dora'));
    await (await lead(candidate(table, { name: 'reports', id: 'emil' }))).resign();
    const cluster = new Cluster({ name: 'shop', tableName, client });
    cleanups.push(() => cluster.close());
    await cluster.join({ id: 'fay' });
    await until('the registrar', async () => (await table.item('cluster.shop'))?.holder);
    url = await startConsole(table);
    pages = await Pages.start(chromium!);
  });

  afterEach(() => pages.clear());

  afterAll(async () => {
    await pages?.close();
    for (const cleanup of cleanups.reverse()) await cleanup();
  });

  test('shows earlier terms in the log, the timeline and the histogram, and the standbys', async () => {
    const page = await pages.open(url);
    expect(await leader(page)).toEqual({ id: 'cleo', term: 3 });
    await until('the earlier terms', async () => (await headlines(page)).includes('ada leads term 1'));
    expect((await headlines(page)).filter((text) => / term \d$/.test(text))).toEqual([
      'cleo leads term 3',
      'no leader after term 2',
      `${MARKUP} leads term 2`,
      'no leader after term 1',
      'ada leads term 1',
    ]);
    expect((await log(page)).join()).toContain('revoked, with the leader confirmed dead');
    expect(await page.getAttribute('#lanes', 'aria-label')).toContain(
      `term 1 of ada, term 2 of ${MARKUP}, term 3 of cleo.`,
    );
    await page.waitForSelector(row('ada'));
    await page.waitForSelector('#histogram table');
    expect(await page.locator('#histogram tbody td:first-of-type').allTextContents()).toEqual(['1', '1']);
    await page.waitForSelector(`${row('dora')}[data-status="standby"]`);
    expect(await page.textContent('#next')).toContain('dora');
    expect([await page.isVisible('#no-roster'), await page.isVisible('#history')]).toEqual([false, false]);
  });

  test('shows who has paused an election and why, as text, until it is resumed', async () => {
    const table = await tableOf(false);
    const operator = candidate(table, {
      name: 'billing',
      id: `operator-ada (${MARKUP})`,
      build: PAUSE_BUILD,
    }).internals;
    await operator.pause(true, new AbortController().signal);
    const address = await startConsole(table);
    const overview = await pages.open(address.replace('/?', '/overview.html?'));
    await overview.waitForSelector(`text=By operator-ada (${MARKUP})`);
    const page = await pages.open(address.replace('/?', '/?election=billing&'));
    await until('the pause', async () => (await page.textContent('#headline')) === 'Paused');
    expect(await page.textContent('#why')).toContain(`Paused by operator-ada (${MARKUP}).`);
    await operator.resume(1);
    await until('the resume', async () => (await page.textContent('#headline')) === 'No leader');
    expect(await page.textContent('#why')).toContain('The pause has ended');
    // A console that starts afterwards tells it from the term of a candidate with such a name.
    await (await lead(candidate(table, { name: 'mail', id: 'operator-7' }))).resign();
    const later = await pages.open(await startConsole(table));
    await later.waitForSelector('#why:has-text("The pause has ended")');
    await later.click('[data-election="mail"]');
    await later.waitForSelector('#why:has-text("Term 1 of operator-7 has ended")');
  });

  test("says on which host to find a failed command's output", async () => {
    const table = await tableOf(false);
    const job = ['run', 'nightly', '--table', table.tableName, '--id', 'web-7', '--cron', '0 0 1 1 *', '--once'];
    await new Tenure([...job, '--', 'false'], { ...process.env, ...engineEnv(table.endpoint) }).ended;
    const page = await pages.open(await startConsole(table));
    expect(await page.textContent('#runs tbody tr')).toContain('log of tenure run on web-7');
  });

  test('shows the checkpoint as text, and no row for an election without one', async () => {
    const page = await pages.open(url);
    expect(await page.textContent('#checkpoint:visible')).toBe(`{"cursor":"${MARKUP}\\u202e"}`);
    await page.click('[data-election="reports"]');
    await until('the other election', async () => (await page.textContent('#headline')) === 'No leader');
    expect(await page.isVisible('#checkpoint-row')).toBe(false);
  });

  test('shows the last term of an election without a leader, and says how to list standbys', async () => {
    const page = await pages.open(`${url}&election=reports`);
    await until('the earlier term', async () => (await headlines(page)).includes('emil leads term 1'));
    await until('no leader', async () => (await page.textContent('#headline')) === 'No leader');
    expect((await headlines(page)).filter((text) => text === 'no leader after term 1')).toHaveLength(1);
    expect(await page.getAttribute(row('emil'), 'data-status')).toBe('former leader');
    expect(await page.textContent('#no-roster:visible')).toContain('--succession seniority');
  });

  test('keeps internal elections in a closed group, which opens if one is chosen', async () => {
    const page = await pages.open(url);
    await leader(page);
    const registrar = '#internal [data-election="cluster.shop"]';
    await page.waitForSelector(registrar, { state: 'attached' });
    expect(await page.locator('#elections button:visible').count()).toBe(2);
    await page.click('#internal summary');
    await page.click(registrar);
    await until('the registrar', async () => (await leader(page)).id === 'fay');
    await page.reload();
    await page.waitForSelector(registrar);
    await until('the hint', async () => (await page.textContent('#no-roster'))?.includes("the cluster's members"));
  });

  test('says how to enable the history if the table has no stream', async () => {
    const table = await tableOf(false);
    await lead(candidate(table, { name: 'billing', id: 'ada' }));
    const page = await pages.open(await startConsole(table));
    expect((await leader(page)).id).toBe('ada');
    const command = `tenure table create --stream --table ${table.tableName}`;
    await until('the advice', async () => (await page.textContent('#history'))?.includes(command));
  });
});
