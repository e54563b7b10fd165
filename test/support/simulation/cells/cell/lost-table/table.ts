/** A table in memory that can be deleted, and created again empty or from a backup. */
import type { Item } from '../../../../../../lib/dynamo/item.js';
import type { Sender } from '../../../../../../lib/dynamo/send.js';
import type { SimulatedHost } from '../../../../../../lib/simulation/kernel/machine.js';
import type { Scheduler } from '../../../../../../lib/simulation/kernel/scheduler.js';
import { MemoryTable } from '../../../../memory-table/memory-table.js';

interface Command {
  readonly constructor: { readonly name: string };
  readonly input: { readonly Item?: Item; readonly Limit?: number; readonly ExpressionAttributeValues?: Item };
}

/** A process that uses the table. */
export interface Caller {
  readonly host: SimulatedHost;
  isCutOff: boolean;
  /** It is killed in place of the write after this many. */
  writesLeft?: number;
  /** When the log last accepted its `join`. */
  joinedAt?: number;
}

const WRITES = /^(Put|Update|Delete)Item/;
/** The author of a slot with a `join` is gateway 0, with batch 0. */
const isJoin = ({ input }: Command): boolean =>
  Object.values(input.ExpressionAttributeValues ?? {}).some(({ S }) => S === '0.0');

export class ReplaceableTable {
  /** Called with each item that is put. */
  onPut: (item: Item) => void = () => {};
  #table: MemoryTable | undefined = new MemoryTable();
  #id = 0;

  constructor(private readonly world: Scheduler) {}

  get items(): Item[] {
    return [...(this.#table?.items.values() ?? [])];
  }

  drop(): void {
    this.#table = undefined;
  }

  create(items: readonly Item[] = []): void {
    this.#table = new MemoryTable();
    this.#id += 1;
    for (const Item of items) this.#table.serve({ constructor: { name: 'PutItemCommand' }, input: { Item } });
  }

  clientOf(caller: Caller, timeoutMs: number): Sender {
    const { world } = this;
    const { host } = caller;
    const travel = (run: () => void) => world.after(world.random.between(1, 4), () => caller.isCutOff || run());
    const send = (command: Command) =>
      new Promise((resolve, reject) => {
        if (caller.writesLeft !== undefined && WRITES.test(command.constructor.name)) caller.writesLeft -= 1;
        if (caller.writesLeft === -1) host.alive = false;
        if (!host.alive) return;
        travel(() => {
          try {
            const output = this.#serve(command);
            if (isJoin(command)) caller.joinedAt = world.now;
            travel(() => host.run(() => resolve(output)));
          } catch (error) {
            travel(() => host.run(() => reject(error)));
          }
        });
      });
    return { send, sendPolicy: { clock: host.clock, timeoutMs } } as unknown as Sender;
  }

  #serve(command: Command): object {
    const { name } = command.constructor;
    const { Item, Limit, ExpressionAttributeValues: values = {} } = command.input;
    if (this.#table === undefined) throw Object.assign(new Error('no table'), { name: 'ResourceNotFoundException' });
    if (name.startsWith('Describe')) return { Table: { TableId: `table ${this.#id}` } };
    const output = this.#table.serve(command);
    if (Item !== undefined) this.onPut(Item);
    if (name !== 'QueryCommand') return output;
    const [from, to, bytes] = [values[':from']?.S ?? '', values[':to']?.S ?? '~', values[':bytes']?.N];
    const found = (output as { Items: Item[] }).Items.filter(({ sk }) => sk!.S! >= from && sk!.S! <= to)
      .filter(({ body }) => bytes === undefined || body!.B!.length > Number(bytes))
      .sort((a, b) => (a.sk!.S! < b.sk!.S! ? -1 : 1));
    const Items = found.slice(0, Limit);
    return { Items, LastEvaluatedKey: Items.length === Limit ? Items.at(-1) : undefined };
  }
}
