/** Opens console pages in a real browser, and reads their content. */
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { expect } from 'vitest';
import { until } from '../../support/until.js';
import { openBrowser } from './browser.js';

/** Chromium logs these errors itself when a stopped console breaks the stream. */
const BROKEN = /ERR_CONNECTION_REFUSED|ERR_INCOMPLETE_CHUNKED|ERR_CONNECTION_RESET|ERR_EMPTY_RESPONSE/;
/** A page that reconnects on a kept connection, while the console drains, is refused in this way instead. */
const CLOSING = /status of 503 .* at \S+\/events\b/;
/** The answer to a page that lacks the token. */
const REFUSED = /status of 401 /;

/** Pages share one renderer process, because a process for each would double their cost. */
const SHARED_PROCESS_FLAGS = ['--disable-site-isolation-trials', '--renderer-process-limit=1'];

/** Shared by concurrent users, and closed after the last, because an idle browser was seen to keep a core busy. */
let browser: Promise<Browser> | undefined;
let users = 0;

export interface PageSettings {
  readonly viewport?: { readonly width: number; readonly height: number };
  readonly colorScheme?: 'light' | 'dark';
  readonly reducedMotion?: 'reduce';
  /** Whether the console is expected to refuse the page. */
  readonly isRefused?: boolean;
  /** The status with which the console is expected to answer some of the page's requests. */
  readonly refusal?: 404 | 409;
  /** The pill's text to wait for. Default: that the page is live. */
  readonly pill?: string;
}

export class Pages {
  /** Errors logged by the pages. Any entry fails the test. */
  readonly #errors: string[] = [];

  private constructor(
    private readonly context: BrowserContext,
    /** Keeps the shared renderer process alive. */
    private readonly first: Page,
  ) {}

  static async start(chromium: string): Promise<Pages> {
    users += 1;
    browser ??= openBrowser(chromium, SHARED_PROCESS_FLAGS);
    const context = await (await browser).newContext({ timezoneId: 'America/New_York' });
    context.setDefaultTimeout(120_000); // as long as `until` waits
    return new Pages(context, await context.newPage());
  }

  /** Opens a page, and waits until it is connected. */
  async open(address: string, { viewport, isRefused, refusal, pill, ...media }: PageSettings = {}): Promise<Page> {
    const page = await this.context.newPage();
    await page.setViewportSize(viewport ?? { width: 1280, height: 1000 });
    await page.emulateMedia(media);
    const expected = [BROKEN, CLOSING, ...(isRefused ? [REFUSED] : [])];
    if (refusal !== undefined) expected.push(new RegExp(`status of ${refusal} `));
    page.on('console', (message) => {
      const text = `${message.text()} at ${message.location().url}`;
      if (message.type() === 'error' && !expected.some((one) => one.test(text))) this.#errors.push(text);
    });
    page.on('pageerror', (error) => this.#errors.push(error.message));
    await page.goto(address);
    const text = isRefused ? 'No access' : pill;
    await page.waitForSelector(text === undefined ? '#link[data-state="live"]' : `#link:text("${text}")`);
    return page;
  }

  /** Closes all pages, and fails if any has logged an error. */
  async clear(): Promise<void> {
    for (const page of this.context.pages()) if (page !== this.first) await page.close();
    expect(this.#errors.splice(0)).toEqual([]);
  }

  async close(): Promise<void> {
    await this.context.close();
    users -= 1;
    if (users > 0) return;
    const last = browser;
    browser = undefined;
    await (await last)?.close();
  }
}

/** Waits until the page shows a leader in a term after `beyond`. */
export function leader(page: Page, beyond = 0): Promise<{ id: string; term: number }> {
  return until('a leader on the page', async () => {
    const [, id, term] = /^(\S+) leads term (\d+)$/.exec((await page.textContent('#headline')) ?? '') ?? [];
    return Number(term) > beyond ? { id: id!, term: Number(term) } : undefined;
  });
}

export const PHONE = { width: 390, height: 844 };

/** A headless browser has no hidden tabs. */
export async function setHidden(page: Page, isHidden: boolean): Promise<void> {
  await page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${isHidden}, configurable: true })`);
  await page.evaluate("document.dispatchEvent(new Event('visibilitychange'))");
}

export const row = (id: string) => `#candidates [data-id="${id}"]`;
export const log = (page: Page) => page.locator('#log li').allTextContents();

/** Presses Enter on a button until the page accepts it. While a slow read shows as an outage, it does not. */
export async function pressEnter(page: Page, button: string): Promise<void> {
  await until(`${button} to accept Enter`, async () => {
    await page.focus(button);
    // A hidden or disabled button leaves the focus on another one.
    if ((await page.locator(`${button}:focus`).count()) === 0) return false;
    await page.evaluate(`{
      window.isAccepted = false;
      const note = ({ target }) => (window.isAccepted = target.ariaDisabled !== 'true');
      document.querySelector('${button}').addEventListener('click', note, { once: true, capture: true });
    }`);
    await page.keyboard.press('Enter');
    return page.evaluate('window.isAccepted');
  });
}

/** Waits until a chart is redrawn for its container's width. @param picture `#lanes` or `#histogram` */
export async function drawnToFit(page: Page, picture: string): Promise<void> {
  await until(`${picture} to fit`, async () => {
    const drawn = Number(await page.getAttribute(`${picture} svg`, 'width'));
    const room = await page.evaluate(
      `Math.floor(document.querySelector('${picture} svg').parentElement.getBoundingClientRect().width)`,
    );
    return drawn > 0 && drawn === room;
  });
}

/** Counts the timeline's shapes that have the named theme colour. */
export function shapes(page: Page, shape: string, colour: string): Promise<number> {
  return page.locator(`#lanes [fill="var(--${colour})"] ${shape}, #lanes [stroke="var(--${colour})"] ${shape}`).count();
}

/** Confirms the page's question. */
export const agree = (page: Page): Promise<void> => page.click('#confirm[open] #confirm-yes');
