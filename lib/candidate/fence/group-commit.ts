/**
 * Commits a group of `fence.write()` calls as one transaction, and gives each call its own outcome.
 *
 * **No call commits twice.** A call can be in several transactions, one after the other, and each transaction can be
 * sent in several requests: by the SDK's retries, by the application's middleware, after a conflict, or while DynamoDB
 * answers that the transaction is in progress.
 *
 * 1. All requests of a transaction have one `ClientRequestToken`, so DynamoDB applies the transaction at most once.
 *    None is sent more than five minutes after the first, and DynamoDB remembers the token for ten.
 * 2. A call goes into a further transaction only if DynamoDB has refused every request of the earlier one. Each request
 *    is counted when it is sent, so one that is lost, late or still in flight is not taken for refused.
 *    Neither is one that DynamoDB answers with `TransactionInProgressException`.
 * 3. Once a transaction has failed, no further request of it is sent. So a refused transaction never commits.
 *
 * Hence only a call's last transaction can commit, and only once. The count misses a copy of a request that is made
 * below the client's middleware, so this does not hold behind a proxy that repeats requests.
 *
 * Every transaction has the fence's check, so no call commits after a later leader has raised the fence.
 *
 * The price is that a lost request or a server error can fail calls that would have succeeded alone: if DynamoDB
 * cancels its repeat because of one call's condition, all calls of the group reject with `RequestFailed`.
 */
