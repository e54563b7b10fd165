/** The reads of the store. They run in slices, on a view. */
import { SLICE_ITEMS, sortInSlices } from '../../gateway/slices.js';
import { planRead } from './plan.js';
import { compareKeys, countUpTo, isDeletion, type View } from './store.js';
import type { Done, KeyValue, Operation, Range, RangeResponse, Refused, Response, ResponseTo } from './types.js';
import { compareValues } from './value-order.js';
import { weightOf } from './weight.js';

/** Like `Sliced`, and it may yield the weight of the versions that it has collected. */
// biome-ignore lint/suspicious/noConfusingVoidType: it delegates to generators that yield nothing
export type Reading<T> = Generator<number | void, T, void>;

/** The weight of the keys in a response so far. */
export interface Tally {
  weight: number;
}

/** Answers a Range, or a Txn that `isReadOnly`. */
export function* read<T extends Operation>(view: View, operation: T, tally?: Tally): Reading<ResponseTo<T> | Refused> {
  const chosen = yield* planRead(view, operation);
  if (chosen.error) return chosen;
  return yield* respond(view, operation, { revision: view.revision, branches: chosen.branches }, tally);
}

/** Builds the response to an operation from the history. No compaction may have passed what it reads. */
export function respond<T extends Operation>(
  view: View,
  operation: T,
  done: Done,
  tally: Tally = { weight: 0 },
): Reading<ResponseTo<T>> {
  return new Responder(view, done, tally).answer(operation) as Reading<ResponseTo<T>>;
}

/** Goes through the steps of one operation in order, and keeps its place among their branches, writes and changes. */
class Responder {
  readonly #hasWritten: boolean;
  /** The position of the operation's first change in the history. */
  readonly #first: number;
  /** The operation's changes before the current step. Only a Range needs them, so they are added late. */
  readonly #earlier = new Set<KeyValue>();
  #branch = 0;
  #write = 0;
  #place = 0;

  constructor(
    private readonly view: View,
    private readonly done: Done,
    private readonly tally: Tally,
  ) {
    this.#hasWritten = done.counts?.some((count) => count > 0) ?? false;
    this.#first = this.#hasWritten ? countUpTo(view.history, done.revision - 1) : 0;
  }

