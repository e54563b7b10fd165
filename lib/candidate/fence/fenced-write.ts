/** Sends the transactions of `fence.write()`: through the fence's queue, and again if they conflict or stall. */
import { isDeepStrictEqual } from 'node:util';
import {
  type DynamoDBClient,
  GetItemCommand,
  type TransactWriteItem,
  TransactWriteItemsCommand,
} from '@aws-sdk/client-dynamodb';
import type { DynamoDBDocumentClient, TransactWriteCommandInput } from '@aws-sdk/lib-dynamodb';
import { type Clock, realClock } from '../../base/clock.js';
import { TenureError } from '../../base/errors.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { badOption, checkKeys } from '../../base/option-checks.js';
import { type Random, systemRandom } from '../../base/random.js';
import { retry } from '../../base/retry.js';
import {
  hasOnlyConflicts,
  isInProgress,
  MAX_TRANSACTION_ITEMS,
  marshallTransactItem,
} from '../../dynamo/transaction.js';
import { noteLaterTerms, throwIfDeposed } from './deposed.js';
import type { Requests } from './group-commit.js';
import { isWellFormed } from './well-formed.js';
import { checkGroupCommit, type Route, writeInGroup } from './write-groups.js';
import { enqueue, isClosed } from './write-queue.js';

/** A `Put`, `Update`, `Delete` or `ConditionCheck` with plain values, as for the document client's `TransactItems`. */
export type TransactItem = NonNullable<TransactWriteCommandInput['TransactItems']>[number];

/** The options of {@link Fence.write}. */
export interface FencedWriteOptions {
  /**
   * Rejects the call with the signal's reason, and lets the next call start. A call that was still waiting is never
   * sent. One that was in flight may still commit, even after later calls.
   */
  readonly signal?: AbortSignal | undefined;
  /**
   * Lets the call share a transaction with the calls that wait next to it and also have this option. `keys` names the
   * key attributes of the items' tables, such as `['pk', 'sk']`. Each call keeps its own outcome, but if that of a
   * shared transaction is unknown, all its calls fail with `RequestFailed`. A call that is sent alone fails as a plain
   * one does, and may then have committed too. Do not use it through a proxy that repeats requests. Default: each call has a transaction of its own.
   */
  readonly groupCommit?: { readonly keys: readonly string[] } | undefined;
}

export interface FencedWrite {
  readonly documents: DynamoDBDocumentClient;
  readonly items: readonly TransactItem[];
  readonly options: FencedWriteOptions;
  /** The fences whose earlier calls must end first. */
  readonly fences: readonly object[];
  /** They follow the items, so that those keep their indexes in `CancellationReasons`. */
  readonly checks: readonly TransactItem[];
  /** The time left on the lease behind the fences, if that is known. */
  readonly remainingMs?: (() => number) | undefined;
}

interface Effects {
  readonly clock: Clock;
  readonly random: Random;
}

/** Together about 5 s. A rival that writes without a pause occupies an item most of the time, so tries must be many. */
const MAX_TRIES = 30;
const MAX_DELAY_MS = 250;
/** DynamoDB finishes a transaction that is in progress when its request is repeated after 5 s. */
const MIN_IN_PROGRESS_MS = 10_000;
const IN_PROGRESS_DELAY_MS = 1_000;
/** DynamoDB remembers a `ClientRequestToken` for ten minutes. The other half is for the request's way there. */
const RESEND_WITHIN_MS = 5 * 60_000;
/** The application's client may have no timeout. */
const READ_WITHIN_MS = 1_000;

/** The application's client runs in real time even beside a simulated election, so the effects are the real ones. */
export async function writeFenced(
  write: FencedWrite,
  effects: Effects = { clock: realClock, random: systemRandom },
): Promise<void> {
  checkWrite(write);
  const { documents, items, checks, fences, options } = write;
  // Marshalling copies the items, except binary values, so the caller may reuse its objects while the call waits.
  const marshalled = [...items, ...checks].map((item) => marshallTransactItem(item, documents));
  const { signal, groupCommit } = options;
  // A call without checks completes a task. It goes alone, because the calls after it must be refused.
  if (groupCommit === undefined || checks.length === 0 || !marshalled.every(isWellFormed))
    return enqueue(fences, (aborted) => send(write, effects, marshalled, aborted, signal), signal);
  const route: Route = {
    documents,
    fences,
    checks: marshalled.slice(items.length),
    transact: (...transaction) => send(write, effects, ...transaction),
  };
  return writeInGroup(route, marshalled.slice(0, items.length), groupCommit.keys, signal);
}