import type { TransactWriteItem, TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb';
import { isTenureError, show, TenureError } from '../../base/errors.js';
import { anySet, Latch, type ReadonlyLatch } from '../../base/latch.js';
import { cancellationCodes, isRefusal, narrowCancellation } from '../../dynamo/transaction.js';

/** A call of `write()` that has not been sent yet. */
export interface Call {
  readonly items: readonly TransactWriteItem[];
  /** Set when the call's signal has rejected it. */
  readonly aborted: ReadonlyLatch;
  resolve(): void;
  reject(error: unknown): void;
}

/** How the transactions of a group are sent. */
export interface Sender {
  /** The fences' checks, which follow the items of every transaction. */
  readonly checks: readonly TransactWriteItem[];
  /** Sends one transaction. Without `requests`, it repeats after a conflict as for a plain call. */
  transact(items: TransactWriteItem[], aborted: ReadonlyLatch, signal: AbortSignal, requests?: Requests): Promise<void>;
}

type Outcome =
  | { readonly kind: 'committed' }
  /** It has not committed, and never will. */
  | { readonly kind: 'refused'; readonly error: unknown }
  /** It may have committed, or may still commit. */
  | { readonly kind: 'unknown'; readonly error: unknown };

/** With parts of this size, one bad call among 99 costs 21 round trips. Sending each call alone would cost 100. */
const PART_CALLS = 10;

/**
 * Settles all these calls, which name different items.
 * @param isFirstTry whether the calls may stay together after a failed condition. DynamoDB bills a cancelled
 * transaction in full, so a call is in at most four: the group, its rest, a part of that, and its own
 */
export async function commit(sender: Sender, all: readonly Call[], isFirstTry = true): Promise<void> {
  const calls = all.filter((call) => !call.aborted.isSet);
  if (calls.length === 0) return;
  if (calls.length === 1) return send(sender, calls).then(calls[0]!.resolve, calls[0]!.reject);

  const outcome = await tryTogether(sender, calls);
  switch (outcome.kind) {
    case 'committed':
      for (const call of calls) call.resolve();
      return;
    case 'unknown':
      for (const call of calls) call.reject(outcome.error);
      return;
    case 'refused': {
      const rest = rejectFailedConditions(calls, sender.checks.length, outcome.error);
      const staysTogether = isFirstTry && rest.length < calls.length;
      const parts = staysTogether ? [rest] : partsOf(rest, calls.length > PART_CALLS ? PART_CALLS : 1);
      for (const part of parts) await commit(sender, part, false);
    }
  }
}

async function tryTogether(sender: Sender, calls: readonly Call[]): Promise<Outcome> {
  const requests = new Requests();
  try {
    await send(sender, calls, requests);
    return { kind: 'committed' };
  } catch (error) {
    requests.close();
    // The error must be a refusal too, because a middleware may have sent the items by a way that is not counted.
    const isRefused = requests.areAllRefused && (isRefusal(error) || isRefusal((error as Error)?.cause));
    if (isRefused) return { kind: 'refused', error };
    // Tenure's own errors already say whether a request may have committed.
    return { kind: 'unknown', error: isTenureError(error) ? error : unconfirmedError(requests.lastFailure ?? error) };
  }
}

/** Sends the calls as one transaction, and gives it up only when all of them have aborted. */
function send(sender: Sender, calls: readonly Call[], requests?: Requests): Promise<void> {
  const abandoned = new Latch();
  const controller = new AbortController();
  abandoned.onceSet(() => controller.abort());
  for (const { aborted } of calls) {
    aborted.onceSet(() => {
      if (calls.every((call) => call.aborted.isSet)) abandoned.set();
    });
  }
  const items = [...calls.flatMap((call) => call.items), ...sender.checks];
  // The queue moves on even if a middleware ignores the signal.
  const givenUp = anySet(abandoned).then(() => controller.signal.throwIfAborted());
  return Promise.race([sender.transact(items, abandoned, controller.signal, requests), givenUp]);
}

/**
 * Rejects each call whose own condition or whose fence has failed, and returns the others. DynamoDB evaluates
 * conditions only if all items differ, so the group's earlier calls would not have changed the result.
 */
function rejectFailedConditions(calls: readonly Call[], checks: number, error: unknown): readonly Call[] {
  const codes = cancellationCodes(error);
  const indexes = [...codes.keys()];
  const ofCalls = calls.map((call) => indexes.splice(0, call.items.length));
  // Otherwise the error has no reasons, or a middleware has changed the items.
  if (indexes.length !== checks) return calls;
  const rest: Call[] = [];
  for (const [n, call] of calls.entries()) {
    const own = [...ofCalls[n]!, ...indexes];
    const hasFailed = own.some((index) => codes[index] === 'ConditionalCheckFailed');
    if (hasFailed) call.reject(narrowCancellation(error as Error, own));
    else rest.push(call);
  }
  return rest;
}

const partsOf = (calls: readonly Call[], size: number): Call[][] =>
  Array.from({ length: Math.ceil(calls.length / size) }, (_, n) => calls.slice(n * size, (n + 1) * size));

const unconfirmedError = (cause: unknown): TenureError =>
  new TenureError(
    'RequestFailed',
    `This write shared a transaction whose outcome is unknown (${show(cause)}). It was not sent again, because ` +
      'that could apply it twice. Read its items to see whether it has committed.',
    { cause },
  );

/** The requests of a group's transaction. */
export class Requests {
  /** The last error that was no refusal, such as a timeout. */
  lastFailure: unknown;
  #started = 0;
  #sent = 0;
  #refused = 0;
  #isClosed = false;

  /** Whether no request so far has committed, or can still commit. */
  get areAllRefused(): boolean {
    return this.#refused === Math.max(this.#started, this.#sent);
  }

  /**
   * Counts below the SDK's retries and the application's middleware, because those report only one of the errors. A
   * refusal is visible only above the SDK's deserializer. Another middleware can lie below that point and repeat a
   * request, so requests are also counted at the very bottom.
   */
  count({ middlewareStack }: TransactWriteItemsCommand): void {
    middlewareStack.add(
      (next) => async (request) => {
        this.#started += 1;
        try {
          return await next(request);
        } catch (error) {
          if (isRefusal(error)) this.#refused += 1;
          else this.lastFailure = error;
          throw error;
        }
      },
      { step: 'deserialize', priority: 'high' },
    );
    middlewareStack.add(
      (next) => async (request) => {
        if (this.#isClosed) throw new TenureError('RequestFailed', 'This group of fenced writes has already ended.');
        this.#sent += 1;
        return next(request);
      },
      { step: 'deserialize', priority: 'low' },
    );
  }

  /** Refuses all further requests, such as one that a middleware sends after a delay. */
  close(): void {
    this.#isClosed = true;
  }
}
