/** The source of an import: a running ZooKeeper ensemble, read and watched through its client port. */

import { every, realClock } from '../../base/clock.js';
import { TenureError } from '../../base/errors.js';
import { CONFIG, parentOf, ROOT, ZOOKEEPER } from '../machine/paths.js';
import type { AclEntry, CopiedNode } from '../machine/types.js';
import { WireClient } from '../wire/client.js';
import { ERROR, OPERATION } from '../wire/codes.js';
import type { JuteReader, JuteWriter } from '../wire/jute.js';
import { dataOf, readAcl, readStat, writeAcl } from '../wire/records.js';

export interface SourceAddress {
  readonly host: string;
  readonly port: number;
  /** A user that may read all nodes and change their ACLs, such as `super:password`. Default: none. */
  readonly user?: string | undefined;
}

export interface SourceNode extends CopiedNode {
  /** The full paths of the children. */
  readonly children: readonly string[];
}

/** The requested session timeout. The server lowers it to its maximum. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;
const RECURSIVE = 1;

/** An ACL entry that grants nothing, and marks a node whose writes are blocked. */
const MARK: AclEntry = { scheme: 'digest', id: 'moved:by-tenure', perms: 0 };
const READ_AND_ADMIN = 1 + 16;

/** Whether {@link Source.stopWrites} has blocked writes to the node. */
export const isStopped = (acl: readonly AclEntry[]): boolean => acl.some(({ id }) => id === MARK.id);

export class Source {
  readonly #client: WireClient;
  readonly #stopPinging: () => void;
  #changed = new Set<string>();
  #wake: () => void = () => {};

  /** @throws TenureError `BadOption` if the server does not respond */
  static async connect({ host, port, user }: SourceAddress): Promise<Source> {
    const title = `The ZooKeeper at ${host}:${port}`;
    try {
      const client = await WireClient.connect(port, { host, timeoutMs: MAX_TIMEOUT_MS });
      const source = new Source(client, title);
      if (user === undefined) return source;
      await source.#request(OPERATION.auth, '', (body) => body.int(0).text('digest').bytes(Buffer.from(user)));
      return source;
    } catch (cause) {
      throw new TenureError('BadOption', `${title} did not answer. Is that its client port?`, { cause });
    }
  }

  private constructor(
    client: WireClient,
    private readonly title: string,
  ) {
    this.#client = client;
    const ping = () => void client.request(OPERATION.ping).catch(() => {});
    this.#stopPinging = every(realClock, client.timeoutMs / 3, ping);
    void client.closed.then(() => this.#wake());
    client.onEvent = ({ body }) => {
      body.int();
      body.int();
      const path = body.text();
      // The parent's counters change too.
      this.#changed.add(path).add(parentOf(path) || ROOT);
      this.#wake();
    };
  }

  /** The source's maximum session timeout. */
  get timeoutMs(): number {
    return this.#client.timeoutMs;
  }

  /** Starts collecting changes for {@link changes}. */
  async watch(): Promise<void> {
    await this.#request(OPERATION.addWatch, ROOT, (body) => body.text(ROOT).int(RECURSIVE));
  }

  /** Waits for changes and returns their paths, parents first. Returns early when `stop` is aborted. */
  async changes(stop: AbortSignal): Promise<string[]> {
    if (this.#changed.size === 0 && !stop.aborted) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        stop.addEventListener('abort', () => resolve(), { once: true });
      });
    }
    if (this.#changed.size === 0 && !stop.aborted) await this.#request(OPERATION.ping, ''); // The connection has closed, so this throws.
    const paths = [...this.#changed].sort();
    this.#changed = new Set();
    this.#client.packets.length = 0;
    return paths;
  }

  /** Undefined if the node does not exist. */
  async node(path: string): Promise<SourceNode | undefined> {
    const [data, children, acl] = await Promise.all([
      this.#request(OPERATION.getData, path, (body) => body.text(path).boolean(false)),
      this.#request(OPERATION.getChildren2, path, (body) => body.text(path).boolean(false)),
      this.#request(OPERATION.getAcl, path, (body) => body.text(path)),
    ]);
    if (!data || !children || !acl) return undefined;
    const content = dataOf(data.bytes());
    const { ctime, mtime, version, isEphemeral } = readStat(data);
    const names = children.list(() => children.text());
    const { cversion, numChildren } = readStat(children);
    const access = readAcl(acl);
    const { aversion } = readStat(acl);
    return {
      ...{ path, data: content, acl: access, ctime, mtime, version, aversion, isEphemeral },
      // `cversion` counts creations and deletions: once for an existing child, twice for a deleted one.
      created: ((cversion + numChildren) / 2) | 0,
      children: names.map((name) => `${path === ROOT ? '' : path}/${name}`).filter((child) => child !== CONFIG),
    };
  }

  /**
   * Replaces the node's ACL, so that only the superuser can write to it or create and delete its children.
   * @returns false if the ACL has changed since the node was read
   */
  async stopWrites({ path, acl, aversion, isEphemeral }: SourceNode): Promise<boolean> {
    const isOwn = path === ZOOKEEPER || path.startsWith(`${ZOOKEEPER}/`);
    if (isOwn || isEphemeral || isStopped(acl)) return true;
    return this.setAcl(path, [...acl.map((one) => ({ ...one, perms: one.perms & READ_AND_ADMIN })), MARK], aversion);
  }

  /** Returns false if the ACL version does not match. */
  async setAcl(path: string, acl: readonly AclEntry[], version: number): Promise<boolean> {
    const write = (body: JuteWriter) => {
      writeAcl(body.text(path), acl);
      body.int(version);
    };
    const { error } = await this.#client.request(OPERATION.setAcl, write);
    if (error !== ERROR.BADVERSION) this.#check(error, path);
    return error !== ERROR.BADVERSION;
  }

  close(): void {
    this.#stopPinging();
    void this.#client.hangUp();
  }

  async #request(operation: number, path: string, write?: (body: JuteWriter) => void): Promise<JuteReader | undefined> {
    const { error, body } = await this.#client.request(operation, write);
    return this.#check(error, path) ? body : undefined;
  }

  /** Returns whether the node exists, and throws for any other error. */
  #check(error: number, path: string): boolean {
    if (error === ERROR.NONODE) return false;
    if (error === 0) return true;
    const hint = 'Log in with --user as one who may read all nodes and change their ACLs, usually the super user.';
    if (error === ERROR.NOAUTH) throw new TenureError('BadOption', `${this.title} denies access to ${path}. ${hint}`);
    throw new TenureError(
      'RequestFailed',
      `${this.title} refused a request for ${path || 'a session'}: error ${error}.`,
    );
  }
}
