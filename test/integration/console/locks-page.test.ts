/** The locks page of `tenure console`, in a real browser. */
import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { Console } from '../../../lib/console/console.js';
import type { Item } from '../../../lib/dynamo/item.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Mutex, Once, Semaphore } from '../../../lib/recipes/index.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { Tenure } from '../cli/cli.js';
import { axeViolations } from './axe.js';
import { findChromium } from './browser.js';
import { addressAt, askOf } from './console-client.js';
import { badContrasts } from './contrast.js';
import { layoutFaults } from './layout.js';
import { agree, Pages, PHONE } from './pages.js';

const chromium = findChromium();
const SECRET = 'secret-receipt';
const UNSAFE = { safeToRepeat: false };
const ODD_KEY = '<b>a&b#\u202e ';

let table: TestTable;
let pages: Pages;
let served: Tenure;
let urls: { url: string; viewUrl: string };

const optionsOf = (name: string, key?: string) => {
  return { tableName: table.tableName, client: table.client, name, leaseMs: 600_000, ...(key && { key }) };
};
const orders = (key: string) => new Mutex({ ...optionsOf('orders', key), id: `holder-of-${key.length}` });
const charge = (key: string) => new Once(optionsOf('charges', key));

async function start(...names: string[]): Promise<[Tenure, typeof urls]> {
  const args = ['console', ...names, '--table', table.tableName, '--port', '0', '--json'];
  const program = new Tenure(args, { ...process.env, ...engineEnv(table.endpoint) });
  await program.waitFor(/\}\n/, 'out');
  return [program, JSON.parse(program.out)];
}

async function lookUp(page: Page, name: string, key: string): Promise<void> {
  await page.fill('#name', name);
  await page.fill('#key', key);
  await page.keyboard.press('Enter');
  await page.waitForSelector('#lookup-note:has-text("Read at")');
}

const press = (page: Page, within: string, name: string) => page.locator(within).getByRole('button', { name }).click();

