/** The watches of this gateway's clients. They are not replicated: a client that reconnects sets them again. */
import { eachInSlices, SLICE_ITEMS, type Sliced, sortInSlices } from '../../gateway/slices.js';
import { PathSet } from '../machine/path-set.js';
import type { AclEntry, Stat, TreeEvent } from '../machine/types.js';
import { LimitError, RequestError } from '../wire/codes.js';
import { type JuteReader, JuteWriter } from '../wire/jute.js';

/** Bit flags: one watcher can watch a path in several modes. */
const MODE = {
  /** Fires once. */
  standard: 1,
  persistent: 2,
  /** Also fires for all descendants. */
  recursive: 4,
} as const;

const ANY = MODE.standard | MODE.persistent | MODE.recursive;

/** ZooKeeper's `Watcher.Event.EventType`. */
const EVENT = { created: 1, deleted: 2, changed: 3, children: 4 } as const;

/** A long path counts against the limit as one more watch for each of this many characters. */
const PATH_LENGTH_PER_WATCH = 256;

/** A watch event. All its watchers share this object, and its packet. */
export class Notification {
  #packet: Buffer | undefined;

  /**
   * @param zxid the zxid of the change, or -1 if it was detected after a reconnect
   * @param position its position among the events of its command
   */
  constructor(
    readonly event: TreeEvent,
    readonly zxid: number,
    readonly position = 0,
  ) {}

  get packet(): Buffer {
    const { type, path } = this.event;
    this.#packet ??= new JuteWriter()
      .int(NOTIFICATION_XID)
      .long(this.zxid)
      .int(0)
      .int(EVENT[type])
      .int(SYNC_CONNECTED)
      .text(path)
      .packet();
    return this.#packet;
  }
}

/**
 * The events of one command for one client: a list for each of its watches that fired. The watchers of a path share
 * their list, so a command costs its events plus its watchers, and not their product.
 */
export type Notifications = readonly (readonly Notification[])[];

/** Merges the lists. A client hears of an event once, however many of its watches it fires. */
export function* inOrder(lists: Notifications): Sliced<readonly Notification[]> {
  if (lists.length === 1) return lists[0]!;
  const all = new Set<Notification>();
  for (const list of lists) for (const one of list) if (all.add(one).size % SLICE_ITEMS === 0) yield;
  return yield* sortInSlices([...all], (a, b) => a.position - b.position);
}

export interface WatchingClient {
  notify(notifications: Notifications): void;
}

/** ZooKeeper's `Watcher.WatcherType`. */
const KIND = { children: 1, data: 2, any: 3, persistent: 4, recursive: 5 } as const;

/** ZooKeeper's `ZooDefs.AddWatchModes`. */
const ADDED_MODE = [MODE.persistent, MODE.recursive] as const;

export class Watches {
  readonly #max: number;
  /** Watches on the data and the existence of nodes. */
  readonly #data = new WatchList();
  readonly #children = new WatchList();

  /** @param max the limit for all clients of this gateway together */
  constructor(max: number) {
    this.#max = max;
  }

  get size(): number {
    return this.#data.size + this.#children.size;
  }

