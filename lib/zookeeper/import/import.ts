/**
 * Migrates the tree of a running ZooKeeper into a cell while its clients keep working: an initial copy, then
 * incremental changes, then a final copy after writes are blocked.
 */
import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { every, realClock } from '../../base/clock.js';
import { TenureError } from '../../base/errors.js';
import type { OpenCell } from '../../cell/options.js';
import type { OutcomeCallback, SessionHandle } from '../../cell/types.js';
import { type JoinCellOptions, joinCell } from '../../gateway/join.js';
import { CONFIG, ROOT } from '../machine/paths.js';
import { read } from '../machine/reads.js';
import type { Tree } from '../machine/tree.js';
import type { AclEntry, AnyCommand, CopiedNode, Copy, Identity, Result, TreeEvent } from '../machine/types.js';
import { zookeeperProtocol } from '../protocol.js';
import { isStopped, Source, type SourceAddress, type SourceNode } from './source.js';

/** Nodes per round of reads, and per `copy` command. */
const BATCH_SIZE = 200;
const SUPERUSER: readonly Identity[] = [{ scheme: 'super', id: '' }];

/** The progress of an import. */
export interface Imported {
  /** The source nodes that were visited. */
  readonly nodes: number;
  /** The nodes that differed in the cell. */
  readonly copied: number;
  readonly removed: number;
}

export class Import {
  #nodes = 0;
  #copied = 0;
  #removed = 0;
  /** The owner of imported ephemeral nodes. While it is 0, they are skipped. */
  #session = 0;
  #stopKeepAlive = () => {};
  /** Rejects when the connection to the cell is lost. */
  readonly #lost: Promise<never>;

  /**
   * Connects to the source and joins the cell. Nothing else may write to the cell before the cut-over, because nodes
   * that the source lacks are deleted.
   *
   * @throws TenureError `BadOption` if the source does not respond, and the errors of {@link joinCell}
   * @example
   * const migration = await Import.open({ host: 'zk1', port: 2181 }, { name: 'shop', table: { tableName: 'cells' } });
   * await migration.copy();
   * console.log(await migration.cutOver());
   * await migration.close();
   */
  static async open(from: SourceAddress, to: JoinCellOptions): Promise<Import> {
    const source = await Source.connect(from);
    let hangUp = () => {};
    const lost = new Promise<never>((_, reject) => {
      const message = 'The import was cut off from the cell. Run it again: it resumes where it stopped.';
      hangUp = () => reject(new TenureError('RequestFailed', message));
    });
    lost.catch(() => {}); // The error surfaces where a write is awaited.
    try {
      const cell = await joinCell(zookeeperProtocol, to, {
        events: () => {},
        sessionLost: () => hangUp(),
        hangUp: () => hangUp(),
      });
      return new Import(source, cell, lost);
    } catch (error) {
      source.close();
      throw error;
    }
  }

  private constructor(
    private readonly source: Source,
    private readonly opened: OpenCell<Tree, AnyCommand, Result, TreeEvent>,
    lost: Promise<never>,
  ) {
    this.#lost = lost;
  }

  /** Makes the cell match the source, except for ephemeral nodes. */
  async copy(): Promise<Imported> {
    return this.#walk((paths) => this.#copyNodes(paths));
  }

  /**
   * Copies the tree, then follows its changes until `stop`. Calls `onProgress` after the initial copy and after each
   * change.
   */
  async follow(stop: AbortSignal, onProgress: (imported: Imported) => void): Promise<void> {
    await this.source.watch();
    onProgress(await this.copy());
    while (!stop.aborted) {
      const paths = await this.source.changes(stop);
      if (paths.length === 0) continue;
      for (let at = 0; at < paths.length; at += BATCH_SIZE) await this.#copyNodes(paths.slice(at, at + BATCH_SIZE));
      onProgress(this.#imported());
    }
  }

  /**
   * Blocks writes at the source, node by node from the root, and copies each node afterwards, so no write is lost.
   * Clients can still read at the source. Ephemeral nodes are copied too. They expire after the source's maximum
   * session timeout, unless their clients replace them first.
   */
  async cutOver(): Promise<Imported> {
    const { cell } = this.opened;
    const { timeoutMs } = this.source;
    const { id } = await this.#done<SessionHandle>((callback) =>
      cell.openSession(timeoutMs, randomBytes(16), callback),
    );
    this.#session = id;
    this.#stopKeepAlive = every(realClock, timeoutMs / 3, () => void cell.keepAlive(id));
    return this.#walk((paths) => this.#blockAndCopy(paths));
  }

