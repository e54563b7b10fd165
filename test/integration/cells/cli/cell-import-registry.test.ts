/** From a real Consul into a cell and back, and the import's reading of Eureka's API. The long tier has a real Eureka. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { readConsul } from '../../../../lib/cells/registry/import/source.js';
import { startConsul } from '../../../robustness/cells/registry/consul-server.js';
import { ensureProgram, missingProgram } from '../../../robustness/cells/registry/install.js';
import { registration } from '../../../support/cells/registry/eureka.js';
import { RegistryApis } from '../../../support/cells/registry/registry-apis.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { codeAt } from '../../../support/markers.mjs';
import { freshTable, type TestTable } from '../../../support/table.js';
import { tenure } from '../../cli/in-process.js';

ignoreStalls();

const cell = (words: string, { tableName, endpoint }: TestTable) =>
  tenure('cell', ...words.split(' '), '--cell', 'shop', '--table', tableName, '--endpoint', endpoint);
const failure = (words: string) => ({ code: 2, err: expect.stringContaining(words) });

async function serve(table: TestTable): Promise<RegistryApis> {
  const apis = await RegistryApis.start(table);
  onTestFinished(() => apis.close());
  return apis;
}

/** Without sessions and indexes, and as text, because a number would round the flags. */
async function keysAt(url: string): Promise<string[]> {
  const text = await (await fetch(`${url}/v1/kv/?recurse`)).text();
  const entries: Record<string, string>[] = JSON.parse(text.replace(/"Flags":\s*(\d+)/g, '"Flags":"$1"'));
  return entries.map(({ Key, Flags, Value }) => `${Key} ${Flags} ${Value}`);
}

// Consul comes from conda-forge, which needs micromamba, mamba or conda.
test.skipIf(missingProgram('consul') !== undefined)(
  "Consul's keys go into a cell, and back as the runbook says",
  async () => {
    const [table, from, back] = await Promise.all([freshTable(), startConsul({}, ['-dev']), startConsul({}, ['-dev'])]);
    onTestFinished(async () => void (await Promise.all([from.stop(), back.stop()])));
    const put = async (path: string, body: string | Uint8Array<ArrayBuffer> = '') =>
      (await fetch(`${from.url}/v1/${path}`, { method: 'PUT', body })).json() as Promise<{ ID: string }>;
    await put('kv/binary?flags=18446744073709551615', new Uint8Array([0, 255, 10]));
    await put('kv/folder/');
    await put(`kv/${encodeURIComponent('größe "Flags":1 ?#%')}`, 'value');
    await put('kv/large', 'x'.repeat(512 << 10));
    await put(`kv/lock?acquire=${(await put('session/create')).ID}`, 'ada');
    const index = Number((await fetch(`${from.url}/v1/kv/?keys`)).headers.get('x-consul-index'));
    const copy = (flags = '') => cell(`import ${from.url} --from consul${flags}`, table);

    expect(await copy()).toMatchObject({
      code: 0,
      out: expect.stringContaining('5 keys, 5 copied'),
      err: expect.stringContaining('without their holders'),
    });
    const apis = await serve(table);
    const gateway = `http://${apis.gateway.addresses.consul}`;
    expect(await keysAt(gateway)).toEqual(await keysAt(from.url));
    expect((await apis.get('kv/binary'))[0].ModifyIndex).toBeGreaterThan(index);

    const session = await apis.lock('own', { TTL: '1h' });
    for (let n = 0; n < 20; n += 1) await put('kv/folder/', `${n}`);
    expect(await copy()).toMatchObject(failure('--overwrite'));
    await cell('quota --mb 1', table);
    await put('kv/second', 'x'.repeat(500_000));
    expect(await copy(' --overwrite')).toMatchObject(failure('cell quota --mb 2'));
    expect(await apis.get('kv/folder/')).toMatchObject([{ Value: null }]);
    await cell('quota --mb 2', table);
    expect((await copy(' --overwrite')).out).toContain('6 keys, 2 copied');
    expect(await apis.get('kv/own')).toMatchObject([{ Session: session }]);

    const commands = codeAt('leave-to-consul');
    const script = commands.replace('http://GATEWAY:8500', gateway).replace('http://CONSUL:8500', back.url);
    const PATH = `${dirname(await ensureProgram('consul'))}:${process.env.PATH}`;
    await promisify(execFile)('sh', ['-ec', script], { env: { PATH, CHECKPOINT_DISABLE: '1' } });
    expect(await keysAt(back.url)).toEqual(await keysAt(gateway));
    expect(await keysAt(back.url)).toHaveLength(7);
  },
);

test('a Consul that shows no keys is refused only if its ACLs deny a caller without a token', async () => {
  let policy = 'deny';
  const server = createServer((_, response) =>
    response.writeHead(404, { 'x-consul-index': '17', 'x-consul-default-acl-policy': policy }).end(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const read = (token?: string) => readConsul({ url }, token, () => {});

  await expect(read()).rejects.toThrow('shows no keys without a token. Set CONSUL_HTTP_TOKEN');
  expect(await read('secret')).toMatchObject({ keys: [] });
  policy = 'allow';
  expect(await read()).toMatchObject({ keys: [] });
});

test('a Consul that denies by default needs a token, also if it shows some keys', async () => {
  const key = { Key: 'public', Value: null, Flags: 0, CreateIndex: 1, ModifyIndex: 1, LockIndex: 0 };
  const server = createServer((_, response) =>
    response
      .writeHead(200, { 'x-consul-index': '17', 'x-consul-default-acl-policy': 'deny' })
      .end(JSON.stringify([key])),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  await expect(readConsul({ url }, undefined, () => {})).rejects.toThrow('CONSUL_HTTP_TOKEN');
  expect((await readConsul({ url }, 'secret', () => {})).keys).toHaveLength(1);
});

test("Eureka's instances are read with a login, and an answer that cannot be used writes nothing", async () => {
  const table = await freshTable();
  const { instance } = registration('WEB', 'ada', { overriddenStatus: 'OUT_OF_SERVICE', metadata: { zone: 'a' } });
  let body = '<html>';
  const server = createServer(({ url, headers }, response) => {
    const isKnown = url === '/eureka/apps' && headers.authorization === `Basic ${btoa('eureka:a:b')}`;
    response.writeHead(isKnown ? 200 : 401).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const copy = () => cell(`import ${url}/eureka/ --user eureka:a:b`, table);

  expect(await cell(`import ${url} --from eureka`, table)).toMatchObject(failure('Pass a login with --user'));
  expect(await cell(`import ${url} --from consul`, table)).toMatchObject(failure('CONSUL_HTTP_TOKEN'));
  expect(await copy()).toMatchObject(failure("Expected Eureka's applications"));
  const apps = (one: object) => JSON.stringify({ applications: { application: { name: 'WEB', instance: one } } });
  body = apps([instance, { ...instance, instanceId: 'ben', ipAddr: '' }]);
  expect(await copy()).toMatchObject(failure('cannot hold the instance "ben" of "WEB"'));
  expect(await cell('upgrade', table)).toMatchObject(failure('There is no cell'));

  body = apps(instance);
  expect(await copy()).toMatchObject({ code: 0, out: expect.stringContaining('1 instances, 1 copied') });
  const { instance: served } = await (await serve(table)).apps('/WEB/ada');
  expect(served).toMatchObject({ status: 'OUT_OF_SERVICE', metadata: { zone: 'a' } });
});
