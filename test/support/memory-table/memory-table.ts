/**
 * An in-memory table that evaluates the stores' DynamoDB commands, so that simulations run the production expressions.
 * The stores' contract tests run against it as well as against the real engines.
 */
import { ConditionalCheckFailedException, TransactionCanceledException } from '@aws-sdk/client-dynamodb';
import { TenureError } from '../../../lib/base/errors.js';
import type { Item } from '../../../lib/dynamo/item.js';
import type { SimulatedHost } from '../../../lib/simulation/kernel/machine.js';
import {
  type Link,
  type Networked,
  type ScriptedFault,
  SimulatedConnection,
} from '../../../lib/simulation/kernel/network.js';
import { evaluate, type Scope, updated } from './expressions.js';

type Value = Item[string];

/** The fields of a command that the stores use. */
interface Input {
  readonly Key?: Item;
  readonly Item?: Item;
  readonly ConditionExpression?: string;
  readonly UpdateExpression?: string;
  readonly KeyConditionExpression?: string;
  readonly ExpressionAttributeNames?: Record<string, string>;
  readonly ExpressionAttributeValues?: Item;
  readonly ReturnValues?: string;
  readonly Limit?: number;
  readonly ScanIndexForward?: boolean;
  readonly ConsistentRead?: boolean;
  readonly RequestItems?: Record<string, { readonly Keys: readonly Item[]; readonly ConsistentRead?: boolean }>;
  readonly TransactItems?: readonly { readonly Update: Input; readonly ConditionCheck?: Input; readonly Get: Input }[];
  readonly Statements?: readonly Statement[];
}

interface Statement {
  readonly Statement: string;
  readonly Parameters: readonly Value[];
}

const cancelled = (Code: string) =>
  new TransactionCanceledException({
    message: 'Transaction cancelled',
    CancellationReasons: [{ Code }],
    $metadata: {},
  });

export class MemoryTable {
  readonly items = new Map<string, Item>();
  /** The keys in each partition. */
  readonly #partitions = new Map<string, Set<string>>();
  /** The items as eventually consistent reads see them. */
  readonly #replica = new Map<string, Item>();
  /** The eventually consistent index of open tasks: the sorted rows of each lane. */
  readonly #open = new Map<string, string[]>();
  /** The old values of items that a committing transaction has not reached yet. */
  readonly uncommitted = new Map<string, Item | undefined>();
  /** Items that other transactions are writing. */
  readonly contended = new Set<string>();
  /** Called before an update whose condition holds. It can throw to prevent the update. */
  changing: (was: Item | undefined, is: Item) => void = () => {};
  /** Called after each change. */
  changed: (was: Item | undefined, is: Item) => void = () => {};

  /** @param later schedules an update of the replica */
  constructor(private readonly later: (update: () => void) => void = (update) => update()) {}

