/**
 * The state of the machine: every version of every key since the last compaction, the leases, the users and the
 * gateways.
 *
 * A B-tree maps each key to its versions, and a list holds the changes in the order in which they were made. Both share
 * the same records, and snapshots include them. Keys are latin1 strings, which sort as their bytes do. The revision is
 * not the cell's index: it rises by one for each request that changes a key, and for each lease that ends with keys. A
 * repair or restore leaves a gap.
 *
 * Some clients never compact, so the machine compacts the history to 45 % of the quota when it exceeds half.
 *
 * A transaction is first planned on the state before it. The plan chooses the branches and finds every error, so
 * nothing is ever rolled back.
 *
 * Results and events hold only numbers and a hash of what was written, because every gateway serializes them for the
 * log's digest. The gateway that took the request reads the values for its response from the history, as it was right
 * after the command.
 *
 * All gateways have the same history, so a watch can resume at any of them. A read takes a copy-on-write view of the
 * B-tree, and encodes it in slices.
 */
import btree from 'sorted-btree';
import { LeaseTable } from '../../cell/leases/table.js';
import { SLICE_ITEMS, type Sliced } from '../../gateway/slices.js';
import { Auth } from './auth.js';
import { DEFAULT_LIMITS, type RequestLimits } from './request-limits.js';
import { type KeyRange, type KeyValue, type Member, NO_LEASE } from './types.js';
import { byteLength, DEFAULT_QUOTA, LEASE_WEIGHT, weightOf } from './weight.js';

// The package is CommonJS. Node imports its exports as the default, and bundlers import the class.
const BTree = btree.default ?? btree;

/** Sorts after every latin1 string. */
const AFTER_ALL_KEYS = '\u0100';

/** Looking a key up costs as much as passing this many. */
const KEYS_PER_LOOKUP = 16;

export const compareKeys = (a: string, b: string): number => (a < b ? -1 : a === b ? 0 : 1);

export const isDeletion = ({ version }: KeyValue): boolean => version === 0;

/** The exclusive end of a range, as a string that keys can be compared with. */
export const endOf = ({ key, end }: KeyRange): string => (!end ? `${key}\0` : end === '\0' ? AFTER_ALL_KEYS : end);

/** The number of leading entries that were written at or before `revision`. */
export function countUpTo(sorted: readonly KeyValue[], revision: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]!.modRevision <= revision) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** What reads need of the store. Ignore the versions above {@link revision}, which later writes append. */
export class View {
  revision = 1;
  /** The oldest revision that can be read or watched, or -1 before the first compaction. */
  compacted = -1;
  /** The versions of each key, oldest first. Views share these lists, so they only grow, or are replaced. */
  index = new BTree<string, KeyValue[]>(undefined, compareKeys);
  /** The changes from revision {@link compacted} on, in the order in which they were made. Views share it too. */
  history: KeyValue[] = [];
  limits = DEFAULT_LIMITS;

  /** Visits the versions of each key in a range, in key order. Returns the number of keys, deleted ones included. */
  *scan(range: KeyRange, visit: (versions: KeyValue[]) => void): Sliced<number> {
    if (!range.end) {
      const versions = this.index.get(range.key);
      if (versions !== undefined) visit(versions);
      return versions === undefined ? 0 : 1;
    }
    const end = endOf(range);
    let count = 0;
    for (let from = range.key; from < end;) {
      const next = this.index.forRange(from, end, false, (key, versions, inSlice) => {
        if (inSlice === SLICE_ITEMS) return { break: key };
        visit(versions);
        return undefined;
      });
      if (typeof next === 'number') return count + next;
      count += SLICE_ITEMS;
      from = next;
      yield;
    }
    return count;
  }

  /** The same number as {@link scan} returns. It visits only the tree's nodes. */
  count(range: KeyRange): number {
    const end = endOf(range);
    return end <= range.key ? 0 : this.index.forRange(range.key, end, false);
  }

  /** The version that a change replaced, unless the key was new or that version has been compacted. */
  previous(change: KeyValue): KeyValue | undefined {
    const versions = this.index.get(change.key) ?? [];
    const before = versions[versions.lastIndexOf(change, countUpTo(versions, change.modRevision) - 1) - 1];
    return before && !isDeletion(before) ? before : undefined;
  }

  /** The version of a key at {@link revision}, if it exists. */
  get(key: string): KeyValue | undefined {
    return versionAt(this.index.get(key) ?? [], this.revision);
  }
}

/** The version that was current at `revision`, unless the key did not exist. */
export function versionAt(versions: readonly KeyValue[], revision: number): KeyValue | undefined {
  let kv = versions.at(-1);
  if (kv !== undefined && kv.modRevision > revision) kv = versions[countUpTo(versions, revision) - 1];
  return kv && !isDeletion(kv) ? kv : undefined;
}

/** The keys of a lease. None is before `first` or after `last`, which need not be attached any more. */
interface Attached {
  readonly keys: Set<string>;
  first: string;
  last: string;
}

