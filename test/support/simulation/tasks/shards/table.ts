/**
 * A table in memory with DynamoDB's rule for transaction conflicts. A transaction occupies each of its items for a while,
 * even if it only checks them or is cancelled. Meanwhile, another transaction is cancelled, and a plain write is refused.
 */
import { TransactionCanceledException, TransactionConflictException } from '@aws-sdk/client-dynamodb';
import type { Item } from '../../../../../lib/dynamo/item.js';
import type { Scheduler } from '../../../../../lib/simulation/kernel/scheduler.js';
import { evaluate } from '../../../memory-table/expressions.js';
import { MemoryTable } from '../../../memory-table/memory-table.js';

const OCCUPIED_MS = 10;

interface Action {
  readonly Key: Item;
  readonly ConditionExpression?: string;
  readonly ExpressionAttributeNames?: Record<string, string>;
  readonly ExpressionAttributeValues?: Item;
}

type TransactItem = { readonly Update?: Action; readonly ConditionCheck?: Action };

export interface Command {
  readonly constructor: { readonly name: string };
  readonly input: { readonly Key?: Item; readonly TransactItems?: readonly TransactItem[] };
}

const idOf = ({ pk, sk }: Item): string => `${pk!.S} ${sk!.S}`;

export class ConflictingTable extends MemoryTable {
  /** How many writes have met an occupied item. */
  conflicts = 0;
  readonly #occupiedUntil = new Map<string, number>();

  constructor(private readonly world: Scheduler) {
    super();
  }

  override serve(command: Command): object {
    const { name } = command.constructor;
    if (name === 'TransactWriteItemsCommand') return this.#commit(command.input.TransactItems!);
    if (name === 'UpdateItemCommand' && this.#isOccupied(command.input.Key!)) {
      this.conflicts += 1;
      throw new TransactionConflictException({ message: 'Transaction is ongoing for the item', $metadata: {} });
    }
    return super.serve(command);
  }

  /** Occupies the item, as another process's transactions would. */
  occupy(key: Item, ms: number): void {
    this.#occupiedUntil.set(idOf(key), this.world.now + ms);
  }

  #isOccupied(key: Item): boolean {
    return this.world.now < (this.#occupiedUntil.get(idOf(key)) ?? 0);
  }

  #commit(items: readonly TransactItem[]): object {
    const actions = items.map(({ Update, ConditionCheck }) => (Update ?? ConditionCheck)!);
    if (actions.some(({ Key }) => this.#isOccupied(Key))) {
      this.conflicts += 1;
      throw cancellation(actions.map(({ Key }) => ({ Code: this.#isOccupied(Key) ? 'TransactionConflict' : 'None' })));
    }
    for (const { Key } of actions) this.occupy(Key, OCCUPIED_MS);
    const reasons = actions.map((action) => this.#reasonOf(action));
    if (reasons.some(({ Code }) => Code !== 'None')) throw cancellation(reasons);
    return this.transact(items.flatMap(({ Update }) => Update ?? []));
  }

  #reasonOf({ Key, ConditionExpression, ...action }: Action): Reason {
    const item = this.items.get(idOf(Key));
    const scope = {
      names: action.ExpressionAttributeNames!,
      values: action.ExpressionAttributeValues!,
      item: item ?? {},
    };
    const holds = ConditionExpression === undefined || evaluate(ConditionExpression, scope);
    return holds ? { Code: 'None' } : { Code: 'ConditionalCheckFailed', Item: item };
  }
}

type Reason = { readonly Code: string; readonly Item?: Item | undefined };

const cancellation = (CancellationReasons: Reason[]): Error =>
  new TransactionCanceledException({ message: 'Transaction cancelled', CancellationReasons, $metadata: {} });
