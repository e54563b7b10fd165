/** An outbox relay. Its leader posts each row of the table `outbox` to OUTBOX_URL, at least once. */
import { Election, type Leadership, wait } from 'tenure';
import { createFenceTable, raiseFence } from 'tenure/postgres';
import { database } from '../production/database.js';

const url = process.env.OUTBOX_URL;
if (url === undefined) throw new Error('Set OUTBOX_URL to the address that receives the messages.');

const publish = async (id: string, body: unknown): Promise<void> => {
  const headers = { 'content-type': 'application/json', 'idempotency-key': id };
  const signal = AbortSignal.timeout(10_000);
  const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body), signal });
  await response.body?.cancel();
  if (!response.ok) throw new Error(`Message ${id} was rejected with status ${response.status}.`);
};

// #region relay
async function relay(leadership: Leadership): Promise<void> {
  const { signal } = leadership;
  await createFenceTable(database);
  const fence = await raiseFence(database, leadership);
  while (!signal.aborted) {
    const sent = await fence.transaction(async (sql) => {
      const { rows } = await sql.query('SELECT id, body FROM outbox ORDER BY id LIMIT 100');
      for (const { id, body } of rows) {
        if (signal.aborted) break; // commits what has been sent
        await publish(id, body);
        await sql.query('DELETE FROM outbox WHERE id = $1', [id]); // fails once a successor has taken over
      }
      return rows.length;
    });
    if (sent === 0) await wait(500, signal);
  }
}
// #endregion

const stopping = new AbortController();
process.once('SIGTERM', () => stopping.abort());

const election = Election.fromEnvironment();
election.on('error', (error) => console.error(error.message));
await election.run(relay, { signal: stopping.signal });
await election.close();
