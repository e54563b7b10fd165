/**
 * Takes the manual's screenshots of the console from a real run: `npx tsx test/integration/console/pictures.ts
 * [FOLDER]`. It injects the election's faults with the page's own buttons.
 */
import '../../support/no-aws.js';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { type Clock, realClock } from '../../../lib/base/clock.js';
import { anySet, Latch } from '../../../lib/base/latch.js';
import { packageRoot } from '../../../lib/base/package-root.js';
import { startGateway } from '../../../lib/cells/gateway/gateway.js';
import { zookeeperProtocol } from '../../../lib/cells/zookeeper/protocol.js';
import { Election, type JobHandler } from '../../../lib/index.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { runnable } from '../../../lib/local/process/runnable.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, type Handler, Workforce } from '../../../lib/tasks/workforce/index.js';
import { sleep, until } from '../../support/until.js';
import { findChromium, NO_CHROMIUM, openBrowser } from './browser.js';
import { startTestGroup } from './test-group.js';

const MAX_BYTES = 40_000;
const DAY_MS = 86_400_000;
const folder = process.argv[2] ?? join(packageRoot(), 'docs', 'img');

const program = findChromium();
if (program === undefined) throw new Error(`This ${NO_CHROMIUM}`);
const local = await startTestGroup({ candidates: 3, election: 'billing' });
const { client, tableName } = local;
const browser = await openBrowser(program);
/** The clean-up steps, which run in reverse order. */
const stops: (() => Promise<unknown>)[] = [() => local.close(), () => browser.close()];

/** Reads the leader from the headline. */
async function leader(page: Page): Promise<{ id: string; term: number }> {
  const words = await until('a leader on the page', async () =>
    /^(\S+) leads term (\d+)$/.exec((await page.textContent('#headline')) ?? ''),
  );
  return { id: words[1]!, term: Number(words[2]) };
}

/** Presses a button for the leader, and waits until its successor has sent `heartbeats` heartbeats. */
async function next(page: Page, press: (id: string) => Promise<void>, heartbeats: number): Promise<string> {
  const { id, term } = await leader(page);
  await press(id);
  await until('the next term', async () => (await leader(page)).term > term);
  const now = await leader(page);
  const begun = local.group.all.find((member) => member.id === now.id)!.heartbeats;
  await until('heartbeats', () => local.group.all.find((m) => m.id === now.id)!.heartbeats >= begun + heartbeats);
  return id;
}

const press = (page: Page, action: string, id: string) => page.click(`[data-id="${id}"] [data-action="${action}"]`);

async function open(url: string, height: number): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1280, height }, colorScheme: 'light' });
  await page.goto(url);
  return page;
}

function startProgram(path: string, args: readonly string[]): Subprocess {
  const env = { ...process.env, ...engineEnv(local.group.options.endpoint), TENURE_TABLE: tableName };
  const started = new Subprocess(process.execPath, [runnable(join(packageRoot(), path)), ...args], { env });
  stops.push(() => started.end());
  return started;
}

async function picture(page: Page, name: string): Promise<void> {
  const path = join(folder, `console-${name}.webp`);
  await page.mouse.move(0, 0);
  await sleep(500); // the page holds back changes of its layout while the pointer is over a button
  await page.evaluate('document.activeElement.blur(); scrollTo(0, 0)');
  const image = await asWebp(page, await page.screenshot());
  await writeFile(path, image);
  console.log(`${path}: ${Math.round(image.length / 1000)} KB`);
  if (image.length > MAX_BYTES) throw new Error(`${path} has ${image.length} bytes, but the limit is ${MAX_BYTES}.`);
}

/** Converts to WebP, which is smaller than PNG. The screenshots ship with the package. */
async function asWebp(page: Page, png: Buffer): Promise<Buffer> {
  const data = await page.evaluate(`(async () => {
    const image = new Image();
    image.src = 'data:image/png;base64,${png.toString('base64')}';
    await image.decode();
    const [width, height] = [0.75 * image.width, 0.75 * image.height];
    const canvas = Object.assign(document.createElement('canvas'), { width, height });
    const drawing = Object.assign(canvas.getContext('2d'), { imageSmoothingQuality: 'high' });
    drawing.drawImage(image, 0, 0, width, height);
    return canvas.toDataURL('image/webp', 0.45);
  })()`);
  return Buffer.from(String(data).replace(/^.*,/, ''), 'base64');
}

/** Runs a nightly job for the last few days, on a clock that is set back. One firing needs a second try. */
async function runJob(): Promise<void> {
  const lastFiringAt = Math.floor(Date.now() / DAY_MS) * DAY_MS;
  for (let daysAgo = 3; daysAgo >= 0; daysAgo -= 1) {
    const backMs = Date.now() - lastFiringAt + daysAgo * DAY_MS;
    const clock: Clock = {
      now: () => ({ ...realClock.now(), wall: Date.now() - backMs }),
      after: (ms, run) => realClock.after(ms, run),
    };
    const id = daysAgo % 2 === 0 ? 'ada' : 'ben';
    await using host = new Election({ name: 'invoices', tableName, client, id }, { clock });
    host.on('error', () => {});
    const job: JobHandler = async (_, { tries }) => {
      await sleep(600);
      if (daysAgo === 2 && tries === 0) throw new Error('The database is in maintenance');
      await sleep(600);
    };
    await host.runOnce(job, { cron: '0 0 * * *', maxTries: 2 });
  }
}

