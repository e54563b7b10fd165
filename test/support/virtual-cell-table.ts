/** A model of a cell's table in virtual time, with DynamoDB's billing and throughput limits. */
import { deflateRawSync } from 'node:zlib';
import { TenureError } from '../../lib/base/errors.js';
import type { CellEffects } from '../../lib/cells/cell/context.js';
import { DEFAULT_LEASE_MS } from '../../lib/cells/cell/options.js';
import { MemorySnapshots, type SnapshotStore } from '../../lib/cells/cell/snapshot/store.js';
import { isHeartbeat, type SlotBody, storedBytesOf } from '../../lib/cells/cell/state/batch.js';
import { CONFIRMED_MS, maxSilenceMs } from '../../lib/cells/cell/storage/table-guard.js';
import { UNPACED } from '../../lib/cells/cell/writing/pace.js';
import { classifyError } from '../../lib/dynamo/failure.js';
import { MemoryLogStore } from '../../lib/log/memory.js';
import { type LogStore, type Slot, UNIT_BYTES } from '../../lib/log/store.js';
import type { SimulatedHost } from '../../lib/simulation/kernel/machine.js';
import type { Scheduler } from '../../lib/simulation/kernel/scheduler.js';
import { readUnitsOfBytes, writeUnitsOfBytes } from './capacity-units.js';
import { Throughput } from './dynamo-rules/throughput.js';
import { NO_FAULT, required } from './required-faults.js';

/** An item's keys and attribute names. */
const ITEM_BYTES = 100;

export interface VirtualTableOptions {
  /** The latency of a request. Default 5. */
  readonly tableMs?: number;
  /** The slots of the log. Default: it never wraps. */
  readonly ring?: number;
  /** The write units a second of a provisioned table. Default: the table is billed on demand. */
  readonly provisioned?: number;
  readonly leaseMs?: number;
}

/** `writeUnits` includes `snapshotUnits`. The reads are those of the log and of the cell's single items, but not of snapshots. */
export const emptyBill = () => ({
  slots: 0,
  /** The size of those slots' entries, and of their items. */
  bytes: 0,
  storedBytes: 0,
  rejected: 0,
  throttled: 0,
  reads: 0,
  /** The table guard's reads after a silence, for which a request has waited. */
  inspections: 0,
  snapshots: 0,
  writeUnits: 0,
  snapshotUnits: 0,
  readUnits: 0,
});

type Throttling = (of: 'log' | 'snapshot') => boolean | undefined;

export class VirtualCellTable {
  bill = emptyBill();
  readonly log: MemoryLogStore;
  #fails: () => boolean | undefined = NO_FAULT;
  #throttles: Throttling = NO_FAULT;
  readonly #snapshots = new MemorySnapshots();
  /** The units of each chunk, by the slot of its snapshot. */
  readonly #chunks = new Map<number, number[]>();
  readonly #throughput: Throughput;
  readonly #answeredAt = new Map<SimulatedHost, number>();

  constructor(
    private readonly world: Scheduler,
    private readonly options: VirtualTableOptions,
  ) {
    this.log = new MemoryLogStore(options.ring ?? Number.MAX_SAFE_INTEGER);
    this.#throughput = new Throughput(() => world.now, { writes: options.provisioned });
  }

  /** While true, every request to the log fails. */
  set isDown(isDown: boolean) {
    this.#fails = isDown ? required(() => isDown) : NO_FAULT;
  }

  /** Throttles a write for another reason than the cell's own load. */
  set throttles(rule: Throttling) {
    this.#throttles = required(rule);
  }

  storesOf(host: SimulatedHost): Pick<CellEffects, 'log' | 'snapshots' | 'audit'> {
    const snapshots = this.#snapshotsOf(host);
    const audit = async () => {
      await this.#request(host, () => this.#readOwnItems());
      return { pointer: await snapshots.pointer(), damage: undefined };
    };
    return { log: this.#logOf(host), snapshots, audit };
  }

  #readOwnItems(): void {
    this.bill.reads += 1;
    this.bill.readUnits += 1;
  }

