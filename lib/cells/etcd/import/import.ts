/**
 * Migrates a running etcd into a cell while its clients keep working: an initial copy, then its changes, then a final
 * copy after writes are blocked. History is not copied: the cell goes on above the source's revision, compacted.
 */
import { every, realClock, sleep } from '../../../base/clock.js';
import { show, TenureError } from '../../../base/errors.js';
import { onceSet } from '../../../base/latch.js';
import type { JoinCellOptions } from '../../gateway/join.js';
import { type CutOverOptions, type Imported, type Migration, MigrationTarget } from '../../gateway/migration.js';
import { type KeyValue, NO_LEASE } from '../machine/types.js';
import { LEASE_WEIGHT, weightOf } from '../machine/weight.js';
import { etcdProtocol } from '../protocol.js';
import { CallError, type SourceAddress } from './client.js';
import { Copier, type Target } from './copier.js';
import { ImportedLeases } from './imported-leases.js';
import { ImportedUsers } from './imported-users.js';
import { LargeWrites } from './large-writes.js';
import { Source, type SourceLease } from './source.js';

const CHECK_MS = 500;
/** The pause before a lost watch is replaced. */
const RETRY_MS = 1_000;
/** How long the source may be unreachable during the hand-over. */
const PATIENCE_MS = 10_000;

export interface ImportOptions {
  /** Replaces the keys of a cell that clients have written to. */
  readonly overwrite?: boolean | undefined;
  /** False: the operator has stopped the source's clients, and the cut-over changes nothing there. Default true. */
  readonly block?: boolean | undefined;
  /** False: authentication is off in the cell, even if it is on at the source. Default true. */
  readonly auth?: boolean | undefined;
  readonly warn?: (message: string) => void;
}

export class Import implements Migration {
  readonly #copier: Copier;
  readonly #leases: ImportedLeases;
  readonly #users: ImportedUsers;
  readonly #largeWrites: LargeWrites;
  /** The source as it was last copied. */
  #copy = { revision: 0, keys: new Map<string, KeyValue>(), leases: [] as SourceLease[] };
  /** Whether an earlier cut-over had blocked writes when this one began. */
  #wasBlocked = false;
  #blocking: Promise<void> | undefined;

  /** @throws TenureError if the source cannot be read, and the errors of `joinCell` */
  static async open(from: SourceAddress, to: JoinCellOptions, options: ImportOptions = {}): Promise<Import> {
    const source = new Source(from);
    try {
      await source.revision();
      return new Import(source, await MigrationTarget.join(etcdProtocol, to), to.name ?? 'main', options);
    } catch (error) {
      source.close();
      throw error;
    }
  }

  private constructor(
    private readonly source: Source,
    private readonly target: Target,
    private readonly cell: string,
    private readonly options: ImportOptions,
  ) {
    this.#copier = new Copier(target, cell, options.overwrite ?? false);
    this.#leases = new ImportedLeases(target);
    this.#users = new ImportedUsers(source, target, cell, options);
    this.#largeWrites = new LargeWrites(cell, (message) => options.warn?.(message));
  }

