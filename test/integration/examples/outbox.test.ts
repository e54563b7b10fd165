/** The outbox relay of the page on PostgreSQL, with a leader that is really paused in the middle of a batch. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built } from '../../support/built.js';
import { read } from '../../support/markdown.js';
import { POSTGRES_PROGRAMS, startPostgres } from '../../support/postgres.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';

const ids = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, n) => from + n);

test.skipIf(POSTGRES_PROGRAMS === undefined)('a pause loses no message, and repeats only its batch', async () => {
  await using postgres = await startPostgres();
  await postgres.rows(read('examples/outbox/schema.sql'));
  await postgres.rows('INSERT INTO outbox (body) SELECT to_jsonb(n) FROM generate_series(1, 250) n');
  const relays: Subprocess[] = [];
  const received: number[] = [];
  const consumer = createServer((request, response) => {
    if (received.push(Number(request.headers['idempotency-key'])) === 130) relays[0]!.pause();
    response.end();
  });
  await once(consumer.listen(0, '127.0.0.1'), 'listening');
  const { endpoint, tableName } = await freshTable();
  const env = {
    ...process.env,
    ...engineEnv(endpoint),
    ...postgres.env,
    TENURE_ELECTION: 'outbox',
    TENURE_TABLE: tableName,
    TENURE_LEASE_MS: '8000',
    OUTBOX_URL: `http://127.0.0.1:${(consumer.address() as AddressInfo).port}`,
  };
  const start = () => relays.push(new Subprocess(process.execPath, [built('examples/outbox/relay.ts')], { env }));
  try {
    start();
    await until('the pause', () => received.length === 130);
    start();
    await until('an empty outbox', async () => (await postgres.rows('TABLE outbox')).length === 0);
    relays[0]!.resume();
    await relays[0]!.end('SIGTERM');
    expect(received).toEqual([...ids(1, 130), ...ids(101, 250)]);
  } finally {
    await Promise.all(relays.map((one) => one.end()));
    consumer.close();
  }
});
