/**
 * Ordered groups. Neither clocks nor the index can provide an order, so each group is a queue in the table:
 *
 *     group       `first` and `last`: the range of entries not yet consumed
 *     entry#<n>   the key of the nth task
 *
 * The group is in the index instead of its tasks, with the `due` of its first open task. So even a stale index shows
 * only tasks whose predecessors have ended. Ending a task does not touch its group: its worker advances the group
 * afterwards, or another does after a crash. So does whoever cancels, replaces or reschedules a waiting task.
 *
 * The tasks of one group in a batch of 25 are appended in one transaction, which is tried once. After any failure they
 * are appended one by one. That recognises a task that the transaction has stored, by its `by`, and a late copy of the
 * transaction then fails on the group's `last`.
 */

import { GetItemCommand, TransactGetItemsCommand, TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb';
import { show, TenureError } from '../../../base/errors.js';
import { sendUpdate, updateInput } from '../../../dynamo/conditional-update.js';
import { absent, either, is, present, shapeOf, type Update } from '../../../dynamo/expression.js';
import { withClassifiedErrors } from '../../../dynamo/failure.js';
import { keyOf } from '../../../dynamo/item.js';
import { retryWhileOccupied } from '../../../dynamo/occupied.js';
import { type Attributes, integer, optional, parse, required, text } from '../../../dynamo/schema.js';
import { type Sender, sendCommand } from '../../../dynamo/send.js';
import { settleAll } from './batches.js';
import { Due } from './due.js';
import { MAX_READ_BATCH, type Reopening, type Submission, type TaskRecord } from './task-record.js';
import {
  GROUP_SK,
  MAX_KEY_BYTES,
  partitionOf,
  reopen,
  submit,
  type TaskScope,
  type TaskStore,
  taskKey,
} from './task-store.js';

interface Group {
  readonly first: number;
  readonly last: number;
  /** The sort key of its first open task. Undefined while the group is empty. */
  readonly due?: string | undefined;
}

/** Includes `by`, because a task can be retried, and its key can be reused once it has expired. */
type GroupEntry = Pick<TaskRecord, 'key' | 'by'> & { readonly expiresAt?: number | undefined };

/** A task that joins the end of a group. */
interface Entrant extends Pick<Submission, 'by' | 'lane' | 'due'> {
  readonly key: string;
  /** Creates or reopens the task. */
  readonly write: Update;
  /** The task before that write; undefined for a new key. */
  readonly replaced: TaskRecord | undefined;
}

/** Waits after this many lost races, each of which costs as much as a submission. */
type BackOff = (races: number) => unknown;

/** One run of {@link Groups.catchUp}, for all calls that came before it began. */
interface Pass {
  hasBegun: boolean;
  /** For each call, the task that it has just cancelled, if any. */
  readonly cancelled: (string | undefined)[];
  readonly done: Promise<Due | undefined>;
}

const FORMAT = 1;
const format = required(integer(1, FORMAT));
const GROUP: Attributes = {
  format,
  first: required(integer(1)),
  last: required(integer(1)),
  due: optional(text(18, 1024)),
};
const ENTRY: Attributes = {
  format,
  key: required(text(1, MAX_KEY_BYTES)),
  by: required(text(1, 128)),
  expiresAt: optional(integer(0)),
};

const dueIfOpen = (task: TaskRecord | undefined): Due | undefined => (task?.state === 'open' ? task.due : undefined);

const entrySk = (number: number) => `entry#${number}`;

/** Extends the queue by `count` entries. An empty group enters the index; any other must still be in it. */
function extendGroup(seen: Group | undefined, count: number, { lane, due }: Update['set']): Update {
  const next = (seen?.last ?? 0) + 1;
  const last = next + count - 1;
  const when = seen === undefined ? [absent('pk')] : [is('last', seen.last), ...shapeOf(GROUP)];
  if (seen?.due !== undefined) return { when: [present('due'), ...when], set: { last }, remove: [] };
  return { when, set: { format: FORMAT, first: next, last, lane, due }, remove: ['expiresAt'] };
}

/** An expired group restarts at 1, and TTL may not have deleted its old entries yet. */
const putEntry = (entry: GroupEntry): Update => ({
  when: [either(absent('pk'), present('expiresAt'))],
  set: { format: FORMAT, ...entry },
  remove: ['expiresAt'],
});

/**
 * Past its last entry, a group leaves the index, unless a task was appended meanwhile. The condition on `due` keeps a
 * worker's late write from undoing a change of the first task's time.
 */
function move(seen: Group, first: number, due: string | undefined, expiresAt: number): Update {
  const when = [is('first', seen.first), is('due', seen.due!), ...shapeOf(GROUP)];
  if (first <= seen.last) return { when, set: { first, due }, remove: [] };
  return { when: [is('last', seen.last), ...when], set: { first, expiresAt }, remove: ['lane', 'due'] };
}

/** The ordered groups of one pool. Every method is safe to retry after `RequestFailed`. */
export class Groups {
  /** The latest {@link catchUp} of each group, until it has ended. */
  readonly #catchUps = new Map<string, Pass>();

  constructor(
    private readonly client: Sender,
    private readonly scope: TaskScope,
    private readonly tasks: Pick<TaskStore, 'read' | 'readAll'>,
  ) {}

  /**
   * Creates a task at the end of a group, in one transaction.
   * @returns false if the key has another task than `replaced`
   */
  append(name: string, key: string, submission: Submission, backOff: BackOff, replaced?: TaskRecord): Promise<boolean> {
    return this.#enqueue(name, this.#entrant(key, submission, replaced), backOff);
  }

  /**
   * Creates up to 49 tasks with new keys at the end of a group, in one transaction that is tried once. After a failure,
   * {@link append} each of them. That recognises a task that this call has stored, and makes a late copy fail.
   */
  appendAll(name: string, tasks: ReadonlyMap<string, Submission>): Promise<void> {
    const entrants = [...tasks].map(([key, submission]) => this.#entrant(key, submission));
    return this.#enqueueAll(name, entrants);
  }

  /** Like {@link appendAll}, for failed or dead tasks. After a failure, call {@link appendAgain} for each of them. */
  appendAllAgain(name: string, reopenings: ReadonlyMap<TaskRecord, Reopening>): Promise<void> {
    const entrants = [...reopenings].map(([seen, reopening]) => this.#reentrant(seen, reopening));
    return this.#enqueueAll(name, entrants);
  }

  #enqueueAll(name: string, entrants: readonly Entrant[]): Promise<void> {
    return this.#explained(name, async () => {
      await sendCommand(this.client, this.#appending(name, await this.#group(name), entrants));
    });
  }

  #entrant(key: string, submission: Submission, replaced?: TaskRecord): Entrant {
    const write = submit(this.scope, { ...submission, ordered: true }, replaced);
    return { ...submission, key, write, replaced };
  }

  /**
   * Opens a failed or dead task again at the end of a group, in one transaction. Its earlier entry no longer refers to it.
   * @returns false if it has been retried or has expired since it was read
   */
  appendAgain(name: string, seen: TaskRecord, reopening: Reopening, backOff: BackOff): Promise<boolean> {
    return this.#enqueue(name, this.#reentrant(seen, reopening), backOff);
  }

  #reentrant(seen: TaskRecord, reopening: Reopening): Entrant {
    return { ...reopening, key: seen.key, write: reopen(this.scope, seen, reopening), replaced: seen };
  }

  #enqueue(name: string, entrant: Entrant, backOff: BackOff): Promise<boolean> {
    const { key, by, replaced } = entrant;
    return this.#explained(name, async () => {
      for (let races = 1; ; races += 1) {
        const seen = await this.#group(name);
        try {
          await sendCommand(this.client, this.#appending(name, seen, [entrant]));
          return true;
        } catch (error) {
          if ((error as Error).name !== 'TransactionCanceledException') throw error;
          const [task, now] = await Promise.all([this.tasks.read(key), this.#group(name)]);
          if ((['by', 'state', 'attempt'] as const).some((name) => task?.[name] !== replaced?.[name]))
            return task?.by === by;
          if (now?.last === seen?.last && now?.first === seen?.first) throw error; // not a lost race
          await backOff(races);
        }
      }
    });
  }

  /**
   * Advances a group past its first task if that has ended, and updates the group's position in the index.
   * @param expiresAt the TTL of consumed items, in epoch seconds
   * @param mayBeRunning whether the handler of a cancelled task may not have returned yet. The group waits for it
   * @returns the `due` of its first open task; `again` if another step is needed; undefined if no task can start
   */
  advance(
    name: string,
    expiresAt: number,
    mayBeRunning: (task: TaskRecord) => Promise<boolean> = async () => false,
  ): Promise<Due | 'again' | undefined> {
    return this.#explained(name, async () => this.#step(name, await this.#group(name), expiresAt, mayBeRunning));
  }

  async #step(
    name: string,
    seen: Group | undefined,
    expiresAt: number,
    mayBeRunning: (task: TaskRecord) => Promise<boolean>,
  ): Promise<Due | 'again' | undefined> {
    if (seen?.due === undefined) return undefined;
    let { first } = seen;
    const head = await this.#taskAt(name, first);
    if (head?.state === 'cancelled' && (await mayBeRunning(head))) return undefined;
    let due = dueIfOpen(head);
    if (due === undefined) {
      await this.#consume(name, first, expiresAt);
      first += 1;
      if (first <= seen.last) due = dueIfOpen(await this.#taskAt(name, first));
    }
    const isChanged = first !== seen.first || due?.sortKey !== seen.due;
    if (!isChanged) return due;
    const { applied } = await this.#update(name, GROUP_SK, move(seen, first, due?.sortKey, expiresAt));
    return (applied ? due : undefined) ?? 'again';
  }

  /**
   * Advances a group to its first open task, unless a cancelled one is still claimed: that is left to the workers. Calls
   * share a pass that has not begun, or cancelling n tasks at once would take n passes over n entries.
   * @param cancelled the key of a task that the caller has just cancelled, if that is all that it has changed
   * @returns the `due` of its first open task; undefined if no task can start, or the cancelled one was behind it
   */
  catchUp(name: string, expiresAt: number, cancelled?: string): Promise<Due | undefined> {
    const earlier = this.#catchUps.get(name);
    if (earlier?.hasBegun === false) {
      earlier.cancelled.push(cancelled);
      return earlier.done;
    }
    const run = async (): Promise<Due | undefined> => {
      pass.hasBegun = true;
      try {
        return await this.#explained(name, () => this.#catchUp(name, expiresAt, pass));
      } finally {
        if (this.#catchUps.get(name) === pass) this.#catchUps.delete(name);
      }
    };
    const pass: Pass = { hasBegun: false, cancelled: [cancelled], done: Promise.resolve(earlier?.done).then(run, run) };
    this.#catchUps.set(name, pass);
    return pass.done;
  }

  async #catchUp(name: string, expiresAt: number, { cancelled }: Pass): Promise<Due | undefined> {
    let seen = await this.#group(name);
    if (seen?.due === undefined) return undefined;
    const position = new Due(seen.due);
    const areBehind = cancelled.every((key) => key !== undefined && key !== position.key);
    // If the first task is still open, whoever ends it will see that these are cancelled.
    if (areBehind && position.equals(dueIfOpen(await this.tasks.read(position.key)))) return undefined;
    for (;;) {
      const next = await this.#step(name, seen, expiresAt, async ({ attempt }) => attempt !== undefined);
      if (next !== 'again') return next;
      seen = await this.#group(name);
    }
  }

  /**
   * Moves a group past its leading ended tasks, a batch at a time. It stops at the first entry that is in any doubt,
   * and keeps the group's `due`, so {@link catchUp} must follow.
   */
  skipEnded(name: string, expiresAt: number): Promise<void> {
    return this.#explained(name, async () => {
      for (let seen = await this.#group(name); seen?.due !== undefined;) {
        const ended = await this.#leadingEnded(name, seen);
        await settleAll(ended.map((number) => this.#consume(name, number, expiresAt)));
        const next = seen.first + ended.length;
        // A worker may advance the group meanwhile, or a submitter extend it.
        while (seen?.due !== undefined && seen.first < next) {
          const { applied } = await this.#update(name, GROUP_SK, move(seen, next, seen.due, expiresAt));
          if (applied && next > seen.last) return;
          seen = applied ? { ...seen, first: next } : await this.#group(name);
        }
        if (ended.length < MAX_READ_BATCH) return;
      }
    });
  }

  /** The numbers of a group's first entries, as far as their tasks have certainly ended and no handler can be running. */
  async #leadingEnded(name: string, { first, last }: Group): Promise<number[]> {
    const numbers = Array.from({ length: Math.min(MAX_READ_BATCH, last - first + 1) }, (_, n) => first + n);
    const entries = await Promise.all(numbers.map((n) => this.#read<GroupEntry>(name, entrySk(n), ENTRY)));
    const keys = entries.flatMap((entry) => entry?.key ?? []);
    if (keys.length === 0) return [];
    const tasks = await this.tasks.readAll(keys);
    const end = entries.findIndex((entry) => {
      // An entry with a TTL may be an old one, which a transaction is just overwriting.
      if (entry === undefined || entry.expiresAt !== undefined) return true;
      const task = tasks.get(entry.key);
      if (task instanceof TenureError || task?.by !== entry.by) return true;
      return task.state === 'open' || (task.state === 'cancelled' && task.attempt !== undefined);
    });
    return end === -1 ? numbers : numbers.slice(0, end);
  }

  #consume(name: string, number: number, expiresAt: number): Promise<unknown> {
    return this.#update(name, entrySk(number), { when: shapeOf(ENTRY), set: { expiresAt }, remove: [] });
  }

  /** The key of the task at which the group stands; undefined if it is empty. */
  async firstKey(name: string): Promise<string | undefined> {
    const due = (await this.#explained(name, () => this.#group(name)))?.due;
    return due === undefined ? undefined : new Due(due).key;
  }

  /** Yields the entries that a group has not consumed, in batches, from its last to its first. */
  async *entriesFromLast(
    name: string,
    retried: <T>(send: () => Promise<T>) => Promise<T>,
  ): AsyncGenerator<GroupEntry[]> {
    const send = <T>(read: () => Promise<T>) => retried(() => this.#explained(name, read));
    const { first = 1, last = 0 } = (await send(() => this.#group(name))) ?? {};
    for (let top = last; top >= first; top -= MAX_READ_BATCH) {
      const numbers = Array.from({ length: Math.min(MAX_READ_BATCH, top - first + 1) }, (_, n) => top - n);
      const entries = await Promise.all(
        numbers.map((n) => send(() => this.#read<GroupEntry>(name, entrySk(n), ENTRY))),
      );
      yield entries.filter((entry) => entry !== undefined);
    }
  }

  #appending(name: string, seen: Group | undefined, entrants: readonly Entrant[]): TransactWriteItemsCommand {
    const { tableName } = this.scope;
    const next = (seen?.last ?? 0) + 1;
    const { lane, due } = entrants[0]!;
    const position = { lane: partitionOf(this.scope, lane), due: due.sortKey };
    const updates = [
      updateInput(tableName, this.#key(name, GROUP_SK), extendGroup(seen, entrants.length, position)),
      ...entrants.flatMap(({ key, by, write }, n) => [
        updateInput(tableName, this.#key(name, entrySk(next + n)), putEntry({ key, by })),
        updateInput(tableName, this.#key(key), write),
      ]),
    ];
    return new TransactWriteItemsCommand({ TransactItems: updates.map((Update) => ({ Update })) });
  }

  /**
   * The task with this number; undefined if its entry has been consumed. A missing item has either expired or is about to
   * appear, because even strongly consistent reads can see a partly committed transaction. So it is read again after a
   * transactional read.
   */
  async #taskAt(name: string, number: number, afterCommit = false): Promise<TaskRecord | undefined> {
    if (afterCommit) await this.#checkCommitted(name, entrySk(number));
    const entry = await this.#read<GroupEntry>(name, entrySk(number), ENTRY);
    if (entry !== undefined && entry.expiresAt === undefined) {
      if (afterCommit) await this.#checkCommitted(entry.key);
      const task = await this.tasks.read(entry.key);
      if (task?.by === entry.by) return task;
    }
    return afterCommit ? undefined : this.#taskAt(name, number, true);
  }

  /** Fails while a transaction is writing the item. */
  async #checkCommitted(name: string, sk?: string): Promise<void> {
    const Get = { TableName: this.scope.tableName, Key: this.#key(name, sk) };
    await sendCommand(this.client, new TransactGetItemsCommand({ TransactItems: [{ Get }] }));
  }

  #group(name: string): Promise<Group | undefined> {
    return this.#read(name, GROUP_SK, GROUP);
  }

  async #read<T>(name: string, sk: string, shape: Attributes): Promise<T | undefined> {
    const { tableName, pool } = this.scope;
    const command = new GetItemCommand({ TableName: tableName, Key: this.#key(name, sk), ConsistentRead: true });
    const { Item } = await sendCommand(this.client, command);
    return Item && (parse(`item ${show(sk)} of group ${show(name)} of pool ${show(pool)}`, shape, Item) as T);
  }

  #update(name: string, sk: string, update: Update): Promise<{ readonly applied: boolean }> {
    return retryWhileOccupied({ clock: this.client.sendPolicy?.clock }, () =>
      sendUpdate(this.client, this.scope.tableName, this.#key(name, sk), update, { returns: 'NONE' }),
    );
  }

  /** A group shares the partition of a task with its name, so that the permissions for tasks cover it. */
  #key(name: string, sk?: string) {
    const task = taskKey(this.scope, name);
    return keyOf(task, sk ?? task.sk);
  }

  #explained<T>(name: string, send: () => Promise<T>): Promise<T> {
    return withClassifiedErrors(
      () => `The request to table ${show(this.scope.tableName)} for group ${show(name)}`,
      send,
    );
  }
}
