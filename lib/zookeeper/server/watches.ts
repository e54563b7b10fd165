/** The watches of a gateway's clients. They live here alone: a client that connects elsewhere sets them again. */
import type { TreeEvent } from '../machine/types.js';
import { RequestError } from '../wire/codes.js';
import { JuteWriter } from '../wire/jute.js';
import { MODE, WatchList } from './watch-list.js';

/** What a watcher hears of (`Watcher.Event.EventType`). */
const EVENT = { created: 1, deleted: 2, changed: 3, children: 4 } as const;

/** A client that watches. */
export interface Watcher {
  notify(event: TreeEvent, packet: Buffer): void;
}

/** Which watches a request means (`Watcher.WatcherType`). */
const KIND = { children: 1, data: 2, any: 3, persistent: 4, recursive: 5 } as const;

/** How `addWatch` asks for one (`ZooDefs.AddWatchModes`). */
const ADDED_MODE = [MODE.persistent, MODE.recursive] as const;

export class Watches {
  readonly #most: number;
  /** Of nodes, their data, and whether they are there. */
  readonly #data = new WatchList<Watcher>();
  readonly #children = new WatchList<Watcher>();

  /** @param most that all clients of this gateway may leave */
  constructor(most: number) {
    this.#most = most;
  }

  get size(): number {
    return this.#data.size + this.#children.size;
  }

  /** As `wchs` prints it. */
  summary(): { watchers: number; paths: number; watches: number } {
    const watchers = new Set([...this.#data.watchers, ...this.#children.watchers]).size;
    return { watchers, paths: this.#data.paths + this.#children.paths, watches: this.size };
  }

  watchData(path: string, watcher: Watcher): void {
    this.#checkRoom();
    this.#data.add(path, watcher, MODE.standard);
  }

  watchChildren(path: string, watcher: Watcher): void {
    this.#checkRoom();
    this.#children.add(path, watcher, MODE.standard);
  }

  /** @param kind 0: persistent; 1: persistent, and for all that is below */
  add(path: string, watcher: Watcher, kind: number): void {
    const mode = ADDED_MODE[kind];
    if (mode === undefined) throw new RequestError('MARSHALLINGERROR');
    this.#checkRoom();
    this.#data.add(path, watcher, mode);
    // One that hears of each node below needs no news of their number.
    if (mode === MODE.persistent) this.#children.add(path, watcher, mode);
  }

  has(path: string, watcher: Watcher, kind: number): boolean {
    return this.#listsOf(kind).some(({ list, mode }) => list.has(path, watcher, mode));
  }

  /** Whether there was one. */
  remove(path: string, watcher: Watcher, kind: number): boolean {
    return this.#listsOf(kind).filter(({ list, mode }) => list.remove(path, watcher, mode)).length > 0;
  }

  removeAll(watcher: Watcher): void {
    this.#data.removeAll(watcher);
    this.#children.removeAll(watcher);
  }

  /** Notifies all that watch for this change. */
  fire(event: TreeEvent, zxid: number): void {
    const watchers = event.type === 'children' ? this.#children.fire(event.path) : this.#data.fire(event.path);
    if (event.type === 'deleted') for (const watcher of this.#children.fire(event.path)) watchers.add(watcher);
    if (watchers.size === 0) return;
    const packet = notification(event, zxid);
    for (const watcher of watchers) watcher.notify(event, packet);
  }

  #checkRoom(): void {
    if (this.size >= this.#most) throw new RequestError('THROTTLEDOP');
  }

  #listsOf(kind: number): { list: WatchList<Watcher>; mode?: number }[] {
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

/** @param zxid of the change; -1 if it was found afterwards */
export function notification({ type, path }: TreeEvent, zxid: number): Buffer {
  return new JuteWriter()
    .int(NOTIFICATION_XID)
    .long(zxid)
    .int(0)
    .int(EVENT[type])
    .int(SYNC_CONNECTED)
    .text(path)
    .packet();
}
