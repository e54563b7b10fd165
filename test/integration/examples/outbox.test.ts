/** The outbox relay of the page on PostgreSQL, with a paused leader and with receivers that refuse messages. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, type TestContext, test } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built } from '../../support/built.js';
import { read } from '../../support/markdown.js';
import { codeAt } from '../../support/markers.mjs';
import { POSTGRES_PROGRAMS, startPostgres } from '../../support/postgres.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';

const ids = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, n) => from + n);

/** An outbox with this many messages. @param statusOf the receiver's answer to a message */
async function outboxOf(
  { onTestFinished }: TestContext,
  count: number,
  statusOf: (id: number) => number,
  headers = {},
) {
  const postgres = await startPostgres();
  const relays: Subprocess[] = [];
  const received: number[] = [];
  const receiver = createServer((request, response) => {
    const id = Number(request.headers['idempotency-key']);
    const status = statusOf(id);
    if (status === 200) received.push(id);
    response.writeHead(status, headers).end();
  });
  onTestFinished(async () => {
    await Promise.all(relays.map((one) => one.end()));
    receiver.close();
    await postgres[Symbol.asyncDispose]();
  });
  await postgres.rows(read('examples/outbox/schema.sql'));
  await postgres.rows(`INSERT INTO outbox (body) SELECT to_jsonb(n) FROM generate_series(1, ${count}) n`);
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  const { endpoint, tableName } = await freshTable();
  const env = {
    ...process.env,
    ...engineEnv(endpoint),
    ...postgres.env,
    TENURE_ELECTION: 'outbox',
    TENURE_TABLE: tableName,
    TENURE_LEASE_MS: '8000',
    OUTBOX_URL: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`,
  };
  const left = async (): Promise<number> => (await postgres.rows('TABLE outbox')).length;
  return {
    received,
    left,
    postgres,
    drained: () => until('an empty outbox', async () => (await left()) === 0),
    startRelay(): Subprocess {
      relays.push(new Subprocess(process.execPath, [built('examples/outbox/relay.ts')], { env }));
      return relays.at(-1)!;
    },
  };
}

describe.skipIf(POSTGRES_PROGRAMS === undefined).concurrent('the outbox relay', () => {
  test('a pause loses no message, and repeats only its batch', async (context) => {
    const outbox = await outboxOf(context, 250, () => {
      if (outbox.received.length === 129) first.pause();
      return 200;
    });
    const first: Subprocess = outbox.startRelay();
    await until('the pause', () => outbox.received.length === 130);
    outbox.startRelay();
    await outbox.drained();
    first.resume();
    await first.end('SIGTERM');
    expect(outbox.received).toEqual([...ids(1, 130), ...ids(101, 250)]);
  });

  test('a kill between a delivery and its delete loses no message', async (context) => {
    const outbox = await outboxOf(context, 5, () => {
      if (outbox.received.length === 2) first.kill('SIGKILL');
      return 200;
    });
    const first: Subprocess = outbox.startRelay();
    await first.closed;
    outbox.startRelay();
    await outbox.drained();
    expect(outbox.received).toEqual([...ids(1, 3), ...ids(1, 5)]);
  });

  test('behind a rate limit, it delivers each message once and in order, and logs each failure', async (context) => {
    let requests = 0;
    const outbox = await outboxOf(context, 60, () => (requests++ % 22 < 20 ? 200 : 429));
    const relay = outbox.startRelay();
    await outbox.drained();
    await relay.end('SIGTERM');
    expect(outbox.received).toEqual(ids(1, 60));
    const failures = [...relay.output.matchAll(/Message (\d+) failed: .*429/g)].map(([, id]) => Number(id));
    expect(failures).toEqual([21, 21, 41, 41]);
    expect(relay.output).not.toContain('accepts no message');
  });

  test('a long Retry-After is obeyed, and is no failure of the work', async (context) => {
    let requests = 0;
    const outbox = await outboxOf(context, 5, () => ([2, 3].includes(++requests) ? 429 : 200), { 'retry-after': '11' });
    const relay = outbox.startRelay();
    await until('the first refusal', () => requests === 2);
    const refusedAt = performance.now();
    await outbox.drained();
    expect(performance.now() - refusedAt).toBeGreaterThan(11_000);
    expect([outbox.received, relay.output]).toEqual([ids(1, 5), expect.not.stringContaining('accepts no message')]);
  });

  test("the page's statement skips a poison message alone", async (context) => {
    const outbox = await outboxOf(context, 60, (id) => (id === 42 ? 400 : 200));
    await outbox.startRelay().waitFor('Message 42 failed');
    expect(await outbox.postgres.rows(codeAt('outbox-skip-message'))).toHaveLength(1);
    await outbox.drained();
    expect(outbox.received).toEqual([...ids(1, 41), ...ids(43, 60)]);
  });

  test('a redirect to a login page is no delivery', async (context) => {
    let requests = 0;
    const outbox = await outboxOf(context, 2, () => (++requests === 1 ? 302 : 200), { location: '/login' });
    const relay = outbox.startRelay();
    await outbox.drained();
    expect([outbox.received, relay.output]).toEqual([[1, 2], expect.stringMatching(/Message 1 failed: .*302/)]);
  });

  test('a receiver that stays down fails the work, and loses no message', async (context) => {
    let isDown = true;
    const outbox = await outboxOf(context, 60, (id) => (isDown && id > 5 ? 503 : 200), { 'retry-after': '3600' });
    await outbox.startRelay().waitFor('accepts no message');
    expect(await outbox.left()).toBe(55);
    isDown = false;
    await outbox.drained();
    expect(outbox.received).toEqual(ids(1, 60));
  });
});