export class Store extends View {
  /** The revision after the last import, or that of a new store. A higher one means that clients have written. */
  imported = 1;
  quota = DEFAULT_QUOTA;
  /** A uint64 in decimal, or 0 until the first gateway has advertised itself. */
  clusterId = '0';
  /** By gateway id. It may still hold gateways that have left the cell. */
  readonly members = new Map<number, Member>();
  readonly leases = new LeaseTable();
  readonly auth = new Auth();
  /** The last lease id that the machine chose, less 2^52. */
  lastLease = 0;
  /** The number of live keys, and the size of their keys and values. */
  size = 0;
  bytes = 0;
  /** The weight of replaced versions and of deletions. */
  historyWeight = 0;
  #keysWeight = 0;
  readonly #keysByLease = new Map<string, Attached>();
  #view: View | undefined;

  get liveWeight(): number {
    return this.#keysWeight + this.leases.size * LEASE_WEIGHT;
  }

  /** The present state, for a read that runs in slices. The tree is copied on write, so this takes constant time. */
  view(): View {
    const { revision, compacted, index, history, limits } = this;
    this.#view ??= Object.assign(new View(), { revision, compacted, index: index.clone(), history, limits });
    return this.#view;
  }

  setLimits(limits: RequestLimits): void {
    this.#view = undefined;
    this.limits = limits;
  }

  /** It also sees the writes of the command that is being applied. */
  override get(key: string): KeyValue | undefined {
    const last = this.index.get(key)?.at(-1);
    return last && !isDeletion(last) ? last : undefined;
  }

  /** The keys that are attached to a lease, in no order. */
  keysOf(lease: string): string[] {
    return [...(this.#keysByLease.get(lease)?.keys ?? [])];
  }

  countKeysOf(lease: string): number {
    return this.#keysByLease.get(lease)?.keys.size ?? 0;
  }

  attachedTo(lease: string): Readonly<Attached> | undefined {
    return this.#keysByLease.get(lease);
  }

  /**
   * Adds the newest version of a key. One that is older than {@link compacted} does not enter the history.
   * @param versions the key's entry in the index, if the caller has it
   */
  add(change: KeyValue, versions = this.index.get(change.key)): void {
    this.#view = undefined;
    const replaced = versions?.at(-1);
    if (replaced !== undefined && !isDeletion(replaced)) {
      this.#count(replaced, -1);
      this.historyWeight += weightOf(replaced);
    }
    if (isDeletion(change)) this.historyWeight += weightOf(change);
    else this.#count(change, 1);
    if (versions === undefined) this.index.set(change.key, [change]);
    else versions.push(change);
    if (change.modRevision >= this.compacted) this.history.push(change);
  }

  /** Deletes a live key as a part of `revision`. */
  delete(key: string, revision: number, versions?: KeyValue[]): void {
    this.add({ key, value: '', createRevision: 0, modRevision: revision, version: 0, lease: NO_LEASE }, versions);
  }

  /** Sets a key and leaves no trace of its earlier version. The history must be empty. */
  overwrite(kv: KeyValue): void {
    this.forget(kv.key);
    this.add(kv);
  }

  /** Removes a key and leaves no trace of it. The history must be empty. */
  forget(key: string): void {
    const current = this.get(key);
    if (current !== undefined) this.#count(current, -1);
    this.index.delete(key);
    this.#view = undefined;
  }

  /** Drops what neither a read at `revision` nor a watch from it needs. */
  compact(revision: number): void {
    const trim = (_: string, versions: KeyValue[]) => {
      const older = countUpTo(versions, revision - 1);
      const isLastNeeded = older > 0 && !isDeletion(versions[older - 1]!) && versions[older]?.modRevision !== revision;
      const dropped = isLastNeeded ? older - 1 : older;
      for (let at = 0; at < dropped; at += 1) this.historyWeight -= weightOf(versions[at]!);
      if (dropped === 0) return undefined;
      return dropped === versions.length ? { delete: true } : { value: versions.slice(dropped) };
    };
    const changes = countUpTo(this.history, revision);
    if (changes * KEYS_PER_LOOKUP > this.index.size) this.index.editRange('', AFTER_ALL_KEYS, false, trim);
    else for (const { key } of this.history.slice(0, changes)) this.index.editRange(key, key, true, trim);
    this.history = this.history.slice(countUpTo(this.history, revision - 1));
    this.compacted = revision;
    this.#view = undefined;
  }

  #count(kv: KeyValue, sign: 1 | -1): void {
    this.size += sign;
    this.bytes += sign * (kv.key.length + byteLength(kv.value));
    this.#keysWeight += sign * weightOf(kv);
    if (kv.lease === NO_LEASE) return;
    const { key, lease } = kv;
    const attached = this.#keysByLease.get(lease) ?? { keys: new Set(), first: key, last: key };
    if (sign === 1) {
      attached.keys.add(key);
      if (key < attached.first) attached.first = key;
      if (key > attached.last) attached.last = key;
      this.#keysByLease.set(lease, attached);
    } else if (attached.keys.delete(key) && attached.keys.size === 0) this.#keysByLease.delete(lease);
  }
}
