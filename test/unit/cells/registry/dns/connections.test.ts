/** DNS over TCP, on streams in memory. Each response is its query. */
import { once } from 'node:events';
import { Duplex } from 'node:stream';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Clock } from '../../../../../lib/base/clock.js';
import { Scheduler } from '../../../../../lib/cells/gateway/scheduler.js';
import { Connections, IDLE_MS, MAX_CONNECTIONS } from '../../../../../lib/cells/registry/dns/connections.js';
import { framed } from '../../../../support/cells/registry/dns.js';
import { until } from '../../../../support/until.js';
import { workPerTurn } from '../../../../support/work-per-turn.js';

const QUERY = framed(Buffer.alloc(100, 1));
const nextTurn = () => new Promise(setImmediate);

function setUp(now: Clock['now'] = () => ({ mono: 0, wall: 0 }), onQuery = () => {}) {
  const timers = new Set<{ ms: number; run: () => void }>();
  const after = (ms: number, run: () => void) => {
    const timer = { ms, run };
    timers.add(timer);
    return () => void timers.delete(timer);
  };
  const warnings: string[] = [];
  const host = { clock: { now, after }, warn: (limit: string) => warnings.push(limit) };
  const connections = new Connections(host, new Scheduler(host.clock, () => expect.fail()), (query) => {
    onQuery();
    return query.length === 0 ? undefined : query;
  });
  const connect = () => {
    const written: Buffer[] = [];
    const write = (chunk: Buffer, _: unknown, done: () => void) => written.push(chunk) && done();
    const socket = new Duplex({ read() {}, write, highWaterMark: 1_000 });
    connections.accept(socket);
    return Object.assign(socket, { written });
  };
  return { connections, connect, timers, warnings };
}

test('queries are answered in order however they are cut, also after the client has closed its side', async () => {
  const queries = fc.array(fc.uint8Array({ minLength: 1, maxLength: 300, size: 'max' }), { maxLength: 8 });
  const property = fc.property(queries, fc.array(fc.integer({ min: 1, max: 400 })), async (messages, cuts) => {
    const socket = setUp().connect();
    const stream = Buffer.concat(messages.map((message) => framed(Buffer.from(message))));
    let rest = Buffer.concat([stream, QUERY.subarray(0, cuts.length)]);
    for (const length of [...cuts, rest.length]) {
      socket.push(rest.subarray(0, length));
      rest = rest.subarray(length);
    }
    socket.push(null);
    await once(socket, 'close');
    expect(Buffer.concat(socket.written)).toEqual(stream);
  });
  await fc.assert(property, { seed: Number(process.env.TENURE_SEED ?? 1) });
});

test.for([[[0, 0]], [[0xff, 0xff]]])('a message with the length %j closes the connection', async ([length]) => {
  const socket = setUp().connect();
  socket.push(Buffer.from(length!));
  await once(socket, 'close');
});

test('a client that reads nothing is answered no further', async () => {
  let count = 0;
  const socket = setUp(undefined, () => count++).connect();
  socket.cork();
  socket.push(Buffer.concat(Array(500).fill(QUERY)));
  await until('the first responses', () => count > 0);
  await nextTurn();
  expect([count, socket.isPaused()]).toEqual([10, true]);
  socket.uncork();
  await until('the other responses', () => count === 500);
});

test('many queries at once are answered over many time slices', async () => {
  const work = workPerTurn(10);
  const socket = setUp(work.clock.now, work.count).connect();
  const { most } = await work.measure(async () => {
    socket.push(Buffer.concat(Array(1_000).fill(QUERY)));
    await until('all responses', () => socket.written.length === 1_000);
  });
  expect(most).toBeLessThan(200);
});

test('only a whole query restarts the idle timeout', async () => {
  const { connect, timers, connections } = setUp();
  const socket = connect();
  const [first] = timers;
  socket.push(QUERY.subarray(0, 50));
  await nextTurn();
  expect(timers.has(first!)).toBe(true);
  socket.push(QUERY.subarray(50));
  await nextTurn();
  expect([timers.has(first!), [...timers].map(({ ms }) => ms)]).toEqual([false, [IDLE_MS]]);
  [...timers][0]!.run();
  await once(socket, 'close');
  expect([connections.size, timers.size]).toEqual([0, 0]);
});

test('at the limit, the connection that has been idle for longest makes room', async () => {
  const { connect, warnings } = setUp();
  const sockets = Array.from({ length: MAX_CONNECTIONS }, connect);
  sockets[0]!.push(QUERY);
  await until('a response', () => sockets[0]!.written.length);
  sockets.push(connect());
  expect([sockets.flatMap(({ destroyed }, n) => (destroyed ? n : [])), warnings]).toEqual([[1], ['dnsConnections']]);
});