/** Starts a pool with running, waiting and delayed tasks, and one that has failed. */
async function startPool(): Promise<void> {
  const workTable = `${tableName}-tasks`;
  await createWorkTable({ client, tableName: workTable });
  const cluster = new Cluster({ name: 'shop', tableName, client });
  const pool = new Workforce({ cluster, name: 'exports', tableName: workTable, lanes: 4 });
  const finished = new Latch();
  stops.push(async () => {
    finished.set();
    await pool.close();
    await cluster.close();
  });
  const handler: Handler = ({ key, progress }) => {
    if (key === 'order-1040') throw new Error('The customer has no address');
    progress(`page ${key.at(-1)} of 12`);
    return anySet(finished);
  };
  for (const id of ['ada', 'ben']) pool.work(await cluster.join({ id }), handler, { concurrency: 1 });
  await pool.submit({ order: 1040 }, { key: 'order-1040', maxTries: 1 });
  await until('the failure', async () => (await pool.counts()).failed === 1);
  for (let order = 1041; order <= 1045; order += 1)
    await pool.submit({ order, format: 'pdf' }, { key: `order-${order}` });
  await pool.submit({}, { key: 'monthly-summary', delayMs: DAY_MS });
}

/** Starts a cell with three gateways, and a candidate on each. */
async function startCell(): Promise<void> {
  for (const candidate of ['ada', 'ben', 'cleo']) {
    const options = { name: 'shop', table: { tableName, client }, zookeeper: { port: 0 } };
    const gateway = await startGateway(zookeeperProtocol, options);
    stops.push(() => gateway.close());
    startProgram('examples/zookeeper/candidate.ts', [gateway.address, candidate]);
  }
}

/** Captures the overview of `tenure console`, and the pages that it leads to. */
async function overview(): Promise<void> {
  const served = startProgram('bin/tenure.ts', ['console', '--cells-table', tableName, '--port', '0', '--json']);
  const url = (await until('the console', () => /"overviewUrl": ?"(.*?)"/.exec(served.out)))[1]!;
  const follow = async (card: string, name: string, height: number) => {
    const page = await open(url, height);
    await page.locator(card).getByRole('link', { name }).first().click();
    return page;
  };

  const job = await follow('#jobs-card', 'invoices', 850);
  await job.waitForSelector('#runs tbody tr');
  await picture(job, 'job');

  const tasks = await follow('#pools-card', 'exports', 1040);
  await tasks.click('#states [value="open"]');
  await until('the progress', async () => (await tasks.locator('#list').getByText('of 12').count()) === 2);
  await tasks.locator('#list tr', { hasText: 'waiting' }).getByRole('link').first().click();
  await tasks.locator('#details').getByText('pdf').waitFor();
  await picture(tasks, 'tasks');

  const cell = await follow('#cells-card', 'shop', 1060);
  await until('three candidates', async () => (await cell.locator('#tree [data-kind="ephemeral"]').count()) === 3);
  await picture(cell, 'cell');

  const all = await open(url, 880);
  await all
    .locator('#cells-card')
    .getByText(/^Served/)
    .waitFor();
  await all.locator('#pools-card').getByText('failed').waitFor();
  await picture(all, 'overview');
}

/** Captures an election after several faults. */
async function election(): Promise<void> {
  const shown = await local.open();
  stops.push(() => shown.close());
  const page = await open(shown.url, 980);
  await until('a first leader', () => leader(page));
  await until('two heartbeats', () => local.group.all.some(({ heartbeats }) => heartbeats > 5));
  await next(page, (id) => press(page, 'kill', id), 6);
  await page.click('#add');
  const paused = await next(page, (id) => press(page, 'pause', id), 3);
  await press(page, 'resume', paused);
  await until('the refused writes', async () => (await page.locator('#log [data-is="refused"]').count()) >= 2);
  const isolated = await next(page, (id) => press(page, 'cut', id), 3);
  await next(page, () => page.click('#challenge').then(() => page.click('#confirm-yes')), 3);
  await press(page, 'join', isolated);
  await next(page, (id) => press(page, 'kill', id), 3);
  await page.click('#add');
  await next(page, (id) => press(page, 'cut', id), 1);
  await page.click('#close-result');
  await picture(page, 'election');
  await page.close();
}

try {
  for (const step of [election, runJob, startPool, startCell, overview]) await step();
} finally {
  for (const stop of stops.reverse()) await stop();
}
