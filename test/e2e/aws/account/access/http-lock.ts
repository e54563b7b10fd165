/** Checks a keyed lock of the lease API, and its fence under the holder's own grant. */
import type { TransactWriteItem } from '@aws-sdk/client-dynamodb';
import { type Answer, type Caller, Candidate } from '../../lease-api/caller.js';
import type { Report } from '../../report.js';
import { KEY, LOCK } from './roles.js';

const WISHES = { leaseMs: 30_000 };

/** @param transact sends a transaction as the caller's role */
export async function httpLock(
  report: Report,
  caller: Caller,
  transact: (item: TransactWriteItem) => Promise<unknown>,
): Promise<void> {
  const holder = (id: string, key = KEY) => new Candidate(caller, { lock: LOCK, key }, id);
  const useFence = ({ body }: Answer) => transact(body.fence as TransactWriteItem).then(() => 'passes', String);
  const [a, b] = [holder('a'), holder('b')];

  const first = await a.acquire(WISHES);
  report.equal('HTTP lock: a takes a key and renews it', [first.status, (await a.heartbeat()).status], [200, 200]);
  const held = await b.acquire(WISHES);
  report.equal('HTTP lock: b is refused that key', [held.status, held.body.code], [409, 'Held']);
  report.equal('HTTP lock: another key is free', (await holder('c', `${KEY}2`).acquire(WISHES)).status, 200);
  report.equal("HTTP lock: the holder's fence passes in a transaction", await useFence(first), 'passes');

  await a.resign();
  const next = [(await b.acquire(WISHES)).status, (await b.heartbeat()).status, b.term > a.term];
  report.equal('HTTP lock: after the release, b takes the key with a higher token', next, [200, 200, true]);
  const late = await useFence(first);
  report.check('HTTP lock: the earlier fence cancels a transaction', late.includes('ConditionalCheckFailed'), late);
  await b.resign(); // a later check takes this key
}
