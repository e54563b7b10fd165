/** Users and roles on two gateways, through etcdctl and the npm package `etcd3`. */
import { once } from 'node:events';
import { Etcd3, EtcdAuthenticationFailedError, EtcdPermissionDeniedError } from 'etcd3';
import { expect, onTestFinished, test } from 'vitest';
import { cellInMemory } from '../../../../lib/cells/cell/options.js';
import { etcdProtocol } from '../../../../lib/cells/etcd/protocol.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { JsonApi } from '../../../support/cells/etcd/json-api.js';
import { Etcdctl, hasEtcdctl } from '../../../support/etcdctl.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';

ignoreStalls();

function newCell() {
  const memory = cellInMemory();
  return async () => {
    const gateway = await startGateway(etcdProtocol, { memory, leaseMs: 20_000, etcd: { port: 0 } });
    onTestFinished(() => gateway.close());
    return { gateway, url: `http://${gateway.address}` };
  };
}

// The suite installs etcdctl.
test.skipIf(!hasEtcdctl)(
  'etcdctl manages users, and a revocation at one gateway ends a watch at the other',
  async () => {
    const serve = newCell();
    const [one, two] = [await serve(), await serve()];
    const start = (command: string, { url } = one) => {
      const etcdctl = new Etcdctl([url], command.split(' '));
      onTestFinished(async () => void (await etcdctl.end()));
      return etcdctl;
    };
    const run = (command: string, at = one, input = '') => start(command, at).result(input);
    const [root, ada] = ['--user root:secret', '--user ada:secret'];
    await run('user add root:secret');
    await run('user add ada:secret');
    await run('role add app');
    await run('role grant-permission app readwrite app/ --prefix');
    await run('user grant-role ada app');
    expect(await run('auth enable')).toContain('Authentication Enabled');

    await expect(run('get app/a', two)).rejects.toThrow('user name is empty');
    await expect(run('--user ada:wrong get app/a', two)).rejects.toThrow('authentication failed');
    await expect(run(`${ada} put other no`, two)).rejects.toThrow('permission denied');
    expect(await run(`${ada} put app/a seen`, two)).toBe('OK\n');
    expect(await run(`${ada} lock app/job echo locked`, two)).toBe('locked\n');
    expect(await run(`${ada} role get app`)).toContain('[app/, app0) (prefix app/)');
    const watch = start(`${ada} watch app/a --rev 1`, two);
    await watch.waitFor('seen', 'out');
    await run(`${root} user revoke-role ada app`);
    await run(`${root} put app/a hidden`);
    await watch.closed;
    expect(watch.out).toBe('PUT\napp/a\nseen\n');
    await run(`${root} auth disable`);
    expect(await run('get app/a', two)).toBe('app/a\nhidden\n');
  },
);

test('etcd3 gets its own errors, and logs in again when its token has ended', async () => {
  const { url } = await newCell()();
  const connect = (username?: string, password = 'secret') => {
    const client = new Etcd3({ hosts: url, auth: username === undefined ? undefined : { username, password } });
    onTestFinished(() => client.close());
    return client;
  };
  const open = connect();
  const role = await open.role('app').create();
  await role.grant({ permission: 'Readwrite', range: open.range({ prefix: 'app/' }) });
  await (await open.user('ada').create('secret')).addRole(role);
  await (await open.user('root').create('secret')).addRole('root');
  await open.auth.authEnable();

  const [root, ada] = [connect('root'), connect('ada')];
  await expect(connect('ada', 'wrong').get('app/a').string()).rejects.toThrow(EtcdAuthenticationFailedError);
  await expect(ada.getAll().strings()).rejects.toThrow(EtcdPermissionDeniedError);
  const watcher = await ada.watch().prefix('app/').create();
  const changed = once(watcher, 'put');
  expect(await ada.lock('app/job').do(() => 'locked')).toBe('locked');
  await changed;
  await watcher.cancel();
  await root.user('ada').setPassword('secret');
  await ada.put('app/a').value('again');
  expect(await root.get('app/a').string()).toBe('again');
});

