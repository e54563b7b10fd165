/**
 * Groups whose tasks run in order. Neither clocks nor the index can give an order, so such a group is a queue in the table:
 *
 *   group      `first` and `last`: the numbers of its entries that have not been passed
 *   entry#<n>  the key of its nth task
 *
 * Its tasks are not in the index. The group is, with the `due` of its first open task. So even a stale index names only tasks whose
 * predecessors have ended. Ending a task does not touch its group: the owner of the lane moves the group on, now or after a crash.
 */

import { GetItemCommand, TransactGetItemsCommand, TransactWriteItemsCommand } from '#dynamodb';
import { show } from '../../base/errors.js';
import type { Sender } from '../../dynamo/client.js';
import { sendUpdate, updateInput } from '../../dynamo/conditional-update.js';
import { absent, either, is, present, shapeOf, type Update } from '../../dynamo/expression.js';
import { explained } from '../../dynamo/failure.js';
import { keyOf } from '../../dynamo/item.js';
import { type Attributes, may, must, parse, text, whole } from '../../dynamo/schema.js';
import { GROUP_SK, MAX_KEY_BYTES, submit, type TaskScope, taskKey } from './dynamodb.js';
import type { Submission, TaskRecord, TaskStore } from './store.js';

interface Group {
  readonly first: number;
  readonly last: number;
  /** Undefined while it is empty. */
  readonly due?: string | undefined;
}

/** With `by`, because a key can be used again a week after its task has ended. */
type Entry = Pick<TaskRecord, 'key' | 'by'> & { readonly expiresAt?: number | undefined };

const FORMAT = 1;
const format = must(whole(1, FORMAT));
const GROUP: Attributes = { format, first: must(whole(1)), last: must(whole(1)), due: may(text(18, 1024)) };
const ENTRY: Attributes = {
  format,
  key: must(text(1, MAX_KEY_BYTES)),
  by: must(text(1, 128)),
  expiresAt: may(whole(0)),
};

const entrySk = (number: number) => `entry#${number}`;

/** Adds a number. An empty group enters the index with it; any other must still be there. */
function lengthen(seen: Group | undefined, last: number, { lane, due }: Update['set']): Update {
  const when = seen === undefined ? [absent('pk')] : [is('last', seen.last), ...shapeOf(GROUP)];
  if (seen?.due !== undefined) return { when: [present('due'), ...when], set: { last }, remove: [] };
  return { when, set: { format: FORMAT, first: last, last, lane, due }, remove: ['expiresAt'] };
}

/** A group that has expired counts from 1 again, and the table may not have removed its old entries yet. */
const enter = (entry: Entry): Update => ({
  when: [either(absent('pk'), present('expiresAt'))],
  set: { format: FORMAT, ...entry },
  remove: ['expiresAt'],
});

/** Past its last entry, a group leaves the index, unless a task was added meanwhile. */
function move(seen: Group, first: number, due: string | undefined, expiresAt: number): Update {
  const when = [is('first', seen.first), ...shapeOf(GROUP)];
  if (first <= seen.last) return { when, set: { first, due }, remove: [] };
  return { when: [is('last', seen.last), ...when], set: { first, expiresAt }, remove: ['lane', 'due'] };
}

/** The ordered groups of one pool. Each call may be repeated after `RequestFailed`. */
export class Groups {
  constructor(
    private readonly client: Sender,
    private readonly scope: TaskScope,
    private readonly tasks: Pick<TaskStore, 'read'>,
  ) {}

