/** The capacity units that DynamoDB bills for requests. */
import { type Item, itemBytes } from '../../lib/dynamo/item.js';
import type { MemoryTable } from './simulation/workforce/memory-table.js';

export interface Units {
  writes: number;
  reads: number;
}

interface Input {
  readonly Key?: Item;
  readonly ConsistentRead?: boolean;
  readonly RequestItems?: Record<string, { readonly ConsistentRead?: boolean }>;
}
interface Output {
  readonly Item?: Item;
  readonly Items?: readonly Item[];
  readonly Responses?: unknown;
}

/** Each item is rounded up to whole blocks, and a missing one costs a block. */
const blocks = (bytes: number, blockBytes: number) => Math.max(1, Math.ceil(bytes / blockBytes));
const bytesOf = (item: Item | undefined) => (item === undefined ? 0 : itemBytes(item));
const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

export const isRead = (commandName: string): boolean => /Get|Query/.test(commandName);

/** The units of a read. A query is billed for its total size, and eventual consistency costs half. */
export function readUnits(commandName: string, input: Input, { Item, Items, Responses }: Output): number {
  const units = (bytes: number, isConsistent = input.ConsistentRead) => blocks(bytes, 4096) / (isConsistent ? 1 : 2);
  if (commandName === 'TransactGetItemsCommand') {
    return sum((Responses as Output[]).map((one) => 2 * units(bytesOf(one.Item), true)));
  }
  if (commandName === 'BatchGetItemCommand') {
    const tables = Object.entries(Responses as Record<string, Item[]>);
    return sum(
      tables.flatMap(([name, items]) =>
        items.map((item) => units(bytesOf(item), input.RequestItems![name]!.ConsistentRead)),
      ),
    );
  }
  return units(sum((Items ?? [Item]).map(bytesOf)));
}

/** The units of writing an item, without its index: the larger of its sizes before and after. */
export const writeUnits = (...versions: (Item | undefined)[]): number =>
  blocks(Math.max(...versions.map(bytesOf)), 1024);

/** The index of tasks holds only keys. Moving an entry is a delete and a put. */
function indexUnits(was: Item | undefined, is: Item): number {
  const [before, after] = [was, is].map((item) => item?.lane && item.due && `${item.lane.S} ${item.due.S}`);
  return before === after ? 0 : Number(before !== undefined) + Number(after !== undefined);
}

/**
 * Counts the units of every later request to a table.
 * @param onWrite receives the units of each write, with the item's sort key
 */
export function meter(table: MemoryTable, onWrite: (units: number, sk: string | undefined) => void = () => {}): Units {
  const units = { writes: 0, reads: 0 };
  const { changed } = table;
  const serve = table.serve.bind(table);
  let changes: [Item | undefined, Item][] = [];
  const bill = (amount: number, item: Item | undefined) => {
    units.writes += amount;
    onWrite(amount, item?.sk?.S);
  };
  table.changed = (was, is) => {
    changes.push([was, is]);
    changed(was, is);
  };
  table.serve = (command) => {
    const { name } = command.constructor;
    const input = command.input as Input;
    if (isRead(name)) {
      const output = serve(command);
      units.reads += readUnits(name, input, output);
      return output;
    }
    const factor = name.startsWith('Transact') ? 2 : 1;
    const { Key } = input;
    const before = Key && table.items.get(`${Key.pk!.S} ${Key.sk!.S}`);
    changes = [];
    try {
      return serve(command);
    } finally {
      // A refused write is billed too.
      if (changes.length === 0) bill(factor * writeUnits(before), Key);
      for (const [was, is] of changes) bill(factor * writeUnits(was, is) + indexUnits(was, is), is);
    }
  };
  return units;
}
