/** The handle that the work of a `Once` receives. */
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { onceSet } from '../../base/latch.js';
import { usedFences } from '../../base/used-fences.js';
import { Fence, type FenceScope } from '../../candidate/fence/fence.js';
import { type FencedWriteOptions, type TransactItem, writeFenced } from '../../candidate/fence/fenced-write.js';
import { type HeldPermit, lossOf } from '../grant.js';
import type { TransactUpdate } from '../once-store.js';

declare const RESULT: unique symbol;

/** The result of {@link OnceLease.complete}: an element of `TransactItems` that stores the result. It also checks the fence. */
export interface OnceCompletion<T = unknown> extends TransactUpdate {
  /** @hidden Only a type. */
  readonly [RESULT]: T;
}

/** The fence of a `Once`, available as `lease.fence`. */
export class OnceFence extends Fence {
  readonly #remainingMs: FenceScope['remainingMs'];
  /** The results of all completions. */
  readonly #results = new WeakMap<object, unknown>();
  /** The completions that may commit. */
  readonly #pending = new Set<object>();

  /** @internal Created by `Once`. */
  constructor(scope: FenceScope) {
    super(scope);
    this.#remainingMs = scope.remainingMs;
  }

  /** @internal Whether the work has left its result to a transaction. */
  static completes(fence: OnceFence): boolean {
    return fence.#pending.size > 0;
  }

  /** @internal */
  static register<T>(fence: OnceFence, update: TransactUpdate, result: T): OnceCompletion<T> {
    fence.#results.set(update, result);
    fence.#pending.add(update);
    return update as OnceCompletion<T>;
  }

  /**
   * As for any fence. A completion from `lease.complete()` takes the place of the fence's check.
   * @returns the result of that completion, so that the work can return it
   */
  override write<T>(
    documents: DynamoDBDocumentClient,
    items: readonly [...TransactItem[], OnceCompletion<T>],
    options?: FencedWriteOptions,
  ): Promise<T>;
  /** Without a completion as the last item. */
  override write(
    documents: DynamoDBDocumentClient,
    items: readonly TransactItem[],
    options?: FencedWriteOptions,
  ): Promise<void>;
  override async write(
    documents: DynamoDBDocumentClient,
    items: readonly TransactItem[],
    options: FencedWriteOptions = {},
  ): Promise<unknown> {
    const at = Array.isArray(items) ? items.findIndex((item) => this.#results.has(item)) : -1;
    const completion = items?.[at];
    if (completion === undefined) return super.write(documents, items, options);
    usedFences.add(this);
    this.#pending.add(completion);
    try {
      // A transaction cannot name an item twice, so there is no check beside the completion.
      await writeFenced({ documents, items, options, fences: [this], checks: [], remainingMs: this.#remainingMs });
    } catch (error) {
      // The work may still return a result, such as a decline.
      if (hasOnlyOtherFailures(error, at)) this.#pending.delete(completion);
      throw error;
    }
    return this.#results.get(completion);
  }
}

/** Whether a condition has cancelled the transaction, although that of the item at this index held. */
function hasOnlyOtherFailures(error: unknown, index: number): boolean {
  const reasons = (error as { CancellationReasons?: { Code?: string }[] } | undefined)?.CancellationReasons ?? [];
  return reasons[index]?.Code === 'None' && reasons.some(({ Code }) => Code === 'ConditionalCheckFailed');
}

/** The lease under which the work of a `Once` runs. It is renewed until the work has ended. */
export class OnceLease {
  /** The fencing token, which increases with each try of this key. It needs a 64-bit integer. */
  readonly token: number;
  /** Protects your writes in DynamoDB or, through `raiseFence()`, in PostgreSQL. */
  readonly fence: OnceFence;
  readonly #held: HeldPermit;
  readonly #update: (result: unknown) => TransactUpdate;
  readonly #stop = new AbortController();
  #hasGivenSignal = false;

  /** @internal Created by `Once`. */
  constructor(held: HeldPermit, fence: OnceFence, update: (result: unknown) => TransactUpdate) {
    this.token = held.term;
    this.fence = fence;
    this.#held = held;
    this.#update = update;
    // A completion releases the lease too, but must not cut off the steps that follow it.
    onceSet(held.signal, () => lossOf(held) !== undefined && OnceLease.abort(this));
  }

  /** @internal Call it when the lease has ended. */
  static abort(lease: OnceLease): void {
    lease.#stop.abort(lease.#held.signal.reason);
  }

  /** @internal Whether the work may have returned early, because it has noticed that its lease is lost. */
  static mayHaveStopped(lease: OnceLease): boolean {
    return lease.#held.signal.aborted && (lease.#hasGivenSignal || lease.#held.isFenced());
  }

  /** @internal For `tenure once run`, which stops its command itself, and throws if it had to. */
  static heldBy(lease: OnceLease): HeldPermit {
    return lease.#held;
  }

  /**
   * Aborts when the lease is lost, or the work has ended. If the work has taken this signal and returns after a loss, no
   * result is stored.
   */
  get signal(): AbortSignal {
    this.#hasGivenSignal = true;
    return this.#stop.signal;
  }

  /**
   * Returns an update that stores the result within your transaction, so that the effects and the result commit
   * together, exactly once. From then on only that transaction counts, and the work's return value is ignored. But if
   * a condition of yours cancels the `fence.write()`, the work may return another result. Nothing repeats a step
   * that follows the transaction.
   *
   * @param result at most 100 KB of JSON
   * @throws TenureError `BadOption` or `RecordTooLarge`
   * @example
   * await once.run((lease) => lease.fence.write(documents, [debit, lease.complete(receipt)]), { safeToRepeat: true });
   */
  complete<T = undefined>(result?: T): OnceCompletion<T> {
    return OnceFence.register(this.fence, this.#update(result), result as T);
  }
}
