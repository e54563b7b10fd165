/**
 * The doorbell is one item per pool, on which submitters mark the lanes that they add tasks to. Idle workers read it
 * instead of querying every lane. It is only a hint: workers also query quiet lanes now and then.
 */
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import type { Clock } from '../../base/clock.js';
import { show } from '../../base/errors.js';
import type { Random } from '../../base/random.js';
import { sendUpdate } from '../../dynamo/conditional-update.js';
import { withClassifiedErrors } from '../../dynamo/failure.js';
import { type Item, keyOf } from '../../dynamo/item.js';
import { type Sender, sendCommand } from '../../dynamo/send.js';
import { type TaskScope, taskKey } from './dynamodb.js';

/** Lanes share this many marks, which keeps the item below one write unit. */
const MARKS = 64;
/** After this many writes within one poll, a process marks all lanes at once, and is then silent for a poll. */
const MAX_RINGS_PER_POLL = 3;
const DAY_MS = 86_400_000;

const markOf = (lane: number): string => `m${lane % MARKS}`;
const ALL_MARKS = Array.from({ length: MARKS }, (_, lane) => markOf(lane));

/** One read of the doorbell. */
export interface DoorbellState {
  /** A value that changes whenever tasks are added to the lane. */
  mark(lane: number): string | undefined;
  /** Whether tasks may arrive unannounced, from submitters of release 0.2. */
  readonly hasSilentSubmitters: boolean;
}

export class Doorbell {
  /** When each mark was last changed by this process, in monotonic ms, and that write. */
  readonly #rung = new Map<string, { readonly at: number; readonly done: Promise<void> }>();
  #recent = { since: Number.NEGATIVE_INFINITY, count: 0 };
  #reportedAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly client: Sender,
    private readonly scope: TaskScope,
    private readonly effects: { readonly clock: Clock; readonly chance: Random; readonly pollMs: number },
  ) {}

  /** Announces tasks that are being added to these lanes. Never rejects. */
  async ring(lanes: readonly number[]): Promise<void> {
    const { clock, chance, pollMs } = this.effects;
    const now = clock.now().mono;
    const marks = lanes.map(markOf);
    // Workers query a marked lane for several polls, so a recent mark covers these tasks too.
    const missing = marks.filter((mark) => now - (this.#rung.get(mark)?.at ?? Number.NEGATIVE_INFINITY) >= pollMs);
    if (missing.length > 0) {
      if (now - this.#recent.since >= pollMs) this.#recent = { since: now, count: 0 };
      this.#recent.count += 1;
      const changed = this.#recent.count > MAX_RINGS_PER_POLL ? ALL_MARKS : missing;
      const value = Math.floor(chance.unit() * 1e9);
      const done = this.#write(Object.fromEntries(changed.map((mark) => [mark, value]))).catch(() => {
        for (const mark of changed) this.#rung.delete(mark);
      });
      for (const mark of changed) this.#rung.set(mark, { at: now, done });
    }
    await Promise.all(marks.map((mark) => this.#rung.get(mark)?.done));
  }

  /** Marks a new pool as one whose submitters ring. Never rejects. */
  install(): Promise<void> {
    return this.#write({ silentAt: 0 }).catch(() => {});
  }

  /** Makes all workers query their lanes at every poll for a day. Never rejects. */
  async reportSilentSubmitter(): Promise<void> {
    const { mono, wall } = this.effects.clock.now();
    if (mono - this.#reportedAt < DAY_MS / 24) return;
    this.#reportedAt = mono;
    await this.#write({ silentAt: Math.round(wall) }).catch(() => {});
  }

  async read(): Promise<DoorbellState> {
    const { tableName, pool } = this.scope;
    const command = new GetItemCommand({ TableName: tableName, Key: this.#key() });
    const what = () => `The request to table ${show(tableName)} for pool ${show(pool)}`;
    const { Item } = await withClassifiedErrors(what, () => sendCommand(this.client, command));
    const silentMs = this.effects.clock.now().wall - Number(Item?.silentAt?.N ?? 0);
    return { mark: (lane) => Item?.[markOf(lane)]?.N, hasSilentSubmitters: Item === undefined || silentMs < DAY_MS };
  }

  async #write(set: Record<string, number>): Promise<void> {
    await sendUpdate(
      this.client,
      this.scope.tableName,
      this.#key(),
      { when: [], set, remove: [] },
      { returns: 'NONE' },
    );
  }

  /** No task has an empty key, and the permissions for tasks cover it. */
  #key(): Item {
    return keyOf(taskKey(this.scope, ''), 'doorbell');
  }
}
