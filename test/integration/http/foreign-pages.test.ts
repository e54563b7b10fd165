/** A cross-origin page in a real browser cannot reach an agent, even one without a token. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect } from 'vitest';
import { startEngine } from '../../../lib/local/engine/engine.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { test } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { findChromium, openBrowser } from '../console/browser.js';
import { agentHost } from './hosts.js';

ignoreStalls();

const chromium = findChromium();

/** Sends every kind of request, and then reports in its title. */
const PAGE = (target: string) => `<!doctype html><title>at work</title>
<form method="post" enctype="text/plain" target="frame" action="${target}/campaign"><input name='{"program":"' value='x"}'></form>
<iframe name="frame"></iframe><iframe src="${target}/leader"></iframe>
<script>
  const tried = [
    fetch('${target}/leader'),
    fetch('${target}/leader', { mode: 'no-cors' }),
    fetch('${target}/campaign', { method: 'POST', mode: 'no-cors', body: '{}' }),
    new Promise((done) => { const image = new Image(); image.onerror = image.onload = done; image.src = '${target}/leader'; }),
    new Promise((done) => { const source = new EventSource('${target}/observe'); source.onerror = source.onopen = done; }),
  ];
  document.forms[0].submit();
  Promise.allSettled(tried).then((all) => { document.title = all[0].status; });
</script>`;

/** The addresses on which a process listens, in the hexadecimal form of Linux. */
function listeners(pid: number): string[] {
  const inodes = readdirSync(`/proc/${pid}/fd`).map((fd) => {
    try {
      return /^socket:\[(\d+)\]$/.exec(readlinkSync(`/proc/${pid}/fd/${fd}`))?.[1];
    } catch {
      return undefined; // closed meanwhile
    }
  });
  const sockets = ['tcp', 'tcp6'].flatMap((kind) =>
    readFileSync(`/proc/${pid}/net/${kind}`, 'utf8').split('\n').slice(1),
  );
  return sockets
    .map((line) => line.trim().split(/\s+/))
    .filter(([, , , state, , , , , , inode]) => state === '0A' && inodes.includes(inode))
    .map(([, address]) => address!.split(':')[0]!);
}

/** 127.x.y.z, as an IPv4 or IPv4-mapped IPv6 address. */
const LOOPBACK = /^(0{16}FFFF0000)?[0-9A-F]{6}7F$/;

describe.skipIf(chromium === undefined)('a foreign page', () => {
  test('reads nothing, opens no stream, and causes no table request', async ({ scene }) => {
    const proxy = await scene.proxy();
    const host = await agentHost(scene, { client: scene.client(proxy) });
    const foreign = createServer((_, answer) =>
      answer.setHeader('content-type', 'text/html').end(PAGE(`${host.url}/elections/${scene.name}`)),
    );
    await new Promise<void>((resolve) => foreign.listen(0, '127.0.0.1', resolve));
    const browser = await openBrowser(chromium!);
    scene.afterwards(async () => {
      await browser.close();
      foreign.close();
    });
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${(foreign.address() as AddressInfo).port}`);
    await until('all requests to settle', async () => (await page.title()) === 'rejected');
    expect(proxy.requests).toEqual({});
    expect((await host.ask('GET', `/elections/${scene.name}/leader`)).status).toBe(200);
    expect(proxy.requests).toEqual({ GetItem: 1 });
  });

  test.for(['dynamodb-local', 'dynoxide'] as const)(
    'cannot reach %s, which listens only on loopback',
    async (engine, { scene, skip }) => {
      const started = await startEngine({ engine }).catch((error: Error) => skip(error.message));
      scene.afterwards(() => started.stop());
      const browser = await openBrowser(chromium!);
      scene.afterwards(() => browser.close());
      const page = await browser.newPage();
      await page.goto('about:blank');
      const asked = page.evaluate(`fetch('${started.endpoint}', {
      method: 'POST', body: '{}',
      headers: { 'content-type': 'application/x-amz-json-1.0', 'x-amz-target': 'DynamoDB_20120810.ListTables', authorization: 'x' },
    }).then((answer) => answer.status)`);
      await expect(asked).rejects.toThrow('Failed to fetch');
      expect(listeners(started.pid!)).toEqual([expect.stringMatching(LOOPBACK)]);
    },
  );
});
