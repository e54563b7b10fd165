/** Consul's commands and the npm package `consul` on two gateways. What one client does at one, another sees at the other. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, type TestContext, test } from 'vitest';
import { engineEnv } from '../../../../lib/local/engine/engine.js';
import { RegistryGateways } from '../../../robustness/cells/registry/gateways.js';
import { ensureProgram, missingProgram } from '../../../robustness/cells/registry/install.js';
import { built } from '../../../support/built.js';
import { consulClient, consulCommand } from '../../../support/consul.js';
import { freshTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';

/** The npm package's result for the answer `false`, also from Consul. */
const REFUSED = undefined;

let gateways: RegistryGateways;
let first: string;
let second: string;

beforeAll(async () => {
  const { endpoint, tableName } = await freshTable();
  const env = { ...engineEnv(endpoint), TENURE: built('bin/tenure.ts') };
  gateways = await RegistryGateways.start({ env }, { flags: ['--table', tableName, '--lease', '20s'] });
  [first, second] = gateways.urls as [string, string];
});
afterAll(() => gateways.stop());

// Consul comes from conda-forge, which needs micromamba, mamba or conda.
test.skipIf(missingProgram('consul') !== undefined)('consul info prints the release', async ({ expect }) => {
  const info = consulCommand(await ensureProgram('consul'), first, ['info']);
  expect(await info.closed, info.output).toMatchObject({ code: 0 });
  expect(info.output).toContain('version = 1.8.0');
});

// Skipped without Consul, as above.
describe.skipIf(missingProgram('consul') !== undefined).concurrent('consul lock', () => {
  let program: string;
  beforeAll(async () => {
    program = await ensureProgram('consul');
  });

  /** Its command prints `held`, and runs until its input ends. The session is named after the prefix. */
  function contend({ onTestFinished }: TestContext, url: string, prefix: string, holders = 1) {
    const flags = [`-n=${holders}`, `-name=${prefix}`, '-pass-stdin', '-verbose'];
    const contender = consulCommand(program, url, ['lock', ...flags, prefix, 'echo held; exec cat']);
    onTestFinished(async () => void (await contender.end()));
    return contender;
  }
  const sessionsOf = async (prefix: string) =>
    (await consulClient(first).session.list()).filter(({ Name }) => Name === prefix);

  test.for([1, 2])('admits %i at a time, and the next when one ends', async (limit, context) => {
    const { expect } = context;
    const prefix = `limit-${limit}`;
    const holders = [first, second].slice(0, limit).map((url) => contend(context, url, prefix, limit));
    for (const holder of holders) await holder.waitFor(/^held$/m);
    const waiter = contend(context, second, prefix, limit);
    await until('the waiter to have a session', async () => (await sessionsOf(prefix)).length === limit + 1);

    const latecomer = consulCommand(program, second, ['lock', `-n=${limit}`, '-timeout=1s', prefix, 'echo held']);
    expect(await latecomer.closed).toMatchObject({ code: 1 });
    expect(latecomer.output).toContain('timeout during lock acquisition');
    expect(waiter.output).not.toMatch(/^held$/m);

    for (const contender of [...holders, waiter]) {
      contender.child.stdin!.end();
      expect(await contender.closed, contender.output).toMatchObject({ code: 0 });
      await waiter.waitFor(/^held$/m);
    }
  });

  test('stops its command when the session is destroyed', async (context) => {
    const holder = contend(context, second, 'destroyed');
    await holder.waitFor(/^held$/m);
    const [session] = await sessionsOf('destroyed');
    await consulClient(first).session.destroy(session!.ID);
    await holder.waitFor('Lock lost');
    await holder.waitFor('Child terminated');
  });
});

describe.concurrent('npm consul', () => {
  test('keys, CAS, a transaction and a watch', async ({ expect, onTestFinished }) => {
    const [writer, reader] = [consulClient(first), consulClient(second)];
    const key = 'config/a b';
    expect(await reader.kv.get(key)).toBeUndefined();
    expect(await writer.kv.set(key, 'one', { cas: 0 })).toBe(true);
    const { ModifyIndex: cas, Value } = await reader.kv.get(key);
    expect(Value).toBe('one');

    const watch = reader.watch({ method: reader.kv.get, options: { key } });
    onTestFinished(() => watch.end());
    expect(await once(watch, 'change')).toMatchObject([{ Value: 'one' }, {}]);
    const changed = once(watch, 'change');
    expect(await writer.kv.set(key, 'two', { cas })).toBe(true);
    expect(await reader.kv.set(key, 'three', { cas })).toBe(REFUSED);
    expect(await changed).toMatchObject([{ Value: 'two' }, {}]);
    watch.end();

    await writer.transaction.create([
      { KV: { Verb: 'set', Key: 'config/c', Value: btoa('four') } },
      { KV: { Verb: 'delete', Key: key } },
    ]);
    expect(await reader.kv.keys('config/')).toEqual(['config/c']);
  });

  test('a lock passes on when its session ends', async ({ expect }) => {
    const [ada, ben] = [consulClient(first), consulClient(second)];
    const options = { ttl: '10m', lockdelay: '1ms', behavior: 'delete' } as const;
    const [{ ID: adas }, { ID: bens }] = [await ada.session.create(options), await ben.session.create(options)];
    expect(await ada.kv.set('leader', 'ada', { acquire: adas })).toBe(true);
    expect(await ben.kv.set('leader', 'ben', { acquire: bens })).toBe(REFUSED);
    expect(await ben.session.renew(adas)).toMatchObject([{ ID: adas }]);

    await ada.session.destroy(adas);
    expect(await ben.kv.get('leader')).toBeUndefined();
    await expect(ben.session.renew(adas)).rejects.toMatchObject({ statusCode: 404 });
    await until('the lock delay to end', () => ben.kv.set('leader', 'ben', { acquire: bens }));
    expect(await ada.kv.get('leader')).toMatchObject({ Value: 'ben', Session: bens });
  });

  test('instances are listed while their checks pass', async ({ expect, onTestFinished }) => {
    const [one, other] = [consulClient(first), consulClient(second)];
    let status = 200;
    const server = createServer((_, response) => response.writeHead(status).end());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close().closeAllConnections());
    const { port } = server.address() as AddressInfo;
    const passing = async () =>
      (await other.health.service({ service: 'shop', passing: true })).map(({ Service }) => Service.ID).sort();

    await one.agent.service.register({ name: 'shop', id: 'ada', check: { ttl: '10m' } });
    expect(await passing()).toEqual([]);
    await other.agent.check.pass('service:ada');
    expect(await passing()).toEqual(['ada']);

    const check = { http: `http://127.0.0.1:${port}/health`, interval: '1s' };
    await one.agent.service.register({ name: 'shop', id: 'ben', port, check });
    await until('the HTTP check to pass', async () => (await passing()).join() === 'ada,ben');
    status = 503;
    await until('the HTTP check to fail', async () => (await passing()).join() === 'ada');

    for (const id of ['ada', 'ben']) await other.agent.service.deregister(id);
    expect(await one.catalog.service.nodes('shop')).toEqual([]);
  });
});
