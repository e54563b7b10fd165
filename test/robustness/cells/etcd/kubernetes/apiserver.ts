/** kube-apiserver and kubectl, unmodified, while gateways are killed. */
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { freePort } from '../../../../../lib/local/engine/server.js';
import { Subprocess } from '../../../../../lib/local/process/subprocess.js';
import { sleep, until } from '../../../../support/until.js';
import { HOST } from '../../../clients/supervised.js';
import { type EtcdGateways, onEtcdGateways } from '../gateways.js';
import { ensureKubernetes } from '../install.js';
import { startEtcd } from '../server.js';

const NAMES = Array.from({ length: 2_000 }, (_, number) => `map-${number}`);
const CREATORS = 2;
const MAX_ROUNDS = 10;
const MAPS = '/api/v1/namespaces/test/configmaps';

interface ApiServer {
  readonly readyMs: number;
  kubectl(args: readonly string[], input?: string): Subprocess;
}

interface ConfigMap {
  readonly metadata: { readonly name: string };
  readonly data: { readonly name: string };
}

export async function kubeApiserver(): Promise<boolean> {
  const bin = await ensureKubernetes();
  // A gateway that loses its lease in a freeze of the machine would end the watch, as an etcd without a leader does.
  const options = { flags: ['--lease', '8s'] };
  return onEtcdGateways(async (gateways, { folder }) => {
    const real = await startEtcd();
    const onEtcdMs = await withApiServer(bin, folder, [real.url], async ({ readyMs }) => readyMs).finally(real.stop);
    return withApiServer(bin, folder, gateways.urls, async (server) => {
      const [ours, theirs] = [server.readyMs, onEtcdMs].map((ms) => (ms / 1_000).toFixed(1));
      console.log(`kube-apiserver is ready after ${ours} s on three gateways, and after ${theirs} s on etcd.`);
      return storesEveryMap(server, gateways);
    });
  }, options);
}

async function storesEveryMap(server: ApiServer, gateways: EtcdGateways): Promise<boolean> {
  await outputOf(server.kubectl(['create', 'namespace', 'test']));
  const list = async () => JSON.parse(await outputOf(server.kubectl(['get', '--raw', MAPS])));
  const from = (await list()).metadata.resourceVersion;
  const watch = server.kubectl(['get', '--raw', `${MAPS}?watch=1&resourceVersion=${from}`]);
  try {
    const shares = Array.from({ length: CREATORS }, (_, share) => NAMES.filter((_, n) => n % CREATORS === share));
    const { result, kills } = await gateways.killDuring(Promise.all(shares.map((names) => create(server, names))), 500);
    // Events arrive in order, so this one follows all others.
    await create(server, ['last']);
    await watch.waitFor(/"name":"last".*\n/);
    const events = watch.out.trim().split('\n');
    const seen = events.map((line) => JSON.parse(line) as { type: string; object: ConfigMap });
    const listed = ((await list()).items as ConfigMap[]).filter(({ metadata, data }) => metadata.name === data.name);
    // kube-apiserver lists from its cache. Gateways that have just started know only what is in the table.
    await Promise.all([0, 1, 2].map((index) => gateways.kill(index)));
    await gateways.untilServing();
    const found = {
      'seen by the watch': seen.map(({ type, object }) => (type === 'ADDED' ? object.metadata.name : type)),
      listed: listed.map(({ metadata }) => metadata.name),
      'in the table': await storedNames(gateways.urls[0]!),
    };
    const repeated = result.reduce((sum, count) => sum + count);
    console.log(`kubectl created ${NAMES.length} ConfigMaps during ${kills} kills, and repeated ${repeated} requests.`);
    const checks = Object.entries(found).map(([where, names]) => hasEachOnce(where, names));
    return kills > 0 && checks.every(Boolean);
  } finally {
    await watch.end();
  }
}

function hasEachOnce(where: string, names: readonly string[]): boolean {
  const distinct = new Set(names);
  const missing = NAMES.filter((name) => !distinct.has(name)).length;
  const extra = names.filter((name) => name !== 'last').length - (NAMES.length - missing);
  console.log(`  ${where}: ${missing} missing, ${extra} repeated or unexpected`);
  return missing === 0 && extra === 0;
}

/**
 * Creates ConfigMaps. One that was acknowledged is never sent again, so its loss would show.
 * @returns the number of repeated requests
 */
