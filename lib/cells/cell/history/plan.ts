/** Decides which writes make the items of today equal those of an earlier moment. */
import type { Item, Step } from './keyspace.js';

/** An item that differs, and is left as it is. */
export interface Left {
  readonly key: string;
  readonly reason: string;
}

export interface UndoPlan<I extends Item = Item> {
  /** Deletions first, children before their parents. Then the rest, parents first. */
  readonly steps: readonly Step<I>[];
  /** Items that were created since, and stay. */
  readonly kept: readonly string[];
  readonly skipped: readonly Left[];
  readonly unchanged: number;
  /** The weight that the steps add. */
  readonly growth: number;
}

export interface Past<I extends Item = Item> {
  /** Parents first. */
  readonly items: readonly I[];
  /** The highest value that each counter has had since. */
  readonly counters: ReadonlyMap<string, number>;
}

export const differs = (a: Item, b: Item): boolean => a.value !== b.value || a.attributes !== b.attributes;

/** @param deletesNew whether to delete the items that were created since */
export function planUndo<I extends Item>(past: Past<I>, items: Iterable<I>, deletesNew: boolean): UndoPlan<I> {
  const current = new Map(Array.from(items, (item) => [item.key, item]));
  const obstacles = obstaclesOf(past.items, current);
  const missing = missingChildren(past.items.filter(({ key }) => !current.has(key) && !obstacles.has(key)));
  const restored: Step<I>[] = [];
  const skipped: Left[] = [];
  let unchanged = 0;
  for (const was of past.items) {
    const { key } = was;
    const is = current.get(key);
    const reason = obstacles.get(key);
    const counter = counterToRaise(past.counters.get(key) ?? 0, is?.counter ?? 0, missing.get(key));
    const isSame = is !== undefined && (was.isOnlyCreated || !differs(was, is));
    if (isSame && (reason !== undefined || counter === undefined)) unchanged += 1;
    else if (reason !== undefined) skipped.push({ key, reason });
    else restored.push({ key, action: is ? 'update' : 'create', past: isSame ? is : was, current: is, counter });
  }

  const existed = new Set(past.items.map(({ key }) => key));
  const added = [...current.values()].filter(({ key, isOnlyCreated }) => !existed.has(key) && !isOnlyCreated);
  const deleted: Step<I>[] = [];
  const inUse = new Set<string | undefined>();
  for (const is of deletesNew ? added.toReversed() : []) {
    const { key, held } = is;
    if (held || inUse.has(key)) {
      inUse.add(is.parent);
      skipped.push({ key, reason: held ? `it is ${held}` : 'it has a child that stays' });
    } else deleted.push({ key, action: 'delete', past: undefined, current: is });
  }
  const steps = [...deleted, ...restored];
  const growth = steps.reduce((sum, step) => sum + (step.past?.weight ?? 0) - (step.current?.weight ?? 0), 0);
  return { steps, kept: deletesNew ? [] : added.map(({ key }) => key), skipped, unchanged, growth };
}

/** Why items of the past must not be written. */
function obstaclesOf(past: readonly Item[], current: ReadonlyMap<string, Item>): Map<string, string> {
  const obstacles = new Map<string, string>();
  const needed = new Set<string | undefined>();
  for (const { key, held, isExpired, parent } of past.toReversed()) {
    const is = current.get(key);
    if (is?.held) obstacles.set(key, `it is ${is.held}`);
    else if (held) obstacles.set(key, `it was ${held}`);
    else if (!is && isExpired && !needed.has(key)) obstacles.set(key, 'it would have expired');
    else needed.add(parent);
  }
  for (const { key, parent } of past)
    if (parent !== undefined && obstacles.has(parent) && !obstacles.has(key))
      obstacles.set(key, 'its parent is skipped');
  return obstacles;
}

interface Children {
  readonly count: number;
  readonly hasSequential: boolean;
}

function missingChildren(missing: readonly Item[]): Map<string | undefined, Children> {
  const byParent = new Map<string | undefined, Children>();
  for (const { parent, isSequential = false } of missing) {
    const { count = 0, hasSequential = false } = byParent.get(parent) ?? {};
    byParent.set(parent, { count: count + 1, hasSequential: hasSequential || isSequential });
  }
  return byParent;
}

/** Creating the children raises the counter too. That is enough if it gets there, and no client can take their names first. */
function counterToRaise(highest: number, now: number, children: Children | undefined): number | undefined {
  const reached = now + (children === undefined || children.hasSequential ? 0 : children.count);
  return highest > reached ? highest : undefined;
}
