/** The znodes by path, with indexes of ephemeral nodes, container and TTL nodes, and quotas. */
import { limitsOf, nameOf, parentOf, quotaKeptAt, ROOT } from './paths.js';
import type { AclEntry, NodeKind, Stat } from './types.js';
import { aclWeight, DEFAULT_QUOTA, dataWeight, nodeWeight } from './weight.js';

export interface Node {
  data: string | null;
  acl: readonly AclEntry[];
  czxid: number;
  mzxid: number;
  pzxid: number;
  ctime: number;
  mtime: number;
  version: number;
  aversion: number;
  /** The number of children ever created, which is the next sequence number. */
  created: number;
  kind: NodeKind;
  session: number;
  ttlMs: number | undefined;
  /** Child names. Undefined until the first child is created. */
  children: Set<string> | undefined;
}

/** The decoded size of a base64 string. */
export function byteLength(data: string | null): number {
  if (!data) return 0;
  return (data.length / 4) * 3 - (data.endsWith('==') ? 2 : data.endsWith('=') ? 1 : 0);
}

export function statOf(node: Node): Stat {
  const numChildren = node.children?.size ?? 0;
  return {
    czxid: node.czxid,
    mzxid: node.mzxid,
    ctime: node.ctime,
    mtime: node.mtime,
    version: node.version,
    // Counts creations and deletions, so a deleted child counts twice. Wraps at 32 bits like all versions.
    cversion: (node.created * 2 - numChildren) | 0,
    aversion: node.aversion,
    session: node.session,
    kind: node.kind,
    ttlMs: node.ttlMs,
    dataLength: byteLength(node.data),
    numChildren,
    pzxid: node.pzxid,
  };
}

export class Tree {
  readonly #nodes = new Map<string, Node>();
  readonly #ephemerals = new Map<number, Set<string>>();
  /** The paths of container and TTL nodes. */
  readonly expirable = new Set<string>();
  /** The paths that have a quota. */
  readonly quotas = new Set<string>();
  /** The total size of all paths and data. */
  bytes = 0;
  /** The total weight of all nodes. `quota` is its limit. */
  weight = 0;
  quota = DEFAULT_QUOTA;
  #undo: (() => void)[] | undefined;

  get size(): number {
    return this.#nodes.size;
  }

  get ephemerals(): number {
    let count = 0;
    for (const paths of this.#ephemerals.values()) count += paths.size;
    return count;
  }

  /** The empty path also means the root, because {@link parentOf} returns it for the root's children. */
  at(path: string): Node | undefined {
    return this.#nodes.get(path === '' ? ROOT : path);
  }

  /** In unspecified order. */
  entries(): IterableIterator<[string, Node]> {
    return this.#nodes.entries();
  }

  /** Yields the node at a path and all its descendants. */
  *from(path: string): Generator<Node> {
    const paths = [path];
    for (let next = paths.pop(); next !== undefined; next = paths.pop()) {
      const node = this.at(next);
      if (!node) continue;
      yield node;
      for (const name of node.children ?? []) paths.push(`${next === ROOT ? '' : next}/${name}`);
    }
  }

  /** The paths of the ephemeral nodes of a session, sorted. */
  ephemeralsOf(session: number): string[] {
    return [...(this.#ephemerals.get(session) ?? [])].sort();
  }

  /** The parent must exist, and the node must not. */
  add(path: string, node: Node): void {
    this.#nodes.set(path, node);
    this.bytes += path.length + byteLength(node.data);
    this.weight += nodeWeight(path, node);
    if (path !== ROOT) {
      const parent = this.at(parentOf(path)!)!;
      parent.children ??= new Set();
      parent.children.add(nameOf(path));
    }
    if (node.kind === 'ephemeral') {
      const paths = this.#ephemerals.get(node.session);
      if (paths) paths.add(path);
      else this.#ephemerals.set(node.session, new Set([path]));
    } else if (node.kind !== 'persistent') this.expirable.add(path);
    const limited = quotaKeptAt(path, limitsOf);
    if (limited) this.quotas.add(limited);
    this.#undo?.push(() => this.remove(path, node));
  }

  /** The node must exist and have no children. */
  remove(path: string, node: Node): void {
    this.#nodes.delete(path);
    this.weight -= nodeWeight(path, node);
    this.bytes -= path.length + byteLength(node.data);
    this.at(parentOf(path)!)!.children!.delete(nameOf(path));
    if (node.kind === 'ephemeral') {
      const paths = this.#ephemerals.get(node.session)!;
      paths.delete(path);
      if (paths.size === 0) this.#ephemerals.delete(node.session);
    } else if (node.kind !== 'persistent') this.expirable.delete(path);
    const limited = quotaKeptAt(path, limitsOf);
    if (limited) this.quotas.delete(limited);
    this.#undo?.push(() => this.add(path, node));
  }

  change(node: Node, to: Partial<Node>): void {
    if (this.#undo) {
      const before = { ...node };
      this.#undo.push(() => this.change(node, before));
    }
    if (to.data !== undefined) this.bytes += byteLength(to.data) - byteLength(node.data);
    if (to.data !== undefined) this.weight += dataWeight(to.data) - dataWeight(node.data);
    if (to.acl !== undefined) this.weight += aclWeight(to.acl) - aclWeight(node.acl);
    Object.assign(node, to);
  }

  /** Runs `run` atomically: its changes are rolled back if it returns false. */
  atomically(run: () => boolean): void {
    const undo: (() => void)[] = [];
    this.#undo = undo;
    const commits = run();
    this.#undo = undefined;
    if (!commits) for (const back of undo.reverse()) back();
  }
}