  /** The numbers of the `wchs` command. */
  summary(): { watchers: number; paths: number; watches: number } {
    const watchers = new Set([...this.#data.watchers, ...this.#children.watchers]).size;
    return { watchers, paths: this.#data.paths + this.#children.paths, watches: this.size };
  }

  watchData(path: string, watcher: WatchingClient): void {
    this.#checkLimit(watcher);
    this.#data.add(path, watcher, MODE.standard);
  }

  watchChildren(path: string, watcher: WatchingClient): void {
    this.#checkLimit(watcher);
    this.#children.add(path, watcher, MODE.standard);
  }

  /** @param kind 0 for a persistent watch, 1 for a persistent recursive one */
  add(path: string, watcher: WatchingClient, kind: number): void {
    const mode = ADDED_MODE[kind];
    if (mode === undefined) throw new RequestError('MARSHALLINGERROR');
    this.#checkLimit(watcher);
    this.#data.add(path, watcher, mode);
    // A recursive watch reports each child itself, so it gets no child events.
    if (mode === MODE.persistent) this.#children.add(path, watcher, mode);
  }

  has(path: string, watcher: WatchingClient, kind: number): boolean {
    return this.#listsOf(kind).some(({ list, mode }) => list.has(path, watcher, mode));
  }

  /** Returns whether the watch existed. */
  remove(path: string, watcher: WatchingClient, kind: number): boolean {
    return this.#listsOf(kind).filter(({ list, mode }) => list.remove(path, watcher, mode)).length > 0;
  }

  *removeAll(watcher: WatchingClient): Sliced<void> {
    yield* this.#data.removeAll(watcher);
    yield* this.#children.removeAll(watcher);
  }

  /** Notifies the watchers of one command's changes. */
  fire(events: readonly TreeEvent[], zxid: number): void {
    if (this.size === 0) return;
    const fanout = new Fanout();
    for (const [position, event] of events.entries()) {
      const notification = new Notification(event, zxid, position);
      if (event.type !== 'children') this.#data.fire(notification, fanout);
      if (event.type === 'children' || event.type === 'deleted') this.#children.fire(notification, fanout);
    }
    for (const [watcher, lists] of fanout.byWatcher) watcher.notify(lists);
  }

  /** Clients with under 1% of the limit may exceed it by a tenth, so that one client cannot take every watch. */
  #checkLimit(watcher: WatchingClient): void {
    const weight = this.#data.weight + this.#children.weight;
    if (weight < this.#max) return;
    const own = this.#data.countOf(watcher) + this.#children.countOf(watcher);
    if (own < Math.floor(this.#max / 100) && weight < 1.1 * this.#max) return;
    const why = `the gateway has reached its limit of ${this.#max} watches, of which this client has ${own}`;
    throw new LimitError('SYSTEMERROR', 'watches', why);
  }

  #listsOf(kind: number): { list: WatchList; mode?: number }[] {
    const data = this.#data;
    const children = this.#children;
    if (kind === KIND.data) return [{ list: data, mode: MODE.standard }];
    if (kind === KIND.children) return [{ list: children, mode: MODE.standard }];
    if (kind === KIND.recursive) return [{ list: data, mode: MODE.recursive }];
    if (kind === KIND.persistent) return [data, children].map((list) => ({ list, mode: MODE.persistent }));
    if (kind === KIND.any) return [{ list: data }, { list: children }];
    throw new RequestError('MARSHALLINGERROR');
  }
}

const NOTIFICATION_XID = -1;
const SYNC_CONNECTED = 3;

/** A connection that can restore its watches. Its queries bypass ACLs, and return undefined for a missing node. */
export interface RestoringClient extends WatchingClient {
  readonly watches: Watches;
  statOf(path: string): Stat | undefined;
  aclOf(path: string): readonly AclEntry[] | undefined;
}

/**
 * Restores the watches of a client that has reconnected. A watch fires at once if its node changed after the client's
 * last zxid, so each path can be checked at its own time. The client can name any path, so an event carries its
 * node's ACL, unless the node has been deleted.
 */
export function* setWatches(packet: JuteReader, client: RestoringClient, withPersistent: boolean): Sliced<void> {
  const { watches } = client;
  const known = packet.long();
  const paths = () => packet.list(() => packet.text());
  const nodes = paths();
  const absent = paths();
  const parents = paths();
  const [persistent, recursive] = withPersistent ? [paths(), paths()] : [[], []];
  const fire = (type: TreeEvent['type'], path: string) =>
    client.notify([[new Notification({ type, path, acl: client.aclOf(path) }, -1)]]);

  yield* eachInSlices(nodes, (path) => {
    const stat = client.statOf(path);
    if (stat === undefined) fire('deleted', path);
    else if (stat.mzxid > known) fire('changed', path);
    else watches.watchData(path, client);
  });
  yield* eachInSlices(absent, (path) => {
    if (client.statOf(path) !== undefined) fire('created', path);
    else watches.watchData(path, client);
  });
  yield* eachInSlices(parents, (path) => {
    const stat = client.statOf(path);
    if (stat === undefined) fire('deleted', path);
    else if (stat.pzxid > known) fire('children', path);
    else watches.watchChildren(path, client);
  });
  yield* eachInSlices(persistent, (path) => watches.add(path, client, 0));
  yield* eachInSlices(recursive, (path) => watches.add(path, client, 1));
}

const weightOf = (path: string): number => 1 + Math.floor(path.length / PATH_LENGTH_PER_WATCH);

type Watchers = Map<WatchingClient, number>;

/** Collects the notifications of one command. */
class Fanout {
  readonly byWatcher = new Map<WatchingClient, (readonly Notification[])[]>();
  /** The lists that the watchers of a path share: one for its own events, and one for recursive watches. */
  readonly own = new Map<Watchers, Notification[]>();
  readonly below = new Map<Watchers, Notification[]>();

  give(watcher: WatchingClient, list: readonly Notification[]): void {
    const lists = this.byWatcher.get(watcher);
    if (lists === undefined) this.byWatcher.set(watcher, [list]);
    else lists.push(list);
  }
}

/** The watchers of each path, for one kind of change: ZooKeeper's `WatchManager`. */
class WatchList {
  /** The mode flags of each watcher, by path. */
  readonly #watchers = new Map<string, Map<WatchingClient, number>>();
  readonly #paths = new Map<WatchingClient, Set<string>>();
  /** The number of recursive watches on each path that has any. */
  readonly #recursive = new Map<string, number>();
  readonly #recursivePaths = new PathSet();
  #size = 0;
  /** The number that counts against the limit. */
  weight = 0;

  /** The number of watches. Several modes of one watcher on one path count once. */
  get size(): number {
    return this.#size;
  }

  get paths(): number {
    return this.#watchers.size;
  }

  get watchers(): Iterable<WatchingClient> {
    return this.#paths.keys();
  }

  add(path: string, watcher: WatchingClient, mode: number): void {
    const watchers = this.#watchers.get(path) ?? new Map<WatchingClient, number>();
    const modes = watchers.get(watcher) ?? 0;
    if (watchers.size === 0) this.#watchers.set(path, watchers);
    if (modes === 0) {
      this.#size++;
      this.weight += weightOf(path);
      const paths = this.#paths.get(watcher);
      if (paths === undefined) this.#paths.set(watcher, new Set([path]));
      else paths.add(path);
    }
    this.#setModes(path, watcher, watchers, modes, modes | mode);
  }

  has(path: string, watcher: WatchingClient, mode: number = ANY): boolean {
    return ((this.#watchers.get(path)?.get(watcher) ?? 0) & mode) !== 0;
  }

  /** Returns whether the watch existed. */
  remove(path: string, watcher: WatchingClient, mode: number = ANY): boolean {
    const watchers = this.#watchers.get(path);
    const modes = watchers?.get(watcher) ?? 0;
    if (watchers === undefined || (modes & mode) === 0) return false;
    this.#setModes(path, watcher, watchers, modes, modes & ~mode);
    return true;
  }

  removeAll(watcher: WatchingClient): Sliced<void> {
    return eachInSlices(this.#paths.get(watcher) ?? [], (path) => this.remove(path, watcher));
  }

  countOf(watcher: WatchingClient): number {
    return this.#paths.get(watcher)?.size ?? 0;
  }

  /** Adds a notification for the watchers of its path, and removes the one-time watches. */
  fire(notification: Notification, fanout: Fanout): void {
    const { path } = notification.event;
    const watchers = this.#watchers.get(path);
    if (watchers !== undefined && fanout.own.get(watchers)?.push(notification) === undefined) {
      const once = [notification];
      const all = [notification];
      fanout.own.set(watchers, all);
      for (const [watcher, modes] of watchers) {
        if ((modes & MODE.persistent) !== 0) fanout.give(watcher, all);
        else if (modes === MODE.standard) fanout.give(watcher, once);
        if ((modes & MODE.standard) !== 0) this.#setModes(path, watcher, watchers, modes, modes & ~MODE.standard);
      }
    }
    for (const above of this.#recursivePaths.along(path)) {
      const watchers = this.#watchers.get(above)!;
      if (fanout.below.get(watchers)?.push(notification) !== undefined) continue;
      const all = [notification];
      fanout.below.set(watchers, all);
      for (const [watcher, modes] of watchers) if ((modes & MODE.recursive) !== 0) fanout.give(watcher, all);
    }
  }

  #countRecursive(path: string, change: number): void {
    const count = (this.#recursive.get(path) ?? 0) + change;
    if (count > 0) {
      this.#recursive.set(path, count);
      this.#recursivePaths.add(path);
    } else {
      this.#recursive.delete(path);
      this.#recursivePaths.delete(path);
    }
  }

  #setModes(
    path: string,
    watcher: WatchingClient,
    watchers: Map<WatchingClient, number>,
    before: number,
    after: number,
  ): void {
    if (((before ^ after) & MODE.recursive) !== 0) this.#countRecursive(path, after & MODE.recursive ? 1 : -1);
    if (after !== 0) return void watchers.set(watcher, after);
    this.#size--;
    this.weight -= weightOf(path);
    watchers.delete(watcher);
    if (watchers.size === 0) this.#watchers.delete(path);
    const paths = this.#paths.get(watcher)!;
    paths.delete(path);
    if (paths.size === 0) this.#paths.delete(watcher);
  }
}
