/**
 * The doorbell is one item per pool, which workers read at each poll. Whoever makes a task runnable marks its lane there,
 * so that workers need not query every lane. A mark is only a hint: workers also query quiet lanes now and then. The item
 * also says whether the pool is paused.
 *
 * A process changes a lane's mark at most four times a poll. A worker with a free slot reads the doorbell at each poll.
 * It queries the lanes that have changed, and then again at doubling intervals, because the index lags. Of other
 * workers' lanes it queries only a share, so that about four workers cover each.
 *
 * An owner queries even a quiet lane every 30 polls, so a lost mark only delays a task. With `wake`, a submitter also
 * sends the task's key to the lane's owner, which claims it without the index or passes the hint on.
 *
 * Running tasks stay in the index, because moving them would cost two more write units each. A worker remembers which
 * entries are running elsewhere, and treats a lane that has only those as quiet.
 */
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import type { Clock } from '../../../base/clock.js';
import { TenureError } from '../../../base/errors.js';
import type { Random } from '../../../base/random.js';
import { sendUpdate } from '../../../dynamo/conditional-update.js';
import { absent, atMost, either, type Update } from '../../../dynamo/expression.js';
import { type Item, keyOf } from '../../../dynamo/item.js';
import { type Sender, sendCommand } from '../../../dynamo/send.js';
import { inPool, type TaskScope, taskKey } from './task-store.js';

/** Lanes share this many marks, which keeps the item below one write unit. */
const MARKS = 64;
/** After this many writes within one poll, a process marks all lanes at once, and is then silent for a poll. */
const MAX_RINGS_PER_POLL = 3;

const markOf = (lane: number): string => `m${lane % MARKS}`;
const ALL_MARKS = Array.from({ length: MARKS }, (_, lane) => markOf(lane));

/** One read of the doorbell. */
export interface DoorbellState {
  /** A value that changes whenever tasks are added to the lane. */
  mark(lane: number): string | undefined;
  /** In epoch ms; undefined unless the pool is paused. */
  readonly pausedAt: number | undefined;
  /** The number of pauses and resumptions. */
  readonly pauseRev: number;
}

export class Doorbell {
  /** When each mark was last changed by this process, in monotonic ms, and that write. */
  readonly #rung = new Map<string, { readonly at: number; readonly done: Promise<unknown> }>();
  #recent = { since: Number.NEGATIVE_INFINITY, count: 0 };

  constructor(
    private readonly client: Sender,
    private readonly scope: TaskScope,
    private readonly effects: { readonly clock: Clock; readonly random: Random; readonly pollMs: number },
  ) {}

  /** Announces tasks that are being added to these lanes. Never rejects. */
  async ring(lanes: readonly number[]): Promise<void> {
    const { clock, random, pollMs } = this.effects;
    const now = clock.now().mono;
    const marks = lanes.map(markOf);
    // Workers query a marked lane for several polls, so a recent mark covers these tasks too.
    const missing = marks.filter((mark) => now - (this.#rung.get(mark)?.at ?? Number.NEGATIVE_INFINITY) >= pollMs);
    if (missing.length > 0) {
      if (now - this.#recent.since >= pollMs) this.#recent = { since: now, count: 0 };
      this.#recent.count += 1;
      const changed = this.#recent.count > MAX_RINGS_PER_POLL ? ALL_MARKS : missing;
      const value = Math.floor(random.unit() * 1e9);
      const done = this.#write({ set: Object.fromEntries(changed.map((mark) => [mark, value])) }).catch(() => {
        for (const mark of changed) this.#rung.delete(mark);
      });
      for (const mark of changed) this.#rung.set(mark, { at: now, done });
    }
    await Promise.all(marks.map((mark) => this.#rung.get(mark)?.done));
  }

  /**
   * Pauses or resumes the pool, unless another call has done either since the read. So a delayed write undoes no later one.
   * @returns since when the pool has been paused
   */
  async setPaused(isPaused: boolean): Promise<number | undefined> {
    for (let tries = 0; tries < 10; tries += 1) {
      const { pausedAt, pauseRev } = await this.read({ consistent: true });
      if (isPaused === (pausedAt !== undefined)) return pausedAt;
      const now = isPaused ? Math.round(this.effects.clock.now().wall) : undefined;
      const when = [either(absent('pauseRev'), atMost('pauseRev', pauseRev))];
      const set = { pausedAt: now, pauseRev: pauseRev + 1 };
      if ((await this.#write({ when, set, remove: isPaused ? [] : ['pausedAt'] })).applied) return now;
    }
    throw new TenureError('RequestFailed', 'Other calls keep pausing and resuming the pool. Try again.');
  }

  async read({ consistent = false } = {}): Promise<DoorbellState> {
    const input = { TableName: this.scope.tableName, Key: this.#key(), ConsistentRead: consistent };
    const { Item } = await inPool(this.scope, () => sendCommand(this.client, new GetItemCommand(input)));
    return {
      mark: (lane) => Item?.[markOf(lane)]?.N,
      pausedAt: Item?.pausedAt && Number(Item.pausedAt.N ?? 0),
      pauseRev: Number(Item?.pauseRev?.N ?? 0),
    };
  }

  #write(update: Partial<Update>) {
    const { client, scope } = this;
    const whole = { when: [], set: {}, remove: [], ...update };
    return inPool(scope, () => sendUpdate(client, scope.tableName, this.#key(), whole, { returns: 'NONE' }));
  }

  /** No task has an empty key, and the permissions for tasks cover it. */
  #key(): Item {
    return keyOf(taskKey(this.scope, ''), 'doorbell');
  }
}
