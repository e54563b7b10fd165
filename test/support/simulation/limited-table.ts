/** An in-memory work table with DynamoDB's latency, index lag and partition limits, in virtual time. */
import { ProvisionedThroughputExceededException } from '@aws-sdk/client-dynamodb';
import type { Item } from '../../../lib/dynamo/item.js';
import type { Sender } from '../../../lib/dynamo/send.js';
import { TABLES } from '../../../lib/names/tables.js';
import type { Scheduler } from '../../../lib/simulation/kernel/scheduler.js';
import { type Change, changeUnits, indexUnits, isRead, readUnits } from '../capacity-units.js';
import { accessesOf } from '../dynamo-rules/accesses.js';
import { latencyMs } from '../dynamo-rules/latency.js';
import { type Draw, Throughput } from '../dynamo-rules/throughput.js';
import { MemoryTable } from '../memory-table/memory-table.js';

type Command = Parameters<MemoryTable['serve']>[0];

const INDEX = TABLES.tasks.index;
const LAG_MS = [50, 250] as const;
/** The default quota of a table, which it reaches once it has warmed up. */
const QUOTA = { writes: 40_000, reads: 40_000 };

const drawOf = (kind: Draw['kind'], item: Item | undefined, isIndex: boolean): Draw => ({
  kind,
  table: isIndex ? 'index' : 'table',
  partition: item?.[isIndex ? INDEX.partitionKey : 'pk']?.S,
});

/** A write takes one unit in the index partition that the item leaves, and one in the partition that it enters. */
const indexDraws = (change: Change): Draw[] =>
  indexUnits(change, INDEX) === 0
    ? []
    : change.filter((item) => indexUnits([undefined, item], INDEX) > 0).map((item) => drawOf('writes', item, true));

export class LimitedTable {
  readonly memory: MemoryTable;
  /** The requests that {@link client} has sent, and those of them that were throttled. */
  readonly counts = { requests: 0, throttled: 0 };
  readonly #throughput: Throughput;

  constructor(private readonly world: Scheduler) {
    this.memory = new MemoryTable((update) => world.afterInertly(world.random.between(...LAG_MS), update));
    this.#throughput = new Throughput(() => world.now, QUOTA);
  }

  /** The table serves a request halfway through its latency. */
  readonly client = {
    send: (command: Command) =>
      new Promise((resolve, reject) => {
        const { world } = this;
        const halfMs = latencyMs(world.random, !isRead(command.constructor.name)) / 2;
        this.counts.requests += 1;
        world.afterInertly(halfMs, () => {
          try {
            const output = this.serve(command);
            world.after(halfMs, () => resolve(output));
          } catch (error) {
            world.after(halfMs, () => reject(error));
          }
        });
      }),
  } as unknown as Sender;

  /** For a scenario's setup: it answers at once, and has no limits. */
  readonly unlimitedClient = { send: async (command: Command) => this.memory.serve(command) } as unknown as Sender;

  /** Executes one command now. @throws ProvisionedThroughputExceededException if a partition is over its limit */
  serve(command: Command): object {
    const { name } = command.constructor;
    const input = command.input as object;
    const accesses = accessesOf(name.replace(/Command$/, ''), input);
    const kind = isRead(name) ? 'reads' : 'writes';
    const draws = accesses.map(({ item, indexName }) => drawOf(kind, item, indexName !== undefined));
    this.#admit(draws);
    if (kind === 'reads') {
      const output = this.memory.serve(command);
      for (const draw of draws) this.#throughput.charge(draw, readUnits(name, input, output) / draws.length);
      return output;
    }
    const stored = () => accesses.map(({ item }) => this.memory.items.get(`${item.pk!.S} ${item.sk!.S}`));
    const before = stored();
    let isThrottled = false;
    this.memory.changing = (was, is) => {
      isThrottled = true;
      this.#admit(indexDraws([was, is]));
      isThrottled = false;
    };
    try {
      return this.memory.serve(command);
    } finally {
      this.memory.changing = () => {};
      // A refused write is billed, and a throttled one is not.
      for (const [at, is] of isThrottled ? [] : stored().entries()) {
        const change: Change = [before[at], is];
        this.#throughput.charge(draws[at]!, changeUnits(change, name.startsWith('Transact')));
        for (const draw of indexDraws(change)) this.#throughput.charge(draw, 1);
      }
    }
  }

  #admit(draws: readonly Draw[]): void {
    if (draws.every((draw) => this.#throughput.admits(draw))) return;
    this.counts.throttled += 1;
    throw new ProvisionedThroughputExceededException({ message: 'A partition is over its limit.', $metadata: {} });
  }
}
