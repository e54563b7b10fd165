/** The page's layout, themes, contrast, motion and size, with every kind of mark on screen. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { type Console, startConsole } from '../../../lib/console/console.js';
import { until } from '../../support/until.js';
import { findChromium } from './browser.js';
import { badContrasts } from './contrast.js';
import { drawnToFit, leader, type PageSettings, Pages, pressEnter, shapes } from './pages.js';
import { sampleSource } from './sample-source.js';
import { TOKEN } from './test-group.js';

const chromium = findChromium();
const WIDTHS = [1440, 1280, 768, 390];
const THEMES = ['light', 'dark'] as const;
const FIVE_MINUTES = '300000';

let shown: Console;
let pages: Pages;

const open = (settings?: PageSettings): Promise<Page> => pages.open(shown.url, settings);

/** Counts the timeline's redraws per second, on the page's clock. */
const DRAWINGS = `new Promise((resolve) => {
  let n = 0;
  const { plot } = Plot;
  Plot.plot = (...all) => { n += 1; return plot(...all); };
  const from = performance.now();
  const onFrame = (at) => (at - from > 1000 ? resolve(n / ((at - from) / 1000)) : requestAnimationFrame(onFrame));
  requestAnimationFrame(onFrame);
})`;

describe.skipIf(chromium === undefined)('the appearance of the page', () => {
  beforeAll(async () => {
    shown = await startConsole({ source: sampleSource(), port: 0, token: TOKEN });
    pages = await Pages.start(chromium!);
  });

  afterEach(() => pages.clear());

  afterAll(async () => {
    await pages?.close();
    await shown?.close();
  });

  test('draws each kind of event with its own shape', async () => {
    const page = await open();
    await leader(page);
    await page.selectOption('#span', FIVE_MINUTES);
    const things: [string, string, string][] = [
      ['terms', 'path, rect', 'accent'],
      ['rejected writes', 'path', 'bad'],
      ['challenges', 'path', 'gap'],
      ['cut-offs', 'path', 'ink'],
      ['the marker of the present', 'line', 'ink'],
    ];
    for (const [what, shape, colour] of things) {
      await until(what, async () => (await shapes(page, shape, colour)) > 0);
    }
    for (const [what, selector] of [
      ['expired leases', '[fill^="url(#fading-"]'],
      ['times without a leader', '[fill="url(#nobody)"]'],
      ['paused processes', '[stroke-dasharray="3 4"] line'],
    ] as const) {
      expect(await page.locator(`#lanes ${selector}`).count(), what).toBeGreaterThan(0);
    }
    expect(await page.getAttribute('#lanes', 'aria-label')).toMatch(/leads term \d+/);
    expect(await page.getAttribute('#lanes svg', 'aria-hidden')).toBe('true');
  });

  test('separates failovers from hand-overs in the histogram and its table', async () => {
    const page = await open();
    await leader(page);
    const picture = '#histogram [role="img"]';
    for (const fill of ['var(--accent)', 'url(#released)']) {
      await until(fill, async () => (await page.locator(`${picture} [fill="${fill}"]`).count()) > 0);
    }
    const counts = await page.locator('.figures td:nth-child(2)').allTextContents();
    const label = await page.getAttribute(picture, 'aria-label');
    expect(label).toContain(`${counts.reduce((sum, count) => sum + Number(count), 0)} changes of leader`);
  });

  test('fits every window width, and redraws the charts for it', async () => {
    const page = await open();
    await leader(page);
    const fits = async (width: number) => {
      for (const picture of ['#lanes', '#histogram']) await drawnToFit(page, picture);
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(width);
      const cut = await page.evaluate(
        "[...document.querySelectorAll('main *:not(svg *)')].filter((n) => n.getBoundingClientRect().right > innerWidth + 0.5).map((n) => n.outerHTML.slice(0, 80))",
      );
      expect(cut, `${width} px`).toEqual([]);
    };
    for (const width of WIDTHS) {
      await page.setViewportSize({ width, height: 900 });
      await fits(width);
    }
    await page.reload(); // A phone starts at this size.
    await fits(WIDTHS.at(-1)!);
  });

  test.each(THEMES)('all text has a contrast of at least 4.5: %s', async (colorScheme) => {
    const page = await open({ colorScheme });
    await leader(page);
    await until('a term with its number', async () =>
      (await page.locator('#lanes text').allTextContents()).some((text) => text.startsWith('term ')),
    );
    await pressEnter(page, '#revoke');
    const { texts, bad } = await badContrasts(page);
    expect(texts).toBeGreaterThan(40);
    expect(bad).toEqual([]);
  });

  test('follows the system theme, unless the user has chosen one', async () => {
    const page = await open({ colorScheme: 'dark' });
    const theme = () => page.getAttribute('html', 'data-theme');
    expect(await theme()).toBe('dark');
    await page.click('#theme');
    expect(await theme()).toBe('light');
    await page.reload();
    await page.waitForSelector('#link[data-state="live"]');
    expect(await theme()).toBe('light');
    await page.emulateMedia({ colorScheme: 'light' });
    await page.click('#theme');
    expect(await theme()).toBe('dark');
  });

  test('loads everything from the console', async () => {
    const page = await open();
    let [own, library] = [0, 0];
    const foreign: string[] = [];
    page.on('response', (answer) => {
      const { origin, pathname } = new URL(answer.url());
      if (origin !== new URL(shown.url).origin) foreign.push(answer.url());
      if (pathname === '/events') return;
      answer.body().then(
        ({ length }) => {
          if (pathname.startsWith('/vendor/')) library += length;
          else own += length;
        },
        () => {},
      );
    });
    await page.reload();
    await leader(page);
    await until('the files', () => own > 20_000 && library > 400_000);
    expect(foreign).toEqual([]);
  });

  // This test is last, because its fake clock affects all pages.
  test('redraws the timeline at most ten times a second, and less often with reduced motion', async () => {
    const page = await open();
    await page.clock.install();
    await page.reload();
    await leader(page);
    await page.selectOption('#span', '30000');
    const often = async (): Promise<number> => {
      const [drawings] = await Promise.all([page.evaluate(DRAWINGS), page.clock.runFor(1_000)]);
      return drawings as number;
    };
    const gliding = await often();
    expect(gliding).toBeGreaterThan(4);
    expect(gliding).toBeLessThan(11);
    await page.emulateMedia({ reducedMotion: 'reduce' });
    const calm = await often();
    expect(calm).toBeGreaterThan(0.3);
    expect(calm).toBeLessThan(5);
  });
});
