/** The cell's table in memory. It adds the queries by a range of sort keys, which the table of the simulations lacks. */
import type { Item } from '../../../../../../lib/dynamo/item.js';
import { MemoryTable } from '../../../../../support/memory-table/memory-table.js';

export const TABLE = 'cells';
export const CELL = 'main';

export interface Command {
  readonly constructor: { readonly name: string };
  readonly input: Input;
}

/** What the build takes in place of the SDK's client. */
export interface TableClient {
  send(command: Command): Promise<object>;
}

interface Input {
  readonly Key?: Item;
  readonly Item?: Item;
  readonly ReturnValues?: string;
  readonly KeyConditionExpression?: string;
  readonly FilterExpression?: string;
  readonly ExpressionAttributeValues?: Item;
  readonly ExclusiveStartKey?: Item;
  readonly Limit?: number;
}

const DESCRIPTION = {
  TableName: TABLE,
  TableId: 'the-only-table',
  TableStatus: 'ACTIVE',
  CreationDateTime: new Date(0),
  KeySchema: [
    { AttributeName: 'pk', KeyType: 'HASH' },
    { AttributeName: 'sk', KeyType: 'RANGE' },
  ],
};

export const isWrite = (command: Command): boolean => /^(Put|Update|Delete)Item/.test(command.constructor.name);

export class CellTable {
  readonly #table = new MemoryTable();
  /** The sort keys that each partition has ever had, in order. */
  readonly #sortKeys = new Map<string, string[]>();

  constructor(items: readonly Item[] = []) {
    for (const Item of items) this.serve({ constructor: { name: 'PutItemCommand' }, input: { Item } });
  }

  get items(): Item[] {
    return [...this.#table.items.values()];
  }

  serve(command: Command): object {
    const { input } = command;
    if (command.constructor.name === 'DescribeTableCommand') return { Table: DESCRIPTION };
    if (command.constructor.name === 'DescribeTimeToLiveCommand') return {};
    if (command.constructor.name === 'QueryCommand') return this.#query(input);
    if (!isWrite(command)) return this.#table.serve(command);
    const { pk, sk } = (input.Key ?? input.Item)!;
    const before = this.#itemAt(pk!.S!, sk!.S!);
    const output = this.#table.serve(command);
    const keys = this.#sortKeys.get(pk!.S!) ?? [];
    const last = keys.findLastIndex((key) => key <= sk!.S!);
    if (keys[last] !== sk!.S) keys.splice(last + 1, 0, sk!.S!);
    this.#sortKeys.set(pk!.S!, keys);
    return input.ReturnValues === 'ALL_OLD' ? { Attributes: before } : output;
  }

  #itemAt(pk: string, sk: string): Item | undefined {
    return this.#table.items.get(`${pk} ${sk}`);
  }

  #query(input: Input): object {
    const { ExclusiveStartKey, Limit = Number.POSITIVE_INFINITY } = input;
    const pk = input.ExpressionAttributeValues![':pk']!.S!;
    const { from, to } = rangeOf(input);
    const after = ExclusiveStartKey?.sk?.S ?? '';
    const keys = this.#sortKeys.get(pk) ?? [];
    const first = keys.findLastIndex((key) => key < from || key <= after) + 1;
    const inRange = keys.slice(first).filter((key) => key <= to);
    const page = inRange.flatMap((sk) => this.#itemAt(pk, sk) ?? []).slice(0, Limit);
    const LastEvaluatedKey = page.length === Limit ? { pk: { S: pk }, sk: page.at(-1)!.sk } : undefined;
    return { Items: page.filter(filterOf(input)), LastEvaluatedKey };
  }
}

function rangeOf({ KeyConditionExpression: condition, ExpressionAttributeValues: values }: Input) {
  const [, from, to] = /BETWEEN (:\w+) AND (:\w+)/.exec(condition!) ?? [];
  if (from && to) return { from: values![from]!.S!, to: values![to]!.S! };
  const [, lowest] = / >= (:\w+)$/.exec(condition!) ?? [];
  if (lowest) return { from: values![lowest]!.S!, to: '\uffff' };
  const [, placeholder] = /begins_with\(\S+, (:\w+)\)/.exec(condition!) ?? [];
  if (!placeholder && condition!.includes(' AND ')) throw new Error(`The table does not know the query ${condition}.`);
  const prefix = placeholder ? values![placeholder]!.S! : '';
  return { from: prefix, to: `${prefix}\uffff` };
}

function filterOf({ FilterExpression: filter, ExpressionAttributeValues: values }: Input): (item: Item) => boolean {
  if (filter === undefined) return () => true;
  const [, name, placeholder] = /^size\(#(\w+)\) > (:\w+)$/.exec(filter) ?? [];
  if (!name || !placeholder) throw new Error(`The table does not know the filter ${filter}.`);
  return (item) => (item[name]?.B?.byteLength ?? 0) > Number(values![placeholder]!.N);
}
