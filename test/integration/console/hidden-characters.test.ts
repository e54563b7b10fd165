/** The pages escape invisible characters in stored text, keep other text readable, and act on the real ids. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startConsole } from '../../../lib/console/console.js';
import type { Action, ConsoleSource } from '../../../lib/console/console-source.js';
import { INVISIBLE } from '../../support/hostile.js';
import { until } from '../../support/until.js';
import { findChromium } from './browser.js';
import { agree, Pages } from './pages.js';
import { candidate, election, ledBy, scriptedConsole } from './scripted-console.js';

const chromium = findChromium();
const READABLE = 'Zoë-工人-עובד-🚀';

/** The title, all text, and the labels for screen readers. */
const textOf = (page: Page): Promise<string> =>
  page.evaluate(`[
    document.title,
    document.body.textContent,
    ...[...document.querySelectorAll('[aria-label]')].map(({ ariaLabel }) => ariaLabel),
  ].join('\\n')`);

describe.skipIf(chromium === undefined)('invisible characters', () => {
  let pages: Pages;

  beforeAll(async () => {
    pages = await Pages.start(chromium!);
  });

  afterEach(() => pages.clear());

  afterAll(() => pages?.close());

  test('are escaped on the page of an election, and a transfer names the real ids', async () => {
    const [leader, standby] = ['\u202eada', 'b\u200ben'];
    /** It is shown exactly as `standby` is, so an action cannot derive the id from the text. */
    const lookalike = 'b\\u200ben';
    const { url, actions } = await scriptedConsole(
      ...[leader, standby, lookalike, READABLE].map((id) => candidate(id, 'standby')),
      ledBy(leader, 1),
      { is: 'proclaimed', election, at: Date.now(), term: 1, value: 'a\u2066value' },
      { is: 'note', election, at: Date.now(), text: 'a note', why: 'a\u001breason' },
    );
    const page = await pages.open(url);
    await page.waitForSelector('#lanes text:has-text("★")');
    expect(await page.textContent('#headline-text')).toBe('\\u202eada leads term 1');
    const text = await textOf(page);
    expect(text).not.toMatch(INVISIBLE);
    for (const part of ['b\\u200ben', 'a\\u2066value', 'a\\u001breason', READABLE]) expect(text).toContain(part);

    for (const n of [1, 2, 3]) {
      await page.locator('#candidates [data-action="transfer"]').nth(n).click();
      await agree(page);
      await until('the action', () => actions.length === n);
      await page.waitForSelector('#said:text("Done: as you said.")');
    }
    const shown = { term: 1, holder: leader };
    expect(actions).toEqual([standby, lookalike, READABLE].map((id) => ({ action: 'transfer', election, id, shown })));
  });

  test('are escaped on the page of tasks, and a link and a retry name the real key', async () => {
    const keys = ['mail\u202e1', READABLE];
    const stack = 'Error\n\tat send';
    const actions: Action[] = [];
    const source: ConsoleSource = {
      title: 'planted',
      actions: ['retry'],
      start: () => {},
      close: async () => {},
      tasks: {
        read: async ({ cluster, pool, state, key }) =>
          ({
            ...{ cluster, pool, state, key, readAt: Date.now(), counts: { open: 0, failed: 2, dead: 0, isMore: {} } },
            activity: { workers: { live: 1, ready: 1 }, due: 0 },
            rows: keys.map((key) => ({ key, error: 'an\u200berror' })),
            task: key && { key, state, texts: [{ title: 'Stack', text: stack }] },
          }) as never,
      },
      async act(action) {
        actions.push(action);
        return `retried ${keys[0]}`;
      },
    };
    const shown = await startConsole({ source, port: 0 });
    onTestFinished(() => shown.close());
    const address = new URL(shown.url);
    address.pathname = '/tasks.html';
    address.searchParams.set('cluster', 'shop');
    address.searchParams.set('pool', 'mail');
    const page = await pages.open(address.href);
    await page.getByRole('button', { name: 'Retry mail\\u202e1' }).click();
    await page.waitForSelector('#result[data-kind="good"]');
    expect(actions).toEqual([{ action: 'retry', cluster: 'shop', pool: 'mail', key: keys[0], retries: 0 }]);
    expect(await page.locator('#list a').allTextContents()).toEqual(['mail\\u202e1', READABLE]);
    expect(await textOf(page)).not.toMatch(INVISIBLE);

    await page.locator('#list a').first().click();
    expect(await page.textContent('#details pre')).toBe(stack);
    expect(await page.textContent('#task-title')).toBe('Task mail\\u202e1');
    expect(new URL(page.url()).searchParams.get('key')).toBe(keys[0]);
  });
});
