/** The copy-on-write B-tree of the state, and the largest index under a prefix of one. */
import btree from 'sorted-btree';
import { SLICE_ITEMS, type Sliced } from '../../gateway/slices.js';

// The package is CommonJS. Node imports its exports as the default, and bundlers import the class.
export const BTree = btree.default ?? btree;
export type Tree<K, V> = InstanceType<typeof BTree<K, V>>;

/** The package does not declare this. The key of a child is the highest in it. */
interface TreeNode<V> {
  readonly keys: readonly string[];
  readonly values: readonly V[];
  readonly children?: readonly TreeNode<V>[];
}

/** A node of a tree that was cloned never changes, so its maximum is computed once. */
const maxima = new WeakMap<object, number>();

/** Takes logarithmic time, plus that for the nodes that are new since the last call. Returns 0 if there is no such key. */
export function* maxUnder<V>(tree: Tree<string, V>, prefix: string, indexOf: (value: V) => number): Sliced<number> {
  let visited = 0;
  /** @param after a key that is lower than all in the node */
  function* visit(node: TreeNode<V>, after: string): Sliced<number> {
    const { keys, values, children } = node;
    const isInside = after.startsWith(prefix) && keys.at(-1)?.startsWith(prefix);
    if (isInside && maxima.has(node)) return maxima.get(node)!;
    let max = 0;
    for (const [n, key] of keys.entries()) {
      if (key < prefix) continue;
      const isUnder = isInside || key.startsWith(prefix);
      if (children) max = Math.max(max, yield* visit(children[n]!, keys[n - 1] ?? after));
      else if (isUnder) max = Math.max(max, indexOf(values[n]!));
      if (!isUnder) break;
      if (++visited % SLICE_ITEMS === 0) yield;
    }
    if (isInside) maxima.set(node, max);
    return max;
  }
  return yield* visit((tree.clone() as unknown as { _root: TreeNode<V> })._root, '');
}
