/**
 * Fenced writes, which stop a leader that was paused between checking its lease and writing. They do not depend on
 * clocks. Inputs have the shapes of the commands of `@aws-sdk/lib-dynamodb`.
 */

import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { isTenureError, show, TenureError } from '../../base/errors.js';
import { badOption, checkFlag, checkKeys } from '../../base/option-checks.js';
import { usedFences } from '../../base/used-fences.js';
import { type LeaseKeys, partitionKey } from '../../lease/key.js';
import { type FencedWriteOptions, readFenceTerm, type TransactItem, writeFenced } from './fenced-write.js';

/** An update expression without another clause. A placeholder such as `:set` is no clause. */
const ONLY_ADD = /^\s*ADD\b(?!.*(?<![#:.\w])(?:SET|REMOVE|DELETE)\b)/is;

/** The table, election and term that a fence is bound to. */
export interface FenceScope {
  readonly tableName: string;
  readonly election: string;
  /** The keys of the fence item. Default: the election's. */
  readonly place?: LeaseKeys | undefined;
  readonly term: number;
  readonly attempt: string;
  readonly multiRegion: boolean;
  /** Called when {@link Fence.refused} finds that a later term rejected a write. */
  readonly onRefused?: ((laterTerm: number) => void) | undefined;
  /** The time left on the term's lease, if that is known. */
  readonly remainingMs?: (() => number) | undefined;
}

/** The result of {@link Fence.check}: an entry for the `TransactItems` of a `TransactWriteCommand`. */
export interface FenceCheck {
  /** A condition on the fence item, which only a new leader writes. */
  ConditionCheck: {
    TableName: string;
    Key: { pk: string; sk: string };
    ConditionExpression: string;
    ExpressionAttributeNames: Record<string, string>;
    ExpressionAttributeValues: Record<string, unknown>;
    ReturnValuesOnConditionCheckFailure: 'ALL_OLD';
  };
}

/**
 * The input of a Put (`Item`), an Update (`Key`, `UpdateExpression`) or a Delete (`Key`), alone or in a transaction.
 * Other parameters pass through unchanged. Values are plain JavaScript, as for the document client.
 */
export interface StampableInput {
  /** The item of a Put. The term is added to it. */
  Item?: Record<string, unknown> | undefined;
  /** The key of an Update or a Delete. */
  Key?: Record<string, unknown> | undefined;
  /** The expression of an Update. An assignment of the term is added to its `SET` clause, or becomes the expression. */
  UpdateExpression?: string | undefined;
  /** Your own condition. It must hold as well as the fence's. */
  ConditionExpression?: string | undefined;
  /** The names in your expressions. An unused placeholder is added. */
  ExpressionAttributeNames?: Record<string, string> | undefined;
  /** The values in your expressions. An unused placeholder is added. */
  ExpressionAttributeValues?: Record<string, unknown> | undefined;
  /** Default `ALL_OLD`. {@link Fence.refused} needs the current item to tell why a write was rejected. */
  ReturnValuesOnConditionCheckFailure?: 'ALL_OLD' | 'NONE' | undefined;
}

/** The options of {@link Fence.stamp}. */
export interface StampOptions {
  /** The attribute that stores the term in the item. Default `fence:<election>`, and for a keyed lock a hash of its key too. */
  readonly attribute?: string | undefined;
  /**
   * Adds no `UpdateExpression` to an input that has only a `Key`. The SDK omits that expression from a delete anyway,
   * so a DeleteCommand works without this option. Default `false`.
   */
  readonly delete?: boolean | undefined;
}

/** The result of {@link Fence.stamp}: the input with the fencing condition added. */
export type Stamped<I> = I & {
  ConditionExpression: string;
  ExpressionAttributeNames: Record<string, string>;
  ExpressionAttributeValues: Record<string, unknown>;
  ReturnValuesOnConditionCheckFailure: 'ALL_OLD' | 'NONE';
};

const LEGACY = ['Expected', 'AttributeUpdates', 'ConditionalOperator'];

/** The fence of one term, available as `leadership.fence`. It remains usable after the leadership has ended. */
export class Fence {
  /** The fencing token. Send it to other systems, which should reject tokens lower than the highest they have seen. */
  readonly term: number;
  /**
   * The election or lock that the term belongs to: `billing`, `mutex.import`, or with a key `mutex.orders "order-17"`.
   * Only terms of the same name are comparable.
   */
  readonly name: string;

  /** @internal Only the election creates it. */
  constructor(private readonly scope: FenceScope) {
    const { election, place, term } = scope;
    this.term = term;
    // Only a keyed lock has a stamp of its own. Its partition is `election#lock#NAME#KEY`, and only KEY may have a `#`.
    const key = place?.stamp === undefined ? undefined : place.pk.split('#').slice(3).join('#');
    this.name = key === undefined ? election : `${election} ${JSON.stringify(key)}`;
  }

  /**
   * Writes the items in one transaction, which commits only if no later leader has started its work. Their tables must
   * be in the Region and account of the lease table.
   *
   * The calls on one fence are sent one at a time, in order, which is about 55 calls a second if the table is 15 ms
   * away. For more, put up to 99 items into a call, or pass `groupCommit` if many callers write at once.
   *
   * A transaction that only conflicts have cancelled is repeated for about 5 s, and one that DynamoDB reports as in
   * progress for at least 10 s while the lease lasts. It is applied at most once. Any other failure may follow a try
   * that has committed, so repeat only an idempotent write, or use `leadership.checkpoint`.
   *
   * With `groupCommit`, a middleware runs in the `AsyncLocalStorage` context of the group's first call. An error of a
   * middleware or of a provider of credentials rejects the whole group with `RequestFailed`, so keep the SDK's error as
   * `cause` if you translate it. A mocked cancellation needs a reason for each item of the group. The keys of Tenure's
   * own items, such as those of `pool.transact()`, are `pk` and `sk`.
   *
   * @param documents a `DynamoDBDocument` or a `DynamoDBDocumentClient`
   * @param items 1 to 99 elements of `TransactItems`, without {@link check}
   * @param options see {@link FencedWriteOptions}
   * @throws the SDK's error, whose `CancellationReasons` have the indexes of `items`: see {@link refused}. TenureError
   * `BadOption` or `FenceUnsupported` before any request, `RequestFailed` if the outcome is unknown and the write cannot
   * be repeated safely, or `LeadershipLost` after the release of a write lock
   * @example
   * await leadership.fence.write(documents, [{ Put: invoice }]);
   */
  async write(
    documents: DynamoDBDocumentClient,
    items: readonly TransactItem[],
    options: FencedWriteOptions = {},
  ): Promise<void> {
    const check = this.check();
    const { remainingMs } = this.scope;
    try {
      await writeFenced({ documents, items, options, fences: [this], checks: [check], remainingMs });
    } catch (error) {
      if (error === options?.signal?.reason || !isTenureError(error, 'LeadershipLost')) throw error;
      // An earlier try may have committed, and a caller may repeat a refused write.
      if (error.details.wasSent) throw error;
      // The write lock was released, so the table has not refused this write. Only a read can show a later writer.
      const fenceTerm = await readFenceTerm(documents, check.ConditionCheck);
      const details = { ...error.details, election: this.scope.election, fenceTerm };
      throw new TenureError('LeadershipLost', error.message, { details });
    }
  }

  /**
   * Returns a condition check for your own transaction in the same Region and account. The transaction commits only if
   * no later leader has started its work; otherwise it fails with `TransactionCanceledException`, with the later fence
   * in its cancellation reasons. All such transactions share one item, so DynamoDB cancels those that overlap in time,
   * although `tenure dev` does not. Send them one at a time and retry after a conflict, or use {@link write}.
   *
   * @throws TenureError `FenceUnsupported` on a multi-Region strongly consistent table, which has no transactions
   * @example
   * await documents.send(new TransactWriteCommand({ TransactItems: [leadership.fence.check(), { Put: invoice }] }));
   */
  check(): FenceCheck {
    const { tableName, term, attempt, multiRegion } = this.scope;
    if (multiRegion) {
      throw new TenureError(
        'FenceUnsupported',
        `Table ${show(tableName)} is a multi-Region strongly consistent table, which has no transactions: ` +
          '`fence.write()` and `fence.check()` cannot work there. Use `fence.stamp(input)` on each write instead.',
      );
    }
    usedFences.add(this);
    return {
      ConditionCheck: {
        TableName: tableName,
        Key: this.#key(),
        ConditionExpression: '#term = :term AND #attempt = :attempt',
        ExpressionAttributeNames: { '#term': 'term', '#attempt': 'attempt' },
        ExpressionAttributeValues: { ':term': term, ':attempt': attempt },
        ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
      },
    };
  }

  /**
   * Adds the term to a write, which then fails with `ConditionalCheckFailedException` if a later leader has stamped the
   * item. It costs half as much as {@link check} and uses no shared item, but it protects an item only after the new
   * leader has written to it. Deleting an item also deletes its stamp, so delete under `check()` or leave a tombstone.
   * Stamp only a write that depends on no read: a late write can pass between the next leader's read and its write.
   * Stamping an input again with the same fence returns it unchanged.
   *
   * @param input the input of a PutCommand, an UpdateCommand or a DeleteCommand; it is not modified. An update with
   * only a `Key` stores the term and nothing else
   * @param options see {@link StampOptions}
   * @returns a copy of the input that has the condition `(yours) AND (attribute_not_exists(#f) OR #f <= :term)`, sets
   * `#f = :term`, and requests the current item on failure for {@link refused}
   * @throws TenureError `BadOption` if the input cannot be stamped
   * @example
   * await documents.send(new UpdateCommand(leadership.fence.stamp({
   *   TableName: 'accounts', Key: { id: 'a1' },
   *   UpdateExpression: 'SET servedBy = :id', ExpressionAttributeValues: { ':id': leadership.id },
   * })));
   */
  stamp<I extends StampableInput>(input: I, options: StampOptions = {}): Stamped<I> {
    checkKeys('fence.stamp()', options, ['attribute', 'delete']);
    const isDelete = checkFlag('delete', options.delete);
    checkStampable(input, isDelete);
    const attribute = this.#attribute(options);
    // An ADD overwrites nothing, and a caller's retry would repeat it.
    if (ONLY_ADD.test(input.UpdateExpression ?? '')) usedFences.add(this);
    const earlier = stampOf(input, attribute);
    if (earlier?.term === this.term && earlier.isWritten) return input as unknown as Stamped<I>;
    if (earlier !== undefined && earlier.term !== this.term) {
      throw new TenureError(
        'BadOption',
        `This input carries the stamp of term ${earlier.term} in ${show(attribute)} already, and cannot carry that of term ` +
          `${this.term} as well: stamp the original input.`,
      );
    }
    const name = unused('#fence', input.ExpressionAttributeNames);
    const value = unused(':fence', input.ExpressionAttributeValues);
    const free = conditionOf(name, value);
    // An update with only a key looks like a delete, from which the SDK omits the expression.
    const mayBeUpdate = input.UpdateExpression !== undefined || (input.Key !== undefined && !isDelete);
    return {
      ...input,
      ...(input.Item && { Item: { ...input.Item, [attribute]: this.term } }),
      ...(mayBeUpdate && { UpdateExpression: withAssignment(input.UpdateExpression, `${name} = ${value}`) }),
      ConditionExpression:
        input.ConditionExpression === undefined ? free : `${enclosed(input.ConditionExpression)} AND ${free}`,
      ExpressionAttributeNames: { ...input.ExpressionAttributeNames, [name]: attribute },
      ExpressionAttributeValues: { ...input.ExpressionAttributeValues, [value]: this.term },
      ReturnValuesOnConditionCheckFailure: input.ReturnValuesOnConditionCheckFailure ?? 'ALL_OLD',
    };
  }

  /**
   * Returns whether {@link write}, {@link check}, {@link stamp} or a checkpoint's save failed because a later term has
   * started, or an operator has taken the fence. If so, the election emits `fenced`. Returns false if only your own condition failed, and for any other error.
   *
   * @param error the error that a command was rejected with
   * @param options.attribute the same as for {@link stamp}
   * @example
   * try { await documents.send(new PutCommand(leadership.fence.stamp(input))); }
   * catch (error) { if (leadership.fence.refused(error)) return; throw error; } // a later leader has taken over
   */
  refused(error: unknown, options: { attribute?: string | undefined } = {}): boolean {
    checkKeys('fence.refused()', options, ['attribute']);
    const attribute = this.#attribute(options);
    const { pk, sk } = this.#key();
    const terms = refusedItems(error).map((item) => {
      const isFence = plainOf(item.pk) === pk && plainOf(item.sk) === sk;
      return plainOf(isFence ? item.term : item[attribute]);
    });
    if (isTenureError(error, 'LeadershipLost') && error.details.election === this.scope.election)
      terms.push(error.details.fenceTerm);
    const later = terms.map(Number).filter((term) => term > this.term);
    if (later.length === 0 && !this.#wasTaken(error)) return false;
    this.scope.onRefused?.(Math.max(this.term, ...later));
    return true;
  }

  /** Whether the error shows this term's fence with another owner, as after an operator has changed a lane's checkpoint. */
  #wasTaken(error: unknown): boolean {
    const { election, attempt } = this.scope;
    if (isTenureError(error, 'LeadershipLost')) {
      const { details } = error;
      const isOwn = details.election === election && details.term === this.term;
      return isOwn && details.reason === 'superseded' && details.fenceTerm === this.term;
    }
    const { pk, sk } = this.#key();
    const fence = refusedItems(error).find((item) => plainOf(item.pk) === pk && plainOf(item.sk) === sk);
    return Number(plainOf(fence?.term)) === this.term && (plainOf(fence?.attempt) ?? attempt) !== attempt;
  }

  #key(): { pk: string; sk: string } {
    const { election, place } = this.scope;
    return { pk: place?.pk ?? partitionKey(election), sk: place?.fenceSk ?? 'fence' };
  }

  #attribute(options: { attribute?: string | undefined }): string {
    const { election, place } = this.scope;
    const { attribute = place?.stamp ?? `fence:${election}` } = options;
    if (typeof attribute === 'string' && attribute !== '') return attribute;
    throw badOption('`attribute`', 'the name of an attribute', attribute);
  }
}

const conditionOf = (name: string, value: string) => `(attribute_not_exists(${name}) OR ${name} <= ${value})`;

/**
 * Finds the latest stamp on `attribute` in an input's condition. `isWritten` is false if the item or update was
 * replaced after stamping.
 */
function stampOf(input: StampableInput, attribute: string): { term: unknown; isWritten: boolean } | undefined {
  const { ConditionExpression = '', ExpressionAttributeNames = {}, ExpressionAttributeValues = {} } = input;
  const { Item, UpdateExpression } = input;
  for (const [name, of] of Object.entries(ExpressionAttributeNames).reverse()) {
    if (of !== attribute) continue;
    for (const [value, term] of Object.entries(ExpressionAttributeValues)) {
      if (!ConditionExpression.includes(conditionOf(name, value))) continue;
      return {
        term,
        isWritten: Item ? Item[attribute] === term : (UpdateExpression?.includes(`${name} = ${value}`) ?? true),
      };
    }
  }
  return undefined;
}

type RefusedItem = Record<string, unknown>;

/** The items whose conditions failed, from the SDK's error for a single write or a transaction. */
function refusedItems(error: unknown): RefusedItem[] {
  if (!(error instanceof Error)) return [];
  const { name, Item, CancellationReasons } = error as Error & {
    Item?: RefusedItem;
    CancellationReasons?: { Code?: string; Item?: RefusedItem }[];
  };
  const items =
    name === 'ConditionalCheckFailedException'
      ? [Item]
      : name === 'TransactionCanceledException'
        ? (CancellationReasons ?? [])
            .filter(({ Code }) => Code === 'ConditionalCheckFailed')
            .map((reason) => reason.Item)
        : [];
  return items.filter((item) => item !== undefined);
}

/** Unwraps an attribute value. Items in errors are not unmarshalled, even by the document client. */
function plainOf(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const { S, N } = value as { S?: string; N?: string };
  return S ?? N;
}

function checkStampable(input: StampableInput, isDelete: boolean): void {
  const refuse = (found: string) => {
    throw new TenureError(
      'BadOption',
      'fence.stamp() takes the input of a PutCommand (`Item`), an UpdateCommand (`Key`, `UpdateExpression`) or a ' +
        `DeleteCommand (\`Key\`) of @aws-sdk/lib-dynamodb, but got ${found}.`,
    );
  };
  if (typeof input !== 'object' || input === null) refuse(show(input));
  if ('input' in input && 'middlewareStack' in input) refuse('a command: stamp its input, then build the command');
  const legacy = LEGACY.find((name) => name in input);
  if (legacy !== undefined) refuse(`the legacy parameter \`${legacy}\`: use expressions`);
  if ((input.Item === undefined) === (input.Key === undefined)) refuse(`an input with the keys ${Object.keys(input)}`);
  for (const name of ['UpdateExpression', 'ConditionExpression'] as const) {
    if (input[name] !== undefined && typeof input[name] !== 'string') refuse(`${show(input[name])} as ${name}`);
  }
  if (input.UpdateExpression !== undefined && input.UpdateExpression.trim() === '') refuse('an empty UpdateExpression');
  if (isDelete && (input.Key === undefined || input.UpdateExpression !== undefined))
    refuse('`delete` with another input');
}

/** A placeholder that the input does not use yet. One input may be stamped for two elections. */
function unused(stem: string, taken: Record<string, unknown> = {}): string {
  for (let n = 0; ; n += 1) {
    const placeholder = n === 0 ? stem : `${stem}${n}`;
    if (!Object.hasOwn(taken, placeholder)) return placeholder;
  }
}

/** Puts a condition in parentheses unless it already is: DynamoDB rejects redundant parentheses. */
function enclosed(condition: string): string {
  const text = condition.trim();
  let depth = 0;
  const closes = [...text].findIndex((character) => {
    if (character === '(') depth += 1;
    if (character === ')') depth -= 1;
    return depth === 0;
  });
  return closes > 0 && closes === text.length - 1 ? text : `(${text})`;
}

/** Adds an assignment to an update expression, which may have only one SET clause. */
function withAssignment(expression: string | undefined, assignment: string): string {
  if (expression === undefined) return `SET ${assignment}`;
  const set = /(^|[\s)\]])SET(?=[\s#])/i.exec(expression);
  if (set === null) return `SET ${assignment} ${expression}`;
  const end = set.index + set[0].length;
  return `${expression.slice(0, end)} ${assignment},${expression.slice(end)}`;
}
