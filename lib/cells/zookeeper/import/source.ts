/** The source of an import: a running ZooKeeper ensemble, read and watched through its client port. */

import { every, realClock } from '../../../base/clock.js';
import { show, TenureError } from '../../../base/errors.js';
import { anySet, Latch } from '../../../base/latch.js';
import { WakeUp } from '../../../base/wake-up.js';
import { CONFIG, parentOf, ROOT } from '../machine/paths.js';
import type { AclEntry, CopiedNode } from '../machine/types.js';
import { responseTo } from '../server/digest-md5.js';
import { type Packet, WireClient } from '../wire/client.js';
import { ERROR, OPERATION } from '../wire/codes.js';
import type { JuteReader, JuteWriter } from '../wire/jute.js';
import { dataOf, readAcl, readStat, type SeenStat, writeAcl } from '../wire/records.js';

export interface SourceAddress {
  readonly host: string;
  readonly port: number;
  /** A user that may read all nodes and change their ACLs, such as `super:password`. Default: none. */
  readonly user?: string | undefined;
  /** Log in as `user` with SASL DIGEST-MD5, instead of the `digest` scheme. */
  readonly sasl?: boolean | undefined;
}

/** A node without its data. */
export interface SourceNode extends Required<Omit<CopiedNode, 'data'>> {
  readonly dataLength: number;
  /** The full paths of the children. */
  readonly children: readonly string[];
}

/** The requested session timeout, which the server lowers to its maximum, and the limit of a response. */
const MAX_INT = 2 ** 31 - 1;
const RECURSIVE = 1;
/** `SESSIONCLOSEDREQUIRESASLAUTH`. */
const SASL_REQUIRED = -124;
const MAX_PING_INTERVAL_MS = 5_000;
/** A source that has sent nothing for this long counts as lost. */
const MAX_SILENCE_MS = 20_000;
/** Nodes per round of requests. */
const BATCH_SIZE = 200;

export const childPath = (parent: string, name: string): string => `${parent === ROOT ? '' : parent}/${name}`;

/** Splits paths into rounds of requests. */
export function* batchesOf(paths: readonly string[]): Generator<readonly string[]> {
  for (let at = 0; at < paths.length; at += BATCH_SIZE) yield paths.slice(at, at + BATCH_SIZE);
}

/** Visits the whole tree breadth first, so parents come before their children. */
export async function walk(visit: (paths: readonly string[]) => Promise<readonly SourceNode[]>): Promise<void> {
  for (let level = [ROOT]; level.length > 0;) {
    const children: (readonly string[])[] = [];
    for (const paths of batchesOf(level)) for (const node of await visit(paths)) children.push(node.children);
    level = children.flat();
  }
}

export class Source {
  /** The highest zxid in any response so far. */
  lastZxid = 0;
  readonly title: string;
  readonly #client: WireClient;
  readonly #closed = new Latch();
  #stopPinging = () => {};
  #changed = new Set<string>();
  readonly #hasChanges = new WakeUp();

  /** @throws TenureError `BadOption` if the server does not respond, or rejects the user */
  static async connect(address: SourceAddress): Promise<Source> {
    const source = new Source(address);
    try {
      await source.#open();
      return source;
    } catch (error) {
      source.close();
      throw error;
    }
  }

