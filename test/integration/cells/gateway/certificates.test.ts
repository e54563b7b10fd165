/** Renewal of the key, the certificate and the CA of a TLS port. */
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls';
import { describe, expect, onTestFinished } from 'vitest';
import type { Certificates } from '../../../../lib/cells/gateway/certificates.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { listenTls } from '../../../../lib/cells/gateway/listeners.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';
import { certificate } from '../../../support/certificate.js';
import { test } from '../../cli/cli.js';

type Pair = ReturnType<typeof certificate>;

function issuedBy(issuer: Pair, name: string): Pair {
  const cwd = mkdtempSync(join(tmpdir(), 'tenure-tls-'));
  for (const [file, text] of Object.entries(issuer)) writeFileSync(join(cwd, `issuer-${file}`), text);
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=${name} -days 2`;
  const files = '-CA issuer-cert -CAkey issuer-key -keyout key -out cert';
  execFileSync('openssl', `${request} ${files}`.split(' '), { cwd, stdio: 'ignore' });
  const pair = { key: readFileSync(join(cwd, 'key'), 'utf8'), cert: readFileSync(join(cwd, 'cert'), 'utf8') };
  rmSync(cwd, { recursive: true });
  return pair;
}

const root = certificate();
const intermediate = issuedBy(root, 'intermediate');
const [oldLeaf, newLeaf] = [issuedBy(intermediate, 'old'), issuedBy(intermediate, 'new')];
const OLD = { key: oldLeaf.key, cert: oldLeaf.cert + intermediate.cert };
const NEW = { key: newLeaf.key, cert: newLeaf.cert + intermediate.cert };

async function open(address: string, options: ConnectionOptions = {}): Promise<TLSSocket> {
  const port = Number(address.split(':')[1]);
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false, ...options });
  await once(socket, 'secureConnect');
  return socket.on('error', () => {});
}

async function nameAt(address: string, options?: ConnectionOptions): Promise<string> {
  const socket = await open(address, options);
  const { subject } = new X509Certificate(socket.getPeerCertificate().raw);
  socket.destroy();
  return subject;
}

/** Resolves with false if the connection closes first. */
const echoes = (socket: TLSSocket) =>
  new Promise<boolean>((resolve) => {
    socket.once('data', () => resolve(true)).once('close', () => resolve(false));
    socket.write('x');
  });

async function listen(first: Certificates) {
  let renew!: (next: Certificates) => void;
  const watch = (given: typeof renew) => {
    renew = given;
    return () => {};
  };
  const { address, close } = await listenTls('127.0.0.1', { port: 0, ...first, watch }, 60_000, (socket) =>
    socket.on('error', () => {}).pipe(socket),
  );
  onTestFinished(close);
  return { address, renew };
}

test('a removed CA admits no new connection, even by a resumed session, and open ones stay', async () => {
  const [ada, bob] = [issuedBy(root, 'ada'), certificate()];
  const { address, renew } = await listen({ ...OLD, ca: root.cert });
  const before = await open(address, ada);
  const [[session]] = await Promise.all([once(before, 'session'), echoes(before)]);
  const resumed = await open(address, { session });
  expect([resumed.isSessionReused(), await echoes(resumed)]).toEqual([true, true]);
  renew({ ...NEW, ca: bob.cert });
  const admits = async (options: ConnectionOptions) => {
    const socket = await open(address, options);
    return echoes(socket).finally(() => socket.destroy());
  };
  expect([await admits(bob), await admits(ada), await admits({ session }), await admits({})]).toEqual([
    true,
    false,
    false,
    false,
  ]);
  expect([await nameAt(address, bob), await echoes(before)]).toEqual(['CN=new', true]);
  for (const socket of [before, resumed]) socket.destroy();
});

test('files that are mismatched, or cut off at any byte, keep the old certificate', async () => {
  const ca = root.cert + intermediate.cert;
  const { address, renew } = await listen({ ...OLD, ca: root.cert });
  const next = { ...NEW, ca };
  const otherAlgorithm = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
  for (const key of [OLD.key, otherAlgorithm]) expect(() => renew({ ...next, key })).toThrow('does not match');
  expect(() => renew(NEW)).toThrow('a CA cannot be added or removed');
  for (const part of ['key', 'cert', 'ca'] as const)
    for (let length = 0; length < next[part].trimEnd().length; length++) {
      const text = next[part].slice(0, length);
      // A bundle that ends after a whole certificate is a valid smaller bundle.
      if (part === 'ca' && text.trimEnd() === root.cert.trimEnd()) continue;
      expect(() => renew({ ...next, [part]: text }), `${length} bytes of ${part}`).toThrow('cannot be used');
    }
  expect(await nameAt(address, root)).toBe('CN=old');
  renew({ key: NEW.cert + NEW.key, cert: `Bag Attributes\n-----\n${NEW.key}${NEW.cert}\n`, ca: `# Root\n${ca}` });
  expect(await nameAt(address, root)).toBe('CN=new');
});

test("each of ZooKeeper's ports binds to its own address", async () => {
  const tls = { port: 0, key: Buffer.from(OLD.key), cert: Buffer.from(OLD.cert) };
  const zookeeper = { port: 0, tls, hosts: { plain: 'localhost', tls: '127.0.0.1' } };
  const gateway = await startGateway(zookeeperProtocol, { host: '127.1', leaseMs: 20_000, zookeeper });
  await gateway.close();
  expect(Object.values(gateway.addresses).map((address) => address.split(':')[0])).toEqual(['localhost', '127.0.0.1']);
});

describe.concurrent('tenure serve', () => {
  test.for(['zookeeper', 'etcd', 'registry'])('%s serves renewed files', async (protocol, { cli, expect }) => {
    const [key, cert] = [cli.file('key.pem'), cli.file('cert.pem')];
    writeFileSync(key, OLD.key);
    writeFileSync(cert, OLD.cert);
    const flags = ['--protocol', protocol, '--tls', '0', '--tls-key', key, '--tls-cert', cert];
    const serving = cli.start(['serve', '--lease', '20s', '--json', ...flags]);
    await serving.waitForOutput('}', 'out');
    const { tls } = JSON.parse(serving.out);
    writeFileSync(cert, NEW.cert);
    await serving.waitForOutput('the key does not match the certificate. The gateway keeps its previous');
    expect(await nameAt(tls)).toBe('CN=old');
    writeFileSync(key, `\ufeff${NEW.key.replaceAll('\n', '\r\n')}`);
    await serving.waitForOutput('Reloaded the TLS files');
    expect(await nameAt(tls)).toBe('CN=new');
    serving.kill('SIGTERM');
    expect((await serving.ended).code).toBe(0);
  });
});
