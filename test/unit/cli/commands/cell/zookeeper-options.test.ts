/** The settings of a gateway from its flags, a `zoo.cfg` and a JAAS file. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest';
import { type ZooKeeperFlags, zookeeperOptions } from '../../../../../lib/cli/commands/cell/zookeeper-options.js';

const folder = mkdtempSync(join(tmpdir(), 'tenure-config-'));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => vi.unstubAllEnvs());

function fileOf(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

function read(config: string | Buffer, flags: ZooKeeperFlags = {}) {
  const warnings: string[] = [];
  const options = zookeeperOptions({ config: fileOf('zoo.cfg', config), ...flags }, (one) => warnings.push(one));
  return { ...options, warnings };
}

const usersOf = (jaas: string | Buffer) =>
  Object.fromEntries(zookeeperOptions({ jaas: fileOf('jaas', jaas) }, () => {}).zookeeper!.sasl!.users);
const fromPowerShell = (text: string) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le');

const ZOO_CFG = `# The ensemble \\
tickTime = 3000
! another comment
clientPort:2182
clientPortAddress 0.0.0.0
minSessionTimeout=-1
maxSessionTimeout=1
maxSession\\u0054imeout=60\\
    000\t
jute.maxbuffer=0x400000
dataDir=C:\\\\data\\\\
admin.serverPort=9090
ssl.keyStore.password=hunter2
server.1=zk1:2888:3888
`;
const JAAS = `/* The users */
QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_peer="p"; };
Server {
  org.apache.zookeeper.server.auth.DigestLoginModule required // user_old="o"
  username="zookeeper" user_kafka="a;b//c#\\"d\\\\"
  user_solr = plain user_zoë='päss';
};`;

test.each([String, fromPowerShell])('zoo.cfg is read in the syntax of Java, and the rest is listed: %#', (encode) => {
  expect(read(encode(ZOO_CFG))).toEqual({
    host: '0.0.0.0',
    admin: { port: 9090 },
    needsStore: true,
    zookeeper: { port: 2182, tickTimeMs: 3_000, maxSessionTimeoutMs: 60_000, maxPacketBytes: 4 << 20 },
    warnings: [expect.stringMatching(/ are ignored: dataDir, ssl\.keyStore\.password, server\.1\.$/)],
  });
});

test('only a comment of zoo.cfg may have bytes that are not UTF-8', () => {
  const latin1 = (text: string) => Buffer.from(text, 'latin1');
  expect(read(latin1('# Müller\n  ! café\nclientPort=2182\n#é')).zookeeper).toMatchObject({ port: 2182 });
  expect(() => read(latin1('clientPort=2182\nsuperUser=jürgen\n'))).toThrow('is not valid UTF-8 in line 2');
});

test("zoo.cfg's list of four-letter commands is read", () => {
  const { zookeeper, warnings } = read('clientPort=2182\n4lw.commands.whitelist=ruok , mntr \n');
  expect([zookeeper.allowedWords, warnings]).toEqual([['ruok', 'mntr'], []]);
});

test('flags take precedence', () => {
  const flags = { zookeeper: 0, tickTime: '1s', minSessionTimeout: '5s', maxSessionTimeout: '2m', maxBuffer: 2_000 };
  expect(read(ZOO_CFG, flags).zookeeper).toEqual({
    ...{ port: 0, tickTimeMs: 1_000, minSessionTimeoutMs: 5_000, maxSessionTimeoutMs: 120_000 },
    maxPacketBytes: 2_000,
  });
});

test('the client port of the server lines counts if all agree', () => {
  const servers = (second: string) => `server.1=a:2888:3888;[::1]:2183\nserver.2=b:2888:3888:observer;${second}\n`;
  expect(read(servers('[::1]:2183'))).toMatchObject({ host: '::1', zookeeper: { port: 2183 }, warnings: [] });
  expect(read(servers('b:2183'))).not.toHaveProperty('host');
  expect(() => read(servers('2184'))).toThrow('different client ports: 2183, 2184. Choose one with --zookeeper');
  expect(read(servers('2184'), { zookeeper: 1 }).zookeeper).toMatchObject({ port: 1 });
  fileOf('zoo.cfg.dynamic.1', servers('2183'));
  expect(read('dynamicConfigFile=/elsewhere/zoo.cfg.dynamic.1').zookeeper).toMatchObject({ port: 2183 });
});

describe('a TLS port', () => {
  const pem = fileOf('pem', '-----BEGIN CERTIFICATE-----\n');
  const withoutCa = { tlsKey: pem, tlsCert: pem };
  const files = { ...withoutCa, tlsCa: pem };
  const SECURE = 'secureClientPort=2281\n';
  const servers = (suffix: string) => `server.1=a:2888:3888${suffix}\nserver.2=b:2888:3888${suffix}\n`;

  test.each([SECURE, SECURE + servers(';2281'), servers(';;2281')])('serves only TLS, or nobody: %j', (config) => {
    expect(read(config, files)).toMatchObject({ zookeeper: { port: undefined, tls: { port: 2281 } }, warnings: [] });
    expect(() => read(config)).toThrow('needs --tls-key and --tls-cert');
  });

  test('stays closed without its files, beside a plain port that is served', () => {
    for (const config of [`${SECURE}clientPort=2181`, servers(';2181;2281')]) {
      const { zookeeper, warnings } = read(config);
      expect([zookeeper, warnings]).toEqual([{ port: 2181 }, [expect.stringContaining('Only the unencrypted port')]]);
    }
    expect(() => read('clientPort=2181', files)).toThrow('clients would connect unencrypted');
  });

  test('may differ between the servers, unless it is served', () => {
    const config = 'server.1=a:2888:3888;2181;2281\nserver.2=b:2888:3888;2181;2282\n';
    expect(read(config).zookeeper).toEqual({ port: 2181 });
    expect(read(config, { zookeeper: 1 }).zookeeper).toEqual({ port: 1 });
    expect(() => read(config, files)).toThrow('different client ports: 2281, 2282. Choose one with --tls');
    expect(read(config, { ...files, tls: 1 }).zookeeper?.tls?.port).toBe(1);
  });

  test('is not looked for in the dynamic file if only a known plain port is served', () => {
    const config = `clientPort=2181\ndynamicConfigFile=${fileOf('zoo.cfg.dynamic.2', '# nothing yet')}`;
    expect(read(config).zookeeper).toEqual({ port: 2181 });
  });

  test('needs a CA, unless the file admits clients without a certificate', () => {
    for (const config of [SECURE, `${SECURE}ssl.clientAuth=need`, servers(';;2281')])
      for (const port of [{}, { tls: 1 }])
        expect(() => read(config, { ...withoutCa, ...port })).toThrow('Add --tls-ca, or set ssl.clientAuth=none');
    for (const value of ['none', 'WANT'])
      expect(read(`${SECURE}ssl.clientAuth=${value}`, withoutCa).zookeeper?.tls?.port).toBe(2281);
  });

  test.each(['ssl.crl', 'ssl.ocsp'])('cannot check revocations with %s', (key) => {
    expect(() => read(`${SECURE}${key}=true`, files)).toThrow('admits revoked certificates');
    expect(read(`${SECURE}${key}=false`, files).warnings).toEqual([]);
  });

  test('has its own address, and leaves a local plain port on loopback', () => {
    const config = (plain: string) =>
      `${SECURE}secureClientPortAddress=192.0.2.1\nclientPort=2181\nclientPortAddress=${plain}`;
    const hostsOf = (plain: string) => read(config(plain), { ...files, host: '0.0.0.0' }).zookeeper?.hosts;
    expect(read(config('127.0.0.1'), files)).toMatchObject({
      host: '127.0.0.1', // which the admin port shares
      needsStore: true,
      zookeeper: { hosts: { tls: '192.0.2.1' } },
    });
    expect([hostsOf('127.0.0.1'), hostsOf('192.0.2.2')]).toEqual([{ plain: '127.0.0.1' }, {}]);
  });
});

test('on ECS, gateways report `standalone` unless told otherwise', () => {
  expect(read('clientPort=2181').zookeeper?.serverState).toBeUndefined();
  vi.stubEnv('ECS_CONTAINER_METADATA_URI_V4', 'http://127.0.0.1:1');
  expect(read('clientPort=2181').zookeeper?.serverState).toBe('standalone');
  expect(read('clientPort=2181', { serverState: 'ensemble' }).zookeeper?.serverState).toBe('ensemble');
});

test('a shortest session timeout below the lease is raised', () => {
  expect(read('minSessionTimeout=4000', { lease: '5s' })).toEqual({
    zookeeper: { minSessionTimeoutMs: 5_000 },
    warnings: [expect.stringContaining('raised from 4000')],
  });
});

test.each<[string, ZooKeeperFlags, string]>([
  ['# nothing', {}, 'has no settings'],
  ['\nclientPort=2181 # main', {}, 'sets clientPort to "2181 # main" in line 2'],
  ['clientPort=65536', {}, 'a port from 0 to 65535'],
  ['tickTime=2s', {}, 'without a unit'],
  ['maxSessionTimeout=60', {}, 'line 1. Expected a number from 4000 (the shortest session timeout)'],
  ['tickTime=2000', { minSessionTimeout: '1s' }, '--min-session-timeout must be from 3s (the lease)'],
  ['sessionRequireClientSASLAuth=true', {}, 'SASL is required, but there are no users'],
  ['enforce.auth.enabled=true\nenforce.auth.schemes=digest', {}, 'the only scheme'],
])('refused: %j with %j', (config, flags, message) => {
  expect(() => read(config, flags)).toThrow(message);
});

test.each([String, fromPowerShell])('the users of a JAAS file are those of its Server section: %#', (encode) => {
  expect(usersOf(encode(JAAS))).toEqual({ kafka: 'a;b//c#"d\\', solr: 'plain', zoë: 'päss' });
});

test('TENURE_JAAS holds the same text, and zoo.cfg can require a login and name superusers', () => {
  vi.stubEnv('TENURE_JAAS', JAAS);
  const { zookeeper, warnings } = read('enforce.auth.enabled=true\nenforce.auth.schemes=sasl\nsuperUser.1=solr');
  expect(zookeeper!.sasl).toMatchObject({ isRequired: true, superUsers: ['solr'] });
  expect([zookeeper!.sasl!.users.get('solr'), warnings]).toEqual(['plain', []]);
  expect(usersOf('Server { M required user_file="f"; };')).toEqual({ file: 'f' });
  expect(() => read('tickTime=2000', { saslSuperUser: ['nobody'] })).toThrow('is not a user');
});

test.each([
  ['', 'is empty'],
  ['Client { M required password="hunter2"; };', 'has no Server section'],
  ['Server { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true; };', 'Kerberos is not'],
  ['Server {\n M required\n user_a="hunter2\n; };', 'syntax error in line 3'],
  ['Server { M required user_a=“hunter2”; };', 'straight quotes'],
  ['Server { M required user_a=hunter2#x\n; };', 'syntax error in line 1'],
  ['Server { M required user_a="hunter2";', 'syntax error at its end'],
  [`Server { M required user_a="\${hunter2}"; };`, 'system property in line 1'],
])('a refused JAAS file is never quoted: %j', (jaas, message) => {
  expect(() => usersOf(jaas)).toThrow(message);
  expect(() => usersOf(jaas)).not.toThrow('hunter2');
});