  /**
   * Makes a task at the end of a group, by one transaction.
   * @param giveWay waits after so many lost races: each costs as much as a submission
   * @returns false if another submission has made a task of that key
   */
  append(name: string, key: string, submission: Submission, giveWay: (races: number) => unknown): Promise<boolean> {
    return this.#explained(name, async () => {
      for (let races = 1; ; races += 1) {
        const seen = await this.#group(name);
        try {
          await this.client.send(this.#appending(name, seen, key, submission));
          return true;
        } catch (error) {
          if ((error as Error).name !== 'TransactionCanceledException') throw error;
          const [task, now] = await Promise.all([this.tasks.read(key), this.#group(name)]);
          if (task !== undefined) return task.by === submission.by;
          if (now?.last === seen?.last && now?.first === seen?.first) throw error; // no other write came first
          await giveWay(races);
        }
      }
    });
  }

  /**
   * Moves a group past its first task, if that has ended, and to the place in the index of the task that is first then.
   * @param expiresAt when the table may forget what is passed: epoch seconds
   * @returns the `due` of its first open task; `again` if that takes another step; undefined if the group is empty
   */
  advance(name: string, expiresAt: number): Promise<{ due: string } | 'again' | undefined> {
    return this.#explained(name, async () => {
      const seen = await this.#group(name);
      if (seen?.due === undefined) return undefined;
      let { first } = seen;
      let due = await this.#dueOf(name, first);
      if (due === undefined) {
        await this.#update(name, entrySk(first), { when: shapeOf(ENTRY), set: { expiresAt }, remove: [] });
        first += 1;
        if (first <= seen.last) due = await this.#dueOf(name, first);
      }
      const isChanged = first !== seen.first || due !== seen.due;
      if (isChanged) await this.#update(name, GROUP_SK, move(seen, first, due, expiresAt));
      return due === undefined ? 'again' : { due };
    });
  }

  #appending(name: string, seen: Group | undefined, key: string, submission: Submission) {
    const { tableName } = this.scope;
    const task = submit(this.scope, submission);
    const last = (seen?.last ?? 0) + 1;
    const updates = [
      updateInput(tableName, this.#key(name, GROUP_SK), lengthen(seen, last, task.set)),
      updateInput(tableName, this.#key(name, entrySk(last)), enter({ key, by: submission.by })),
      updateInput(tableName, this.#key(key), { ...task, set: { ...task.set, lane: undefined } }),
    ];
    return new TransactWriteItemsCommand({ TransactItems: updates.map((Update) => ({ Update })) });
  }

  /**
   * Of the task with this number; undefined if it has ended. What is missing has ended and expired, or is about to appear: a
   * transaction is committed item by item, and even consistent reads see that. So it is read once more, with care.
   */
  async #dueOf(name: string, number: number, { withCare = false } = {}): Promise<string | undefined> {
    if (withCare) await this.#checkCommitted(name, entrySk(number));
    const entry = await this.#read<Entry>(name, entrySk(number), ENTRY);
    if (entry !== undefined && entry.expiresAt === undefined) {
      if (withCare) await this.#checkCommitted(entry.key);
      const task = await this.tasks.read(entry.key);
      if (task?.by === entry.by) return task.state === 'open' ? task.due : undefined;
    }
    return withCare ? undefined : this.#dueOf(name, number, { withCare: true });
  }

  /** Fails while a transaction is writing the item. */
  async #checkCommitted(name: string, sk?: string): Promise<void> {
    const Get = { TableName: this.scope.tableName, Key: this.#key(name, sk) };
    await this.client.send(new TransactGetItemsCommand({ TransactItems: [{ Get }] }));
  }

  #group(name: string): Promise<Group | undefined> {
    return this.#read(name, GROUP_SK, GROUP);
  }

  async #read<T>(name: string, sk: string, shape: Attributes): Promise<T | undefined> {
    const { tableName, pool } = this.scope;
    const command = new GetItemCommand({ TableName: tableName, Key: this.#key(name, sk), ConsistentRead: true });
    const { Item } = await this.client.send(command);
    return Item && (parse(`item ${show(sk)} of group ${show(name)} of pool ${show(pool)}`, shape, Item) as T);
  }

  #update(name: string, sk: string, update: Update): Promise<unknown> {
    return sendUpdate(this.client, this.scope.tableName, this.#key(name, sk), update, { returns: 'NONE' });
  }

  /** A group has the partition that a task of its name would have: the permissions for tasks cover it. */
  #key(name: string, sk?: string) {
    const task = taskKey(this.scope, name);
    return keyOf(task, sk ?? task.sk);
  }

  #explained<T>(name: string, send: () => Promise<T>): Promise<T> {
    return explained(() => `The request to table ${show(this.scope.tableName)} for group ${show(name)}`, send);
  }
}
