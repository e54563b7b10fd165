/** The znode tree as a state machine, with the semantics of ZooKeeper 3.9. */
import type { Applied, CommandMeta, MachineTypes } from '../../cell/machine.js';
import { allows, OPEN } from './acl.js';
import { copy } from './copy.js';
import { drop, newNode, type OperationContext, run } from './operations.js';
import { BUILT_IN, CONFIG } from './paths.js';
import { read, reapable } from './reads.js';
import { freeze, restore, save } from './snapshot.js';
import { Tree } from './tree.js';
import {
  type AnyCommand,
  type Multi,
  type MultiResult,
  type OperationResult,
  PERMISSION,
  type Reap,
  type Refused,
  type Result,
  type TreeEvent,
  type ZooKeeperMachine,
} from './types.js';

export type ZooKeeperTypes = MachineTypes<Tree, AnyCommand, Result, TreeEvent>;

export const zookeeper: ZooKeeperMachine<Tree> = {
  name: 'zookeeper/1',
  version: 4,
  sharesSlotsSince: 3,
  deltasSince: 4,
  create,
  apply(tree, command, meta) {
    const { result, events } = apply(tree, command, meta);
    return { result, events: forDigest(events, meta) };
  },
  endSession: (tree, meta) =>
    forDigest(
      [...tree.ephemeralsOf(meta.session)].sort().flatMap((path) => drop(tree, path, meta.index)),
      meta,
    ),
  skip,
  maxSkip,
  save,
  freeze,
  restore,
  read,
  reapable,
  maySee: ({ acl }, as) => !acl || allows(acl, PERMISSION.read, as),
  size: (tree) => ({
    nodes: tree.size,
    ephemerals: tree.ephemerals,
    bytes: tree.bytes,
    usedBytes: tree.weight,
    quotaBytes: tree.quota,
  }),
};

/**
 * Hides the ACLs from `JSON.stringify`. Otherwise one command could make every gateway serialize a large ACL a hundred
 * thousand times, once per event.
 */
function forDigest(events: readonly TreeEvent[], { version }: CommandMeta): readonly TreeEvent[] {
  if (version < 3) return events;
  for (const event of events) if (event.acl) Object.defineProperty(event, 'acl', { enumerable: false });
  return events;
}

/** The tree of a newly installed ZooKeeper. */
function create(): Tree {
  const tree = new Tree();
  for (const path of [...BUILT_IN].sort()) tree.add(path, newNode('', OPEN, { index: 0, at: 0 }));
  // Read-only: only `reconfig` changes it, which is not supported.
  tree.change(tree.at(CONFIG)!, { acl: [{ scheme: 'world', id: 'anyone', perms: PERMISSION.read }], aversion: -1 });
  return tree;
}

function apply(tree: Tree, command: AnyCommand, meta: CommandMeta): Applied<Result, TreeEvent> {
  if (command.do === 'reap') return reap(tree, command, meta);
  if (command.do === 'copy') return { result: {}, events: copy(tree, command, meta) };
  if (command.do === 'quota') {
    tree.quota = command.bytes;
    return { result: {}, events: [] };
  }
  const context: OperationContext = { tree, meta, as: command.as, events: [] };
  const result = command.do === 'multi' ? multi(context, command) : run(context, command);
  return { result, events: context.events };
}

/**
 * Any node may have had sequential children since the backup. Sequence numbers have 32 bits, and a negative one would
 * sort first.
 */
function skip(tree: Tree, count: number, keepsClients = false): boolean {
  if (count > maxSkip(tree)) return false;
  for (const [, node] of tree.entries()) {
    // An empty container is deleted once its counter says that it has had a child.
    const isUnusedContainer = node.kind === 'container' && node.created === 0;
    if (!(keepsClients && isUnusedContainer)) tree.change(node, { created: node.created + count });
  }
  return true;
}

function maxSkip(tree: Tree): number {
  let highest = Number.NEGATIVE_INFINITY;
  for (const [, { created }] of tree.entries()) highest = Math.max(highest, created);
  return 2 ** 31 - 1 - highest;
}

function reap(tree: Tree, { path, mzxid, pzxid }: Reap, { index }: CommandMeta): Applied<Result, TreeEvent> {
  const node = tree.expirable.has(path) ? tree.at(path)! : undefined;
  const isSame = node?.mzxid === mzxid && node.pzxid === pzxid && !node.children?.size;
  return isSame ? { result: {}, events: drop(tree, path, index) } : { result: { error: 'BADVERSION' }, events: [] };
}

function multi(context: OperationContext, { operations }: Multi): MultiResult {
  const results: (OperationResult | Refused)[] = [];
  context.tree.atomically(() => {
    for (const operation of operations) {
      const result = run(context, operation);
      results.push(result);
      if (result.error) return false;
    }
    return true;
  });
  const failed = results.at(-1);
  if (!failed?.error) return { results };
  context.events.length = 0;
  return {
    results: operations.map((_, at) =>
      at < results.length - 1 ? {} : at === results.length - 1 ? failed : { error: 'RUNTIMEINCONSISTENCY' },
    ),
  };
}
