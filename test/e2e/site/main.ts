/**
 * Builds the docs site, which fails on a dead link, and tests it in a browser: a page, the search, diagrams, and the
 * live election.
 */
import '../../support/no-aws.js';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname, join } from 'node:path';
import type { Page } from 'playwright-core';
import { packageRoot } from '../../../lib/base/package-root.js';
import { findChromium, NO_CHROMIUM, openBrowser } from '../../integration/console/browser.js';
import { readPages } from '../../support/markers.mjs';
import { until } from '../../support/until.js';
import { Checks, must, run } from '../package/checks.js';

const ROOT = packageRoot();
const VITEPRESS = join(ROOT, 'node_modules', '.bin', 'vitepress');
const checks = new Checks();

/** Runs one check, which fails if `doing` throws. */
async function check(what: string, doing: () => Promise<void>): Promise<void> {
  checks.that(what, await doing().then(() => undefined, String));
}

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
};

/** Serves the built site as static files. */
async function serve(): Promise<{ url: string; stop: () => void }> {
  const server = createServer(({ url = '/' }, response) => {
    const { pathname } = new URL(url, 'http://site');
    const file = join(ROOT, 'docs', 'site', 'dist', pathname.endsWith('/') ? `${pathname}index.html` : pathname);
    readFile(file).then(
      (content) => response.setHeader('content-type', TYPES[extname(file)] ?? 'text/plain').end(content),
      () => response.writeHead(404).end(),
    );
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return { url: `http://127.0.0.1:${port}`, stop: () => server.close() };
}

/** Kills the leader by its button, and waits for the next one. */
async function electionsRun(page: Page, url: string): Promise<void> {
  await page.goto(`${url}/try.html`);
  const leader = async () => /^(\w+) leads term (\d+)$/.exec((await page.textContent('#world .headline')) ?? '');
  const first = await until('a leader', leader);
  await page.click(`#world [data-id="${first[1]}"] >> text=Kill`);
  const next = await until('the next leader', async () => {
    const now = await leader();
    return now !== null && now[1] !== first[1] ? now : undefined;
  });
  if (Number(next[2]) <= Number(first[2])) throw new Error(`term ${next[2]} follows term ${first[2]}`);
  // A term's bar gets its label after several writes.
  const hasWritten = ([, id, term]: RegExpExecArray) =>
    page.locator(`#world [data-id="${id}"] svg text`, { hasText: `term ${term}` }).waitFor({ state: 'attached' });
  await hasWritten(next);
  // A paused leader sends its prepared write on resuming, and is rejected if its successor has written.
  const lane = `#world [data-id="${next[1]}"]`;
  await page.click(`${lane} >> text=Pause`);
  const third = await until('a leader after the paused one', async () => {
    const now = await leader();
    return now !== null && now[1] !== next[1] ? now : undefined;
  });
  await hasWritten(third);
  await page.click(`${lane} >> text=Resume`);
  await until('a refused write', async () => (await page.textContent('#world ol'))?.includes('is rejected'));
}

const program = findChromium();
if (program === undefined) {
  console.log(`The site is built, but not opened: that ${NO_CHROMIUM}`);
}
if (!process.argv.includes('--built')) {
  await must('the API reference', run(process.execPath, ['scripts/reference/api.mjs'], ROOT));
  await must('vitepress build', run(VITEPRESS, ['build', 'docs/site'], ROOT));
  checks.that('the site builds, and no link is dead', undefined);
}
if (program !== undefined) {
  const site = await serve();
  const browser = await openBrowser(program);
  try {
    const page = await browser.newPage({ colorScheme: 'dark' });
    page.setDefaultTimeout(120_000);
    const errors: string[] = [];
    page.on('pageerror', (error) => errors.push(String(error)));
    await check('the first page is the README, and follows the dark mode', async () => {
      await page.goto(site.url);
      await page.locator('h1', { hasText: 'Tenure' }).waitFor();
      await page.locator('html.dark').waitFor({ state: 'attached' });
    });
    await check('the search finds a page', async () => {
      // The button is in the static page, and ignores clicks until Vue has mounted.
      await page.waitForFunction("'__vue_app__' in document.getElementById('app')");
      await page.click('.VPNavBarSearch button');
      await page.fill('.VPLocalSearchBox input', 'fencing token');
      await page.locator('.VPLocalSearchBox .result').first().waitFor();
      await page.keyboard.press('Escape');
    });
    await check('the API reference has the methods of an election', async () => {
      await page.goto(`${site.url}/api/`);
      await page.locator('main a', { hasText: /^tenure$/ }).click();
      await page.locator('h5', { hasText: 'tryRun()' }).waitFor();
    });
    await check('diagrams are drawn', async () => {
      const { page: path } = readPages().find(({ text }) => text.includes('```mermaid'))!;
      await page.goto(`${site.url}/${path.replace('README.md', 'index.md').replace(/md$/, 'html')}`);
      await page.locator('.diagram svg').first().waitFor();
    });
    await check('elections run in the browser: a kill, a pause, a refused write', () => electionsRun(page, site.url));
    checks.that('no page has an error', errors.join('\n'));
  } finally {
    await browser.close();
    site.stop();
  }
}
console.log(`\n${checks.passed} passed, ${checks.failures.length} failed`);
process.exitCode = checks.failures.length > 0 ? 1 : 0;
