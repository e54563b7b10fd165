/** What imports have left in a cell. It tells a client's change from a copy, whatever the zxids of the two are. */
import { hash } from 'node:crypto';
import type { MigrationTarget } from '../../gateway/migration.js';
import type { ZooKeeperTypes } from '../machine/machine.js';
import type { Node } from '../machine/tree.js';
import type { CopiedNode } from '../machine/types.js';

/** The server's own nodes. It counts the usage of quotas there. */
export const RESERVED = /^\/zookeeper(\/|$)/;

type Versions = Pick<Node, 'ctime' | 'mtime' | 'version' | 'aversion' | 'created'>;

/** No data changes without its version, and no ACL. `created` is the next sequence number. An untouched root has 0. */
function fingerprint(path: string, { ctime, mtime, version, aversion, created }: Versions): bigint {
  if (RESERVED.test(path) || (path === '/' && version + aversion + created === 0)) return 0n;
  return BigInt(`0x${hash('sha256', JSON.stringify([path, ctime, mtime, version, aversion, created])).slice(0, 32)}`);
}

/** Ephemeral nodes do not count, because they expire by themselves. */
const ofNode = (path: string, node: Node | undefined): bigint =>
  node === undefined || node.kind === 'ephemeral' ? 0n : fingerprint(path, node);

/** The digest of a tree is the XOR of its nodes' fingerprints, so it is 0 for an empty cell. */
export class Ledger {
  readonly #fingerprints = new Map<string, bigint>();
  #digest = 0n;
  #stored: string | undefined;

  constructor(private readonly target: MigrationTarget<ZooKeeperTypes>) {}

  /** Takes the cell as it is. Returns whether it is as the last import has left it, or empty if there was none. */
  async open(): Promise<boolean> {
    const { target } = this;
    this.#stored = (await target.step(() => target.note.read())) ?? '0';
    this.#fingerprints.clear();
    this.#digest = 0n;
    for (const [path, node] of target.state.entries()) this.#set(path || '/', ofNode(path || '/', node));
    return this.#stored.split(' ').includes(this.#digest.toString(16));
  }

  /** Whether no client has changed the node since {@link open}. */
  isUnchanged(path: string): boolean {
    return ofNode(path, this.target.state.at(path)) === (this.#fingerprints.get(path) ?? 0n);
  }

  /** Stores the digests from before and after the write first, so that an interrupted import can be repeated. */
  async write(nodes: readonly CopiedNode[], gone: readonly string[]): Promise<void> {
    const changes = new Map(gone.map((path) => [path, 0n]));
    for (const node of nodes) changes.set(node.path, node.isEphemeral ? 0n : fingerprint(node.path, node));
    let after = this.#digest;
    for (const [path, print] of changes) after ^= print ^ (this.#fingerprints.get(path) ?? 0n);
    await this.#store(this.#digest, after);
    await this.target.write({ do: 'copy', nodes, gone });
    // The cell skips a node that it cannot apply, such as one whose parent is gone.
    for (const path of changes.keys()) this.#set(path, ofNode(path, this.target.state.at(path)));
  }

  /** Stores the current digest alone. Otherwise a client could undo the last write unnoticed. */
  settle(): Promise<void> {
    return this.#store(this.#digest);
  }

  async #store(...digests: bigint[]): Promise<void> {
    const text = digests.map((digest) => digest.toString(16)).join(' ');
    if (text !== this.#stored) await this.target.step(() => this.target.note.write(text));
    this.#stored = text;
  }

  #set(path: string, print: bigint): void {
    this.#digest ^= print ^ (this.#fingerprints.get(path) ?? 0n);
    if (print === 0n) this.#fingerprints.delete(path);
    else this.#fingerprints.set(path, print);
  }
}
