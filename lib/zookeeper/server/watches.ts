/** The watches of this gateway's clients. They are not replicated: a client that reconnects sets them again. */
import type { Stat, TreeEvent } from '../machine/types.js';
import { RequestError } from '../wire/codes.js';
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

export interface WatchingClient {
  notify(event: TreeEvent, packet: Buffer): void;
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
    this.#checkLimit();
    this.#data.add(path, watcher, MODE.standard);
  }

  watchChildren(path: string, watcher: WatchingClient): void {
    this.#checkLimit();
    this.#children.add(path, watcher, MODE.standard);
  }

  /** @param kind 0 for a persistent watch, 1 for a persistent recursive one */
  add(path: string, watcher: WatchingClient, kind: number): void {
    const mode = ADDED_MODE[kind];
    if (mode === undefined) throw new RequestError('MARSHALLINGERROR');
    this.#checkLimit();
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

  removeAll(watcher: WatchingClient): void {
    this.#data.removeAll(watcher);
    this.#children.removeAll(watcher);
  }

  /** Notifies every watcher of this change. */
  fire(event: TreeEvent, zxid: number): void {
    const watchers = event.type === 'children' ? this.#children.fire(event.path) : this.#data.fire(event.path);
    if (event.type === 'deleted') for (const watcher of this.#children.fire(event.path)) watchers.add(watcher);
    if (watchers.size === 0) return;
    const packet = notification(event, zxid);
    for (const watcher of watchers) watcher.notify(event, packet);
  }

  #checkLimit(): void {
    if (this.size >= this.#max) throw new RequestError('THROTTLEDOP');
  }

  #listsOf(kind: number): { list: WatchList; mode?: number }[] {
    const [data, children] = [this.#data, this.#children];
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

/** @param zxid the zxid of the change, or -1 if it was detected after a reconnect */
function notification({ type, path }: TreeEvent, zxid: number): Buffer {
  return new JuteWriter()
    .int(NOTIFICATION_XID)
    .long(zxid)
    .int(0)
    .int(EVENT[type])
    .int(SYNC_CONNECTED)
    .text(path)
    .packet();
}

interface Client extends WatchingClient {
  readonly watches: Watches;
  /**
   * Undefined if the node does not exist. No ACL check is needed, because the watch was authorized when it was first
   * set.
   */
  statOf(path: string): Stat | undefined;
}

/**
 * Restores the watches of a client that has reconnected. A watch fires at once if its node changed after the client's
 * last zxid.
 */
export function setWatches(packet: JuteReader, client: Client, withPersistent: boolean): void {
  const { watches } = client;
  const known = packet.long();
  const paths = () => packet.list(() => packet.text());
  const [nodes, absent, parents] = [paths(), paths(), paths()];
  const [persistent, recursive] = withPersistent ? [paths(), paths()] : [[], []];
  const fire = (type: TreeEvent['type'], path: string) =>
    client.notify({ type, path }, notification({ type, path }, -1));

  for (const path of nodes) {
    const stat = client.statOf(path);
    if (stat === undefined) fire('deleted', path);
    else if (stat.mzxid > known) fire('changed', path);
    else watches.watchData(path, client);
  }
  for (const path of absent) {
    if (client.statOf(path) !== undefined) fire('created', path);
    else watches.watchData(path, client);
  }
  for (const path of parents) {
    const stat = client.statOf(path);
    if (stat === undefined) fire('deleted', path);
    else if (stat.pzxid > known) fire('children', path);
    else watches.watchChildren(path, client);
  }
  for (const path of persistent) watches.add(path, client, 0);
  for (const path of recursive) watches.add(path, client, 1);
}

/** The watchers of each path, for one kind of change: ZooKeeper's `WatchManager`. */
class WatchList {
  /** The mode flags of each watcher, by path. */
  readonly #watchers = new Map<string, Map<WatchingClient, number>>();
  readonly #paths = new Map<WatchingClient, Set<string>>();
  #recursive = 0;
  #size = 0;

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

  removeAll(watcher: WatchingClient): void {
    for (const path of [...(this.#paths.get(watcher) ?? [])]) this.remove(path, watcher);
  }

  /** Returns the watchers of a change at this path, and removes the one-time watches. */
  fire(path: string): Set<WatchingClient> {
    const fired = new Set<WatchingClient>();
    const watchers = this.#watchers.get(path);
    for (const [watcher, modes] of watchers ?? []) {
      fired.add(watcher);
      if ((modes & MODE.standard) !== 0) {
        this.#setModes(path, watcher, watchers!, modes, modes & ~MODE.standard);
      }
    }
    if (this.#recursive > 0) this.#fireAbove(path, fired);
    return fired;
  }

  #fireAbove(path: string, fired: Set<WatchingClient>): void {
    for (let above = path; above !== '/'; ) {
      above = above.slice(0, Math.max(1, above.lastIndexOf('/')));
      for (const [watcher, modes] of this.#watchers.get(above) ?? []) {
        if ((modes & MODE.recursive) !== 0) fired.add(watcher);
      }
    }
  }

  #setModes(
    path: string,
    watcher: WatchingClient,
    watchers: Map<WatchingClient, number>,
    before: number,
    after: number,
  ): void {
    this.#recursive += Number((after & MODE.recursive) !== 0) - Number((before & MODE.recursive) !== 0);
    if (after !== 0) return void watchers.set(watcher, after);
    this.#size--;
    watchers.delete(watcher);
    if (watchers.size === 0) this.#watchers.delete(path);
    const paths = this.#paths.get(watcher)!;
    paths.delete(path);
    if (paths.size === 0) this.#paths.delete(watcher);
  }
}