describe.skipIf(chromium === undefined)('the locks page', () => {
  beforeAll(async () => {
    table = await freshTable();
    await new Mutex({ ...optionsOf('import'), id: 'importer' }).acquire();
    await new Semaphore({ ...optionsOf('database'), permits: 2, id: 'reporter' }).acquire();
    await orders('42').acquire();
    await orders(ODD_KEY).acquire();
    await (await orders('free').acquire()).release();
    await charge('a-done').run(() => SECRET, { safeToRepeat: false });
    for (const key of ['b-unknown', 'c-unknown']) {
      const failed = charge(key).run(() => Promise.reject(new Error('timeout')), { safeToRepeat: false });
      await expect(failed).rejects.toThrow();
    }
    [served, urls] = await start();
    pages = await Pages.start(chromium!);
  });

  afterEach(() => pages.clear());

  afterAll(async () => {
    await pages?.close();
    await served?.stop();
  });

  test('is marked on the overview, lists holders and keys, and is read-only with that token', async () => {
    const page = await pages.open(addressAt(urls.viewUrl, 'overview.html'), { viewport: PHONE });
    await page.waitForSelector('#why:text("1 of these needs attention.")');
    await page.click('#locks-card a:text("Keys of Once")');
    await page.waitForSelector('#headline:text("4 holders, 2 unresolved keys")');
    expect(await page.evaluate('scrollY')).toBeGreaterThan(0);
    const titles = (id: string) => page.locator(`#${id} tbody th`).allTextContents();
    expect(await titles('held')).toEqual(['import', 'database', 'orders "42"', 'orders "<b>a&b#\\u202e "']);
    expect(await titles('keys')).toEqual(['b-unknown', 'c-unknown', 'a-done'].map((key) => `charges "${key}"`));
    await page.click('#held a:has-text("a&b")');
    await page.waitForSelector('#found-held td:has-text("holder-of-9")');
    expect(await page.locator('main td button:enabled').count()).toBe(0);
    expect(await axeViolations(page)).toEqual([]);
    expect((await badContrasts(page)).bad).toEqual([]);
    expect(await layoutFaults(page)).toEqual([]);
  });

  test('sends no result, nothing without a token, and refuses an action of a reader', async () => {
    const body = await (await fetch(addressAt(urls.url, 'locks?name=charges&key=a-done'))).text();
    expect(JSON.parse(body).locks.lookup.value.keys).toMatchObject([{ state: 'done' }]);
    expect(body).not.toContain(SECRET);
    const { origin, searchParams } = new URL(urls.viewUrl);
    expect((await fetch(`${origin}/locks`)).status).toBe(401);
    const { token } = (await charge('a-done').status())!;
    const refused = await fetch(`${origin}/actions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', authorization: `Bearer ${searchParams.get('token')}` },
      body: JSON.stringify({ action: 'forgetKey', name: 'charges', key: 'a-done', token, state: 'done' }),
    });
    expect(refused.status).toBe(401);
  });

  test('finds a lock by its key, and revokes it after a question', async () => {
    const page = await pages.open(addressAt(urls.url, 'locks.html'));
    await lookUp(page, 'orders', 'free');
    expect(await page.textContent('#lookup-note')).toContain('Nobody holds it');
    await lookUp(page, 'orders', '42');
    await press(page, '#lookup', 'Revoke');
    expect(await orders('42').holders()).toMatchObject([{ state: 'held' }]);
    await agree(page);
    await page.waitForSelector('#found-held td:text("revoked")');
    expect(await orders('42').holders()).toMatchObject([{ state: 'revoked' }]);
    await press(page, '#lookup', 'Revoke');
    await page.check('#dead');
    await agree(page);
    await page.waitForSelector('#held tr:has-text("\\"42\\"")', { state: 'detached' });
    expect(await orders('42').holders()).toEqual([]);
  });

  test('reads a lock without a key again at each press', async () => {
    const page = await pages.open(addressAt(urls.url, 'locks.html'));
    await lookUp(page, 'late', '');
    await using _held = await new Mutex({ ...optionsOf('late'), id: 'latecomer' }).acquire();
    await lookUp(page, 'late', '');
    expect(await page.textContent('#found-held')).toContain('latecomer');
  });

  test('revokes no later holder than the one that the question named', async () => {
    const first = await orders('7').acquire();
    const page = await pages.open(addressAt(urls.url, 'locks.html?name=orders&key=7'), { refusal: 409 });
    await press(page, '#lookup', 'Revoke');
    await first.release();
    await using _second = await orders('7').acquire();
    await agree(page);
    await page.waitForSelector('#said:has-text("Nothing was revoked")');
    expect(await orders('7').holders()).toMatchObject([{ state: 'held' }]);
  });

  test('resolves one unknown outcome with JSON only, and forgets another', async () => {
    const page = await pages.open(addressAt(urls.url, 'locks.html'), { viewport: PHONE, refusal: 400 });
    await press(page, '#keys', 'Resolve charges "b-unknown"');
    await page.fill('#result-json', 'ch_42');
    await agree(page);
    expect(await page.isVisible('#confirm')).toBe(true);
    expect(await axeViolations(page)).toEqual([]);
    await page.fill('#result-json', '{"charge":1234567890123456789}');
    await agree(page);
    await page.waitForSelector('text=as a string');
    await press(page, '#keys', 'Resolve charges "b-unknown"');
    expect(await page.inputValue('#result-json')).toBe('{"charge":1234567890123456789}');
    await page.fill('#result-json', '{"charge":"ch_42"}');
    await agree(page);
    await page.waitForSelector('#said:has-text("is resolved")');
    await press(page, '#keys', 'Forget charges "c-unknown"');
    await agree(page);
    await page.waitForSelector('#headline:has-text("0 unresolved keys")');
    expect(await page.evaluate('document.activeElement.id')).toBe('keys-card');
    expect(await page.locator('#keys tr:has-text("Resolved by an operator") th').allTextContents()).toEqual([
      'charges "b-unknown"',
    ]);
    const again = (key: string) => charge(key).run(() => 'ran', { safeToRepeat: false });
    expect([await again('b-unknown'), await again('c-unknown')]).toEqual([{ charge: 'ch_42' }, 'ran']);
  });

  test('keeps the lists beside a mistyped name, names the table and the held keys, and goes back', async () => {
    const page = await pages.open(addressAt(urls.url, 'locks.html'));
    const age = page.locator('#held tr:has-text("importer") td:nth-child(4)');
    expect(await age.textContent()).toMatch(/^for .*since [\d: -]+Z$/);
    await lookUp(page, 'orders', '');
    expect(await page.textContent('#lookup-note')).toMatch(/^The list below has \d held keys? of this name\./);
    expect(await page.textContent('#lookup-note')).toContain(`from table "${table.tableName}"`);
    await page.fill('#name', 'orders/42');
    await page.keyboard.press('Enter');
    await page.waitForSelector('#lookup-note:has-text("must be 1 to 48 letters")');
    expect(await age.isVisible()).toBe(true);
    await page.goBack();
    await page.waitForSelector('#lookup-title:text("orders, without a key")');
    await page.goBack();
    await page.waitForSelector('#lookup', { state: 'hidden' });
  });

  test('stores a result of 100 KB, and refuses a larger one', async () => {
    await expect(charge('large').run(() => Promise.reject(new Error('timeout')), UNSAFE)).rejects.toThrow();
    const page = await pages.open(addressAt(urls.url, 'locks.html?name=charges&key=large'), { refusal: 409 });
    for (const [quotes, answer] of [
      [50_000, 'The result takes 100002 bytes'],
      [49_999, 'is resolved'],
    ] as const) {
      await press(page, '#lookup', 'Resolve');
      await page.fill('#result-json', JSON.stringify('"'.repeat(quotes)));
      await agree(page);
      await page.waitForSelector(`#said:has-text("${answer}")`);
    }
    expect(await charge('large').run(() => 'ran', UNSAFE)).toHaveLength(49_999);
  });

  test('shows a second operator that a resolve is waiting, and refuses a forget meanwhile', async () => {
    await expect(charge('crashed').run(() => Promise.reject(new Error('timeout')), UNSAFE)).rejects.toThrow();
    const { token } = (await charge('crashed').status())!;
    const update = (UpdateExpression: string, ExpressionAttributeValues?: Item) => {
      const Key = { pk: { S: 'election#lock#charges#crashed' }, sk: { S: 'once' } };
      const input = { TableName: table.tableName, Key, UpdateExpression, ExpressionAttributeValues };
      return table.client.send(new UpdateItemCommand(input));
    };
    // As a runner that was killed long ago leaves it.
    await update('SET holder = :id, renewedAt = :at REMOVE reason, vacatedAt', {
      ':id': { S: 'ada' },
      ':at': { N: '1' },
    });
    const address = addressAt(urls.url, 'locks.html?name=charges&key=crashed');
    const first = await pages.open(address);
    await press(first, '#lookup', 'Resolve');
    await first.fill('#result-json', '"ch_7"');
    await agree(first);
    await first.waitForSelector('#said:has-text("waits out its lease")');
    const second = await pages.open(address, { viewport: PHONE });
    await second.waitForSelector('#found-keys td:has-text("An operator is waiting to resolve it.")');
    expect(await second.locator('#found-keys button:enabled').count()).toBe(0);
    const forget = { action: 'forgetKey', name: 'charges', key: 'crashed', token, state: 'unknown' };
    const refused = await askOf(urls as Console, forget, { token: new URL(urls.url).searchParams.get('token')! });
    expect(refused).toMatchObject({ status: 409, error: expect.stringContaining('already waiting to resolve') });
    await update('SET reason = :why, beat = beat + :one REMOVE holder', {
      ':why': { S: 'resigned' },
      ':one': { N: '1' },
    });
    await first.waitForSelector('#said:has-text("is resolved")');
    expect(await charge('crashed').run(() => 'ran', UNSAFE)).toBe('ch_7');
  });

  test('shows a lock without a key as no election, and says that a console with names has no list', async () => {
    const elections = await pages.open(urls.url);
    await elections.waitForSelector('#headline:has-text("There is no election yet")');
    expect(await elections.isVisible('#elsewhere a[href="locks.html"]')).toBe(true);
    const [named, { url }] = await start('mutex.import');
    onTestFinished(() => named.stop());
    for (const address of [`${urls.url}&election=mutex.import`, url]) {
      const page = await pages.open(address);
      await page.waitForSelector('#found-held td:has-text("importer")');
      expect((await page.textContent('#held-note'))!.includes('incomplete')).toBe(address === url);
    }
  });
});
