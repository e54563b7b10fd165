/** The shipping cell in virtual time, on a model of its table that bills and throttles as DynamoDB does. */
import { createHash } from 'node:crypto';
import type { TenureError } from '../../lib/base/errors.js';
import { SeededRandom } from '../../lib/base/seeded-random.js';
import type { Cell } from '../../lib/cells/cell/cell.js';
import type { CellEffects } from '../../lib/cells/cell/context.js';
import type { Machine } from '../../lib/cells/cell/machine.js';
import { openCellInMemory } from '../../lib/cells/cell/options.js';
import type { CellListener } from '../../lib/cells/cell/types.js';
import { zookeeper } from '../../lib/cells/zookeeper/machine/machine.js';
import { SimulatedHost } from '../../lib/simulation/kernel/machine.js';
import { Scheduler } from '../../lib/simulation/kernel/scheduler.js';
import { emptyBill, VirtualCellTable, type VirtualTableOptions } from './virtual-cell-table.js';

export interface VirtualCellOptions extends VirtualTableOptions {
  readonly gateways: number;
  /** Whether gateways can reach each other. Default: true. */
  readonly isConnected?: boolean;
  /** The latency of one message between gateways. Default 0.4. */
  readonly networkMs?: number;
  readonly pollMs?: number;
  readonly writeBudget?: number;
  readonly seed?: number;
  /** Default: ZooKeeper's. */
  readonly machine?: Machine;
}

export interface VirtualGateway {
  cell: Cell;
  readonly host: SimulatedHost;
  /** How often it has disconnected its clients. */
  hangUps: number;
  readonly errors: TenureError[];
  /** A protocol's server, if the test has one. */
  listener?: Pick<CellListener<never>, 'events' | 'hangUp'>;
}

export class VirtualCell {
  readonly world: Scheduler;
  readonly gateways: VirtualGateway[] = [];
  readonly table: VirtualCellTable;

  /** Starts the gateways one after the other, and returns them settled, with an empty bill. */
  static async start(options: VirtualCellOptions): Promise<VirtualCell> {
    const on = new VirtualCell(options);
    for (let n = 0; n < options.gateways; n += 1) {
      await on.add();
      await on.pass(on.world.random.between(0, 100));
    }
    await on.pass(3_000);
    on.resetBill();
    return on;
  }

  private constructor(private readonly options: VirtualCellOptions) {
    this.world = new Scheduler(new SeededRandom(options.seed ?? 1));
    this.table = new VirtualCellTable(this.world, options);
  }

  get bill(): ReturnType<typeof emptyBill> {
    return this.table.bill;
  }

  resetBill(): void {
    this.table.bill = emptyBill();
  }

  pass(ms: number): Promise<unknown> {
    return this.world.runUntil(this.world.now + ms, () => {});
  }

  async add(own?: Pick<VirtualCellOptions, 'isConnected'>): Promise<VirtualGateway> {
    const gateway = this.launch(own);
    while (gateway.cell === undefined) await this.pass(20);
    return gateway;
  }

  /** Starts a gateway without waiting for it. Its `cell` is undefined until it serves. */
  launch(own?: Pick<VirtualCellOptions, 'isConnected'>): VirtualGateway {
    const {
      isConnected = true,
      networkMs = 0.4,
      leaseMs,
      pollMs,
      writeBudget,
      machine = zookeeper,
    } = { ...this.options, ...own };
    const host = new SimulatedHost(this.world, 1, 0);
    const gateway = { host, hangUps: 0, errors: [] } as unknown as VirtualGateway;
    const address = `${this.gateways.push(gateway) - 1}`;
    const deliver = (to: string, run: (cell: VirtualGateway['cell']) => void) => {
      const other = this.gateways[Number(to)];
      if (isConnected && other) this.world.after(networkMs, () => other.host.run(() => other.cell && run(other.cell)));
    };
    const effects: CellEffects = {
      ...this.table.storesOf(host),
      clock: host.clock,
      random: host.random,
    };
    void openCellInMemory({ name: 'model', leaseMs, pollMs, writeBudget }, effects, {
      machine,
      listener: {
        events: (events, index) => gateway.listener?.events(events as never[], index),
        sessionLost() {},
        hangUp() {
          gateway.hangUps += 1;
          gateway.listener?.hangUp();
        },
      },
      report: (error) => gateway.errors.push(error),
      notifier: { address, send: (slot, to) => to.map((one) => deliver(one, (cell) => cell.notify(slot))) },
      transport: { send: (frame, to) => deliver(to, (cell) => cell.receive(frame)) },
    }).then(({ cell }) => {
      gateway.cell = cell;
    });
    return gateway;
  }

  /** Incompressible data. It depends only on the seed, because its compressed size decides the run. */
  randomBytes(length: number): Buffer {
    return createHash('shake256', { outputLength: length }).update(`${this.world.random.unit()}`).digest();
  }

  /** Runs a client that sends its next command when the last was answered, and `restMs` have passed. */
  client({ cell }: VirtualGateway, command: () => unknown, restMs = 0) {
    let isStopped = false;
    const client = {
      writes: 0,
      longestMs: 0,
      stop() {
        isStopped = true;
      },
    };
    const next = () => {
      const sentAt = this.world.now;
      const onOutcome = () => {
        client.writes += 1;
        client.longestMs = Math.max(client.longestMs, this.world.now - sentAt);
        this.world.after(restMs + this.world.random.between(0.05, 0.3), next);
      };
      if (!isStopped) cell.write(0, command(), onOutcome, { flow: client });
    };
    next();
    return client;
  }
}

/** A ZooKeeper command that replaces the data of the root. */
export const setRoot = (data: Buffer) => ({ do: 'set', path: '/', data: data.toString('base64'), version: -1, as: [] });
