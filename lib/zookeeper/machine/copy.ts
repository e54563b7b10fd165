/** Nodes that come from another server, with the versions and the counters that they have there. */
import type { Moment } from '../../cell/machine.js';
import { shared } from './acl.js';
import { drop, event, newNode } from './operations.js';
import { OWN, parentOf, quotaKeptAt, usageOf } from './paths.js';
import { charge, measure } from './quotas.js';
import { byteLength, type Tree } from './tree.js';
import type { CopiedNode, Copy, TreeEvent } from './types.js';

/** What does not fit is left out: the import looks again, and finds what still differs. */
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
  // What is used of a quota is counted here.
  if (quotaKeptAt(path, usageOf) || (node.version === version && node.mtime === mtime && node.data === data)) return [];
  charge(tree, path, byteLength(data) - byteLength(node.data), 0);
  tree.change(node, { data, version, mtime, mzxid: index });
  return [event('changed', path, node)];
}
