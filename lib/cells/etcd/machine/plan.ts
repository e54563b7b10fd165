/** Decides, on the state before it, what an operation will do and whether it is refused. Nothing here writes. */
import { runAtOnce, type Sliced } from '../../gateway/slices.js';
import { countUpTo, type Store, type View, versionAt } from './store.js';
import {
  type Compare,
  type Delete,
  type KeyValue,
  NO_LEASE,
  type Operation,
  type Put,
  type Range,
  type Refusal,
  type Refused,
} from './types.js';
import { validate } from './validation.js';
import { compareValues } from './value-order.js';
import { weightOf } from './weight.js';

export interface TransactionPlan {
  readonly error?: undefined;
  readonly branches: boolean[];
  /** The operations of the chosen branches, in order. */
  readonly steps: (Range | Put | Delete)[];
}

/** Every gateway runs a Txn in one step, so it may visit only this many keys beyond two passes over the store. */
const MAX_EXTRA_VISITS = 1_000_000;
/** Comparing or sorting this much of a value counts as one visit. */
const CHARACTERS_PER_VISIT = 64;

const MISSING: KeyValue = { key: '', value: '', createRevision: 0, modRevision: 0, version: 0, lease: NO_LEASE };

export function plan(store: Store, operation: Operation): TransactionPlan | Refused {
  const chosen = runAtOnce(choose(store, operation));
  const error = chosen.error ?? refusalOf(store, chosen);
  return error === undefined ? chosen : { error };
}

/** The plan of an operation that `isReadOnly`. */
export function* planRead(view: View, operation: Operation): Sliced<TransactionPlan | Refused> {
  const chosen = yield* choose(view, operation);
  if (chosen.error) return chosen;
  const error = chosen.steps.map((step) => refusalOfRange(view, step as Range, chosen)).find(Boolean);
  return error === undefined ? chosen : { error };
}

function* choose(store: View, operation: Operation): Sliced<TransactionPlan | Refused> {
  const invalid = validate(operation, store.limits);
  if (invalid !== undefined) return { error: invalid };
  const chosen: TransactionPlan = { branches: [], steps: [] };
  const visits = { left: 2 * store.index.size + MAX_EXTRA_VISITS };
  let written = 0;
  const stack = [operation];
  for (let next = stack.pop(); next !== undefined && visits.left >= 0; next = stack.pop()) {
    if (next.do === 'txn') {
      let succeeded = true;
      for (const compare of next.compare) succeeded &&= visits.left >= 0 && (yield* holds(store, compare, visits));
      chosen.branches.push(succeeded);
      stack.push(...(succeeded ? next.success : next.failure).toReversed());
      continue;
    }
    if (next.do === 'put') written += next.ignoreValue ? (store.get(next.key)?.value.length ?? 0) : next.value.length;
    else if (next !== operation) visits.left -= yield* visitsOf(store, next, written);
    chosen.steps.push(next);
  }
  return visits.left < 0 ? { error: 'tooManyOperations' } : chosen;
}

/** Why a revision cannot be read, if so. 0 or less means the current one. */
export function unreadable(store: View, revision = 0): 'compacted' | 'futureRevision' | undefined {
  if (revision > store.revision) return 'futureRevision';
  return revision > 0 && revision < store.compacted ? 'compacted' : undefined;
}

/** A write that adds no weight is always allowed, so that a full cell can be emptied and its leaders stay. */
export const isFull = (store: Store, more: number): boolean => more > 0 && 2 * (store.liveWeight + more) > store.quota;

/** @param written the length of the values that the Txn has put before this step */
function* visitsOf(store: View, step: Range | Delete, written: number): Sliced<number> {
  if (step.end) yield;
  if (step.do === 'delete' || step.sortTarget !== 'value') return store.count(step);
  const revision = step.revision && step.revision > 0 ? Math.min(step.revision, store.revision) : store.revision;
  let length = written;
  const keys = yield* store.scan(step, (versions) => {
    length += versions[countUpTo(versions, revision) - 1]?.value.length ?? 0;
  });
  return keys + Math.floor(length / CHARACTERS_PER_VISIT);
}

function refusalOfRange(store: View, { revision }: Range, { branches }: TransactionPlan): Refusal | undefined {
  // Only inside a Txn does etcd compare a negative revision with the compacted one.
  return branches.length > 0 && revision && revision < store.compacted ? 'compacted' : unreadable(store, revision);
}

function refusalOf(store: Store, chosen: TransactionPlan): Refusal | undefined {
  let growth = 0;
  for (const step of chosen.steps) {
    const refusal = step.do === 'range' ? refusalOfRange(store, step, chosen) : undefined;
    if (refusal !== undefined) return refusal;
    if (step.do !== 'put') continue;
    const { key, lease = NO_LEASE } = step;
    const current = store.get(key);
    if (lease !== NO_LEASE && store.leases.get(lease) === undefined) return 'leaseNotFound';
    if ((step.ignoreValue || step.ignoreLease) && current === undefined) return 'keyNotFound';
    if (!step.ignoreValue) growth += weightOf(step) - (current ? weightOf(current) : 0);
  }
  return isFull(store, growth) ? 'noSpace' : undefined;
}

function* holds(store: View, compare: Compare, visits: { left: number }): Sliced<boolean> {
  if (compare.end) yield;
  let isEmpty = true;
  let isTrue = true;
  const visited = yield* store.scan(compare, (versions) => {
    const kv = isTrue ? versionAt(versions, store.revision) : undefined;
    if (kv === undefined) return;
    if (compare.target === 'value')
      visits.left -= Math.floor(Math.min(kv.value.length, compare.operand.length) / CHARACTERS_PER_VISIT);
    isEmpty = false;
    isTrue = holdsFor(kv, compare);
  });
  visits.left -= visited;
  return isEmpty ? compare.target !== 'value' && holdsFor(MISSING, compare) : isTrue;
}

function holdsFor(kv: KeyValue, compare: Compare): boolean {
  const order = orderOf(kv, compare);
  if (compare.is === '<') return order < 0;
  if (compare.is === '>') return order > 0;
  return (order === 0) === (compare.is === '=');
}

function orderOf(kv: KeyValue, compare: Compare): number {
  switch (compare.target) {
    case 'version':
      return kv.version - compare.operand;
    case 'create':
      return kv.createRevision - compare.operand;
    case 'mod':
      return kv.modRevision - compare.operand;
    case 'lease':
      return Number(BigInt(kv.lease) - BigInt(compare.operand));
    case 'value':
      return compareValues(kv.value, compare.operand);
  }
}