/** @param requests is given if the transaction has the items of several calls */
async function send(
  { documents, fences, checks, remainingMs }: FencedWrite,
  effects: Effects,
  TransactItems: TransactWriteItem[],
  aborted: ReadonlyLatch,
  signal: AbortSignal | undefined,
  requests?: Requests,
): Promise<void> {
  if (!aborted.isSet && fences.some(isClosed)) throw releasedError(false);
  const checked = checks.length === 0 ? [] : fences;
  throwIfDeposed(checked, TransactItems);
  // All tries share the token, because a request that the SDK has given up on can still arrive.
  const command = new TransactWriteItemsCommand({ TransactItems, ClientRequestToken: effects.random.id() });
  refuseLateRequests(command, fences, effects.clock);
  requests?.count(command);
  const mayAwaitProgress = inProgressLimit(effects.clock, remainingMs);
  const conflicts = { failures: 0, maxDelayMs: MAX_DELAY_MS };
  const stalls = { failures: 0, maxDelayMs: IN_PROGRESS_DELAY_MS };
  const backoffAfter = (error: unknown): typeof conflicts => (isInProgress(error) ? stalls : conflicts);
  const shouldRetry = (error: unknown): boolean => {
    backoffAfter(error).failures += 1;
    noteLaterTerms(checked, TransactItems, error);
    if (isInProgress(error) && mayAwaitProgress()) return true;
    // Each try of a group is billed for all its items, so a group is taken apart instead, whenever that is safe.
    if (requests?.areAllRefused) throw error;
    if (conflicts.failures < MAX_TRIES && hasOnlyConflicts(error)) return true;
    throw error;
  };
  const sendOnce = () => (documents as DynamoDBClient).send(command, signal ? { abortSignal: signal } : {});
  const response = await retry(effects, sendOnce, { backoffAfter, shouldRetry, stop: aborted });
  if (response === undefined) signal?.throwIfAborted();
}

/**
 * Returns a function that says whether to repeat a transaction that is in progress. The end of the lease stops that.
 * A renewal does not extend it, because all later calls wait.
 */
function inProgressLimit(clock: Clock, remainingMs = (): number => MIN_IN_PROGRESS_MS): () => boolean {
  const sentAt = clock.now().mono;
  let limitMs: number | undefined;
  return () => {
    const leftMs = remainingMs();
    limitMs ??= Math.max(MIN_IN_PROGRESS_MS, leftMs);
    return leftMs > 0 && clock.now().mono - sentAt < limitMs;
  };
}

/** Runs before each request, also those that the SDK repeats after a connection has hung or the process has paused. */
function refuseLateRequests(command: TransactWriteItemsCommand, fences: readonly object[], clock: Clock): void {
  const first = clock.now();
  let wasSent = false;
  command.middlewareStack.add(
    (next) => async (request) => {
      if (fences.some(isClosed)) throw releasedError(wasSent);
      wasSent = true;
      const { mono, wall } = clock.now();
      if (Math.max(mono - first.mono, wall - first.wall) < RESEND_WITHIN_MS) return next(request);
      throw new TenureError(
        'RequestFailed',
        'A fenced write is unconfirmed after five minutes, and sending it again could apply it twice. ' +
          'Read its items to see whether it has committed.',
      );
    },
    { step: 'deserialize' },
  );
}

/** The term of a fence item, or undefined if it cannot be read in time. */
export async function readFenceTerm(
  documents: DynamoDBDocumentClient,
  { TableName, Key: { pk, sk } }: { readonly TableName: string; readonly Key: { pk: string; sk: string } },
): Promise<number | undefined> {
  const read = new GetItemCommand({ TableName, Key: { pk: { S: pk }, sk: { S: sk } }, ConsistentRead: true });
  try {
    const abortSignal = AbortSignal.timeout(READ_WITHIN_MS);
    const { Item } = await (documents as DynamoDBClient).send(read, { abortSignal });
    return Item && Number(Item.term?.N);
  } catch {
    return undefined;
  }
}

const releasedError = (wasSent: boolean): TenureError =>
  new TenureError(
    'LeadershipLost',
    `The write lock was released, so this write was not sent${wasSent ? ' again. An earlier try may have committed' : ''}. ` +
      'Await all writes before the release.',
    { details: { reason: 'resigned', wasSent } },
  );

function checkWrite(write: FencedWrite): void {
  checkTransaction('write()', write);
  checkKeys('write()', write.options, ['signal', 'groupCommit']);
  const { signal, groupCommit } = write.options;
  if (groupCommit !== undefined) checkGroupCommit(groupCommit);
  if (signal !== undefined && !(signal instanceof AbortSignal)) throw badOption('`signal`', 'an AbortSignal', signal);
}

/** @param method the caller's name in messages */
export function checkTransaction(
  method: 'write()' | 'save()',
  { documents, items, checks }: Pick<FencedWrite, 'documents' | 'items' | 'checks'>,
): void {
  if (typeof documents?.send !== 'function') {
    const what = method === 'write()' ? 'The first argument of write()' : '`documents`';
    throw badOption(what, 'a document client of @aws-sdk/lib-dynamodb', documents);
  }
  if (!Array.isArray(items)) throw badOption(`The items of ${method}`, 'an array, such as [{ Put: input }]', items);
  const max = MAX_TRANSACTION_ITEMS - checks.length;
  if (items.length === 0 || items.length > max) {
    const advice = items.length === 0 ? 'Skip the call if there is nothing to write' : 'Split them into several calls';
    throw new TenureError('BadOption', `${method} takes 1 to ${max} items, but got ${items.length}. ${advice}.`);
  }
  for (const [index, item] of items.entries()) {
    if (!(item?.Put ?? item?.Update ?? item?.Delete ?? item?.ConditionCheck))
      throw badOption(`Item ${index} of ${method}`, 'an object with Put, Update, Delete or ConditionCheck', item);
    if (checks.some((check) => isDeepStrictEqual(check, item)))
      throw new TenureError('BadOption', `Item ${index} is the fence's check, which ${method} adds itself. Remove it.`);
  }
}
