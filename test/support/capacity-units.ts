/** The capacity units that DynamoDB bills: the one definition, for the proxy, the virtual table, the cost tables and the benchmarks. */
import { type Item, itemBytes } from '../../lib/dynamo/item.js';
import { type KeyNames, TABLES } from '../../lib/names/tables.js';
import type { MemoryTable } from './memory-table/memory-table.js';

export interface Units {
  writes: number;
  reads: number;
}

interface Input {
  readonly Key?: Item;
  readonly Item?: Item;
  readonly ConsistentRead?: boolean;
  readonly TransactItems?: readonly Record<string, Input>[];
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
const idOf = ({ pk, sk }: Item) => `${pk!.S} ${sk!.S}`;
const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

export const isRead = (commandName: string): boolean => /Get|Query|Scan/.test(commandName);

/** The units of reading this many bytes at once. Eventual consistency costs half. */
export const readUnitsOfBytes = (bytes: number, isConsistent: boolean): number =>
  blocks(bytes, 4096) / (isConsistent ? 1 : 2);

/** The units of writing an item that had and has these sizes: the larger one counts. */
export const writeUnitsOfBytes = (...bytes: number[]): number => blocks(Math.max(...bytes), 1024);

/** The units of a read. A query is billed for its total size. */
export function readUnits(commandName: string, input: Input, { Item, Items, Responses }: Output): number {
  const units = (bytes: number, isConsistent = input.ConsistentRead) => readUnitsOfBytes(bytes, isConsistent === true);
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
export const writeUnits = (...versions: (Item | undefined)[]): number => writeUnitsOfBytes(...versions.map(bytesOf));

/** An item before and after a write. A refused write leaves it as it was, and is billed for that. */
export type Change = readonly [was: Item | undefined, is: Item | undefined];

/** The units of a write in the table itself. A transaction writes each item twice. */
export const changeUnits = (change: Change, isTransaction: boolean): number =>
  (isTransaction ? 2 : 1) * writeUnits(...change);

/** The units of a write in an index, for its keys only. Moving an entry is a delete and a put. */
export function indexUnits(change: Change, { partitionKey, sortKey }: KeyNames): number {
  const [before, after] = change.map((item) => {
    const key = [item?.[partitionKey], item?.[sortKey]];
    return key.includes(undefined) ? undefined : JSON.stringify(key);
  });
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
  let changes: Change[] = [];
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
    const isTransaction = name.startsWith('Transact');
    const parts = input.TransactItems?.flatMap((one) => Object.values(one)) ?? [input];
    const keys = parts.map((part) => part.Key ?? part.Item);
    const stored = (key: Item | undefined) => key && table.items.get(idOf(key));
    const before = keys.map(stored);
    changes = [];
    try {
      return serve(command);
    } finally {
      // The table reports no puts, deletes, condition checks or refused writes, and no part of a cancelled transaction.
      const reported = new Set(changes.map(([was, is]) => idOf((is ?? was)!)));
      for (const [n, key] of keys.entries()) {
        const isReported = key === undefined ? changes.length > 0 : reported.has(idOf(key));
        if (!isReported) bill(changeUnits([before[n], stored(key)], isTransaction), key);
      }
      for (const change of changes)
        bill(changeUnits(change, isTransaction) + indexUnits(change, TABLES.tasks.index), change[1] ?? change[0]);
    }
  };
  return units;
}
