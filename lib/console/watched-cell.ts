/** One cell as its log shows it: the tree, sessions and gateways. It is read when a page asks, and not otherwise. */

import { realClock } from '../base/clock.js';
import { show, TenureError } from '../base/errors.js';
import { type CellTable, type ObservedCell, observeCell } from '../cell/options.js';
import type { Fold } from '../cell/replicated-state.js';
import { zookeeper } from '../zookeeper/machine/machine.js';
import { byteLength, type Node, type Tree } from '../zookeeper/machine/tree.js';
import type { AnyCommand, Result, TreeEvent } from '../zookeeper/machine/types.js';
import type { CellView, NodeView, SessionView } from './cell-view.js';

/** A tree may have millions of nodes, and a page shows the first ones. */
const MOST_NODES = 400;
const MOST_CHILDREN = 60;
const MOST_SESSIONS = 200;

type State = Fold<Tree, AnyCommand, Result, TreeEvent>;

/** Asks a gateway how many watches it holds. Undefined if it does not say. */
export type WatchesAt = (gateway: number) => Promise<number | undefined>;

export class WatchedCell {
  #cell: ObservedCell<Tree, AnyCommand, Result, TreeEvent> | undefined;
  #looking: Promise<State> | undefined;

  constructor(
    private readonly place: CellTable & { readonly name: string },
    private readonly watchesAt?: WatchesAt,
  ) {}

  /**
   * @param path where the tree begins
   * @throws TenureError if it cannot be read
   */
  async look(path: string): Promise<CellView> {
    // Pages that ask at the same time share a read.
    this.#looking ??= this.#read().finally(() => {
      this.#looking = undefined;
    });
    const view = viewOf(this.place.name, await this.#looking, path);
    const asked = view.gateways.map(async (one) => ({ ...one, watches: await this.watchesAt?.(one.id) }));
    return { ...view, gateways: await Promise.all(asked) };
  }

  close(): void {
    this.#cell?.close();
  }

  async #read(): Promise<State> {
    this.#cell ??= await observeCell(this.place, zookeeper);
    if (this.#cell !== undefined) return this.#cell.observer.look();
    const { name, tableName } = this.place;
    throw new TenureError('BadOption', `there is no cell ${show(name)} in table ${show(tableName)} yet`);
  }
}

function viewOf(name: string, { slot, index, state, sessions, gateways }: State, path: string): CellView {
  const served = new Map<number, number>();
  for (const { gateway } of sessions.values()) served.set(gateway, (served.get(gateway) ?? 0) + 1);
  const { nodes, bytes } = zookeeper.size(state);
  return {
    ...{ name, slot, index, nodes, bytes, path },
    readAt: realClock.now().wall,
    gateways: [...gateways].map(([id, { pokedAt }]) => ({ id, sessions: served.get(id) ?? 0, address: pokedAt })),
    sessions: sessionsOf({ sessions, state }),
    allSessions: sessions.size,
    tree: treeFrom(state, path),
  };
}

function sessionsOf({ sessions, state }: Pick<State, 'sessions' | 'state'>): SessionView[] {
  const shown: SessionView[] = [];
  for (const [id, { ttlMs, gateway }] of sessions) {
    if (shown.length === MOST_SESSIONS) break;
    shown.push({ id, ttlMs, gateway, nodes: state.ephemeralsOf(id).length });
  }
  return shown;
}

/** Level by level: what is near the root is shown first, however many nodes are below. */
function treeFrom(tree: Tree, path: string): NodeView | undefined {
  const root = tree.at(path);
  if (root === undefined) return undefined;
  const top = nodeView(path.slice(path.lastIndexOf('/') + 1) || '/', root);
  const level: [string, Node, NodeView][] = [[path === '/' ? '' : path, root, top]];
  let left = MOST_NODES;
  for (const [at, node, view] of level) {
    const names: string[] = [];
    for (const name of node.children ?? []) {
      if (left === 0 || names.length === MOST_CHILDREN) break;
      names.push(name);
      left -= 1;
    }
    view.more = (node.children?.size ?? 0) - names.length;
    for (const name of names.sort()) {
      const child = tree.at(`${at}/${name}`)!;
      const shown = nodeView(name, child);
      view.children.push(shown);
      level.push([`${at}/${name}`, child, shown]);
    }
  }
  return top;
}

const nodeView = (name: string, { kind, session, version, data }: Node): NodeView => {
  return { name, kind, session, version, bytes: byteLength(data), children: [], more: 0 };
};
