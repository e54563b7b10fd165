/** Writes the differences between source nodes and the cell's tree, in commands of bounded size, one at a time. */
import { show, TenureError } from '../../../base/errors.js';
import type { MigrationTarget } from '../../gateway/migration.js';
import { ZXID_VERSION } from '../machine/copy.js';
import type { ZooKeeperTypes } from '../machine/machine.js';
import { CONFIG } from '../machine/paths.js';
import type { Node } from '../machine/tree.js';
import type { CopiedNode } from '../machine/types.js';
import { sameAcl } from './block.js';
import { Ledger, RESERVED } from './ledger.js';
import { childPath, type Source, type SourceNode } from './source.js';
import { LOWEST_AFTER_IMPORT, zxidAbove } from './zxids.js';

export type Target = MigrationTarget<ZooKeeperTypes>;

/** The size of a command, as JSON. A larger node forms its own command. */
const COMMAND_BYTES = 250_000;
/** The node data that is requested from the source at once. */
const READ_BYTES = 4_000_000;
const LEDGER_TRIES = 5;

export class Copier {
  copied = 0;
  removed = 0;
  /** Whether to compare each node with the ledger too. A cut-over does not, because a following import may still write. */
  isFollowing = false;
  /** The next command. */
  #nodes: CopiedNode[] = [];
  #gone: string[] = [];
  #bytes = 0;
  readonly #ledger: Ledger;

  constructor(
    private readonly source: Source,
    private readonly target: Target,
    private readonly cell: string,
    private readonly overwrite: boolean,
  ) {
    this.#ledger = new Ledger(target);
  }

  /** @throws TenureError `BadOption` if a client has written to the cell */
  async checkUnused(): Promise<void> {
    await this.target.sync();
    await this.target.step(() => this.source.sync());
    for (const [path, node] of this.target.state.entries()) this.#checkCopied(path, node);
    // A following import may write between the reads of the ledger and of the cell.
    for (let tries = 1; !(await this.#ledger.open()) && !this.overwrite; tries += 1) {
      if (tries === LEDGER_TRIES) throw this.#inUse(undefined);
      await this.target.sync();
    }
  }

  /**
   * Makes the cell match the source at these paths, once {@link flush} has returned. Parents must come before their
   * children, and no path twice. Ephemeral nodes are copied only if the target has a session.
   * @param nodes the nodes that exist at the paths
   */
  async copy(paths: readonly string[], nodes: readonly SourceNode[]): Promise<void> {
    const found = new Set(nodes.map(({ path }) => path));
    for (const path of paths) if (!found.has(path)) await this.#remove(path);
    let wanted: SourceNode[] = [];
    let bytes = 0;
    for (const node of nodes) {
      if (!(await this.#prepare(node))) continue;
      this.#checkUnchanged(node.path);
      wanted.push(node);
      bytes += node.dataLength;
      if (bytes < READ_BYTES) continue;
      await this.#add(wanted);
      wanted = [];
      bytes = 0;
    }
    await this.#add(wanted);
  }

  async flush(): Promise<void> {
    await this.#send();
    await this.#ledger.settle();
  }

  async #send(): Promise<void> {
    const nodes = this.#nodes;
    const gone = this.#gone;
    this.#nodes = [];
    this.#gone = [];
    this.#bytes = 0;
    if (nodes.length + gone.length === 0) return;
    // The zxids of the nodes must not exceed the cell's own.
    if (this.#keepsZxids) await this.target.advance(zxidAbove(this.source));
    await this.#ledger.write(nodes, gone);
  }

  get #keepsZxids(): boolean {
    return this.target.version >= ZXID_VERSION;
  }

  /**
   * A copied node keeps the source's zxid, so one with a zxid that the source has not issued is a client's. That also
   * finds ephemeral nodes, which the ledger leaves out.
   */
  #checkCopied(path: string, { mzxid }: Node): void {
    const lastCopied = this.target.index < LOWEST_AFTER_IMPORT ? 0 : this.source.lastZxid;
    if (!this.overwrite && mzxid > lastCopied && !RESERVED.test(path)) throw this.#inUse(path);
  }

  #checkUnchanged(path: string): void {
    if (this.isFollowing && !this.overwrite && !this.#ledger.isUnchanged(path)) throw this.#inUse(undefined);
  }

  #inUse(path: string | undefined): TenureError {
    const cell = `cell ${show(this.cell)}`;
    const problem =
      path === undefined
        ? `Clients have changed ${cell} since the last import, or another import is running, or a release before 0.15 has made it.`
        : `Clients have written to ${cell}, for example to ${show(path)}, or it was imported from another ZooKeeper.`;
    const remedy = 'The import would undo their changes. Check --cell. To discard the changes, add --overwrite.';
    return new TenureError('BadOption', `${problem} ${remedy}`);
  }

  /** Removes from the cell what the source's node replaces, and returns whether the node must be copied. */
  async #prepare(node: SourceNode): Promise<boolean> {
    const { state, session } = this.target;
    const here = state.at(node.path);
    const isWanted = !node.isEphemeral || session !== 0;
    if (here === undefined) return isWanted;
    if (this.#keepsZxids) this.#checkCopied(node.path, here);
    // A copy changes neither the kind of a node nor its owner.
    const hasOtherOwner = node.isEphemeral && isWanted && here.session !== session;
    if (here.kind !== (node.isEphemeral ? 'ephemeral' : 'persistent') || hasOtherOwner) {
      await this.#remove(node.path);
      return isWanted;
    }
    const there = new Set(node.children).add(CONFIG);
    for (const name of [...(here.children ?? [])]) {
      if (!there.has(childPath(node.path, name))) await this.#remove(childPath(node.path, name));
    }
    return isWanted && this.#differs(here, node);
  }

  /** Data never changes without its version, so it need not be read. */
  #differs(here: Node, node: SourceNode): boolean {
    const keys = ['ctime', 'mtime', 'version', 'aversion', 'created'] as const;
    if (keys.some((key) => here[key] !== node[key]) || !sameAcl(here.acl, node.acl)) return true;
    return this.#keepsZxids && (here.czxid !== node.czxid || here.mzxid !== node.mzxid || here.pzxid < node.pzxid);
  }

  async #add(nodes: readonly SourceNode[]): Promise<void> {
    const contents = await this.target.step(() => Promise.all(nodes.map(({ path }) => this.source.data(path))));
    for (const [at, { children: _, dataLength: __, ...node }] of nodes.entries()) {
      const content = contents[at];
      if (content === undefined) {
        await this.#remove(node.path);
        continue;
      }
      const copied = { ...node, ...content };
      await this.#makeRoom(copied);
      this.#nodes.push(copied);
      this.copied += 1;
    }
  }

  /** Removes a node and its descendants, children first. */
  async #remove(root: string): Promise<void> {
    const { state } = this.target;
    const paths = state.at(root) ? [root] : [];
    for (const path of paths) for (const name of state.at(path)!.children ?? []) paths.push(childPath(path, name));
    if (this.#keepsZxids) for (const path of paths) this.#checkCopied(path, state.at(path)!);
    for (const path of paths.reverse()) {
      await this.#makeRoom(path);
      this.#gone.push(path);
      this.removed += 1;
    }
  }

  async #makeRoom(item: CopiedNode | string): Promise<void> {
    const bytes = Buffer.byteLength(JSON.stringify(item));
    if (this.#bytes + bytes > COMMAND_BYTES) await this.#send();
    this.#bytes += bytes;
  }
}
