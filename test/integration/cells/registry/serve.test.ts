/** `tenure serve --consul --eureka`. */
import { writeFileSync } from 'node:fs';
import { get as httpGet } from 'node:http';
import { get as httpsGet } from 'node:https';
import { describe, expect } from 'vitest';
import { certificate } from '../../../support/certificate.js';
import { type Cli, test } from '../../cli/cli.js';
import { tenure } from '../../cli/in-process.js';

const TOKEN = '0123456789abcdef';

async function serve(cli: Cli, flags: string[], env = {}) {
  const serving = cli.start(['serve', '--lease', '20s', '--json', ...flags], { env });
  await serving.waitForOutput('}', 'out');
  const stop = async () => {
    serving.kill('SIGTERM');
    expect((await serving.ended).code).toBe(0);
  };
  return { ...JSON.parse(serving.out), stop };
}

const statusOf = (url: string, options = {}) =>
  new Promise((resolve, reject) =>
    (url.startsWith('https') ? httpsGet : httpGet)(url, options, (response) =>
      resolve(response.resume().statusCode),
    ).on('error', reject),
  );

describe.concurrent('tenure serve --consul --eureka', () => {
  test("--file keeps keys and instances across a restart, and Consul shows Eureka's instances", async ({ cli }) => {
    const flags = ['--file', cli.file('state.db'), '--consul', '0', '--eureka', '0'];
    const before = await serve(cli, flags);
    await fetch(`http://${before.consul}/v1/kv/colour`, { method: 'PUT', body: 'green' });
    const instance = {
      app: 'SHOP',
      hostName: 'shop-1',
      ipAddr: '127.0.0.1',
      status: 'UP',
      port: { $: 8080, '@enabled': 'true' },
      dataCenterInfo: { '@class': 'com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo', name: 'MyOwn' },
    };
    const [headers, body] = [{ 'content-type': 'application/json' }, JSON.stringify({ instance })];
    expect((await fetch(`http://${before.eureka}/eureka/apps/SHOP`, { method: 'POST', headers, body })).status).toBe(
      204,
    );
    await before.stop();
    const after = await serve(cli, flags);
    expect(await (await fetch(`http://${after.consul}/v1/kv/colour?raw`)).text()).toBe('green');
    expect(await (await fetch(`http://${after.consul}/v1/health/service/shop?passing`)).json()).toMatchObject([
      { Service: { Service: 'shop', Address: '127.0.0.1', Port: 8080 } },
    ]);
    await after.stop();
  });

  test('the TLS port serves both APIs, with the token of a file that an editor has saved', async ({ cli }) => {
    const { key, cert } = certificate();
    writeFileSync(cli.file('token'), `\ufeff${TOKEN}\r\n`);
    const flags = ['--protocol', 'registry', '--tls', '0', '--token-file', cli.file('token')];
    const { tls, consul, stop } = await serve(cli, flags, { TENURE_TLS_KEY: key, TENURE_TLS_CERT: cert });
    const status = (path: string, more = {}) =>
      statusOf(`https://${tls}${path}`, { ca: cert, servername: 'localhost', ...more });
    expect(consul).toBeUndefined();
    expect([await status('/v1/catalog/services'), await status('/eureka/apps')]).toEqual([403, 401]);
    expect(await status('/v1/catalog/services', { headers: { 'x-consul-token': TOKEN } })).toBe(200);
    expect(await status('/eureka/apps', { auth: `anyone:${TOKEN}` })).toBe(200);
    await stop();
  });

  test.for([
    [[], 403],
    [['--no-token'], 200],
  ] as const)('with %j, a request under a foreign host name gets %i', async ([flags, status], { cli }) => {
    const { consul, stop } = await serve(cli, ['--consul', '0', ...flags]);
    const statusAs = (host: string) => statusOf(`http://${consul}/v1/catalog/services`, { headers: { host } });
    expect(await statusAs('page.example:8500')).toBe(status);
    expect([await statusAs('LOCALHOST:8500'), await statusAs('[::1]:8500')]).toEqual([200, 200]);
    await stop();
  });

  test('an empty token is refused, and does not admit everyone', async ({ cli }) => {
    const { code, err } = await cli.run(['serve', '--consul', '0'], { env: { TENURE_REGISTRY_TOKEN: '' } });
    expect([code, err]).toEqual([2, expect.stringContaining('There is no token')]);
  });

  test.for([
    ['--consul 0 --memory --host 0.0.0.0', 'A gateway on 0.0.0.0 needs a token'],
    ['--consul 0 --datacenter Europe', 'The datacenter must be 1 to 64 lower-case'],
    ['--consul 0 --node a/b', 'The node name must be'],
    ['--consul 0 --node-meta zone', '--node-meta must be a key and a value'],
    ['--consul 0 --advertise http://10.0.0.7', 'The advertised address must be an IP address'],
    ['--consul 0 --check-networks 10.0.0.0/33', 'a network such as 10.0.0.0/16'],
    ['--eureka 0 --token-file missing', 'does not exist'],
    ['--etcd 0 --no-token', '--no-token is an option for Consul and Eureka, but this gateway serves etcd'],
    ['--consul 0 --tick-time 1s', '--tick-time is an option for ZooKeeper'],
  ] as const)('serve %s is refused', async ([flags, message]) => {
    const { code, err } = await tenure('serve', ...flags.split(' '));
    expect([code, err]).toEqual([2, expect.stringContaining(message)]);
  });
});
