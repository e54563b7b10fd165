/** The page's text in each state, driven by scripted events. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { until } from '../../support/until.js';
import { axeViolations } from './axe.js';
import { findChromium } from './browser.js';
import { agree, drawnToFit, log, Pages, PHONE, row } from './pages.js';
import { candidate, election, ledBy, scriptedConsole } from './scripted-console.js';

const chromium = findChromium();

let pages: Pages;

const THREE = [candidate('ada', 'leading'), candidate('ben', 'standby'), candidate('cleo', 'standby')];

describe.skipIf(chromium === undefined)('the states of the page', () => {
  beforeAll(async () => {
    pages = await Pages.start(chromium!);
  });

  afterEach(() => pages.clear());

  afterAll(() => pages?.close());

  test.for(['/', '/overview.html'])('%s without a token says which address to open', async (path) => {
    const { url } = await scriptedConsole(...THREE, ledBy('ada', 1));
    const page = await pages.open(new URL(path, url).href, { isRefused: true });
    await page.waitForSelector(':text("Open the address with the token")');
    expect(await page.textContent('body')).not.toContain('ada');
  });

  test('a link that opens a new tab passes on the token of its own page', async () => {
    const { url, viewUrl } = await scriptedConsole(...THREE, ledBy('ada', 1));
    const [operator, reader] = [await pages.open(url), await pages.open(viewUrl)];
    for (const [page, isReadOnly] of [
      [operator, false],
      [reader, true],
    ] as const) {
      await page.evaluate("document.querySelector('.tools a').href = './'"); // this console has no overview
      const opened = page.context().waitForEvent('page');
      await page.click('.tools a', { modifiers: ['Control'] });
      const tab = await opened;
      await tab.waitForSelector('#link[data-state="live"]');
      expect(await tab.isVisible('#readonly')).toBe(isReadOnly);
    }
  });

  test('shows a dead leader with its remaining lease, and no leader only after the expiry', async () => {
    const { url, emit } = await scriptedConsole(...THREE, ledBy('ada', 1));
    const page = await pages.open(url);
    const headline = () => page.textContent('#headline');
    await until('the leader', async () => (await headline()) === 'ada leads term 1');
    emit(candidate('ada', 'dead'));
    await until('its end', async () => /^ada is dead; its lease ends in 9 min \d+ s$/.test((await headline()) ?? ''));
    emit({ is: 'expired', election, at: Date.now(), term: 1, holder: 'ada', text: 'the lease of ada has expired' });
    await until('the end of its lease', async () => (await headline()) === 'No leader');
    expect(await page.textContent('#why')).toContain('The lease of ada, leader of term 1, has expired');
    expect(await axeViolations(page)).toEqual([]);
  });

  test('calls nobody leading after the lease has expired, and offers no promotion without a leader', async () => {
    const head = { election, at: Date.now() };
    const line = ['ada', 'ben'].map((id) => ({ id, leads: id === 'ada', present: true, priority: 0 }));
    const { url, emit } = await scriptedConsole(ledBy('ada', 1), { ...head, is: 'roster', line });
    const page = await pages.open(url);
    const promote = `${row('ben')} [data-action="transfer"]`;
    await page.waitForSelector(`${row('ada')}[data-status="leading"]`);
    await page.waitForSelector(`${promote}:enabled`);
    emit({ ...head, is: 'expired', term: 1, holder: 'ada' });
    await page.waitForSelector(`${row('ada')}[data-status="lease expired"]`);
    emit({ ...head, is: 'vacancy', term: 2, previous: 'operator', reason: 'paused', dead: false });
    await page.waitForSelector('#headline:has-text("Paused")');
    expect(await page.isEnabled(promote)).toBe(false);
  });

  test('shows the chosen one of 29 elections first on a phone, and nothing of it once it is removed', async () => {
    const all = Array.from({ length: 29 }, (_, n) => ({ ...ledBy('ada', 1), election: `region-${n}` }));
    const { url, emit } = await scriptedConsole(...all);
    const page = await pages.open(`${url}&election=region-28`, { viewport: PHONE });
    await page.waitForSelector('#since:has-text("ago")');
    await page.waitForSelector('#elections [aria-pressed="true"]');
    expect((await page.locator('#headline').boundingBox())!.y).toBeLessThan(PHONE.height / 2);
    expect((await page.locator('#elections [aria-pressed="true"]').boundingBox())!.x).toBeLessThan(50);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(PHONE.width);
    emit({ is: 'election', election: 'region-28', at: Date.now(), isRemoved: true });
    await page.waitForSelector('#headline:has-text("There is no election")');
    expect(await page.innerText('main')).not.toMatch(/ago|ada/);
  });

  test('suggests a command if there is no election', async () => {
    const page = await pages.open((await scriptedConsole()).url);
    await until('the headline', async () => (await page.textContent('#headline')) === 'There is no election yet');
    expect(await page.textContent('#to-type')).toBe('tenure run billing -- sleep 600');
    expect(await axeViolations(page)).toEqual([]);
  });

  test('reports an unknown election in the URL, and offers the others', async () => {
    const { url } = await scriptedConsole(...THREE, ledBy('ada', 1));
    const page = await pages.open(`${url}&election=payroll`);
    await until(
      'the headline',
      async () => (await page.textContent('#headline')) === 'There is no election "payroll" here',
    );
    expect(await page.isDisabled('#challenge')).toBe(true);
    await page.click('#elections [data-election="billing"]');
    await until('the other one', async () => (await page.textContent('#headline')) === 'ada leads term 1');
  });

  test('marks the data as stale while the table does not answer', async () => {
    const { url, emit } = await scriptedConsole(...THREE, ledBy('ada', 1));
    const page = await pages.open(url);
    const at = Date.now();
    emit({ is: 'trouble', election, at, heardAt: at, message: 'the table does not answer', text: 'no answer' });
    const known = /^Unknown\. At \d\d:\d\d:\d\dZ, ada led term 1$/;
    await until('the headline', async () => known.test((await page.textContent('#headline')) ?? ''));
    expect(await page.textContent('#why')).toBe('The console is running, but the table does not answer.');
    expect(await page.textContent('#left')).toBe('unknown');
    expect(await page.locator('button[data-action]:enabled').count()).toBe(0);
    expect(await axeViolations(page)).toEqual([]);
    emit({ is: 'trouble', election, at, text: 'the table answers again' });
    await until('the leader again', async () => (await page.textContent('#headline')) === 'ada leads term 1');
    expect((await log(page))[0]).toContain('the table answers again');
  });

  test('keeps the focus and the layout after a key press', async () => {
    const { url, emit } = await scriptedConsole(...THREE, ledBy('ada', 1));
    const page = await pages.open(url);
    await page.waitForSelector('#challenge:enabled');
    await drawnToFit(page, '#lanes');
    const focused = () => page.evaluate('document.activeElement.id || document.activeElement.dataset.id');
    const places = () =>
      page.evaluate(
        "[...document.querySelectorAll('h2, .card, #candidates button')].map((n) => n.getBoundingClientRect().top)",
      );
    const before = await places();
    await page.focus('#challenge');
    await page.keyboard.press('Enter');
    await agree(page);
    await until('the answer', async () => (await page.textContent('#said')) === 'Done: as you said.');
    emit({ is: 'vacancy', election, at: Date.now(), term: 1, previous: 'ada', reason: 'resigned', dead: false });
    await until('the release', async () => (await page.textContent('#headline')) === 'No leader');
    expect(await focused()).toBe('challenge');
    expect(await page.isDisabled('#challenge')).toBe(true);
    expect(await places()).toEqual(before);
    await page.focus(`${row('ben')} [data-action="kill"]`);
    await page.keyboard.press('Enter');
    await page.waitForSelector(`${row('ben')}[data-status="dead"]`);
    expect(await focused()).toBe('ben');
  });

  test('moves the focus from Pause to Resume while an outage disables both', async () => {
    const { url, emit } = await scriptedConsole(...THREE, ledBy('ada', 1));
    const page = await pages.open(url);
    const pause = `${row('ben')} [data-action="pause"]`;
    await page.waitForSelector(`${pause}:enabled`);
    await page.focus(pause);
    emit({ is: 'trouble', election, at: Date.now(), message: 'the table is slow' });
    emit(candidate('ben', 'paused'));
    await page.waitForSelector(`${row('ben')}[data-status="paused"]`);
    const focused = await page.evaluate('[document.activeElement.ariaLabel, document.activeElement.ariaDisabled]');
    expect(focused).toEqual(['Resume ben', 'true']);
  });
});
