/** Which clients watch which paths, for one kind of change: ZooKeeper's `WatchManager`. */

/** How a path is watched; a watcher may watch one path in several modes. */
export const MODE = {
  /** Fires once. */
  standard: 1,
  persistent: 2,
  /** Fires for all that is below, too. */
  recursive: 4,
} as const;

const ANY = MODE.standard | MODE.persistent | MODE.recursive;

export class WatchList<Watcher> {
  /** The modes of each watcher, added up. */
  readonly #watchers = new Map<string, Map<Watcher, number>>();
  readonly #paths = new Map<Watcher, Set<string>>();
  #recursive = 0;
  #size = 0;

  /** How many there are; several modes of one watcher and path count as one. */
  get size(): number {
    return this.#size;
  }

  get paths(): number {
    return this.#watchers.size;
  }

  /** All that watch something. */
  get watchers(): Iterable<Watcher> {
    return this.#paths.keys();
  }

  add(path: string, watcher: Watcher, mode: number): void {
    const watchers = this.#watchers.get(path) ?? new Map<Watcher, number>();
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

  has(path: string, watcher: Watcher, mode: number = ANY): boolean {
    return ((this.#watchers.get(path)?.get(watcher) ?? 0) & mode) !== 0;
  }

  /** Whether there was one. */
  remove(path: string, watcher: Watcher, mode: number = ANY): boolean {
    const watchers = this.#watchers.get(path);
    const modes = watchers?.get(watcher) ?? 0;
    if (watchers === undefined || (modes & mode) === 0) return false;
    this.#setModes(path, watcher, watchers, modes, modes & ~mode);
    return true;
  }

  removeAll(watcher: Watcher): void {
    for (const path of [...(this.#paths.get(watcher) ?? [])]) this.remove(path, watcher);
  }

  /** All that a change of this path concerns. Watches that fire once are gone after it. */
  fire(path: string): Set<Watcher> {
    const fired = new Set<Watcher>();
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

  #fireAbove(path: string, fired: Set<Watcher>): void {
    for (let above = path; above !== '/'; ) {
      above = above.slice(0, Math.max(1, above.lastIndexOf('/')));
      for (const [watcher, modes] of this.#watchers.get(above) ?? []) {
        if ((modes & MODE.recursive) !== 0) fired.add(watcher);
      }
    }
  }

  #setModes(path: string, watcher: Watcher, watchers: Map<Watcher, number>, before: number, after: number): void {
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