  /** Executes one command synchronously, throwing the SDK's errors. */
  serve(command: { readonly constructor: { readonly name: string }; readonly input: unknown }): object {
    const input = command.input as Input;
    const { name } = command.constructor;
    if (name === 'GetItemCommand') {
      const seen = input.ConsistentRead ? this.items : this.#replica;
      const key = keyOf(input.Key!);
      return { Item: (this.uncommitted.has(key) ? this.uncommitted : seen).get(key) };
    }
    if (name === 'TransactGetItemsCommand') {
      const keys = input.TransactItems!.map(({ Get }) => keyOf(Get.Key!));
      if (keys.some((key) => this.uncommitted.has(key))) throw cancelled('TransactionConflict');
      return { Responses: keys.map((key) => ({ Item: this.items.get(key) })) };
    }
    if (name === 'BatchGetItemCommand') return this.#getAll(input.RequestItems!);
    if (name === 'BatchExecuteStatementCommand')
      return { Responses: input.Statements!.map((one) => this.#insert(one)) };
    if (name === 'TransactWriteItemsCommand') {
      const parts = input.TransactItems!;
      return this.transact(
        parts.flatMap(({ Update }) => Update ?? []),
        parts.flatMap(({ ConditionCheck }) => ConditionCheck ?? []),
      );
    }
    if (name === 'QueryCommand') return this.#query(input);
    if (name === 'UpdateItemCommand') return this.#update(input);
    if (name === 'PutItemCommand') return this.#replace(keyOf(input.Item!), input.Item, input);
    if (name === 'DeleteItemCommand') return this.#replace(keyOf(input.Key!), undefined, input);
    throw new Error(`${name} is not known here`);
  }

  #getAll(requested: NonNullable<Input['RequestItems']>): object {
    const answers = Object.entries(requested).map(([table, { Keys, ConsistentRead }]) => {
      const seen = ConsistentRead ? this.items : this.#replica;
      return [table, Keys.map((key) => seen.get(keyOf(key))).filter((item) => item !== undefined)];
    });
    return { Responses: Object.fromEntries(answers) };
  }

  /** Executes an INSERT in the stores' form, where every value is a parameter. */
  #insert({ Statement, Parameters }: Statement): object {
    const [, attributes = ''] = /^INSERT INTO "[^"]+" VALUE \{(.*)\}$/.exec(Statement)!;
    const is = Object.fromEntries(attributes.split(', ').map((one, at) => [one.slice(1, -4), Parameters[at]!]));
    const key = keyOf(is);
    if (this.items.has(key)) return { Error: { Code: 'DuplicateItem', Message: 'Duplicate primary key' } };
    this.#put(key, is);
    this.later(() => this.#replicate(key));
    this.changed(undefined, is);
    return {};
  }

  /** Applies `UpdateItem` inputs atomically, if the condition checks hold. */
  transact(updates: readonly object[], checks: readonly Input[] = []): object {
    const before = new Map((updates as Input[]).map(({ Key }) => [keyOf(Key!), this.items.get(keyOf(Key!))]));
    if ([...before.keys()].some((key) => this.contended.has(key))) throw cancelled('TransactionConflict');
    const { changed } = this;
    this.changed = () => {};
    try {
      for (const check of checks) this.#checked(this.items.get(keyOf(check.Key!)), check);
      for (const update of updates) this.#update(update);
    } catch (error) {
      for (const [key, item] of before) this.#put(key, item);
      if (!(error instanceof ConditionalCheckFailedException)) throw error;
      throw cancelled('ConditionalCheckFailed');
    } finally {
      this.changed = changed;
    }
    for (const { Key } of updates as Input[]) changed(before.get(keyOf(Key!)), this.items.get(keyOf(Key!))!);
    return {};
  }

