/** One watch: a cursor into the history. It buffers nothing, so a slow client costs no memory. */
import { contains } from '../../gateway/range-index.js';
import { SLICE_ITEMS } from '../../gateway/slices.js';
import { countUpTo, endOf, isDeletion, type View } from '../machine/store.js';
import type { KeyValue } from '../machine/types.js';
import type { Work } from '../wire/calls.js';
import { FilterType, type WatchCreateRequest } from '../wire/messages.js';
import type { KeyObserver } from './key-observers.js';
import { keyOf } from './requests.js';
import { encodedBytes } from './responses.js';

/** One step stops at the first revision after it has collected this much, or has passed this many changes. */
const STEP_BYTES = 512 << 10;
const STEP_CHANGES = 10_000;

export interface Change {
  readonly kv: KeyValue;
  readonly previous: KeyValue | undefined;
}

export const bytesOfChange = ({ kv, previous }: Change): number =>
  encodedBytes(kv) + (previous ? encodedBytes(previous) : 0);

/** A watcher's view of its stream. */
export interface WatcherOwner {
  /** The watchers that may have events to send, in the order in which they are served. */
  readonly behind: Set<Watcher>;
  wake(): void;
}

export class Watcher implements KeyObserver {
  readonly key: string;
  readonly end: string;
  /** The first revision that the client asked for, or 0. */
  readonly start: number;
  readonly wantsProgress: boolean;
  readonly allowsFragments: boolean;
  /** Whether it has sent no event since the last periodic progress notification was due. */
  isQuiet = true;
  /** While it is behind: the first and the last revision that may hold an event that it has not sent. */
  next = 0;
  #last = 0;
  readonly #wantsPrevious: boolean;
  readonly #skipsPuts: boolean;
  readonly #skipsDeletes: boolean;

  constructor(
    readonly id: bigint,
    request: WatchCreateRequest,
    private readonly owner: WatcherOwner,
  ) {
    this.key = keyOf(request.key) || '\0';
    this.end = endOf({ key: this.key, end: keyOf(request.rangeEnd) });
    this.start = Number(request.startRevision);
    this.wantsProgress = request.progressNotify;
    this.allowsFragments = request.fragment;
    this.#wantsPrevious = request.prevKv;
    this.#skipsPuts = request.filters.includes(FilterType.NOPUT);
    this.#skipsDeletes = request.filters.includes(FilterType.NODELETE);
  }

  mark(revision: number): void {
    if (revision < this.start) return;
    if (!this.owner.behind.has(this)) this.next = revision;
    this.#last = revision;
    this.owner.behind.add(this);
  }

  wake(): void {
    this.owner.wake();
  }

  /**
   * Reads on by whole revisions. Check first that {@link next} is not compacted.
   * @returns the events, and the revision up to which they are complete
   */
  *advance(view: View): Work<{ changes: Change[]; revision: number }> {
    const { history } = view;
    const { behind } = this.owner;
    const last = this.#last;
    let revision = this.next;
    // A change between two slices marks it anew.
    behind.delete(this);
    const from = countUpTo(history, revision - 1);
    const changes: Change[] = [];
    let bytes = 0;
    for (let at = from; at < history.length && history[at]!.modRevision <= last; at += 1) {
      if (at > from && (at - from) % SLICE_ITEMS === 0) yield bytes;
      const kv = history[at]!;
      if (kv.modRevision > revision) {
        revision = kv.modRevision;
        if (bytes >= STEP_BYTES || at - from >= STEP_CHANGES) {
          this.next = revision;
          behind.add(this);
          return { changes, revision: revision - 1 };
        }
      }
      if (!contains(this, kv.key) || (isDeletion(kv) ? this.#skipsDeletes : this.#skipsPuts)) continue;
      const change = { kv, previous: this.#wantsPrevious ? previousOf(view, kv) : undefined };
      changes.push(change);
      bytes += bytesOfChange(change);
    }
    return { changes, revision: view.revision };
  }
}

/** The key as it was in the revision before. A Txn can change a key twice, and both events then have the same one. */
function previousOf(store: View, kv: KeyValue): KeyValue | undefined {
  if (kv.createRevision === kv.modRevision || kv.modRevision <= store.compacted) return undefined;
  const versions = store.index.get(kv.key)!;
  const previous = versions[countUpTo(versions, kv.modRevision - 1) - 1];
  return previous && !isDeletion(previous) ? previous : undefined;
}
