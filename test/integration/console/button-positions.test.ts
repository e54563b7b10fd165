/** The buttons that challenge, revoke and kill stay where they are under the pointer, whatever happens to the election. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { ConsoleEvent } from '../../../lib/console/console-events.js';
import { until } from '../../support/until.js';
import { findChromium } from './browser.js';
import { agree, Pages, row } from './pages.js';
import { candidate, election, ledBy, scriptedConsole } from './scripted-console.js';

const chromium = findChromium();
const WIDTHS = [1280, 768, 390];
const LONG_ID = 'ip-10-0-12-34.eu-central-1.compute.internal:4711';
const LONG_TEXT = 'a sentence that is long enough to need several lines, '.repeat(6);

const head = () => ({ election, at: Date.now() });
const otherElection = (): ConsoleEvent => ({ ...head(), is: 'election', election: 'mail' });
const start = () => [...['ada', 'ben', 'cleo'].map((id) => candidate(id, 'standby')), ledBy('ada', 1)];
const killButton = (id: string) => `${row(id)} [data-action="kill"]`;

/** Each change, and a text that the page shows after it. */
const changes = (): [ConsoleEvent, string][] => [
  [{ ...head(), is: 'proclaimed', term: 1, value: LONG_TEXT }, 'Proclaims'],
  [{ ...candidate('ada', 'leading'), isCutOff: true }, 'It is partitioned'],
  [candidate('ada', 'paused'), 'Its process is paused'],
  [candidate('ada', 'dead'), 'its lease ends in'],
  [{ ...head(), is: 'expired', term: 1, holder: 'ada' }, 'has expired'],
  [candidate(LONG_ID, 'standby'), LONG_ID],
  [ledBy(LONG_ID, 2), 'leads term 2'],
  [{ ...head(), is: 'trouble', message: LONG_TEXT }, 'The console is running, but'],
  [{ ...head(), is: 'trouble', text: 'the table answers again' }, 'answers again'],
  [{ ...head(), is: 'vacancy', term: 2, previous: LONG_ID, reason: 'revoked', dead: true }, 'confirmed dead'],
];

const shows = (page: Page, text: string) =>
  until(`"${text}" on the page`, () => page.locator(`main :text("${text}"):visible`).first().isVisible());

const positions = (page: Page) =>
  Promise.all(['#challenge', '#revoke', killButton('ben'), killButton('cleo')].map((one) => boxOf(page, one)));

const boxOf = async (page: Page, selector: string) => (await page.locator(selector).boundingBox())!;

async function pointAt(page: Page, selector: string): Promise<void> {
  const { x, y, width, height } = await boxOf(page, selector);
  await page.mouse.move(x + width / 2, y + height / 2);
}

/** Clicks where the pointer is. Unlike `page.click()`, it does not follow a button that has moved. */
async function clickInPlace(page: Page): Promise<void> {
  await page.mouse.down();
  await page.mouse.up();
}

/** Keeps the page from drawing until it has parsed an event with this text. */
async function holdFramesUntil(page: Page, text: string): Promise<void> {
  await page.evaluate(`new Promise((isHeld) => {
    const [request, parse] = [requestAnimationFrame, JSON.parse];
    window.requestAnimationFrame = (frame) => {
      window.requestAnimationFrame = request;
      JSON.parse = (json) => {
        if (json.includes(${JSON.stringify(text)})) {
          JSON.parse = parse;
          request(frame);
        }
        return parse(json);
      };
      isHeld();
    };
  })`);
}

describe.skipIf(chromium === undefined)('the positions of the buttons', () => {
  let pages: Pages;

  beforeAll(async () => {
    pages = await Pages.start(chromium!);
  });

  afterEach(() => pages.clear());

  afterAll(() => pages?.close());

  test.each(WIDTHS)('do not depend on the state, at a width of %i px', async (width) => {
    const { url, emit, close } = await scriptedConsole(...start(), otherElection());
    const page = await pages.open(url, { viewport: { width, height: 1000 } });
    await shows(page, 'ada leads term 1');
    const before = await positions(page);
    await page.route('**/actions', (route) => route.fulfill({ json: { error: LONG_TEXT } }));
    await page.dispatchEvent('#challenge', 'click');
    await agree(page);
    await shows(page, 'several lines');
    await pointAt(page, '#revoke');
    await page.waitForSelector('.who[style*="height"]');
    expect(await positions(page), 'after a long error').toEqual(before);
    for (const [event, text] of changes()) {
      emit(event);
      await shows(page, text);
      expect(await positions(page), `after "${text}"`).toEqual(before);
    }
    await close();
    await shows(page, 'Reconnecting');
    expect(await positions(page), 'after a disconnect').toEqual(before);
  });

  test.each(WIDTHS)('leave room for all facts about candidates with long ids, at a width of %i px', async (width) => {
    const standbys = [1, 2, 3].map((n) => candidate(`${n}${LONG_ID}`, 'standby'));
    const value = { ...head(), is: 'proclaimed', term: 2, value: `http://${LONG_ID}` } as const;
    const { url } = await scriptedConsole(...standbys, ledBy(LONG_ID, 2), value);
    const page = await pages.open(url, { viewport: { width, height: 1000 } });
    await shows(page, 'Proclaims');
    expect(await page.locator('.who').evaluate((box) => box.scrollHeight - box.clientHeight)).toBe(0);
  });

  test('a click kills the candidate under the pointer, although an earlier row and the selector are due to change', async () => {
    const { url, emit, actions } = await scriptedConsole(...start());
    const page = await pages.open(url);
    await shows(page, 'ada leads term 1');
    const before = await positions(page);
    await holdFramesUntil(page, 'dead'); // the pointer and the changes arrive between two frames
    await pointAt(page, killButton('cleo'));
    emit(otherElection());
    emit({ ...candidate('ben', 'dead'), at: Date.now() - 86_400_000 }); // before the timeline's range
    await shows(page, 'ben (dead)');
    expect(await boxOf(page, killButton('cleo'))).toEqual(before.at(-1));
    await clickInPlace(page);
    await shows(page, 'Done');
    expect(actions).toEqual([{ action: 'kill', election, id: 'cleo' }]);

    await page.mouse.move(0, 0);
    await page.waitForSelector(row('ben'), { state: 'detached' });
    await page.waitForSelector('#elections');
  });
});