  *answer(next: Operation): Reading<Response> {
    const { view, done, tally } = this;
    const { branches = [], counts = [] } = done;
    if (next.do === 'txn') {
      const succeeded = branches[this.#branch++]!;
      const responses: Response[] = [];
      for (const nested of succeeded ? next.success : next.failure) {
        responses.push(yield* this.answer(nested));
        if ('end' in nested && nested.end) yield tally.weight;
      }
      return { do: 'txn', revision: this.#revision, succeeded, responses };
    }
    if (next.do === 'range') {
      const earlier = this.#earlier;
      while (earlier.size < this.#place) {
        if (earlier.add(view.history[this.#first + earlier.size]!).size % SLICE_ITEMS === 0) yield;
      }
      const isLater = (kv: KeyValue) => this.#hasWritten && kv.modRevision === done.revision && !earlier.has(kv);
      return yield* range(view, next, this.#revision, isLater, tally);
    }
    const count = counts[this.#write++]!;
    const prevKvs: KeyValue[] = [];
    for (let at = 0; next.prevKv && at < count; at += 1) {
      if (at > 0 && at % SLICE_ITEMS === 0) yield tally.weight;
      const previous = view.previous(view.history[this.#first + this.#place + at]!);
      if (previous === undefined) continue;
      prevKvs.push(previous);
      tally.weight += weightOf(previous);
    }
    this.#place += count;
    return next.do === 'put'
      ? { do: 'put', revision: this.#revision, prevKv: prevKvs[0] }
      : { do: 'delete', revision: this.#revision, deleted: count, prevKvs };
  }

  get #revision(): number {
    return this.#place === 0 && this.#hasWritten ? this.done.revision - 1 : this.done.revision;
  }
}

/** All changes of the first revision from `revision` on, in order, or none if there is no such revision yet. */
export function changesFrom({ history }: View, revision: number): readonly KeyValue[] {
  const from = countUpTo(history, revision - 1);
  return from === history.length ? [] : history.slice(from, countUpTo(history, history[from]!.modRevision));
}

const ORDERS: Record<NonNullable<Range['sortTarget']>, (a: KeyValue, b: KeyValue) => number> = {
  key: (a, b) => compareKeys(a.key, b.key),
  version: (a, b) => a.version - b.version,
  create: (a, b) => a.createRevision - b.createRevision,
  mod: (a, b) => a.modRevision - b.modRevision,
  value: (a, b) => compareValues(a.value, b.value),
};

function sorted(kvs: readonly KeyValue[], { sortTarget = 'key', sortOrder }: Range): Reading<KeyValue[]> {
  const order = ORDERS[sortTarget];
  const sliceItems = sortTarget === 'value' ? SLICE_ITEMS / 20 : SLICE_ITEMS;
  return sortInSlices(kvs, sortOrder === 'descend' ? (a, b) => order(b, a) : order, sliceItems);
}

const weightOfAll = (kvs: readonly KeyValue[]): number => kvs.reduce((sum, kv) => sum + weightOf(kv), 0);

function* range(
  view: View,
  request: Range,
  current: number,
  isLater: (kv: KeyValue) => boolean,
  tally: Tally,
): Reading<RangeResponse> {
  const { sortTarget = 'key', sortOrder, countOnly } = request;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const revision = request.revision && request.revision > 0 ? request.revision : current;
  const limit = request.limit && request.limit > 0 ? request.limit : Number.POSITIVE_INFINITY;
  const isFiltered = Boolean(minModRevision || maxModRevision || minCreateRevision || maxCreateRevision);
  const isInKeyOrder = sortTarget === 'key' && sortOrder !== 'descend';
  // Given a target but no order, etcd sorts only the first keys.
  const needsAll = !isInKeyOrder && (sortOrder !== undefined || isFiltered);
  const wanted = countOnly ? 0 : needsAll ? Number.POSITIVE_INFINITY : limit + 1;
  let found: KeyValue[] = [];
  let count = 0;
  let weight = 0;
  const scan = view.scan(request, (versions) => {
    let at = versions.length - 1;
    if (versions[at]!.modRevision > revision) at = countUpTo(versions, revision) - 1;
    while (at >= 0 && isLater(versions[at]!)) at -= 1;
    const kv = at < 0 ? undefined : versions[at];
    if (kv === undefined || isDeletion(kv)) return;
    count += 1;
    if (found.length >= wanted || (isFiltered && !passesFilters(kv, request))) return;
    found.push(kv);
    weight += weightOf(kv);
  });
  for (const _ of scan) {
    // A lock asks for the first key of its whole queue, and needs no memory for the others.
    if (found.length > 2 * limit + 2) {
      found = (yield* sorted(found, request)).slice(0, limit + 1);
      weight = weightOfAll(found);
    }
    yield tally.weight + weight;
  }
  if (!isInKeyOrder) found = yield* sorted(found, request);
  const more = found.length > limit;
  if (more) found.length = limit;
  for (let at = 0; at < found.length; at += 1) {
    if (at > 0 && at % SLICE_ITEMS === 0) yield;
    if (request.keysOnly) found[at] = { ...found[at]!, value: '' };
    tally.weight += weightOf(found[at]!);
  }
  return { do: 'range', revision: current, kvs: found, more, count };
}

const isWithin = (revision: number, min = 0, max = 0): boolean => revision >= min && (max === 0 || revision <= max);

const passesFilters = (kv: KeyValue, request: Range): boolean =>
  isWithin(kv.modRevision, request.minModRevision, request.maxModRevision) &&
  isWithin(kv.createRevision, request.minCreateRevision, request.maxCreateRevision);
