/**
 * The words of ZooKeeper's machine: what can be asked of the tree, and what comes back. The head translates the wire protocol
 * into them and back. Data is base64 text, which no rule looks into.
 */
import type { Machine } from '../../cell/machine.js';

/** ZooKeeper's bits: what an entry of an access list allows. */
export const PERMISSION = { read: 1, write: 2, create: 4, delete: 8, admin: 16 } as const;

/** An identity of a client, as authentication gave it: `{ scheme: 'digest', id: 'ada:…' }`. `super` may do everything. */
export interface Identity {
  readonly scheme: string;
  readonly id: string;
}

/** One entry of an access list. */
export interface Access extends Identity {
  /** The sum of its {@link PERMISSION} bits. */
  readonly perms: number;
}

/** What ends a node by itself: the end of its session, its last child's going, or a time without a change. */
export type NodeKind = 'persistent' | 'ephemeral' | 'container' | 'ttl';

/** Who asks: `as` are all identities of the connection, its address (`ip`) among them. */
interface Asked {
  readonly as: readonly Identity[];
}

export interface Create {
  readonly do: 'create';
  readonly path: string;
  /** Null and empty are different, and stay so. */
  readonly data: string | null;
  readonly acl: readonly Access[];
  readonly kind: NodeKind;
  /** A number is added to the name: the count of changes of the parent's children. */
  readonly sequential: boolean;
  /** Of a `ttl` node: how long it lives without a change and without children, in ms. */
  readonly ttlMs?: number | undefined;
}
export interface Delete {
  readonly do: 'delete';
  readonly path: string;
  /** -1 for any. */
  readonly version: number;
}
export interface SetData {
  readonly do: 'set';
  readonly path: string;
  readonly data: string | null;
  readonly version: number;
}
export interface SetAcl {
  readonly do: 'setAcl';
  readonly path: string;
  readonly acl: readonly Access[];
  /** Of the access list: `aversion`. */
  readonly version: number;
}
export interface Check {
  readonly do: 'check';
  readonly path: string;
  readonly version: number;
}

/** One write, or one part of a `multi`. */
export type Operation = Create | Delete | SetData | SetAcl | Check;

/** All of it, or nothing. */
export interface Multi {
  readonly do: 'multi';
  readonly operations: readonly Operation[];
}

/**
 * A gateway found a container without children, or a `ttl` node whose time is over: it goes, if nothing has changed since
 * (`mzxid` and `pzxid` as they were seen).
 */
export interface Reap {
  readonly do: 'reap';
  readonly path: string;
  readonly mzxid: number;
  readonly pzxid: number;
}

/** A node as it is on another server. */
export interface CopiedNode {
  readonly path: string;
  readonly data: string | null;
  readonly acl: readonly Access[];
  readonly ctime: number;
  readonly mtime: number;
  readonly version: number;
  readonly aversion: number;
  /** How many children were ever created: the next sequential one has this number. */
  readonly created: number;
  /** It ends with the session that copies it. */
  readonly isEphemeral: boolean;
}

/** For a tree that moves here from another server. */
export interface Copy {
  readonly do: 'copy';
  /** Parents before their children. */
  readonly nodes: readonly CopiedNode[];
  /** Paths of those that are there no longer, children before their parents. */
  readonly gone: readonly string[];
}

/** An operator sets the quota of the whole tree. Never written before version 2. */
interface SetQuota {
  readonly do: 'quota';
  readonly bytes: number;
}

type Command = (Operation | Multi) & Asked;
export type AnyCommand = Command | Reap | Copy | SetQuota;

/** ZooKeeper's `Stat`, with plain numbers. */
export interface Stat {
  readonly czxid: number;
  readonly mzxid: number;
  /** Epoch ms. */
  readonly ctime: number;
  readonly mtime: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  /** The session of an ephemeral node; 0 for others. */
  readonly session: number;
  readonly kind: NodeKind;
  readonly ttlMs?: number | undefined;
  readonly dataLength: number;
  readonly numChildren: number;
  readonly pzxid: number;
}

/** Why something was refused: the names of ZooKeeper's own codes (`KeeperException.Code`). */
export type Refusal =
  | 'NONODE'
  | 'NODEEXISTS'
  | 'NOTEMPTY'
  | 'BADVERSION'
  | 'NOAUTH'
  | 'INVALIDACL'
  | 'BADARGUMENTS'
  | 'NOCHILDRENFOREPHEMERALS'
  | 'EPHEMERALONLOCALSESSION'
  | 'QUOTAEXCEEDED'
  | 'RUNTIMEINCONSISTENCY'
  | 'UNIMPLEMENTED';

export interface Refused {
  readonly error: Refusal;
}

/** What one operation gave: the path of a `create`, and the node as it is after it. */
export interface Done {
  readonly error?: undefined;
  readonly path?: string | undefined;
  readonly stat?: Stat | undefined;
}

/** Of a `multi`: one result for each operation. If any was refused, none has run, and those after it say `RUNTIMEINCONSISTENCY`. */
export interface MultiResult {
  readonly results: readonly (Done | Refused)[];
}

export type Result = Done | Refused | MultiResult;

/** A change that watches may fire for. `children`: a child of the node came or went. */
export interface TreeEvent {
  readonly type: 'created' | 'deleted' | 'changed' | 'children';
  readonly path: string;
  /** Of the node, unless everybody may read it: {@link ZooKeeperMachine.maySee}. */
  readonly acl?: readonly Access[] | undefined;
}

/** What can be read of a gateway's own state, without the log. */
export type Query =
  | { readonly get: 'data' | 'stat' | 'acl' | 'children' | 'count'; readonly path: string }
  /** The paths of the ephemeral nodes of a session, below a prefix. */
  | { readonly get: 'ephemerals'; readonly session: number; readonly prefix: string };

/** What a read gave: only what was asked for is there, and the `stat` of the node. */
export interface Found {
  readonly error?: undefined;
  readonly stat?: Stat | undefined;
  readonly data?: string | null | undefined;
  readonly acl?: readonly Access[] | undefined;
  /** Names of children, or paths of ephemeral nodes, sorted. */
  readonly names?: readonly string[] | undefined;
  /** All nodes below. */
  readonly count?: number | undefined;
}

/** ZooKeeper's machine, as a head needs it. */
export interface ZooKeeperMachine<Tree = unknown> extends Machine<Tree, AnyCommand, Result, TreeEvent> {
  read(tree: Tree, query: Query, as: readonly Identity[]): Found | Refused;
  /** The next containers and `ttl` nodes that may go, with what a {@link Reap} needs: at most `most`. */
  reapable(tree: Tree, now: number, most: number): Reap[];
  /** Whether a client hears of an event that it watches for: not of a node that it may not read. A watch that fires once is used up either way. */
  maySee(event: TreeEvent, as: readonly Identity[]): boolean;
  /** For the figures that operators see. `bytes`: of all paths and data. */
  size(tree: Tree): { readonly nodes: number; readonly ephemerals: number; readonly bytes: number };
}
