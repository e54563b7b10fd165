/**
 * What keeps a worker harmless that has lost its task and does not know it yet: conditions on the user's own writes. The shapes are
 * those of the commands of `@aws-sdk/lib-dynamodb`.
 */

import { rendered, type Update } from '../../dynamo/expression.js';
import { Fence, type StampableInput, type Stamped, type StampOptions } from '../../election/fence.js';
import { claimed, end, type TaskScope, taskKey } from './dynamodb.js';
import { jsonText } from './json-text.js';

/** The claim that a fence is bound to. */
export interface FencedClaim {
  readonly scope: TaskScope;
  readonly key: string;
  readonly attempt: string;
  readonly lane: number;
  readonly token: number;
  /** When the table may forget the task, if it ends now: epoch seconds. */
  readonly expiresAt: () => number;
}

interface Condition {
  readonly TableName: string;
  readonly Key: { readonly pk: string; readonly sk: string };
  readonly ConditionExpression: string;
  readonly ExpressionAttributeNames: Record<string, string>;
  readonly ExpressionAttributeValues: Record<string, unknown>;
}

/** The fence of one task, as one worker has it. */
export class TaskFence {
  /** Rises whenever the task's lane gets another worker: any system that can compare refuses what is lower than it has seen. */
  readonly token: number;
  /** It is left to the user's transaction to end the task. */
  #completes = false;

  /** @internal Made by a worker alone. */
  constructor(private readonly claim: FencedClaim) {
    this.token = claim.token;
  }

  /** @internal */
  get completes(): boolean {
    return this.#completes;
  }

  /**
   * A check for your own transaction, in the same Region and account: it commits only while this worker has the task.
   * @example
   * await documents.send(new TransactWriteCommand({ TransactItems: [task.fence.check(), { Put: invoice }] }));
   */
  check(): { ConditionCheck: Condition } {
    return { ConditionCheck: this.#conditionOf({ when: claimed(this.claim.attempt), set: {}, remove: [] }).condition };
  }

  /**
   * Ends the task within your own transaction: its effects happen exactly once, together with its result. What the handler returns
   * is then ignored. If the transaction does not commit, the task is tried again.
   *
   * @param result what `Workforce.result` gives; 8 KB of JSON at most
   * @throws TenureError `BadOption` or `RecordTooLarge`
   * @example
   * await documents.send(new TransactWriteCommand({ TransactItems: [task.fence.complete('paid'), { Put: payment }] }));
   */
  complete(result?: unknown): { Update: Condition & { readonly UpdateExpression: string } } {
    const { attempt, expiresAt } = this.claim;
    const ending = { state: 'done', result: jsonText('The result', result), expiresAt: expiresAt() } as const;
    const { condition, update } = this.#conditionOf(end(attempt, ending));
    this.#completes = true;
    return { Update: { ...condition, UpdateExpression: update } };
  }

  /**
   * Stamps one write with the token, as `leadership.fence.stamp()` does with a term: it is refused on an item that a later worker
   * of this lane has stamped.
   *
   * @param input the input of a PutCommand, UpdateCommand or DeleteCommand; it is not changed
   * @param options see {@link StampOptions}. Default attribute: `fence:<pool>.<lane>`
   * @throws TenureError `BadOption` for what cannot be stamped
   * @example await documents.send(new PutCommand(task.fence.stamp({ TableName: 'invoices', Item: invoice })));
   */
  stamp<I extends StampableInput>(input: I, options?: StampOptions): Stamped<I> {
    const { scope, lane, token, attempt } = this.claim;
    const election = `${scope.pool}.${lane}`;
    const fence = new Fence({ tableName: scope.tableName, election, term: token, attempt, multiRegion: false });
    return fence.stamp(input, options);
  }

  #conditionOf(update: Update): { condition: Condition; update: string } {
    const { scope, key } = this.claim;
    const { condition, update: expression, names, values } = rendered(update);
    return {
      condition: {
        TableName: scope.tableName,
        Key: taskKey(scope, key),
        ConditionExpression: condition,
        ExpressionAttributeNames: names,
        ExpressionAttributeValues: values,
      },
      update: expression,
    };
  }
}
