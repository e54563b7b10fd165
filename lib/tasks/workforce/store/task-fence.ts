/**
 * Conditions for a user's own writes that fence off a worker which has lost its task without knowing it (no late task
 * write). They have the shapes that `@aws-sdk/lib-dynamodb` expects.
 */

import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { Fence, type StampableInput, type Stamped, type StampOptions } from '../../../candidate/fence/fence.js';
import { type FencedWriteOptions, type TransactItem, writeFenced } from '../../../candidate/fence/fenced-write.js';
import { renderUpdate, type Update } from '../../../dynamo/expression.js';
import { cancellationCodes } from '../../../dynamo/transaction.js';
import { claimed, end, jsonText, type TaskScope, taskKey } from './task-store.js';

/** The claim that a fence is bound to. */
export interface FencedClaim {
  readonly scope: TaskScope;
  readonly key: string;
  readonly attempt: string;
  readonly lease: { readonly token: number; remainingMs(): number };
  /** The task's TTL if it ends now, in epoch seconds. */
  readonly expiresAt: () => number;
}

interface Condition {
  readonly TableName: string;
  readonly Key: { readonly pk: string; readonly sk: string };
  readonly ConditionExpression: string;
  readonly ExpressionAttributeNames: Record<string, string>;
  readonly ExpressionAttributeValues: Record<string, unknown>;
}

/** An element of the document client's `TransactItems` that creates a task. */
export interface TaskWrite {
  /** The conditional update of the task's item. */
  Update: Condition & { readonly UpdateExpression: string };
}

/** The errors with which a fence has refused a `write()`. The SDK's error does not say which item was the task's. */
const refusals = new WeakMap<object, TaskFence>();

/** The fence of one worker's claim on a task. */
export class TaskFence {
  /** Whether the user's transaction is responsible for ending the task. */
  #completes = false;

  /** @internal Created by the worker. */
  constructor(private readonly claim: FencedClaim) {}

  /**
   * The fencing token. A try has a higher one than an earlier try that was lost, timed out or was abandoned. External
   * systems should reject tokens lower than the highest they have seen. Read it for each write: in those events it rises
   * for all running tasks of the pool.
   */
  get token(): number {
    return this.claim.lease.token;
  }

  /** @internal The owner token of the claim. */
  get attempt(): string {
    return this.claim.attempt;
  }

  /** @internal */
  get completes(): boolean {
    return this.#completes;
  }

  /**
   * Writes the items in one transaction, which commits only while this worker owns the task. It queues, retries and
   * throws as `leadership.fence.write()` does.
   *
   * @param documents a `DynamoDBDocument` or a `DynamoDBDocumentClient`
   * @param items up to 99 elements of `TransactItems`, and optionally {@link complete}
   * @param options.signal rejects the call, and lets the next one start
   * @param options.groupCommit lets calls that wait share a transaction. A call that completes the task goes alone
   * @example
   * await task.fence.write(documents, [{ Put: invoice }]);
   */
  async write(
    documents: DynamoDBDocumentClient,
    items: readonly TransactItem[],
    options: FencedWriteOptions = {},
  ): Promise<void> {
    // A transaction may name an item only once, and the completion has the check's condition.
    const completion = Array.isArray(items) ? items.findIndex((item) => this.#isCompletion(item)) : -1;
    const checks = completion === -1 ? [this.check()] : [];
    const remainingMs = (): number => this.claim.lease.remainingMs();
    try {
      await writeFenced({ documents, items, options, fences: [this], checks, remainingMs });
    } catch (error) {
      // Without a completion, -1 selects the check, which comes last.
      if (cancellationCodes(error).at(completion) === 'ConditionalCheckFailed') refusals.set(error as object, this);
      throw error;
    }
  }

  /**
   * Returns whether {@link write} failed because the task was lost, cancelled or already completed. Returns false for
   * any other error, including those of requests that you have sent yourself.
   *
   * @param error the error that `write()` was rejected with
   * @example
   * try { await task.fence.write(documents, [{ Put: invoice }]); }
   * catch (error) { if (task.fence.refused(error)) return; throw error; }
   */
  refused(error: unknown): boolean {
    return refusals.get(error as object) === this;
  }

  /**
   * Returns a condition check that lets your transaction commit only while this worker owns the task. The transaction
   * must be in the same Region and account. DynamoDB cancels it if it overlaps with another write on the task, although
   * `tenure dev` does not. {@link write} handles that.
   * @example
   * await documents.send(new TransactWriteCommand({ TransactItems: [task.fence.check(), { Put: invoice }] }));
   */
  check(): { ConditionCheck: Condition } {
    const { scope, key, attempt } = this.claim;
    const write = taskWrite(scope, key, { when: claimed(attempt), set: {}, remove: [] });
    const { UpdateExpression: _, ...ConditionCheck } = write.Update;
    return { ConditionCheck };
  }

  /**
   * Returns an update that completes the task within your transaction, so that its effects and its result commit
   * together, exactly once. The handler's return value is then ignored. If the transaction does not commit, the task is
   * retried.
   *
   * @param result the value for `Workforce.result`: at most 8 KB of JSON
   * @throws TenureError `BadOption` or `RecordTooLarge`
   * @example
   * await task.fence.write(documents, [{ Put: payment }, task.fence.complete('paid')]);
   */
  complete(result?: unknown): { Update: Condition & { readonly UpdateExpression: string } } {
    const { scope, key, attempt, expiresAt } = this.claim;
    const ending = { state: 'done', result: jsonText('The result', result), expiresAt: expiresAt() } as const;
    this.#completes = true;
    return taskWrite(scope, key, end(attempt, ending));
  }

  /**
   * Stamps a single write with the token, like `leadership.fence.stamp()`. The write is refused if any task of this
   * pool has stamped the item with a higher token. Stamp only a write that depends on no read.
   *
   * @param input the input of a PutCommand, UpdateCommand or DeleteCommand, which is not modified
   * @param options see {@link StampOptions}. Default attribute: `fence:work.<cluster>.<pool>`
   * @throws TenureError `BadOption` if the input cannot be stamped
   * @example await documents.send(new PutCommand(task.fence.stamp({ TableName: 'invoices', Item: invoice })));
   */
  stamp<I extends StampableInput>(input: I, options?: StampOptions): Stamped<I> {
    const { scope, lease, attempt } = this.claim;
    const { tableName, cluster, pool } = scope;
    const election = `work.${cluster}.${pool}`;
    return new Fence({ tableName, election, term: lease.token, attempt, multiRegion: false }).stamp(input, options);
  }

  /** Whether an item is the result of {@link complete}, or a copy of it. */
  #isCompletion(item: TransactItem | undefined): boolean {
    const { scope, key, attempt } = this.claim;
    const { TableName, Key, ExpressionAttributeValues = {} } = item?.Update ?? {};
    const { pk, sk } = taskKey(scope, key);
    const isOfTask = TableName === scope.tableName && Key?.pk === pk && Key.sk === sk;
    return isOfTask && Object.values(ExpressionAttributeValues).includes(attempt);
  }
}

export function taskWrite(scope: TaskScope, key: string, update: Update): TaskWrite {
  const { condition, update: expression, names, values } = renderUpdate(update);
  return {
    Update: {
      TableName: scope.tableName,
      Key: taskKey(scope, key),
      ConditionExpression: condition,
      ExpressionAttributeNames: names,
      ExpressionAttributeValues: values,
      UpdateExpression: expression,
    },
  };
}
