/** A cell's state without a log, and the real store of its snapshots on a table in memory. */
import type { Clock } from '../../lib/base/clock.js';
import type { Machine, MachineTypes } from '../../lib/cells/cell/machine.js';
import { uncheckedAfter } from '../../lib/cells/cell/snapshot/check.js';
import { DynamoSnapshots } from '../../lib/cells/cell/snapshot/dynamodb.js';
import { loadRetained } from '../../lib/cells/cell/snapshot/load.js';
import type { RetainedSnapshot, SnapshotPointer } from '../../lib/cells/cell/snapshot/store.js';
import { SnapshotWriter } from '../../lib/cells/cell/snapshot/writer.js';
import type { Entry } from '../../lib/cells/cell/state/batch.js';
import { ReplicatedState } from '../../lib/cells/cell/state/replicated-state.js';
import { UNPACED } from '../../lib/cells/cell/writing/pace.js';
import type { Sender } from '../../lib/dynamo/send.js';
import { meter } from './capacity-units.js';
import { MemoryTable } from './memory-table/memory-table.js';

/** Nothing here waits for a time. */
const clock: Clock = {
  now: () => ({ mono: 0, wall: 0 }),
  after(_, run) {
    const immediate = setImmediate(run);
    return () => clearImmediate(immediate);
  },
};

export class StoredState<S, C> {
  readonly table = new MemoryTable();
  readonly units = meter(this.table);
  /** Takes each request in place of the table. */
  serve = (command: { input: never }): object | Promise<object> => this.table.serve(command);
  readonly place = {
    client: { send: async (command: never) => this.serve(command) } as unknown as Sender,
    tableName: 'cells',
    name: 'shop',
  };
  readonly clock = clock;
  readonly snapshots: DynamoSnapshots;
  readonly replicated: ReplicatedState<MachineTypes<S, C, unknown, unknown>>;
  /** The time of the next slot. */
  at = 0;
  #writer!: SnapshotWriter;

  constructor(
    readonly machine: Machine<MachineTypes<S, C, unknown, unknown>>,
    readonly ring: number,
    version = machine.version,
  ) {
    let ids = 0;
    this.snapshots = new DynamoSnapshots(this.place, ring, () => `${ids++}`.padStart(22, '0'), clock);
    this.replicated = new ReplicatedState('the cell', machine);
    this.restart();
    this.#apply(0, [
      { do: 'join', nonce: 'first', leaseMs: 3_000, knows: machine.version },
      { do: 'upgrade', version },
    ]);
  }

  /** Forgets what a gateway knows of its snapshots. */
  restart(): void {
    this.#writer = new SnapshotWriter({ title: 'the cell', snapshots: this.snapshots, clock });
  }

  /** Applies one slot. */
  write(...commands: C[]): void {
    this.submit(...commands.map((command) => ({ do: 'run', session: 0, command }) as const));
  }

  submit(...entries: Entry<C>[]): void {
    this.#apply(1, entries);
  }

  /** Takes a snapshot, and deletes the expired ones. */
  async snapshot(): Promise<SnapshotPointer> {
    const current = await this.snapshots.pointer();
    const frozen = this.replicated.freeze();
    const checks = current === undefined ? {} : uncheckedAfter(current);
    await this.#writer.save(frozen, current, checks, UNPACED).finally(frozen.release);
    await this.snapshots.sweep();
    return (await this.snapshots.pointer())!;
  }

  get text(): string {
    return JSON.stringify([...this.replicated.save()]);
  }

  /** The {@link text} of a stored snapshot. */
  async load(snapshot: RetainedSnapshot): Promise<string> {
    const { machine, snapshots } = this;
    return JSON.stringify([...(await loadRetained({ title: 'the cell', machine, snapshots, clock }, snapshot)).save()]);
  }

  #apply(gateway: number, entries: Entry<C>[]): void {
    const { replicated, at } = this;
    const seq = (replicated.gateways.get(gateway)?.accepted ?? -1) + 1;
    const body = { gateway, seq, entries, bytes: JSON.stringify(entries).length, at, tookMs: 0, digest: '' };
    replicated.apply({ slot: replicated.slot + 1, by: 'test', body }, () => {});
  }
}
