/** An action belongs to one page, shows its progress and its whole result, and never happens late. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { realClock } from '../../../lib/base/clock.js';
import { anySet, Latch } from '../../../lib/base/latch.js';
import { findChromium } from './browser.js';
import { agree, log, Pages, PHONE, setHidden } from './pages.js';
import { candidate, election, ledBy, scriptedConsole } from './scripted-console.js';

const chromium = findChromium();
const twoElections = () => scriptedConsole(ledBy('ada', 1), { ...ledBy('ben', 7), election: 'mail' });

/** Holds the page's actions back, as a browser without a free connection does. */
async function holdActions(page: Page): Promise<Latch> {
  const released = new Latch();
  await page.route('**/actions', (route) => anySet(released).then(() => route.continue()));
  return released;
}

async function choose(page: Page, name: string): Promise<void> {
  await page.click(`[data-election="${name}"]`);
  await page.waitForSelector(`#election-name:has-text("${name}")`);
}

describe.skipIf(chromium === undefined)('an action', () => {
  let pages: Pages;

  beforeAll(async () => {
    pages = await Pages.start(chromium!);
  });

  afterEach(() => {
    vi.restoreAllMocks();
    return pages.clear();
  });

  afterAll(() => pages?.close());

  test('names the leader on display, and its progress and result stay with its election', async () => {
    const { url, actions } = await twoElections();
    const page = await pages.open(url);
    const released = await holdActions(page);
    await page.click('#challenge');
    await agree(page);
    await page.waitForSelector('#challenge[aria-disabled]');
    expect(await page.textContent('#said')).toBe('Sending…');
    await choose(page, 'mail');
    expect(await page.isEnabled('#challenge')).toBe(true);
    const answered = page.waitForResponse('**/actions');
    released.set();
    await (await answered).finished();
    expect(await page.textContent('#said')).toBe('');
    await choose(page, election);
    await page.waitForSelector('#said:text("Done: as you said.")');
    await choose(page, 'mail');
    await choose(page, election);
    expect(await page.textContent('#said')).toBe('');
    expect(actions).toEqual([{ action: 'challenge', election, shown: { term: 1, holder: 'ada' } }]);
  });

  test('has no effect if it reaches the console late', async () => {
    const { url, actions } = await twoElections();
    const page = await pages.open(url, { refusal: 409 });
    const released = await holdActions(page);
    await page.evaluate(`{
      const real = setTimeout;
      window.setTimeout = (run, ms, ...rest) => real(run, ms === 10000 ? 0 : ms, ...rest);
    }`);
    await page.click('#challenge');
    await agree(page);
    await page.waitForSelector('#said:has-text("No answer yet")');
    const { now } = realClock;
    vi.spyOn(realClock, 'now').mockImplementation(() => ({ ...now(), wall: now().wall + 11_000 }));
    released.set();
    await page.waitForSelector('#said:has-text("reached the console too late")');
    expect(actions).toEqual([]);
  });

  test('is withdrawn if the record goes back while the operator is asked', async () => {
    const { url, emit } = await twoElections();
    const page = await pages.open(url);
    await page.click('#revoke');
    emit({ is: 'wentBack', election, at: Date.now(), message: 'The record went back.' });
    await page.waitForSelector('#went-back:visible');
    expect(await page.isVisible('#confirm')).toBe(false);
  });

  test('shows a long refusal whole and in view on a phone, until it is closed', async () => {
    const page = await pages.open((await twoElections()).url, { viewport: PHONE });
    await page.route('**/actions', (route) => route.fulfill({ json: { error: 'A long refusal. '.repeat(25) } }));
    await page.click('#challenge');
    await agree(page);
    await page.waitForSelector('#said:has-text("A long refusal")');
    const { y, height } = (await page.locator('#said').boundingBox())!;
    expect([y >= 0, y + height <= PHONE.height]).toEqual([true, true]);
    expect(await page.locator('#said').evaluate((box) => box.scrollHeight - box.clientHeight)).toBe(0);
    await page.click('#close-result');
    expect(await page.textContent('#said')).toBe('');
  });

  test('that deposes a leader is sent only after a question', async () => {
    const { url, actions } = await scriptedConsole(candidate('ben', 'standby'), ledBy('ada', 1));
    const page = await pages.open(url);
    for (const button of ['#challenge', '[data-action="transfer"]:visible']) {
      await page.click(button);
      expect(await page.textContent('#confirm[open] h2')).toContain('Ask ada to hand over term 1');
      await page.keyboard.press('Escape');
    }
    await page.click('#challenge');
    await agree(page);
    await page.waitForSelector('#said:has-text("Done")');
    expect(actions).toHaveLength(1);
  });

  test('works in each of seven visible windows, which all stay live', async () => {
    const { url, emit } = await twoElections();
    const windows: Page[] = [];
    for (let n = 0; n < 7; n += 1) windows.push(await pages.open(url, { reducedMotion: 'reduce' }));
    emit(ledBy('cleo', 2));
    for (const page of windows) {
      await page.waitForSelector('#headline:has-text("cleo leads term 2")');
      await page.click('#challenge');
      await agree(page);
      await page.waitForSelector('#said:has-text("Done")');
      expect(await log(page)).toHaveLength(2);
    }
  });

  test('works beside six hidden tabs, which catch up when they are shown', async () => {
    const { url, emit } = await twoElections();
    const tabs: Page[] = [];
    for (let n = 0; n < 6; n += 1) {
      tabs.push(await pages.open(url));
      await setHidden(tabs[n]!, true);
    }
    const page = await pages.open(url);
    await page.click('#challenge');
    await agree(page);
    await page.waitForSelector('#said:has-text("Done")');
    emit(ledBy('cleo', 2));
    const [first] = tabs as [Page];
    expect(await first.title()).toBe('billing – Tenure');
    await setHidden(first, false);
    await first.waitForSelector('#headline:has-text("cleo leads term 2")');
    expect(await log(first)).toHaveLength(2);
  });
});
