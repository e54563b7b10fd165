/** One key's item, with the retries of its requests and the outcomes that can be written to it. */
import { Latch, type ReadonlyLatch } from '../../base/latch.js';
import type { LeaseRecord } from '../../lease/record.js';
import type { TermOwnership } from '../../lease/store.js';
import type { RecipeContext } from '../context.js';
import { expiresAt } from '../expiry.js';
import { Permit } from '../permit.js';
import { oncePart } from '../status.js';
import { Waiter } from '../waiting.js';
import { DynamoOnceStore } from './dynamodb.js';
import type { EndWrite, NewTermWrite, OnceRecord, OnceStore, Outcome } from './store.js';

/** For how long a write of the record is retried. */
export const RETRY_FOR_MS = 30_000;

export class OnceItem {
  /** Its name in messages. */
  readonly title: string;
  readonly store: OnceStore;
  readonly permit: Permit;

  constructor(
    readonly context: RecipeContext,
    private readonly retentionMs: number | undefined,
  ) {
    const part = oncePart(context);
    this.title = part.place.title;
    this.store = context.lockTable?.onceAt(part.place) ?? new DynamoOnceStore(context, part.place);
    this.permit = new Permit(context, part, this.store.leases);
  }

  /** A new owner for the term after `seen`. As in a lock, a key's first token is the time. */
  ownershipAfter(seen: LeaseRecord | undefined): TermOwnership {
    const { id, random, tableTime } = this.context;
    return { term: (seen?.term ?? tableTime()) + 1, attempt: random.id(), holder: id };
  }

  newTermWrite(seen: LeaseRecord | undefined, ownership: TermOwnership, mark = ownership.attempt): NewTermWrite {
    const { leaseMs, renewMs } = this.context.timings;
    return { seen, ownership, mark, declare: { leaseMs, renewMs, priority: 0, value: undefined }, at: this.#now() };
  }

  endWrite(ownership: TermOwnership, outcome: Outcome): EndWrite {
    return { ownership, outcome, at: this.#now() };
  }

  done(stored: Pick<Outcome, 'result' | 'unstored'>): Outcome {
    const { retentionMs, context } = this;
    return {
      state: 'done',
      ...stored,
      expiresAt: retentionMs && Math.ceil((context.tableTime() + retentionMs) / 1000),
    };
  }

  /** A free key expires like an unused lock, so that its tokens keep rising. */
  free({ term }: TermOwnership): Outcome {
    return { state: 'free', expiresAt: expiresAt(Math.max(term, this.context.tableTime())) };
  }

  /** @param withinMs 0 gives up after a few failures */
  read(withinMs: number): Promise<OnceRecord | undefined> {
    return this.retried(() => this.store.read(), withinMs);
  }

  end(ownership: TermOwnership, outcome: Outcome): Promise<OnceRecord | undefined> {
    return this.retried(() => this.store.end(this.endWrite(ownership, outcome)));
  }

  replace(seen: LeaseRecord | undefined, ownership: TermOwnership, outcome: Outcome): Promise<OnceRecord | undefined> {
    return this.retried(() => this.store.replace(this.newTermWrite(seen, ownership), outcome));
  }

  /** @throws the last failure, at the deadline or when `stop` is set */
  async retried(
    request: () => Promise<OnceRecord | undefined>,
    withinMs = RETRY_FOR_MS,
    stop: ReadonlyLatch = new Latch(),
  ): Promise<OnceRecord | undefined> {
    const waiting = new Waiter(this.context, stop, withinMs);
    const reply = await waiting.pollUntil(async () => ({ do: 'return', value: { record: await request() } }));
    if (reply === undefined && waiting.failure !== undefined) throw waiting.failure;
    return reply?.record;
  }

  #now(): number {
    return Math.round(this.context.clock.now().wall);
  }
}
