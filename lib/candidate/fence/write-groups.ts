/**
 * Forms the groups of group commit. Calls of `fence.write()` that wait next to each other take one place in the fence's
 * queue, so saves and plain calls keep their places. No call waits for a group to fill.
 *
 * A group ends at 100 items with the fence's check, at 1 MB, or at a call that names one of its items. A call with
 * another document client ends it too, as do a plain call, a save and a task's completion. A call that the SDK might
 * not serialise never joins one. A missing or superfluous name in `keys` only makes groups smaller, or has one refused.
 *
 * Calls on the same item shorten the groups. In a model with 200 callers, distinct items reached 3,333 commits a
 * second, 5 % of double clicks left 575, and half of the callers on 20 items left 181. On a throttled table, calls on
 * one hot item can be 10 % slower than plain ones, and cost twice the units.
 */
import type { TransactWriteItem } from '@aws-sdk/client-dynamodb';
import { show, TenureError } from '../../base/errors.js';
import { Latch } from '../../base/latch.js';
import { badOption, checkKeys } from '../../base/option-checks.js';
import { type Item, itemBytes } from '../../dynamo/item.js';
import { MAX_TRANSACTION_ITEMS } from '../../dynamo/transaction.js';
import { type Call, commit, type Sender } from './group-commit.js';
import { enqueue, lastInQueue, setOnAbort } from './write-queue.js';

/** What all calls of a group have in common. */
export interface Route extends Sender {
  readonly documents: object;
  readonly fences: readonly object[];
}

/** Far below DynamoDB's 4 MB, which also counts the stored items that are updated. */
const MAX_GROUP_BYTES = 1_000_000;

/** The groups that have not been sent, by their place in the queue. */
const openGroups = new WeakMap<object, Group>();

class Group {
  readonly #calls: Call[] = [];
  /** One for each item of the calls. */
  readonly #ids: string[] = [];
  #bytes = 0;

  /** Takes the last place in the queue. */
  constructor(private readonly route: Route) {
    const start = (): Promise<void> => {
      // It never opens again: newcomers whose conditions fail could starve the calls that are sent a second time.
      openGroups.delete(place);
      return commit(route, this.#calls);
    };
    enqueue(route.fences, start).catch((error) => {
      for (const call of this.#calls) call.reject(error);
    });
    const place = lastInQueue(route.fences)!;
    openGroups.set(place, this);
  }

  /** @param route has only fences of this group, because the group is the last in each of their queues */
  admits(route: Route, ids: readonly string[], bytes: number): boolean {
    const { documents, fences, checks } = this.route;
    if (route.documents !== documents || route.fences.length !== fences.length) return false;
    if (this.#ids.length + ids.length + checks.length > MAX_TRANSACTION_ITEMS) return false;
    if (this.#bytes + bytes > MAX_GROUP_BYTES) return false;
    // DynamoDB refuses a transaction that names an item twice.
    return !ids.some((id) => this.#ids.includes(id));
  }

  add(call: Call, ids: readonly string[], bytes: number): void {
    this.#calls.push(call);
    this.#ids.push(...ids);
    this.#bytes += bytes;
  }
}

/** Adds a call to the queue's last entry if that is a group that admits it, and to a new group otherwise. */
export async function writeInGroup(
  route: Route,
  items: readonly TransactWriteItem[],
  keys: readonly string[],
  signal?: AbortSignal,
): Promise<void> {
  const inputs = items.map(inputOf);
  const ids = inputs.map((input, index) => idOf(input, index, keys));
  const bytes = inputs.reduce((sum, input) => sum + bytesOf(input), 0);
  signal?.throwIfAborted();

  const place = lastInQueue(route.fences);
  const last = place && openGroups.get(place);
  const group = last?.admits(route, ids, bytes) ? last : new Group(route);
  const aborted = new Latch();
  const unsubscribe = signal && setOnAbort(aborted, signal);
  return new Promise<void>((resolve, reject) => {
    aborted.onceSet(() => reject(signal?.reason));
    group.add({ items, aborted, resolve, reject }, ids, bytes);
  }).finally(unsubscribe);
}

/** @throws TenureError `BadOption` unless the option names at least one attribute */
export function checkGroupCommit(option: unknown): void {
  const example = "such as { keys: ['pk', 'sk'] }";
  if (typeof option !== 'object' || option === null || Array.isArray(option))
    throw badOption('`groupCommit`', `an object that names the key attributes of your tables, ${example}`, option);
  checkKeys('`groupCommit`', option, ['keys']);
  const { keys } = option as { keys?: unknown };
  if (!Array.isArray(keys) || keys.length === 0 || ![...keys].every((key) => typeof key === 'string' && key !== ''))
    throw badOption('`groupCommit.keys`', `an array with the names of your tables' key attributes, ${example}`, keys);
}

interface Input {
  readonly TableName?: string | undefined;
  readonly Key?: Item | undefined;
  readonly Item?: Item | undefined;
  readonly ExpressionAttributeValues?: Item | undefined;
}

const inputOf = (item: TransactWriteItem): Input => (item.Put ?? item.Update ?? item.Delete ?? item.ConditionCheck)!;

const bytesOf = ({ Key, Item = Key, ExpressionAttributeValues }: Input): number =>
  itemBytes(Item ?? {}) + itemBytes(ExpressionAttributeValues ?? {});

/**
 * Identifies an item, whose table may be named by its ARN. A mistake here costs only time: if two actions on one item
 * meet, DynamoDB refuses the group, and its calls are sent apart and in order.
 */
function idOf({ TableName, Key, Item = Key }: Input, index: number, keys: readonly string[]): string {
  const values = keys.map((name) => Item?.[name]);
  if (values.some((value) => value !== undefined)) return JSON.stringify([String(TableName).split('/').at(-1), values]);
  throw new TenureError(
    'BadOption',
    `Item ${index} of write() has none of the attributes in \`groupCommit.keys\`, which are ${show(keys)}. ` +
      `Add the key attributes of the table ${show(TableName)}.`,
  );
}