  /** Leases and their keys wait for the cut-over, because nobody would renew them in the cell. */
  async follow(stop: AbortSignal, onProgress: (imported: Imported) => void): Promise<void> {
    if (await this.source.isBlocked(this.cell)) {
      // Its clients may hold locks in the cell without having written there.
      const message = `${this.source.address.url} has been cut over, so there are no changes to follow. To go back, use --undo.`;
      throw new TenureError('BadOption', message);
    }
    do {
      await this.#copyAll(false);
      onProgress(this.#imported());
      const changes = this.source.changes(this.#copy.revision, stop);
      for (;;) {
        const { done, value } = await this.target.step(() => changes.next());
        if (done) break;
        await this.#users.copyIfExposed();
        this.#largeWrites.check(value.keys.values(), this.target.state.limits);
        const lasting = [...value.keys].map(([key, kv]) => [key, kv?.lease === NO_LEASE ? kv : undefined] as const);
        await this.#copier.copy(lasting, value.revision);
        this.#copy.revision = value.revision;
        onProgress(this.#imported());
      }
      await sleep(realClock, RETRY_MS, stop);
    } while (!stop.aborted);
  }

  /** Copies everything, blocks writes at the source, and copies the rest. Call {@link handOver} next. */
  async cutOver({ signal, onBlocking }: CutOverOptions = {}): Promise<Imported> {
    const { source, target, cell } = this;
    const unsubscribe = signal && onceSet(signal, () => target.abort(signal.reason));
    // A failure also fails the current step.
    const stopRenewing = every(realClock, CHECK_MS, () => void this.#leases.keepAll().catch(() => {}));
    try {
      if (this.options.block !== false) {
        this.#wasBlocked = await target.step(() => source.isBlocked(cell));
        await this.#copyAll(true); // keeps the time without writes short
        onBlocking?.();
        this.#blocking = source.block(cell);
        await target.step(() => this.#blocking!);
      }
      await this.#copyAll(true);
      await target.step(() => this.#checkSource());
      await this.#copier.confirm();
      return this.#imported();
    } finally {
      stopRenewing();
      unsubscribe?.();
    }
  }

  /**
   * A client that renews its lease at the source still believes that it holds its locks. So each lease is kept alive in
   * the cell until it has run out at the source. A source that is not blocked is watched until `stop`.
   * @throws TenureError if the source takes a write or cannot be reached
   */
  handOver(stop: AbortSignal, onWaiting: (message: string) => void): Promise<void> {
    return this.#outlastSource(stop, onWaiting).catch((error: TenureError) => {
      // The usual advice, to run the import again, would be wrong now that clients use the cell.
      throw this.target.isAborted ? unattended(error) : error;
    });
  }

  async #outlastSource(stop: AbortSignal, onWaiting: (message: string) => void): Promise<void> {
    const { source, target } = this;
    const isOpen = this.options.block === false;
    let alive = this.#copy.leases.filter(({ remaining }) => remaining >= 0);
    if (alive.length === 0 && !isOpen) return;
    const until = isOpen
      ? 'Writes there are reported, until Ctrl-C'
      : 'This ends when they have run out there, or with Ctrl-C';
    onWaiting(
      `Move the clients now. Leases that are alive at ${source.address.url} (${alive.length}) are kept alive in the cell. ${until}.`,
    );
    let answeredAt = realClock.now().mono;
    for (;;) {
      const isLast = stop.aborted;
      try {
        await target.step(() => this.#checkSource());
        const ids = this.#copy.leases.map(({ id }) => id);
        alive = (await target.step(() => source.leases(ids))).filter(({ remaining }) => remaining >= 0);
        answeredAt = realClock.now().mono;
      } catch (error) {
        if (!(error instanceof CallError)) throw error;
        if (isLast || realClock.now().mono - answeredAt > PATIENCE_MS) throw unattended(error);
      }
      await this.#leases.outlast(alive);
      if (isLast || (alive.length === 0 && !isOpen)) return;
      await sleep(realClock, CHECK_MS, stop);
    }
  }

  async rollBack(): Promise<boolean> {
    if (this.#wasBlocked) return false;
    if (this.#blocking === undefined) return true;
    await this.#blocking.catch(() => {}); // the alarm must not arrive after its removal
    await this.source.unblock(this.cell);
    return true;
  }

  async close(): Promise<void> {
    this.source.close();
    await this.target.close();
  }

  /** Makes the cell match one revision of the source. Nothing is written unless all of it fits. */
  async #copyAll(withLeases: boolean): Promise<void> {
    const { source, target } = this;
    const keys = new Map<string, KeyValue>();
    let weight = 0;
    const begin = () => {
      keys.clear();
      weight = 0;
      return (kv: KeyValue) => {
        weight += weightOf(kv);
        // A source that is too large is only measured.
        if (weight <= target.state.quota) keys.set(kv.key, kv);
      };
    };
    const revision = await target.step(() => source.read(begin));
    const all = await target.step(() => source.leases());
    this.#copier.check(weight + all.length * LEASE_WEIGHT);
    this.#largeWrites.check(keys.values(), target.state.limits);
    await this.#users.copy();
    const leases = withLeases ? all : [];
    // A lease that is missing has ended since the keys were read, and its keys with it.
    const ids = new Set([NO_LEASE, ...leases.map(({ id }) => id)]);
    for (const { key, lease } of keys.values()) if (!ids.has(lease)) keys.delete(key);
    const gone = [...target.state.index.keys()].filter((key) => !keys.has(key));
    this.#leases.track(leases);
    await this.#copier.grant(leases);
    await this.#copier.copy([...gone.map((key) => [key, undefined] as const), ...keys], revision);
    await this.#copier.revokeAllBut(leases);
    this.#copy = { revision, keys, leases };
  }

  /** @throws TenureError if the source has changed since the last copy, other than by losing keys that had a lease */
  async #checkSource(): Promise<void> {
    const { source } = this;
    const { revision, keys } = this.#copy;
    if ((await source.revision()) === revision) return;
    const late = new Set<string>();
    const now = await source.read(() => {
      late.clear();
      for (const { key, lease } of keys.values()) if (lease === NO_LEASE) late.add(key);
      return ({ key, modRevision }) => void (modRevision > revision ? late.add(key) : late.delete(key));
    });
    this.#copy.revision = now;
    if (late.size === 0) return;
    const [first] = late;
    throw new TenureError(
      'RequestFailed',
      `${source.address.url} has taken writes after revision ${revision}, which the cell lacks. Keys that differ: ${late.size}, ` +
        `such as ${show(Buffer.from(first!, 'latin1').toString())}. Stop its clients. Then cut over again, or, if clients ` +
        'have written to the cell already, copy those keys yourself.',
    );
  }

  #imported(): Imported & Record<'leases' | 'revision' | 'sourceRevision', number> {
    const { copied, removed } = this.#copier;
    const { size, leases, revision } = this.target.state;
    return { nodes: size, copied, removed, leases: leases.size, revision, sourceRevision: this.#copy.revision };
  }
}

const unattended = (cause: TenureError): TenureError =>
  new TenureError(
    'RequestFailed',
    "The cut-over is complete, but the source's leases are no longer kept alive in the cell. That is harmless if all " +
      `clients have moved. Otherwise stop the source now. ${cause instanceof CallError ? cause.message : 'The cell could not be reached.'}`,
    { cause },
  );
