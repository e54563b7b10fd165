/** The HTTP transport of a registry gateway, on real sockets and a clock that only the test advances. */
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { type Call, MAX_BODY_BYTES } from '../../../../lib/cells/registry/server/call.js';
import { Listener } from '../../../../lib/cells/registry/server/listener.js';
import { manualClock } from '../../../support/manual-clock.js';
import { until } from '../../../support/until.js';
import { workPerTurn } from '../../../support/work-per-turn.js';

async function start(maxConnections = 100) {
  const { clock, pass } = manualClock();
  const warnings: string[] = [];
  const calls: (Call & { answer(text: string): void })[] = [];
  const warn = (_: string, message: string) => void warnings.push(message);
  const listener = new Listener(
    { address: '127.0.0.1', leaseMs: 3_000, clock, warn, report: expect.fail },
    maxConnections,
  );
  const address = await listener.listen(
    (_, call) => new Promise((resolve) => calls.push({ ...call, answer: (text) => resolve(new Response(text)) })),
    0,
  );
  onTestFinished(() => {
    void listener.drain();
    listener.hangUp();
  });
  const open = (text = '') => {
    const socket = connect(Number(address.split(':')[1]), '127.0.0.1').on('error', () => {});
    const client = { socket, received: '', closed: new Promise((resolve) => socket.on('close', resolve)) };
    socket.on('data', (data) => (client.received += data)).write(text);
    return client;
  };
  const call = (n: number) => until(`call ${n}`, () => calls[n]);
  const clients = (count: number) => until(`${count} connections`, () => listener.load().clients === count);
  return { listener, open, call, calls, clients, pass, warnings };
}

const request = (line: string, ...headers: string[]) =>
  `${[`${line} HTTP/1.1`, 'Host: localhost', ...headers].join('\r\n')}\r\n\r\n`;

test('passes on the caller, the URL as it was sent and a chunked body, and ignores an upgrade to h2c', async () => {
  const { open, call } = await start();
  const upgrade = ['Connection: Upgrade, HTTP2-Settings', 'Upgrade: h2c', 'Transfer-Encoding: chunked'];
  const client = open(`${request('PUT /v1/kv/a/../b%2Fc?raw', ...upgrade)}2\r\nab\r\n1\r\nc\r\n0\r\n\r\n`);
  const { caller, url, body, answer } = await call(0);
  expect([caller, url, String(body)]).toEqual(['127.0.0.1', '/v1/kv/a/../b%2Fc?raw', 'abc']);
  answer('done');
  await until('the response', () => client.received.includes('done'));
  client.socket.write(request('GET /next'));
  expect((await call(1)).url).toBe('/next');
});

test('a body above the limit is reported before it has ended, and the connection stays usable', async () => {
  const { open, call } = await start();
  const client = open(request('PUT /a', `Content-Length: ${2 * MAX_BODY_BYTES}`) + 'x'.repeat(MAX_BODY_BYTES + 1));
  expect((await call(0)).body).toBeUndefined();
  (await call(0)).answer('too large');
  await until('the refusal', () => client.received.includes('too large'));
  client.socket.write('x'.repeat(MAX_BODY_BYTES - 1) + request('GET /next'));
  expect((await call(1)).url).toBe('/next');
});

test('closes connections that send no request or half of a body, but not idle or waiting ones', async () => {
  const { listener, open, call, clients, pass } = await start();
  const [silent, slow] = [open(), open(`${request('PUT /a', 'Content-Length: 2')}x`)];
  const idle = open(request('GET /idle'));
  (await call(0)).answer('done');
  await until('the response', () => idle.received.includes('done'));
  open(request('GET /waiting'));
  await clients(4);
  await until('two open requests', () => listener.load().outstanding === 2 && listener.load().responses === 1);
  await pass(30_000);
  await Promise.all([silent.closed, slow.closed, clients(2)]);
  expect(listener.load().outstanding).toBe(1);
});

test('tells every pipelined request that its client has gone, and limits their number', async () => {
  const { listener, open, call, calls } = await start();
  const client = open(request('GET /a').repeat(16));
  await call(15);
  let aborted = 0;
  for (const { onAbort } of calls) onAbort(() => aborted++);
  client.socket.write(request('GET /a'));
  await client.closed;
  await until('all are aborted', () => aborted === 16);
  expect([calls.length, listener.load().outstanding]).toEqual([16, 0]);
});

test('refuses connections above the limit, with a warning', async () => {
  const { open, clients, warnings } = await start(1);
  open();
  await clients(1);
  await open().closed;
  expect(warnings).toEqual([expect.stringContaining('limit of 1 connections')]);
});

test('at shutdown it finishes the requests in flight, and tells their clients to connect again', async () => {
  const { listener, open, call, pass } = await start();
  const client = open(request('GET /a'));
  const { answer } = await call(0);
  const drained = listener.drain();
  await pass(50);
  answer('done');
  await client.closed;
  expect(client.received).toMatch(/^HTTP\/1.1 200 .*connection: close.*done/is);
  await until('no request is left', () => listener.load().outstanding === 0);
  await pass(50);
  await drained;
});

test('a burst of requests is handled over many time slices, and a small one overtakes it', async () => {
  const work = workPerTurn(1);
  const host = { address: '127.0.0.1', leaseMs: 3_000, clock: work.clock, warn: expect.fail, report: expect.fail };
  const listener = new Listener(host as never, 100);
  onTestFinished(() => void listener.drain());
  const handled: string[] = [];
  const address = await listener.listen((_, { url }) => {
    work.count();
    if (handled.push(url) === 1) small!.write(request('GET /small'));
    return new Response();
  }, 0);
  const [small, ...others] = Array.from({ length: 81 }, () =>
    connect(Number(address.split(':')[1]), '127.0.0.1').on('error', () => {}),
  );
  await until('all connections', () => listener.load().clients === 81);
  const { most } = await work.measure(() => {
    for (const socket of others) socket.write(request('PUT /large', 'Content-Length: 1000') + 'x'.repeat(1_000));
    return until('all requests', () => handled.length === 81);
  });
  expect(most).toBeLessThanOrEqual(10);
  expect(handled.indexOf('/small')).toBeLessThan(40);
});
