/**
 * Records which task a running handler awaits, for operators only. The record is an item beside the task's, so that
 * writing it cannot conflict with the handler's transactions.
 */
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import type { Clock } from '../../../base/clock.js';
import { sendUpdate } from '../../../dynamo/conditional-update.js';
import { type Item, keyOf } from '../../../dynamo/item.js';
import { type Sender, sendCommand } from '../../../dynamo/send.js';
import { expiresAt } from './policy.js';
import type { TaskRecord } from './task-record.js';
import { inPool, type TaskScope, taskKey } from './task-store.js';

/** A handler's record is written at most once in this many polls. */
const WRITE_POLLS = 10;

export interface Awaited {
  /** With its cluster, as in `shop/sums`. */
  readonly pool: string;
  readonly key: string;
}

type Claim = Pick<TaskRecord, 'key' | 'attempt'>;

export class AwaitedTasks {
  constructor(
    private readonly client: Sender,
    private readonly scope: TaskScope,
    private readonly effects: { readonly clock: Clock; readonly pollMs: number },
  ) {}

  /** Returns a function that records in the background what this claim's handler awaits. */
  recorderOf({ key, attempt }: Claim): (awaited: Awaited) => void {
    const { client, scope, effects } = this;
    let written: Awaited | undefined;
    let writtenAt = Number.NEGATIVE_INFINITY;
    return (awaited) => {
      const { mono, wall } = effects.clock.now();
      const isKnown = awaited.key === written?.key && awaited.pool === written.pool;
      if (isKnown || mono - writtenAt < WRITE_POLLS * effects.pollMs) return;
      written = awaited;
      writtenAt = mono;
      const update = { when: [], set: { attempt, ...awaited, expiresAt: expiresAt(wall) }, remove: [] };
      sendUpdate(client, scope.tableName, this.#key(key), update, { returns: 'NONE' }).catch(() => {
        written = undefined;
      });
    };
  }

  /** The task that this claim's handler was last known to await. That wait may be over. */
  async of({ key, attempt }: Claim): Promise<Awaited | undefined> {
    const command = new GetItemCommand({ TableName: this.scope.tableName, Key: this.#key(key), ConsistentRead: true });
    const { Item = {} } = await inPool(this.scope, () => sendCommand(this.client, command));
    const [pool, awaited] = [Item.pool?.S, Item.key?.S];
    return Item.attempt?.S === attempt && pool && awaited ? { pool, key: awaited } : undefined;
  }

  #key(key: string): Item {
    return keyOf(taskKey(this.scope, key), 'awaited');
  }
}
