/** What the pages of the recipes show: each function is one recipe in use. */
import { type DynamoDBDocumentClient, PutCommand } from '@aws-sdk/lib-dynamodb';
import { Agreement, Barrier, Configuration, Mutex, ReadWriteLock, Semaphore } from 'tenure/recipes';

/** One process at a time; what it writes late is refused. */
export async function oneAtATime(tableName: string, documents: DynamoDBDocumentClient, invoices: string) {
  // #region recipes-mutex
  const mutex = new Mutex({ name: 'invoices', tableName });
  await using lease = await mutex.acquire({ signal: AbortSignal.timeout(30_000) });
  const invoice = { TableName: invoices, Item: { pk: 'invoice#17', sk: 'x', total: 30 } };
  await documents.send(new PutCommand(lease.fence.stamp(invoice)));
  // #endregion
}

/** A function that is invoked twice does its work once at a time. */
export function onceAtATime(tableName: string, importOrders: (signal: AbortSignal) => Promise<void>) {
  // #region recipes-lambda
  const mutex = new Mutex({ name: 'import', tableName });

  const handler = async () => {
    await using lease = await mutex.tryAcquire();
    if (lease === undefined) return 'another invocation does it';
    await importOrders(lease.signal);
    return 'done';
  };
  // #endregion
  return handler;
}

/** At most five ask the old database at the same time. */
export async function fiveAtATime(tableName: string, query: (signal: AbortSignal) => Promise<string>) {
  // #region recipes-semaphore
  const semaphore = new Semaphore({ name: 'old-database', permits: 5, tableName });
  const answer = await semaphore.run(({ signal }) => query(signal));
  // #endregion
  return answer;
}

/** Prices are read as a whole, or written. */
export async function pricesAsAWhole(
  tableName: string,
  prices: { read: () => Promise<number[]>; write: (token: number) => Promise<void> },
) {
  // #region recipes-read-write-lock
  const lock = new ReadWriteLock({ name: 'prices', tableName });
  await lock.writeLock.run(({ token }) => prices.write(token));

  const list = await lock.readLock.run(async (lease) => {
    const found = await prices.read();
    lease.assertHeld(); // no process has written since it was acquired
    return found;
  });
  // #endregion
  return list;
}

/** No shard begins the second phase before all have ended the first. */
export async function together(tableName: string, shard: number) {
  // #region recipes-barrier
  const barrier = new Barrier({ name: 'loaded-2026-12-22', parties: 3, tableName });
  await barrier.arrive(`shard-${shard}`);
  await barrier.wait({ signal: AbortSignal.timeout(600_000) });
  // #endregion
}

/** All get the same value, whichever process was first. */
export async function agreed(tableName: string, mine: string) {
  // #region recipes-agreement
  const agreement = new Agreement<string>({ name: 'encryption-key-id', tableName });
  const keyId = await agreement.propose(mine);
  // #endregion
  return keyId;
}

/** A limit that an operator changes while processes run. */
export function limited(tableName: string, setLimit: (perSecond: number) => void, signal: AbortSignal) {
  // #region recipes-configuration
  const limits = new Configuration<{ perSecond: number }>({ name: 'limits', tableName });

  const follow = async () => {
    for await (const { value } of limits.watch({ signal })) setLimit(value.perSecond);
  };

  const double = async () => {
    const { value, version } = (await limits.read())!;
    const { applied } = await limits.set({ perSecond: 2 * value.perSecond }, { ifVersion: version });
    return applied; // false if another process was quicker: read it again
  };
  // #endregion
  return { limits, follow, double };
}

/** What a leader sets is not undone by the one before it. */
export async function setByLeader(limits: Configuration<{ perSecond: number }>, leadership: { term: number }) {
  // #region recipes-configuration-term
  await limits.set({ perSecond: 50 }, { term: leadership.term });
  // #endregion
}
