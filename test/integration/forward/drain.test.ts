/** A leader that stops: which requests its release waits for, and that a deployment fails none. */
import { once } from 'node:events';
import { Agent, createServer } from 'node:http';
import { connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { describe, expect } from 'vitest';
import { latch } from '../../support/scene.js';
import { sleep, until } from '../../support/until.js';
import { call, type Handler, ignoreOwnStalls, ok, open, test } from './servers.js';

ignoreOwnStalls();

const intoDrain = ({ stopping }) => once(stopping, 'abort').then(() => sleep(500));

describe.concurrent('the release waits for', () => {
  const HANDLERS: Record<string, (finish: () => void) => Handler> = {
    'a handler whose client has left': (finish) => (req, res, leader) =>
      void intoDrain(leader.of(req)).then(() => {
        finish();
        res.end();
      }),
    'a handler that goes on after its response': (finish) => async (req, res, leader) => {
      res.end();
      await intoDrain(leader.of(req));
      finish();
    },
  };

  test.for(Object.keys(HANDLERS))('%s', async (name, { servers }) => {
    const order: string[] = [];
    const first = await servers.start(HANDLERS[name]!(() => order.push('finished')));
    const second = await servers.start(ok);
    const leaving = open(second.port).end();
    await until('the request', () => first.calls.length);
    leaving.destroy();
    await first.election.close();
    expect(order, 'the request ends before the release').toEqual(['finished']);
  });

  test('a response that a slow client is still reading', async ({ servers }) => {
    const { server, port, election } = await servers.start((_req, res) => res.end(Buffer.alloc(30e6)));
    const [slow] = await once(open(port).end(), 'response');
    const size = sleep(1_500)
      .then(() => buffer(slow))
      .then(
        ({ length }) => length,
        () => 'cut off',
      );
    await election.close().then(() => server.close());
    expect(await size, 'the response is sent before the release').toBe(30e6);
  });

  test('a request that it has promised, and that is on its way', async ({ servers }) => {
    const first = await servers.start(ok, { address: servers.behind({ delayMs: 1_000 }) });
    const { port } = await servers.start(ok);
    const sent = call(port);
    await once(first.server, 'request');
    await first.election.close();
    expect([(await sent).status, first.calls], 'a promise is kept').toEqual([200, ['/']]);
  });
});

describe.concurrent('a drain', () => {
  test('takes no new request, and a closed election passes those on that it holds', async ({ servers }) => {
    const slow = latch();
    const handler: Handler = async (req, res) => res.end(req.url === '/slow' ? await slow.release : '');
    const [first, second] = await servers.pair(handler);
    const running = call(first.port, { path: '/slow' });
    await until('the request', () => first.calls.length);
    const closed = first.election.close();
    await until('the drain', () => first.election.state === 'stepping down');
    const held = [call(first.port, { path: '/held' }), call(second.port, { path: '/held' })];
    await sleep(1_500);
    slow.open();
    await Promise.all([running, closed, ...held]);
    expect([first.calls, second.calls], 'new requests go to the next leader').toEqual([['/slow'], ['/held', '/held']]);
    expect([first.errors, second.errors], 'a draining leader is not unreachable').toEqual([[], []]);
  });

  test("has a limit, and only then does the handler's signal abort", async ({ servers }) => {
    const contexts: { signal: AbortSignal; stopping: AbortSignal }[] = [];
    const [first, second] = await servers.pair((req, _res, leader) => contexts.push(leader.of(req)), {
      drainMs: 1_000,
    });
    const hanging = call(second.port);
    const context = await until('the request', () => contexts[0]);
    const closed = first.election.close();
    await once(context.stopping, 'abort');
    await sleep(300);
    expect(context.signal.aborted, 'the signal outlasts the start of the drain').toBe(false);
    await closed;
    expect(context.signal.aborted, 'the signal aborts before the release').toBe(true);
    expect(await hanging).toMatchObject({ status: 502, executed: 'unknown' });
    expect(await second.election.leader()).toMatchObject({ reason: 'resigned' });
  });

  test("waits for a listener's promise, however long ago its response was sent", async ({ servers }) => {
    let wasAborted: boolean | undefined;
    const handler: Handler = async (req, res, leader) => {
      res.end();
      await sleep(3_000);
      wasAborted = leader.of(req).signal.aborted;
    };
    const first = await servers.start(handler, { drainMs: 2_500 });
    await call(first.port);
    await sleep(2_600);
    await first.election.close();
    expect(wasAborted).toBe(false);
  });

  test('is not held up by a client that left before its request was routed', async ({ servers }) => {
    const first = await servers.start(ok, { drainMs: 20_000 });
    let isAnswered = false;
    const routed = first.leader.wrap((_req, res) => (isAnswered = Boolean(res.end())));
    const server = createServer((req, res) => {
      res.on('close', () => setImmediate(routed, req, res));
      req.socket.destroy();
    });
    open(await servers.listen(server)).end();
    await until('the handler', () => isAnswered);
    let isClosed = false;
    void first.election.close().then(() => (isClosed = true));
    await until('the release', () => isClosed, { limitMs: 10_000 });
  });

  test('is not held up by a finished handler whose client has left, or by a pipelined request', async ({ servers }) => {
    let ended = 0;
    const handler: Handler = (req, res) =>
      req.resume().on('end', () => req.socket.on('close', () => res.end(`${++ended}`)));
    const first = await servers.start(handler, { drainMs: 20_000 });
    const socket = connect(first.port, '127.0.0.1');
    socket.write('POST /1 HTTP/1.1\r\nHost: a\r\n\r\nPOST /2 HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nx');
    await until('the request', () => first.calls.length);
    socket.destroy();
    await until('its end', () => ended);
    const startedAt = performance.now();
    await first.election.close();
    expect(performance.now() - startedAt).toBeLessThan(10_000);
  });
});

describe.concurrent('a leader under load stops, and fails nothing, if it closes', () => {
  const ORDERS = {
    'the election first': ({ server, election }) => election.close().then(() => once(server.close(), 'close')),
    'both together': ({ server, election }) => Promise.all([once(server.close(), 'close'), election.close()]),
    'the server first': ({ server, election }) => once(server.close(), 'close').then(() => election.close()),
  };

  test.for(Object.keys(ORDERS))('%s', async (order, { servers }) => {
    const [first, { port }] = await servers.pair((_req, res) => sleep(10).then(() => res.end()));
    let stopped: Promise<unknown> | undefined;
    // Just after a promise, when its connection looks idle.
    first.server.on('request', ({ method }) => {
      if (method === 'OPTIONS' && first.calls.length > 40) setImmediate(() => (stopped ??= ORDERS[order](first)));
    });
    let isDone = false;
    const statuses = new Set();
    const load = Array.from({ length: 8 }, async () => {
      while (!isDone) statuses.add((await call(port)).status);
    });
    await until('the shutdown', () => stopped !== undefined);
    await stopped;
    isDone = true;
    await Promise.all(load);
    expect([...statuses], 'no request fails').toEqual([200]);
  });

  test("the server first, while a balancer's connection is busy", async ({ servers }) => {
    const { server, port } = await servers.start((req, res) => {
      if (req.url === '/close') server.close();
      res.end();
    });
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const replies = await Promise.all(['/', '/close', '/'].map((path) => call(port, { agent, path, method: 'GET' })));
    expect(replies.map(({ headers }) => headers.connection)).toEqual(['keep-alive', 'keep-alive', 'close']);
  });

  test('the server first, while a connection is busy that is never used again', async ({ servers }) => {
    const SIZE = 30e6;
    const { server, port } = await servers.start((_req, res) => {
      server.close();
      res.end(Buffer.alloc(SIZE));
    });
    server.keepAliveTimeout = 600_000;
    let isClosed = false;
    server.on('close', () => (isClosed = true));
    const [slow] = await once(open(port, { agent: new Agent({ keepAlive: true }) }).end(), 'response');
    await sleep(1_500);
    expect((await buffer(slow)).length, 'a response is not cut off').toBe(SIZE);
    await until('the idle connection to be closed', () => isClosed, { limitMs: 20_000 });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    expect(server.keepAliveTimeout, 'a server that listens again has its own timeout').toBe(600_000);
  });
});

test('a leader stays if each request has a server of its own, as under supertest', async ({ servers }) => {
  const { leader, election } = await servers.start(ok);
  for (let count = 0; count < 2; count += 1) {
    const server = createServer(leader.wrap((_req, res) => res.end()));
    expect((await call(await servers.listen(server))).status).toBe(200);
    server.close();
    await sleep(300);
  }
  expect([election.state, (await election.leader()).term]).toEqual(['leading', 1]);
});
