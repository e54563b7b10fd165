/** Starts the gateways of a new cell for each measurement. */
import { type Item, itemBytes } from '../lib/dynamo/item.js';
import { createTable } from '../lib/dynamo/table.js';
import { type Engine, engineClient } from '../lib/local/engine/engine.js';
import { writeUnitsOfBytes } from '../test/support/capacity-units.js';
import { type FaultProxy, startProxy } from '../test/support/fault-proxy.js';
import { Gateway } from './gateway-process.js';

export interface Server {
  readonly urls: readonly string[];
  /** The process of the first URL. */
  readonly pid: number;
}

export interface Cell extends Server {
  readonly gateways: readonly Gateway[];
}

export class Cells {
  #tables = 0;

  constructor(
    private readonly engine: Engine,
    private readonly program: string,
  ) {}

  direct<T>(count: number, use: (cell: Cell) => Promise<T>): Promise<T> {
    return this.#start(count, this.engine.endpoint, use);
  }

  /** Gateways whose requests to the table pass through a proxy that logs them. */
  async counted<T>(count: number, use: (cell: Cell, proxy: FaultProxy) => Promise<T>): Promise<T> {
    const proxy = await startProxy({ target: this.engine.endpoint });
    return this.#start(count, proxy.endpoint, (cell) => use(cell, proxy)).finally(() => proxy.stop());
  }

  async #start<T>(count: number, endpoint: string, use: (cell: Cell) => Promise<T>): Promise<T> {
    const tableName = `cell-${++this.#tables}`;
    const client = engineClient(this.engine.endpoint);
    await createTable({ client, tableName, stream: false }).finally(() => client.destroy());
    const gateways: Gateway[] = [];
    try {
      while (gateways.length < count) gateways.push(await Gateway.start(this.program, endpoint, { tableName }));
      return await use({
        urls: gateways.map(({ port }) => `http://127.0.0.1:${port}`),
        pid: gateways[0]!.pid,
        gateways,
      });
    } finally {
      await Promise.all(gateways.map((gateway) => gateway.kill()));
    }
  }
}

/** The write units of the logged requests from number `from` on. A put is billed for the larger of the old and the new item. */
export function writeUnitsSince({ log }: FaultProxy, from: number): number {
  const sizes = new Map<string, number>();
  let units = 0;
  for (const { n, op, body } of log) {
    if (/Get|Query|Describe/.test(op)) continue;
    const item = (body.Item ?? body.Key) as Item;
    const key = JSON.stringify([item.pk, item.sk]);
    const bytes = itemBytes(
      JSON.parse(JSON.stringify(item), (name, value) => (name === 'B' ? Buffer.from(value, 'base64') : value)),
    );
    if (n > from) units += writeUnitsOfBytes(sizes.get(key) ?? 0, bytes);
    if (op === 'PutItem') sizes.set(key, bytes);
  }
  return units;
}