  private constructor(readonly address: SourceAddress) {
    this.title = `The ZooKeeper at ${address.host}:${address.port}`;
    this.#client = new WireClient(address.port, address.host, MAX_INT);
    void this.#client.closed.then(() => this.#closed.set());
    this.#client.onEvent = ({ body }) => {
      body.int();
      body.int();
      const path = body.text();
      // The parent's counters change too.
      if (path !== CONFIG) this.#changed.add(path).add(parentOf(path) || ROOT);
      this.#hasChanges.set();
    };
  }

  async #open(): Promise<void> {
    const { user, sasl } = this.address;
    const cancel = realClock.after(MAX_SILENCE_MS, () => this.close());
    try {
      await this.#client.open({ timeoutMs: MAX_INT });
    } catch (cause) {
      throw new TenureError('BadOption', `${this.title} did not answer. Is that its client port?`, { cause });
    } finally {
      cancel();
    }
    this.#keepPinging();
    if (user !== undefined && sasl) await this.#logIn(user);
    else if (user !== undefined)
      await this.#request(OPERATION.auth, ROOT, (body) => body.int(0).text('digest').bytes(Buffer.from(user)));
    await this.sync();
  }

  async #logIn(user: string): Promise<void> {
    const [name = '', password = ''] = user.split(/:(.*)/s);
    // ZooKeeper refuses a token with an error, without a token, or by closing the connection.
    const exchange = async (token: Buffer) => {
      const answer = await this.#send(OPERATION.sasl, (body) => body.bytes(token)).catch(() => undefined);
      return answer?.error === 0 ? answer.body.bytes() : null;
    };
    const challenge = await exchange(Buffer.alloc(0));
    const response = challenge && responseTo(challenge, name, password);
    if (response && (await exchange(response))) return;
    const message = `${this.title} refused the SASL login of ${show(name)}. Check the password, and that it offers DIGEST-MD5. With Kerberos, log in as its digest superuser, without --sasl.`;
    throw new TenureError('BadOption', message);
  }

  /** Counts intervals and not time, so that a pause of this process is not taken for silence. */
  #keepPinging(): void {
    const client = this.#client;
    const intervalMs = Math.min(client.timeoutMs / 3, MAX_PING_INTERVAL_MS);
    let silentMs = 0;
    let bytesRead = 0;
    this.#stopPinging = every(realClock, intervalMs, () => {
      silentMs = client.bytesRead === bytesRead ? silentMs + intervalMs : 0;
      bytesRead = client.bytesRead;
      if (silentMs >= MAX_SILENCE_MS) this.close();
      else this.#send(OPERATION.ping).catch(() => {});
    });
  }

  /** The source's maximum session timeout. */
  get timeoutMs(): number {
    return this.#client.timeoutMs;
  }

  get isClosed(): boolean {
    return this.#closed.isSet;
  }

  /** Waits until the connected server has applied all that the ensemble has committed. */
  async sync(): Promise<void> {
    await this.#request(OPERATION.sync, ROOT, (body) => body.text(ROOT));
  }

  /** Starts collecting changes for {@link changes}. */
  async watch(): Promise<void> {
    await this.#request(OPERATION.addWatch, ROOT, (body) => body.text(ROOT).int(RECURSIVE));
  }

  /** Waits for changes and returns their paths, parents first. Returns early when `stop` is aborted. */
  async changes(stop: AbortSignal): Promise<string[]> {
    await anySet(this.#hasChanges, this.#closed, stop);
    if (this.isClosed) throw this.#lost();
    const paths = [...this.#changed].sort();
    this.#changed = new Set();
    this.#hasChanges.clear();
    return paths;
  }

  /** Returns those of the nodes that exist. */
  async nodes(paths: readonly string[]): Promise<SourceNode[]> {
    const found = await Promise.all(paths.map((path) => this.#node(path)));
    return found.filter((node) => node !== undefined);
  }

  async #node(path: string): Promise<SourceNode | undefined> {
    const [listing, access] = await Promise.all([
      this.#request(OPERATION.getChildren2, path, (body) => body.text(path).boolean(false)),
      this.#request(OPERATION.getAcl, path, (body) => body.text(path)),
    ]);
    if (!listing || !access) return undefined;
    const children = listing.list(() => childPath(path, listing.text())).filter((child) => child !== CONFIG);
    const { cversion, numChildren, ...stat } = readStat(listing);
    const acl = readAcl(access);
    // `cversion` counts an existing child once and a deleted one twice, so it wraps long before the sequence number.
    const created = (cversion + numChildren) >>> 1;
    return { ...stat, path, acl, aversion: readStat(access).aversion, created, children };
  }

  /** The data of a node with the fields that change with it. Undefined if the node does not exist. */
  async data(path: string): Promise<(Pick<CopiedNode, 'data'> & Pick<SeenStat, DataField>) | undefined> {
    const answer = await this.#request(OPERATION.getData, path, (body) => body.text(path).boolean(false));
    if (!answer) return undefined;
    const data = dataOf(answer.bytes());
    const { version, mtime, mzxid } = readStat(answer);
    return { data, version, mtime, mzxid };
  }

  /** Returns false if the ACL version does not match. */
  async setAcl(path: string, acl: readonly AclEntry[], version: number): Promise<boolean> {
    const { error } = await this.#send(OPERATION.setAcl, (body) => {
      writeAcl(body.text(path), acl);
      body.int(version);
    });
    if (error !== ERROR.BADVERSION) this.#check(error, path);
    return error !== ERROR.BADVERSION;
  }

  /** Throws what {@link setAcl} would, but changes nothing: ZooKeeper compares the version last, and this one is wrong. */
  async trySetAcl({ path, aversion }: SourceNode, acl: readonly AclEntry[]): Promise<void> {
    await this.setAcl(path, acl, (aversion + 2 ** 30) & MAX_INT);
  }

  close(): void {
    this.#stopPinging();
    void this.#client.hangUp();
  }

  async #send(operation: number, write?: (body: JuteWriter) => void): Promise<Packet> {
    const packet = await this.#client.request(operation, write).catch(() => {
      throw this.#lost();
    });
    this.#client.packets.length = 0;
    this.lastZxid = Math.max(this.lastZxid, packet.zxid);
    return packet;
  }

  #lost(): TenureError {
    const message = `${this.title} closed the connection or stopped answering. Run the import again: it resumes where it stopped.`;
    return new TenureError('RequestFailed', message);
  }

  async #request(operation: number, path: string, write: (body: JuteWriter) => void): Promise<JuteReader | undefined> {
    const { error, body } = await this.#send(operation, write);
    return this.#check(error, path) ? body : undefined;
  }

  /** Returns whether the node exists, and throws for any other error. */
  #check(error: number, path: string): boolean {
    if (error === ERROR.NONODE) return false;
    if (error === 0) return true;
    const hint =
      'Log in with --user as one who may read all nodes and change their ACLs, usually the super user. Add --sasl for a SASL user.';
    if (error === ERROR.NOAUTH)
      throw new TenureError('BadOption', `${this.title} denies access to ${show(path)}. ${hint}`);
    if (error === SASL_REQUIRED) throw new TenureError('BadOption', `${this.title} requires a login. ${hint}`);
    throw new TenureError('RequestFailed', `${this.title} refused a request for ${show(path)}: error ${error}.`);
  }
}

type DataField = 'version' | 'mtime' | 'mzxid';