  #logOf(host: SimulatedHost): LogStore {
    const { log } = this;
    const sizeAt = (slot: number) => (log.at(slot) === undefined ? 0 : log.at(slot)!.bytes! + ITEM_BYTES);
    const read = (from: number, count: number, isConsistent: boolean) => {
      const bytes = Array.from({ length: count }, (_, n) => sizeAt(from + n)).reduce((sum, one) => sum + one, 0);
      this.bill.reads += 1;
      this.bill.readUnits += readUnitsOfBytes(bytes, isConsistent);
    };
    const change = <T>(slot: number, run: () => T): T => {
      this.#admit('log');
      const [before, result] = [sizeAt(slot), run()];
      this.#charge('log', writeUnitsOfBytes(before, sizeAt(slot)));
      return result;
    };
    let confirmedAt = Number.NEGATIVE_INFINITY;
    /** The table guard's read beside a write of commands. */
    const confirm = (body: SlotBody) => {
      if ([body, ...(body.forwarded ?? [])].every(isHeartbeat) || this.world.now - confirmedAt <= CONFIRMED_MS) return;
      confirmedAt = this.world.now;
      this.#readOwnItems();
    };
    const put = (slot: Slot) => {
      confirm(slot.body as SlotBody);
      const isTaken = log.at(slot.slot)?.slot === slot.slot;
      const bytes = isTaken ? 0 : deflateRawSync(JSON.stringify(slot.body)).length;
      const result = log.append({ ...slot, bytes });
      this.bill[result.applied ? 'slots' : 'rejected'] += 1;
      if (!result.applied) return result;
      this.bill.bytes += storedBytesOf({ ...slot, bytes: undefined }, slot.body as SlotBody);
      this.bill.storedBytes += sizeAt(slot.slot);
      return result;
    };
    return {
      ring: log.ring,
      slotBytes: log.slotBytes,
      put: (slot) => this.#request(host, () => change(slot.slot, () => put(slot))),
      read: (slot) => this.#request(host, () => log.at(slot)),
      readOn: (slot, max, { eventual = false } = {}) =>
        this.#request(host, () => {
          read(slot, max, !eventual);
          return log.range(slot, max);
        }),
      oldSlots: {
        findLarge: (from, to, bytes) =>
          this.#request(host, () => {
            read(from, to - from + 1, false);
            return log.findLarge(from, to, bytes);
          }),
        trim: (slot) => this.#request(host, () => change(slot, () => log.trim(slot))),
      },
    };
  }

  /** Writes and deletes chunks as the store on DynamoDB does, which cannot run here because it compresses on real threads. */
  #snapshotsOf(host: SimulatedHost): SnapshotStore {
    const write = (units: number) => () =>
      this.#request(host, () => {
        this.#admit('snapshot');
        this.#charge('snapshot', units);
      });
    const pointer = async () => {
      const found = await this.#snapshots.pointer();
      const units = found && this.#chunks.get(found.slot)!.reduce((sum, one) => sum + one);
      return found && { ...found, storedBytes: units! * UNIT_BYTES };
    };
    return {
      pointer,
      load: (found) => this.#snapshots.load(found),
      save: async (at, parts, pace = UNPACED) => {
        const texts: string[] = [];
        for await (const part of parts) texts.push(JSON.stringify(part));
        const chunks: number[] = [];
        for (let rest = writeUnitsOfBytes(deflateRawSync(texts.join('\n')).length); rest > 0; rest -= chunks.at(-1)!) {
          chunks.push(Math.min(rest, pace.stepUnits));
          await pace.run(write(chunks.at(-1)!), chunks.at(-1));
        }
        this.#chunks.set(at.slot, chunks);
        this.bill.snapshots += 1;
        return this.#snapshots.save(at, parsed(texts));
      },
      sweep: async (pace = UNPACED) => {
        const oldest = ((await pointer())?.slot ?? 0) - this.log.ring;
        for (const [slot, chunks] of this.#chunks) {
          if (slot < oldest && this.#chunks.delete(slot))
            for (const units of chunks) await pace.run(write(units), units);
        }
      },
    };
  }

  #request<T>(host: SimulatedHost, serve: () => T): Promise<T> {
    const { world } = this;
    const halfWay = () => (this.options.tableMs ?? 5) * world.random.between(0.45, 0.55);
    return new Promise<T>((resolve, reject) =>
      world.after(halfWay(), () => {
        const answer = (run: () => void) => world.after(halfWay(), () => host.run(run));
        try {
          if (this.#fails()) throw new TenureError('RequestFailed', 'The table is down.');
          this.#inspectAfterSilence(host);
          const result = serve();
          answer(() => resolve(result));
        } catch (error) {
          answer(() => reject(error));
        }
      }),
    );
  }

  #inspectAfterSilence(host: SimulatedHost): void {
    const { now } = this.world;
    const silentMs = now - (this.#answeredAt.get(host) ?? now);
    this.#answeredAt.set(host, now);
    if (silentMs <= maxSilenceMs(this.options.leaseMs ?? DEFAULT_LEASE_MS)) return;
    this.bill.inspections += 1;
    this.#readOwnItems();
  }

  #admit(of: 'log' | 'snapshot'): void {
    if (this.#throughput.admits(drawOf(of)) && !this.#throttles(of)) return;
    this.bill.throttled += 1;
    throw classifyError('A write', Object.assign(new Error('Rate exceeded'), { name: 'ThrottlingException' }));
  }

  #charge(of: 'log' | 'snapshot', units: number): void {
    this.#throughput.charge(drawOf(of), units);
    this.bill.writeUnits += units;
    if (of === 'snapshot') this.bill.snapshotUnits += units;
  }
}

/** Each chunk has a partition key of its own. */
const drawOf = (of: 'log' | 'snapshot') =>
  ({ kind: 'writes', table: 'cells', partition: of === 'log' ? of : undefined }) as const;

async function* parsed(texts: readonly string[]): AsyncGenerator<unknown> {
  for (const text of texts) yield JSON.parse(text);
}
