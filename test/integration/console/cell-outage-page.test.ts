/** The cell page and `tenure cell ls` when the only gateway has crashed, and when the cell is damaged. */

import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { expect, onTestFinished, test } from 'vitest';
import { withTarget } from '../../../lib/base/advised-command.js';
import { findHead } from '../../../lib/cells/cell/storage/dynamodb.js';
import { keyIn } from '../../../lib/cells/cell/storage/place.js';
import { registryProtocol } from '../../../lib/cells/registry/protocol.js';
import { targetOf } from '../../../lib/cli/output/command-lines.js';
import { openCellConsole } from '../../../lib/console/cell-source.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built } from '../../support/built.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { tenure } from '../cli/in-process.js';
import { axeViolations } from './axe.js';
import { findChromium } from './browser.js';
import { badContrasts } from './contrast.js';
import { Pages } from './pages.js';

const chromium = findChromium();

test.skipIf(chromium === undefined)('both say that the cell is not served, and pass on what is damaged', async () => {
  const { tableName, client, endpoint } = await freshTable();
  const args = ['serve', '--json', '--table', tableName, '--cell', 'shop', '--consul', '0', '--lease', '8s'];
  const gateway = new Subprocess(process.execPath, [built('bin/tenure.ts'), ...args], { env: engineEnv(endpoint) });
  onTestFinished(async () => void (await gateway.end()));
  const { consul } = JSON.parse((await gateway.waitFor(/.*\n/, 'out'))[0]);
  const body = JSON.stringify({ Name: 'web', Check: { Name: 'ready', TTL: '1h' } });
  await fetch(`http://${consul}/v1/agent/service/register`, { method: 'PUT', body });
  await fetch(`http://${consul}/v1/agent/check/pass/service:web?note=3%20workers`, { method: 'PUT' });
  const show = async () => {
    const shown = await openCellConsole({ protocol: registryProtocol, cell: 'shop', tableName, client });
    onTestFinished(() => shown.close());
    return shown.url;
  };
  const pages = await Pages.start(chromium!);
  onTestFinished(() => pages.close());
  const page = await pages.open(await show());
  const texts = (selector: string) => page.locator(selector).allTextContents();
  expect(await texts('#headline, #instances [data-status]')).toEqual([
    '1 gateway, 1 service, 1 instance, 0 locks',
    'passing',
  ]);

  gateway.kill('SIGKILL');
  await until('the silence', async () => (await page.textContent('#link')) === 'Not served');
  expect(await texts('#headline, #why, main [data-status]')).toEqual([
    'Not served',
    expect.stringContaining('No gateway writes heartbeats'),
    'was 1',
    'was passing',
    'was passing',
    expect.stringMatching(/^silent: \d.* (s|min) ago$/),
  ]);
  expect(await page.locator('[data-status="up"]').count()).toBe(0);
  expect([await axeViolations(page), (await badContrasts(page)).bad]).toEqual([[], []]);
  const ls = (...flags: string[]) =>
    tenure('cell', 'ls', 'shop', '--table', tableName, '--endpoint', endpoint, ...flags);
  const [listed, json] = await Promise.all([ls(), ls('--json')]);
  expect(listed).toMatchObject({ code: 0, out: expect.stringMatching(/ not served: \d.* (s|min) ago\n$/) });
  expect(JSON.parse(json.out)).toMatchObject([{ gateways: 1, isServed: false, heartbeats: [{ status: 'silent' }] }]);

  const place = { client, tableName, name: 'shop' };
  await client.send(new PutItemCommand({ TableName: tableName, Item: keyIn(place, 'head') }));
  const { message } = await findHead(place).catch((error) => error);
  const { message: withFlags } = await withTarget(targetOf({ table: tableName, endpoint }), () =>
    findHead(place),
  ).catch((error) => error);
  expect(await ls()).toMatchObject({ code: 1, err: expect.stringContaining(withFlags) });
  await page.goto(await show());
  await until('the error', async () => (await page.textContent('#why')) === message);
  expect(await page.textContent('#link')).not.toBe('Live');
  await pages.clear();
});
