/**
 * A read-write lock: many readers, or one writer. Each side writes its own lease, waits for the answer, and only then reads what the
 * other side has: so of a reader and a writer that come at the same time, one sees the other.
 */

import { show } from '../base/errors.js';
import type { Leadership } from '../election/term/leadership.js';
import type { Place } from '../lease/key.js';
import { type LeaseRecord, versionKey } from '../lease/record.js';
import { type LockOptions, type RecipeContext, type RecipeEffects, recipeContext } from './context.js';
import { leasesAt } from './dynamodb.js';
import { FencedLease, Lease } from './lease.js';
import { Lock } from './lock.js';
import { isHeld, Permit, type SeenPermit, takeAny } from './permit.js';
import { lookUntil, type Waiting } from './waiting.js';

/** Readers that come at the same time find so many free permits at least: each takes one by chance. */
const LEAST_CHOICE = 8;

/**
 * A lock that many readers hold, or one writer. A writer that waits keeps new readers out. Making one sends nothing, and it need not be
 * closed.
 *
 * @example
 * const lock = new ReadWriteLock({ name: 'price-list', tableName: 'tenure' });
 * await lock.writeLock.run(({ fence }) => replacePrices(fence));
 */
export class ReadWriteLock {
  /** For those that read. What they hold has no fence: call `assertHeld()` after reading. */
  readonly readLock: Lock<Lease>;
  /** For the one that writes. It is the election `lock.<name>`. */
  readonly writeLock: Lock;
  readonly #context: RecipeContext;
  readonly #writer: Permit;
  /** Beside the writer's lease, each with a number at the end of its sort key. */
  readonly #readersPlace: Place;
  readonly #readers: Permit[] = [];

  /**
   * @param options see {@link LockOptions}
   * @throws TenureError `BadOption`: what was expected, what came, what to do
   */
  constructor(options: LockOptions);
  /** @internal For simulations. */
  constructor(options: LockOptions, effects: RecipeEffects);
  constructor(options: LockOptions, effects?: RecipeEffects) {
    const context = recipeContext('A ReadWriteLock', options, ['id', 'leaseMs'], effects);
    const title = `read-write lock ${show(context.name)}`;
    this.#context = context;
    this.#writer = new Permit(context, `lock.${context.name}`);
    this.#readersPlace = { title: `readers of ${title}`, pk: this.#writer.place.pk, sk: 'reader' };
    this.readLock = new Lock(context, `the reading side of ${title}`, (waiting) => this.#read(waiting), Lease);
    this.writeLock = new Lock(context, `the writing side of ${title}`, (waiting) => this.#write(waiting), FencedLease);
  }

  async #read(waiting: Waiting): Promise<Leadership | undefined> {
    while (await this.#writerHasGone(waiting)) {
      const lease = await takeAny(this.#context, waiting, () => this.#readerPermits());
      if (lease === undefined) return undefined;
      // What was seen before is old: a writer may have come since. This look decides.
      const { isClear } = await this.#lookAtWriter().catch(() => ({ isClear: false }));
      if (isClear) return lease;
      await lease.resign();
    }
    return undefined;
  }

  async #write(waiting: Waiting): Promise<Leadership | undefined> {
    const look = async () => [{ permit: this.#writer, record: await this.#writer.read() }];
    for (;;) {
      const lease = await takeAny(this.#context, waiting, look);
      if (lease === undefined) return undefined;
      const found = await this.#readersHaveGone(lease, waiting).catch(async (error) => {
        await lease.resign();
        throw error;
      });
      if (found === 'gone') return lease;
      await lease.resign();
      if (found === undefined) return undefined; // the waiting is over; else its lease was lost meanwhile
    }
  }

  /** Waits until no writer is there. Undefined if the waiting is over first. */
  #writerHasGone(waiting: Waiting): Promise<true | undefined> {
    return lookUntil(this.#context, waiting, async (waits) => {
      const { record, isClear } = await this.#lookAtWriter();
      if (isClear) return true;
      const waited = waits.look(this.#context.clock.now());
      if (record?.holder !== undefined && !waited(versionKey(record), record.leaseMs)) {
        return waiting.isOver([[this.#writer, record]]) ? undefined : 'wait';
      }
      // It did not say that its work had ended: what it has sent may still land. So the fence has to be raised before anybody reads.
      await (await this.#writer.take(record, waiting))?.resign();
      return 'again';
    });
  }

  /** It is clear if no writer is there, and the last one has said that its work had ended. */
  async #lookAtWriter(): Promise<{ record: LeaseRecord | undefined; isClear: boolean }> {
    const record = await this.#writer.read();
    const hasEnded = record === undefined || (record.holder === undefined && record.reason === 'resigned');
    return { record, isClear: hasEnded && (await this.#writer.fencedTerm()) === (record?.term ?? 0) };
  }

  /** Waits for the readers that were there when the writer came. Those that come later see the writer, and go. */
  #readersHaveGone(writer: Leadership, waiting: Waiting): Promise<'gone' | 'lost' | undefined> {
    let before: ReadonlySet<string> | undefined;
    return lookUntil(this.#context, waiting, async (waits) => {
      if (writer.remainingMs() === 0) return 'lost';
      const readers = (await this.#readerLeases()).filter(({ record }) => isHeld(record));
      const waited = waits.look(this.#context.clock.now());
      before ??= new Set(readers.map(({ record }) => record.attempt));
      const left: [Permit, LeaseRecord][] = [];
      for (const { permit, record } of readers.filter(({ record }) => before!.has(record.attempt))) {
        const now = waited(versionKey(record), record.leaseMs) ? await permit.expire(record) : record;
        if (isHeld(now)) left.push([permit, now]);
      }
      if (left.length === 0) return writer.remainingMs() > 0 ? 'gone' : 'lost';
      return waiting.isOver(left) ? undefined : 'wait';
    });
  }

  /** There are always some that are free, so that no reader waits for another. */
  async #readerPermits(): Promise<SeenPermit[]> {
    const seen = await this.#readerLeases();
    const known = new Set(seen.map(({ permit }) => permit));
    const choice: SeenPermit[] = seen.filter(({ record }) => !isHeld(record));
    const held = seen.length - choice.length; // not all that were ever used: items are never removed
    for (let n = 0; choice.length < Math.max(LEAST_CHOICE, held); n += 1) {
      const permit = this.#reader(n);
      if (!known.has(permit)) choice.push({ permit, record: undefined });
    }
    return choice;
  }

  async #readerLeases(): Promise<{ permit: Permit; record: LeaseRecord }[]> {
    const { client, tableName } = this.#context;
    const leases = await leasesAt(client, tableName, this.#readersPlace);
    return leases.map(({ number, record }) => ({ permit: this.#reader(number), record }));
  }

  #reader(number: number): Permit {
    const place = { ...this.#readersPlace, sk: `${this.#readersPlace.sk}#${number}` };
    this.#readers[number] ??= new Permit(this.#context, this.#writer.election, place);
    return this.#readers[number];
  }
}
