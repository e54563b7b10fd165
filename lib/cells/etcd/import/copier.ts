/** Writes an import's keys and leases into the cell. It stops as soon as anything else has changed a key there. */
import { advisedForCell } from '../../../base/advised-command.js';
import { show, TenureError } from '../../../base/errors.js';
import type { MigrationTarget } from '../../gateway/migration.js';
import type { EtcdTypes } from '../machine/machine.js';
import { type Import, type KeyValue, OPERATOR } from '../machine/types.js';
import { weightOf } from '../machine/weight.js';
import type { SourceLease } from './source.js';

export type Target = MigrationTarget<EtcdTypes>;

/** The weight of one command, so that it fits into a slot. A larger key forms its own. */
const PART_WEIGHT = 200_000;
const MB = 1_000_000;
/** The suggested quota leaves this much room to grow. */
const HEADROOM = 1.5;

export class Copier {
  copied = 0;
  removed = 0;
  /** The cell's revision after the last command of the import. */
  #revision: number;

  /** @param overwrite accepts a cell that clients have written to */
  constructor(
    private readonly target: Target,
    private readonly cell: string,
    overwrite: boolean,
  ) {
    this.#revision = overwrite ? target.state.revision : target.state.imported;
  }

  /**
   * @param weight that of all keys and leases of the source
   * @throws TenureError `BadOption` if they do not fit, or if clients have written to the cell
   */
  check(weight: number): void {
    if (this.target.state.revision !== this.#revision) throw this.#changed();
    if (2 * weight > this.target.state.quota) throw this.#tooLarge(weight);
  }

  /** Makes these keys match; undefined removes one. Afterwards the cell's revision exceeds the source's `revision`. */
  async copy(keys: Iterable<readonly [string, KeyValue | undefined]>, revision: number): Promise<void> {
    const gone: string[] = [];
    const changed: KeyValue[] = [];
    for (const [key, kv] of keys) {
      const current = this.target.state.get(key);
      if (kv === undefined && current !== undefined) gone.push(key);
      if (kv !== undefined && !isSame(kv, current)) changed.push(kv);
    }
    const floor = { revision: revision + 1 };
    for (const part of partsOf(gone, (key) => weightOf({ key, value: '' })))
      await this.#write({ ...floor, gone: part });
    for (const part of partsOf(changed, weightOf)) await this.#write({ ...floor, keys: part });
    if (this.#revision <= revision) await this.#write(floor);
    this.removed += gone.length;
    this.copied += changed.length;
  }

  /** Starts or restarts these leases, with their full TTL. */
  async grant(leases: readonly SourceLease[]): Promise<void> {
    for (const part of partsOf(leases, () => 100)) await this.#write({ leases: part.map(({ id, ttl }) => [id, ttl]) });
  }

  /** Ends all other leases. They must have no keys. */
  async revokeAllBut(leases: readonly SourceLease[]): Promise<void> {
    const kept = new Set(leases.map(({ id }) => id));
    const others = [...this.target.state.leases.entries()].filter(([id]) => !kept.has(id));
    await Promise.all(others.map(([id]) => this.target.write({ do: 'revoke', id, as: OPERATOR })));
  }

  /** Fails unless the cell is still as the import has left it. */
  confirm(): Promise<void> {
    return this.#write({});
  }

  async #write(part: Omit<Import, 'do'>): Promise<void> {
    const result = await this.target.write({ do: 'import', after: this.#revision, ...part });
    if (result.error === undefined) {
      this.#revision = result.revision;
      return;
    }
    const { state } = this.target;
    if (state.revision !== this.#revision) throw this.#changed();
    if (result.error === 'noSpace') throw this.#tooLarge(Math.max(state.liveWeight, state.quota / 2));
    throw new TenureError('RequestFailed', `The cell has refused a part of the import: ${result.error}. Run it again.`);
  }

  #changed(): TenureError {
    const message =
      `Keys of the cell ${show(this.cell)} were changed by a client or by the end of a lease. An import would undo that. ` +
      "Import into another cell, or stop this one's clients and add --overwrite.";
    return new TenureError('BadOption', message);
  }

  #tooLarge(weight: number): TenureError {
    const raise = advisedForCell(`quota --mb ${Math.ceil((HEADROOM * 2 * weight) / MB)}`, { cell: this.cell });
    const message =
      `The keys and leases need a quota of at least ${((2 * weight) / MB).toFixed(1)} MB, half of it for history, ` +
      `but the cell's is ${this.target.state.quota / MB} MB. Raise it with ${raise}.`;
    return new TenureError('BadOption', message);
  }
}

const FIELDS = ['modRevision', 'createRevision', 'version', 'lease', 'value'] as const;

const isSame = (kv: KeyValue, other: KeyValue | undefined): boolean =>
  FIELDS.every((name) => kv[name] === other?.[name]);

function* partsOf<T>(items: readonly T[], weigh: (item: T) => number): Generator<T[]> {
  let part: T[] = [];
  let weight = 0;
  for (const item of items) {
    if (part.length > 0 && weight + weigh(item) > PART_WEIGHT) {
      yield part;
      part = [];
      weight = 0;
    }
    part.push(item);
    weight += weigh(item);
  }
  if (part.length > 0) yield part;
}