  /** @throws ConditionalCheckFailedException unless the condition of the write holds */
  #checked(was: Item | undefined, { ConditionExpression = '', ...input }: Input): Scope {
    const scope: Scope = {
      names: input.ExpressionAttributeNames!,
      values: input.ExpressionAttributeValues!,
      item: was ?? {},
    };
    if (ConditionExpression !== '' && !evaluate(ConditionExpression, scope)) {
      const refusal = new ConditionalCheckFailedException({ message: 'The conditional request failed', $metadata: {} });
      throw Object.assign(refusal, was && { Item: was });
    }
    return scope;
  }

  #replace(key: string, item: Item | undefined, input: Input): object {
    this.#checked(this.items.get(key), input);
    this.#put(key, item);
    this.later(() => this.#replicate(key));
    return {};
  }

  #update(input: Input): object {
    const { Key, UpdateExpression = '' } = input;
    const key = keyOf(Key!);
    const was = this.items.get(key);
    const scope = this.#checked(was, input);
    const is = updated(UpdateExpression, { ...(was ?? Key) }, scope);
    this.changing(was, is);
    this.#put(key, is);
    this.later(() => this.#replicate(key));
    this.changed(was, is);
    return { Attributes: input.ReturnValues === 'ALL_OLD' ? was : is };
  }

  #put(key: string, item: Item | undefined): void {
    const pk = key.slice(0, key.indexOf(' '));
    const keys = this.#partitions.get(pk) ?? new Set();
    if (item === undefined) {
      this.items.delete(key);
      keys.delete(key);
    } else {
      this.items.set(key, item);
      this.#partitions.set(pk, keys.add(key));
    }
  }

  #replicate(key: string): void {
    const item = this.items.get(key);
    const was = this.#replica.get(key);
    if (item === undefined) this.#replica.delete(key);
    else this.#replica.set(key, item);
    if (was?.due?.S === item?.due?.S && was?.lane?.S === item?.lane?.S) return;
    if (was?.lane !== undefined) {
      const open = this.#open.get(was.lane.S!)!;
      open.splice(placeOf(open, rowOf(was)), 1);
    }
    if (item?.lane !== undefined) {
      const open = this.#open.get(item.lane.S!) ?? [];
      this.#open.set(item.lane.S!, open);
      open.splice(placeOf(open, rowOf(item)), 0, rowOf(item));
    }
  }

  /** Queries the index of open tasks, or one partition by sort key prefix. */
  #query({
    KeyConditionExpression,
    ExpressionAttributeValues: values,
    Limit = 1_000,
    ScanIndexForward = true,
  }: Input): object {
    const pk = values![':pk'];
    if (pk !== undefined) {
      const [, placeholder] = /begins_with\(\S+, (:\w+)\)/.exec(KeyConditionExpression!) ?? [];
      const prefix = placeholder === undefined ? '' : values![placeholder]!.S!;
      const keys = [...(this.#partitions.get(pk.S!) ?? [])];
      return { Items: keys.map((key) => this.items.get(key)!).filter((item) => item.sk!.S!.startsWith(prefix)) };
    }
    const open = this.#open.get(values![':lane']!.S!) ?? [];
    const place = placeOf(open, values![':due']!.S!);
    const [first, end] = KeyConditionExpression!.includes('<') ? [0, place] : [place, open.length];
    const found = ScanIndexForward
      ? open.slice(first, Math.min(end, first + Limit))
      : open.slice(Math.max(first, end - Limit), end);
    const Items = (ScanIndexForward ? found : found.reverse()).map(keysIn);
    return { Items, ...(end > first + Limit && { LastEvaluatedKey: Items.at(-1) }) };
  }
}

/** A process that sends requests, with a scenario's fault for each. `hangs` never settles. */
interface Caller {
  readonly machine: SimulatedHost;
  readonly link: Link;
  readonly script: (what: string) => ScriptedFault | 'hangs' | undefined;
}

/**
 * Sends a process's requests over the simulated network. The table's exceptions travel back as responses.
 * @param timeoutMs the client's request timeout
 */
export function requestsOf(network: Networked, caller: Caller, timeoutMs = () => 1_000) {
  const { machine, link } = caller;
  const connection = new SimulatedConnection(network, machine, link);
  return <T>(what: string, serve: () => T): Promise<T> =>
    new Promise((resolve, reject) => {
      const fault = caller.script(what);
      if (fault === 'hangs') return;
      connection.script = () => fault;
      const cancel = machine.clock.after(timeoutMs(), () => reject(new TenureError('RequestFailed', 'no response')));
      const served = () => {
        try {
          return { value: serve() };
        } catch (error) {
          return { error };
        }
      };
      connection
        .request('other', undefined, served)
        .then((answer) => ('error' in answer ? reject(answer.error) : resolve(answer.value)), reject)
        .finally(cancel);
    });
}

/** An item's index row, as one string that sorts by `due`. */
const rowOf = ({ due, pk, sk }: Item): string => [due!.S, pk!.S, sk!.S].join('\0');

function keysIn(row: string) {
  const [due, pk, sk] = row.split('\0').map((S) => ({ S }));
  return { due, pk, sk };
}

/** The row's index or insertion point, by binary search. */
function placeOf(open: readonly string[], due: string): number {
  let [from, to] = [0, open.length];
  while (from < to) {
    const middle = (from + to) >> 1;
    if (open[middle]! < due) from = middle + 1;
    else to = middle;
  }
  return from;
}

const keyOf = ({ pk, sk }: Item): string => `${pk!.S} ${sk!.S}`;
