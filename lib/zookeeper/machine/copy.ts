/** Applies nodes imported from another server, keeping their versions and counters. */
import type { Moment } from '../../cell/machine.js';
import { shared } from './acl.js';
import { drop, event, newNode } from './operations.js';
import { OWN, parentOf, quotaKeptAt, usageOf } from './paths.js';
import { charge, measure } from './quotas.js';
import { byteLength, type Tree } from './tree.js';
import type { CopiedNode, Copy, TreeEvent } from './types.js';

/**
 * Skips nodes that cannot be applied, such as one without a parent. The import finds the difference on its next pass.
 */
export function copy(tree: Tree, { nodes, gone }: Copy, moment: Moment): TreeEvent[] {
  const events: TreeEvent[] = [];
  for (const path of gone) {
    const node = OWN.has(path) ? undefined : tree.at(path);
    if (node && !node.children?.size) events.push(...drop(tree, path, moment.index));
  }
  for (const node of nodes) events.push(...(tree.at(node.path) ? change(tree, node, moment) : add(tree, node, moment)));
  return events;
}

function add(tree: Tree, copied: CopiedNode, moment: Moment): TreeEvent[] {
  const { path, data, isEphemeral, ctime, mtime, version, aversion, created } = copied;
  const parentPath = parentOf(path)!;
  const parent = tree.at(parentPath);
  if (!parent || parent.kind === 'ephemeral') return [];
  const [kind, session] = isEphemeral ? (['ephemeral', moment.session] as const) : (['persistent', 0] as const);
  const node = newNode(data, shared(copied.acl), moment, kind, session);
  Object.assign(node, { ctime, mtime, version, aversion, created });
  tree.add(path, node);
  tree.change(parent, { pzxid: moment.index });
  measure(tree, path);
  charge(tree, path, byteLength(data), 1);
  return [event('created', path, node), event('children', parentPath || '/', parent)];
}

function change(tree: Tree, copied: CopiedNode, { index }: Moment): TreeEvent[] {
  const { path, data, ctime, mtime, version, aversion, created } = copied;
  const node = tree.at(path)!;
  tree.change(node, { acl: shared(copied.acl), ctime, aversion, created });
  // Quota usage is computed locally, not copied.
  if (quotaKeptAt(path, usageOf) || (node.version === version && node.mtime === mtime && node.data === data)) return [];
  charge(tree, path, byteLength(data) - byteLength(node.data), 0);
  tree.change(node, { data, version, mtime, mzxid: index });
  return [event('changed', path, node)];
}
