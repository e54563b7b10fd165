/** `tenure doctor` tries direct requests and the SDK's, and says what to do if only one kind works. */
import { once } from 'node:events';
import { Agent, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, expect, vi } from 'vitest';
import { forward, readAll, send } from '../../../support/fault-proxy.js';
import { errorReply, type Reply } from '../../../support/faults.js';
import { tenure } from '../in-process.js';
import { type Account, summaryOf, test } from './doctor.js';

afterEach(() => {
  vi.unstubAllEnvs();
});

/** Runs the doctor behind a proxy that changes the replies to one kind of request. */
async function doctorWith(account: Account, kind: 'direct' | 'sdk', change: (reply: Reply) => Reply) {
  await account.createTables();
  const target = new URL(await account.endpoint());
  const agent = new Agent();
  const server = createServer({ keepAliveTimeout: 0 }, async (incoming, outgoing) => {
    const { headers } = incoming;
    const reply = await forward(target, agent, { method: 'POST', url: '/', headers }, await readAll(incoming));
    const isDirect = !('amz-sdk-request' in headers);
    send(outgoing, isDirect === (kind === 'direct') ? change(reply) : reply);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  account.cleanups.push(() => server.close().closeAllConnections());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const args = ['--json', '--table', account.table, '--endpoint', endpoint, '--lease', '15m'];
  const { code, out } = await tenure('doctor', '--election', 'billing', ...args);
  const { report, findings } = summaryOf(JSON.parse(out));
  return { code, findings, check: report.checks.find(({ id }) => id === 'requests.direct') };
}

const rejected = () => errorReply(400, 'InvalidSignatureException');

test('direct requests are rejected', async ({ account }) => {
  const { code, findings, check } = await doctorWith(account, 'direct', rejected);
  expect({ code, findings }).toEqual({ code: 1, findings: { 'requests.direct': 'failed' } });
  expect(check).toMatchObject({
    found: expect.stringMatching(/^requests work through the SDK, but directly .*InvalidSignatureException/),
    remedy: expect.stringContaining('Set TENURE_DIRECT_REQUESTS=false'),
  });
});

test('direct requests are rejected, and are turned off', async ({ account }) => {
  vi.stubEnv('TENURE_DIRECT_REQUESTS', 'false');
  const { code, check } = await doctorWith(account, 'direct', rejected);
  expect([code, check?.found]).toEqual([0, expect.stringMatching(/Keep TENURE_DIRECT_REQUESTS=false$/)]);
});

test('direct requests return other bytes', async ({ account }) => {
  const { check } = await doctorWith(account, 'direct', (reply) => ({
    ...reply,
    body: Buffer.from(reply.body.toString().replace('"AH//"', '"AAAA"')),
  }));
  expect(check).toMatchObject({ status: 'failed', found: expect.stringContaining('other values') });
});

test("the SDK's requests are rejected", async ({ account }) => {
  const { code, check } = await doctorWith(account, 'sdk', rejected);
  expect([code, check?.found]).toEqual([1, 'direct requests work, but those through the SDK do not']);
});