  /** Makes the source writable again after a cut-over. Writes made to the cell since then are not copied back. */
  async undo(): Promise<number> {
    let restored = 0;
    await this.#walk(async (paths) => {
      const nodes = await this.#read(paths);
      for (const { path } of nodes.filter(({ acl }) => isStopped(acl))) {
        await this.source.setAcl(path, this.#aclInCell(path), -1);
        restored += 1;
      }
      return nodes;
    });
    return restored;
  }

  async close(): Promise<void> {
    this.#stopKeepAlive();
    this.source.close();
    await this.opened.close();
  }

  /** Breadth first, so that parents exist before their children. */
  async #walk(visit: (paths: readonly string[]) => Promise<readonly SourceNode[]>): Promise<Imported> {
    this.#nodes = 0;
    for (let level = [ROOT]; level.length > 0; ) {
      const next: string[] = [];
      for (let at = 0; at < level.length; at += BATCH_SIZE) {
        const nodes = await visit(level.slice(at, at + BATCH_SIZE));
        this.#nodes += nodes.length;
        for (const { children } of nodes) next.push(...children);
      }
      level = next;
    }
    return this.#imported();
  }

  #imported(): Imported {
    return { nodes: this.#nodes, copied: this.#copied, removed: this.#removed };
  }

  async #read(paths: readonly string[]): Promise<SourceNode[]> {
    const found = await Promise.all(paths.map((path) => this.source.node(path)));
    return found.filter((node) => node !== undefined);
  }

  /** Copies these nodes to the cell, and deletes children that the source lacks. */
  async #copyNodes(paths: readonly string[]): Promise<SourceNode[]> {
    const found = await this.#read(paths);
    const all = this.#session === 0 ? found.filter(({ isEphemeral }) => !isEphemeral) : found;
    const nodes = all.map((node) => this.#withOriginalAcl(node)).filter((node) => this.#differs(node));
    const gone = all.flatMap((node) => this.#goneFrom(node));
    this.#copied += nodes.length;
    this.#removed += gone.length;
    const copy: Copy = { do: 'copy', nodes: nodes.map(({ children: _, ...node }) => node), gone };
    if (nodes.length + gone.length > 0)
      await this.#done((callback) => this.opened.cell.write(this.#session, copy, callback));
    return all;
  }

  async #blockAndCopy(paths: readonly string[]): Promise<SourceNode[]> {
    // Save each ACL in the cell before it is replaced at the source.
    for (let left = paths; left.length > 0; ) {
      const nodes = await this.#copyNodes(left);
      const stopped = await Promise.all(nodes.map((node) => this.source.stopWrites(node)));
      left = nodes.filter((_, at) => !stopped[at]).map(({ path }) => path);
    }
    return this.#copyNodes(paths);
  }

  /** Returns the node with the ACL that it had before writes were blocked. */
  #withOriginalAcl(node: SourceNode): SourceNode {
    if (!isStopped(node.acl)) return node;
    const { stat } = read(this.#tree, { get: 'acl', path: node.path }, SUPERUSER) as { stat?: CopiedNode };
    return { ...node, acl: this.#aclInCell(node.path), aversion: stat!.aversion };
  }

  #aclInCell(path: string): readonly AclEntry[] {
    const found = read(this.#tree, { get: 'acl', path }, SUPERUSER);
    if (found.error === undefined) return found.acl!;
    const message = `Writes to ${path} were blocked by a cut-over to another cell. Undo that one first: \`tenure cell import --undo\`.`;
    throw new TenureError('BadOption', message);
  }

  #differs(node: SourceNode): boolean {
    const here = this.#tree.at(node.path);
    if (here === undefined) return true;
    const keys = ['data', 'ctime', 'mtime', 'version', 'aversion', 'created'] as const;
    return keys.some((key) => here[key] !== node[key]) || !isDeepStrictEqual(here.acl, node.acl);
  }

  /** The descendants that exist in the cell but not at the source, children before their parents. */
  #goneFrom({ path, children }: SourceNode): string[] {
    const there = new Set([...children, CONFIG]);
    const here = [...(this.#tree.at(path)?.children ?? [])].map((name) => `${path === ROOT ? '' : path}/${name}`);
    return here.filter((child) => !there.has(child)).flatMap((child) => this.#below(child));
  }

  #below(path: string): string[] {
    const children = [...(this.#tree.at(path)?.children ?? [])];
    return [...children.flatMap((name) => this.#below(`${path}/${name}`)), path];
  }

  get #tree(): Tree {
    return this.opened.cell.state;
  }

  #done<T>(begin: (callback: OutcomeCallback<T>) => void): Promise<T> {
    const done = new Promise<T>((resolve, reject) => {
      begin((outcome) => {
        if (outcome.ok) resolve(outcome.value);
        else reject(new TenureError('RequestFailed', `The session of the import has ${outcome.why}. Run it again.`));
      });
    });
    return Promise.race([done, this.#lost]);
  }
}