async function create(server: ApiServer, names: readonly string[]): Promise<number> {
  let [open, repeated] = [names, 0];
  for (let round = 1; ; round += 1) {
    const items = open.map((name) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { name } }));
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    const child = server.kubectl(['create', '--namespace=test', '--validate=false', '--filename=-'], input);
    await child.closed;
    const acknowledged = child.output.matchAll(/configmap\/(\S+) created|configmaps "(\S+)" already exists/g);
    const done = new Set([...acknowledged].map(([, created, existing]) => created ?? existing));
    open = open.filter((name) => !done.has(name));
    if (open.length === 0) return repeated;
    if (round === MAX_ROUNDS) throw new Error(`kubectl did not create ${open.length} ConfigMaps. ${child.lastOutput}`);
    repeated += open.length;
    await sleep(200);
  }
}

async function storedNames(url: string): Promise<string[]> {
  const prefix = '/registry/configmaps/test';
  const body = JSON.stringify({ key: btoa(`${prefix}/`), range_end: btoa(`${prefix}0`), keys_only: true });
  const response = await fetch(`${url}/v3/kv/range`, { method: 'POST', body });
  const { kvs = [] } = (await response.json()) as { kvs?: { key: string }[] };
  return kvs.map(({ key }) => atob(key).slice(prefix.length + 1));
}

async function outputOf(child: Subprocess): Promise<string> {
  if ((await child.closed).code !== 0) throw new Error(`kubectl failed. ${child.lastOutput}`);
  return child.out;
}

/** Runs kube-apiserver on loopback. Neither it nor kubectl sees the user's environment or kubeconfig. */
async function withApiServer<T>(
  bin: string,
  parent: string,
  endpoints: readonly string[],
  use: (server: ApiServer) => Promise<T>,
): Promise<T> {
  const folder = mkdtempSync(join(parent, 'apiserver-'));
  const [port, token, env] = [await freePort(HOST), randomUUID(), { HOME: folder }];
  const [key, tokens] = [join(folder, 'accounts.key'), join(folder, 'tokens.csv')];
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  writeFileSync(key, privateKey.export({ type: 'sec1', format: 'pem' }));
  writeFileSync(tokens, `${token},admin,admin,system:masters\n`);
  const flags = [
    `--etcd-servers=${endpoints.join(',')}`,
    `--bind-address=${HOST}`,
    `--advertise-address=${HOST}`,
    `--secure-port=${port}`,
    '--endpoint-reconciler-type=none', // the others refuse a loopback address
    `--cert-dir=${folder}`,
    `--token-auth-file=${tokens}`,
    '--authorization-mode=RBAC',
    `--service-account-issuer=https://${HOST}:${port}`,
    `--service-account-key-file=${key}`,
    `--service-account-signing-key-file=${key}`,
    '--service-cluster-ip-range=10.0.0.0/24',
  ];
  const login = [`--server=https://${HOST}:${port}`, `--token=${token}`];
  login.push(`--certificate-authority=${join(folder, 'apiserver.crt')}`);
  const kubectl = (args: readonly string[], input?: string) => {
    const started = new Subprocess(join(bin, 'kubectl'), [...login, ...args], { env, stdin: 'pipe' });
    started.child.stdin!.end(input);
    return started;
  };
  const beganAt = performance.now();
  const child = new Subprocess(join(bin, 'kube-apiserver'), flags, { env, maxOutputChars: 8_000 });
  try {
    const isReady = () => !child.isAlive || isOk(port, token, join(folder, 'apiserver.crt'));
    await until('kube-apiserver to be ready', isReady);
    if (!child.isAlive) throw new Error('kube-apiserver ended.');
    return await use({ readyMs: performance.now() - beganAt, kubectl });
  } catch (error) {
    throw new Error(`${(error as Error).message}\nkube-apiserver: ${child.lastOutput}`, { cause: error });
  } finally {
    await child.end();
  }
}

/** Asks `/readyz` without kubectl, whose starts would slow down the start that is measured. */
async function isOk(port: number, token: string, certificate: string): Promise<boolean> {
  const headers = { authorization: `Bearer ${token}` };
  const request = get({ host: HOST, port, path: '/readyz', headers, ca: readFileSync(certificate) });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return response.resume().statusCode === 200;
}