test.skipIf(!hasEtcdctl)(
  'etcdctl and etcd3 keep their watches and leases through changes that leave their rights',
  async () => {
    const { url } = await newCell()();
    const open = new JsonApi(url);
    await open.secure();
    let root = await open.as('root');
    const etcdctl = new Etcdctl([url], '--user ada:secret watch app/a --rev 1'.split(' '));
    onTestFinished(async () => void (await etcdctl.end()));
    const ada = new Etcd3({ hosts: url, auth: { username: 'ada', password: 'secret' } });
    onTestFinished(() => ada.close());
    const lease = ada.lease(12);
    onTestFinished(() => lease.release());
    const renewed = once(lease, 'keepaliveSucceeded');
    await lease.put('app/lock').value('held');
    await renewed;
    const watcher = await ada.watch().key('app/a').create();
    onTestFinished(() => watcher.cancel());
    const failures: unknown[] = [];
    lease.on('keepaliveFailed', (error) => failures.push(error));

    const other = { key: btoa('other') };
    const changes: Record<string, () => Promise<unknown>> = {
      nothing: async () => {},
      grant: () => root.post('auth/role/grant', { name: 'app', perm: other }),
      revoke: () => root.post('auth/role/revoke', { role: 'app', ...other }),
      password: () => root.post('auth/user/changepw', { name: 'ada', password: 'new' }),
      disable: () => root.post('auth/disable'),
      async enable() {
        await open.post('auth/enable');
        root = await open.as('root');
      },
    };
    for (const [name, change] of Object.entries(changes)) {
      await change();
      const seen = once(watcher, 'put');
      await root.put('app/a', name);
      await etcdctl.waitFor(name, 'out');
      await seen;
    }
    await once(lease, 'keepaliveSucceeded');
    expect(failures).toEqual([]);
  },
);

test('a token works at a gateway that starts after all others have stopped', async () => {
  const serve = newCell();
  const first = await serve();
  const api = new JsonApi(first.url);
  await api.secure();
  const { token } = await api.post('auth/authenticate', { name: 'ada', password: 'secret' });
  await first.gateway.close();
  const ada = new JsonApi((await serve()).url, token);
  await ada.put('app/a');
  await expect(ada.put('other')).rejects.toThrow('permission denied');
});

const post = (port: number, path: string, body: object, headers = {}) =>
  fetch(`http://127.0.0.1:${port}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), headers });

test('a web page cannot write, but the same call without its `Origin` can', async () => {
  const { port } = (await newCell()()).gateway;
  const put = async (headers: object) => (await post(port, 'kv/put', { key: btoa('a') }, headers)).status;
  expect([await put({ origin: 'https://example.com' }), await put({})]).toEqual([403, 200]);
});

test('a gateway that needs authentication refuses to disable it, and warns if another gateway does', async () => {
  const reports: string[] = [];
  const shared = { memory: cellInMemory(), leaseMs: 20_000, etcd: { port: 0 }, needsAuthentication: true };
  const local = await startGateway(etcdProtocol, shared);
  onTestFinished(() => local.close());
  const login = { name: 'root', password: 'secret' };
  await post(local.port, 'auth/user/add', login);
  await post(local.port, 'auth/user/grant', { user: 'root', role: 'root' });
  await post(local.port, 'auth/enable', {});
  const report = ({ message }: Error) => reports.push(message);
  const wide = await startGateway(etcdProtocol, { ...shared, host: '0.0.0.0', report });
  onTestFinished(() => wide.close());
  const disable = async (port: number) => {
    const { token } = await (await post(port, 'auth/authenticate', login)).json();
    return (await post(port, 'auth/disable', {}, { authorization: token })).ok;
  };
  expect([await disable(wide.port), await disable(local.port)]).toEqual([false, true]);
  expect((await post(wide.port, 'kv/range', { key: btoa('a') })).ok).toBe(true);
  expect(reports).toEqual([expect.stringContaining('auth enable')]);
});
