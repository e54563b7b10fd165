/** `tenure serve` of a build, and a stock ZooKeeper client on it. */

import { createHash } from 'node:crypto';
import zookeeper from 'node-zookeeper-client';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { type Build, type Served, TSX } from '../builds.js';
import { LEASE_MS } from './deployment.js';

export interface Session {
  readonly id: string;
  readonly password: string;
}

/** By path: the data, the access list and the stat of each node. */
export type Tree = Record<string, { data: string | null; acl: string[]; stat: Record<string, string | number> }>;

/** A client's last observations before its gateway ended. */
export interface StoredCell {
  readonly session: Session;
  readonly tree: Tree;
}

export type Gateway = Awaited<ReturnType<typeof startGateway>>;

/** Resolves when the gateway serves. */
export async function serve(build: Build, flags: string[]): Promise<Served> {
  if (build.inProcess) return build.inProcess.serve(flags);
  const args = [
    ...(build.cli.endsWith('.ts') ? TSX : []),
    build.cli,
    'serve',
    '--lease',
    `${LEASE_MS}ms`,
    '--json',
    ...flags,
  ];
  const child = new Subprocess(process.execPath, args, { output: 'show errors' });
  const [line] = await child.waitFor(/.*\n/);
  return { addresses: JSON.parse(line), end: (signal) => child.end(signal) };
}

/** Starts a gateway and connects to it, in a new session or in the given one. */
export async function startGateway(build: Build, flags: string[], resume?: Session) {
  const { end, addresses } = await serve(build, ['--zookeeper', '0', ...flags]);
  const client = zookeeper.createClient(addresses.zookeeper!, { sessionTimeout: 40_000 });
  const connection = (client as unknown as { connectionManager: object }).connectionManager;
  if (resume) {
    Object.assign(connection, {
      sessionId: Buffer.from(resume.id, 'hex'),
      sessionPassword: Buffer.from(resume.password, 'hex'),
    });
  }
  /** The session outlives the gateway: the client is closed afterwards. */
  const stop = async (signal: NodeJS.Signals) => {
    await end(signal);
    client.close();
  };
  client.connect();
  const state = await new Promise((resolve) =>
    client.once('connected', () => resolve('connected')).once('expired', resolve),
  );
  if (state !== 'connected') {
    await stop('SIGKILL');
    throw new Error('The stored session has expired.');
  }
  client.addAuthInfo('digest', Buffer.from('ada:secret'));

  const call = <T extends unknown[]>(method: keyof zookeeper.Client, ...given: unknown[]) =>
    new Promise<T>((resolve, reject) => {
      const done = (error: unknown, ...results: T) =>
        error ? reject(new Error(`${method} ${given[0]}: ${error}`)) : resolve(results);
      Reflect.apply(client[method] as () => void, client, [...given, done]);
    });
  const session = { id: client.getSessionId().toString('hex'), password: client.getSessionPassword().toString('hex') };
  return { client, call, session, stop };
}

export async function readTree(gateway: Gateway, path = '/app'): Promise<Tree> {
  const [data, stat] = await gateway.call<[Buffer | undefined, object]>('getData', path);
  const [acl] = await gateway.call<[{ permission: number; id: { scheme: string; id: string } }[]]>('getACL', path);
  const [children] = await gateway.call<[string[]]>('getChildren', path);
  const numbers = Object.entries(stat).filter(([, value]) => Buffer.isBuffer(value) || typeof value === 'number');
  const tree: Tree = {
    [path]: {
      data: data === undefined ? null : data.length > 64 ? `sha256:${sha256(data)}` : data.toString('hex'),
      acl: acl.map(({ permission, id }) => `${permission} ${id.scheme}:${id.id}`),
      stat: Object.fromEntries(
        numbers.map(([key, value]) => [key, Buffer.isBuffer(value) ? value.toString('hex') : value]),
      ),
    },
  };
  for (const child of children.sort()) Object.assign(tree, await readTree(gateway, `${path}/${child}`));
  return tree;
}

const sha256 = (data: Buffer): string => createHash('sha256').update(data).digest('hex');
