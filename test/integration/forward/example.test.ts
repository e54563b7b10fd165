/** The servers in `examples/forward`, as processes of the built package. */
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { freePort } from '../../../lib/local/engine/server.js';
import { startProxy } from '../../support/fault-proxy.js';
import { latch } from '../../support/scene.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { endPrograms, Program } from '../examples/program.js';
import { call } from './servers.js';

afterEach(endPrograms);

test('the example counts the POSTs of both servers, and goes on counting after its leader has stopped', async () => {
  const { endpoint, tableName } = await freshTable();
  const start = async (): Promise<{ port: number; program: Program }> => {
    const port = await freePort('0.0.0.0');
    const env = { TENURE_TABLE: tableName, TENURE_ELECTION: 'counter', PORT: `${port}` };
    const program = new Program('forward/server.ts', endpoint, env);
    await until('its health check', async () => (await call(port, { method: 'GET' })).body === 'ok\n');
    return { port, program };
  };
  const first = await start();
  expect(await call(first.port)).toMatchObject({ status: 200, body: '1\n' });
  const second = await start();
  expect(await call(second.port)).toMatchObject({ status: 200, body: '2\n' });
  expect(await call(first.port)).toMatchObject({ status: 200, body: '3\n' });

  expect(await first.program.end('SIGTERM'), first.program.output).toEqual({ code: 0, signal: null });
  expect(await call(second.port)).toMatchObject({ status: 200, body: '4\n' });
  expect(await second.program.end('SIGTERM'), second.program.output).toEqual({ code: 0, signal: null });
});

test('the seat service gives each seat one owner, and refuses writes above its limit without sending them', async () => {
  const { endpoint, tableName } = await freshTable();
  const proxy = await startProxy({ target: endpoint });
  onTestFinished(() => proxy.stop());
  const port = await freePort('0.0.0.0');
  const env = { TENURE_TABLE: tableName, WORK_TABLE: tableName, TENURE_ELECTION: 'seats', MAX_UNFINISHED: '4' };
  const program = new Program('forward/seats.ts', proxy.endpoint, { ...env, PORT: `${port}` });
  const take = async (seat: number, owner: string) =>
    (await call(port, { path: `/seats/${seat}?owner=${owner}` })).status;
  await until('its health check', async () => (await call(port, { method: 'GET' })).body === 'ok\n');
  expect([await take(1, 'ada'), await take(1, 'ada'), await take(1, 'ben'), await take(1, '')]).toEqual([
    200, 200, 409, 400,
  ]);

  const held = latch();
  proxy.next(({ op }) => op === 'TransactWriteItems', { kind: 'hold', release: held.release });
  const seats = [2, 3, 4, 5, 6, 7];
  const statuses: number[] = [];
  const taking = seats.map(async (seat, n) => (statuses[n] = await take(seat, 'ada')));
  await until('two refusals', () => statuses.filter((status) => status === 503).length === 2);
  held.open();
  await Promise.all(taking);
  expect(statuses.toSorted()).toEqual([200, 200, 200, 200, 503, 503]);
  for (const [n, seat] of seats.entries()) expect(await take(seat, 'ben')).toBe(statuses[n] === 200 ? 409 : 200);
  expect(await program.end('SIGTERM'), program.output).toEqual({ code: 0, signal: null });
});
