/** Who gets a request, how often, and what its client is told. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect } from 'vitest';
import { forwardToLeader } from '../../../lib/forward/index.js';
import { sleep, until } from '../../support/until.js';
import { call, type Handler, ignoreOwnStalls, NOT_EXECUTED, ok, open, test } from './servers.js';

ignoreOwnStalls();

const HEADER = 'tenure-forward-shop';

describe.concurrent('a request', () => {
  test('runs on the leader with its state, unless it is a read', async ({ servers }) => {
    const handler: Handler = (req, res, leader) =>
      res.end(req.method === 'GET' ? '' : JSON.stringify(leader.of(req).state));
    const work = async (leadership, leader) => leader.serve(leadership, await sleep(300).then(() => 'loaded'));
    const [first, second] = await servers.pair(handler, { work });
    const replies = await Promise.all([call(first.port, { path: '/own' }), call(second.port, { path: '/sent' })]);
    await call(second.port, { method: 'GET', path: '/read' });
    expect(replies.map(({ body }) => body)).toEqual(['"loaded"', '"loaded"']);
    expect([first.calls.toSorted(), second.calls]).toEqual([['/own', '/sent'], ['/read']]);
  });

  test('costs no read of the table', async ({ servers }) => {
    await servers.start(ok);
    const { port, election } = await servers.start(ok, { work: false });
    await call(port);
    let reads = 0;
    election.on('request', () => reads++);
    for (let n = 0; n < 50; n += 1) expect((await call(port)).status).toBe(200);
    expect(reads).toBeLessThan(5);
  });

  test('that the leader has dropped is not sent again, and may have run', async ({ servers }) => {
    const [first, { port }] = await servers.pair((req, res) => {
      if (req.url === '/drop') req.socket.resetAndDestroy();
      res.end();
    });
    await call(port);
    const { status, executed } = await call(port, { path: '/drop' });
    expect(first.calls, 'it runs once').toEqual(['/', '/drop']);
    expect([status, executed], 'its outcome is unknown').toEqual([502, 'unknown']);
  });

  test('does not meet a connection that has died while it was idle', async ({ servers }) => {
    const first = await servers.start(ok, { drainMs: 0 });
    const second = await servers.start(ok);
    const used = new Set();
    first.server.on('connection', (socket) => used.add(socket));
    await call(second.port);
    const dead = new Set(used);
    first.server.prependListener('request', ({ socket }) => dead.has(socket) && socket.resetAndDestroy());
    expect((await call(second.port)).status, 'the question goes first').toBe(200);
    expect([dead.size, first.calls]).toEqual([1, ['/', '/']]);
  });

  test("reaches no other service at the leader's address, and makes no loop", async ({ servers }) => {
    const seen: unknown[] = [];
    const stranger = createServer((req, res) => {
      seen.push(req.url, req.rawHeaders);
      res.writeHead(204, req.headers).end();
    });
    const otherElection = await servers.start(ok, { election: { name: 'other' } });
    const self = await servers.start(ok, { work: false, holdMs: 400 });
    const leadership = await servers.election().campaign();
    const replies = [];
    for (const port of [await servers.listen(stranger), otherElection.port, self.port]) {
      await leadership.proclaim({ address: `http://127.0.0.1:${port}` });
      replies.push(await call(self.port, { path: '/secret', headers: { authorization: 'secret' } }));
    }
    await leadership.resign();
    expect(JSON.stringify([seen, otherElection.calls, self.calls]), 'only the leader gets it').not.toContain('secret');
    expect(replies).toMatchObject([NOT_EXECUTED, NOT_EXECUTED, NOT_EXECUTED]);
  });

  test('with the internal header is neither forwarded nor executed by a follower', async ({ servers }) => {
    const [first, second] = await servers.pair(ok);
    const leader = `1/${first.election.id}`;
    const forged = [`run ${leader} t`, `ask ${leader} t`, `run 1/${second.election.id} t`, 'run', 'ask \xe9 \xe9'];
    const replies = await Promise.all(forged.map((value) => call(second.port, { headers: { [HEADER]: value } })));
    replies.push(await call(first.port, { headers: { [HEADER]: `run 2/${first.election.id} t` } }));
    replies.push(await call(first.port, { headers: { [HEADER]: `ask ${leader} t` } }));
    expect([first.calls, second.calls], "a peer's request runs only in the term that it names").toEqual([[], []]);
    expect(replies).toMatchObject(replies.map(() => NOT_EXECUTED));
  });

  test('that looks like a question reaches no handler', async ({ servers }) => {
    const { port, calls } = await servers.start(ok, { when: () => true });
    for (const headers of [{}, { [HEADER]: '' }, { 'tenure-forward-elsewhere': 'ask 1/a t' }])
      expect(await call(port, { method: 'OPTIONS', path: '/.tenure', headers })).toMatchObject(NOT_EXECUTED);
    expect(calls).toEqual([]);
  });

  test('that was promised does not run after the lease has ended', async ({ servers }) => {
    const first = await servers.start(ok, { work: false });
    const leadership = await first.election.campaign();
    void first.leader.serve(leadership);
    const claim = `1/${first.election.id} t`;
    await call(first.port, { method: 'OPTIONS', path: '/.tenure', headers: { [HEADER]: `ask ${claim}` } });
    first.server.prependListener('request', () => first.election.resumed()); // ends the lease at once, as a pause does
    const late = await call(first.port, { headers: { [HEADER]: `run ${claim}` } });
    expect(first.calls, 'no request starts without the lease').toEqual([]);
    expect(late).toMatchObject(NOT_EXECUTED);
  });

  test("can pass its headers on to the handler's own service", async ({ servers }) => {
    const [, second] = await servers.pair(async (req, res) => {
      if (req.method === 'GET') return res.end('read');
      const replies = [req.headers, req.rawHeaders].map((headers) => call(second.port, { method: 'GET', headers }));
      res.end((await Promise.all(replies)).map(({ body }) => body).join());
    });
    expect((await call(second.port)).body).toBe('read,read');
  });

  test('to a silent leader gets 504 once the term is over, and a stream breaks off', async ({ servers }) => {
    const link = { delayMs: 0, isSilent: false };
    const handler: Handler = (req, res) => req.url === '/stream' && res.write('first');
    const first = await servers.start(handler, { address: servers.behind(link), drainMs: 100 });
    const second = await servers.start(handler);
    const [stream] = await once(open(second.port, { path: '/stream' }).end(), 'response');
    const broken = text(stream).catch((error) => error.code);
    const taken = call(second.port);
    await until('both requests', () => first.calls.length === 2);
    link.isSilent = true;
    await first.election.close();
    expect([await taken, await broken]).toMatchObject([{ status: 504, executed: 'unknown' }, 'ECONNRESET']);
    expect(second.calls).toEqual([]);
  });

  test("keeps a former leader's response for a slow client", async ({ servers }) => {
    const [first, second] = await servers.pair((_req, res) => res.end(Buffer.alloc(30e6)), { drainMs: 100 });
    const [res] = await once(open(second.port).end(), 'response');
    await first.election.close();
    await sleep(4_500);
    expect((await text(res)).length).toBe(30e6);
  });

  test('whose response breaks off does not look complete to a client of HTTP/1.0', async ({ servers }) => {
    let stream: Parameters<Handler>[1];
    const [, { port }] = await servers.pair(
      (_req, res) => {
        stream = res;
        res.write('half');
      },
      { drainMs: 0 },
    );
    const socket = connect(port, '127.0.0.1');
    socket.write('POST / HTTP/1.0\r\n\r\n');
    await once(socket, 'data');
    stream!.destroy();
    await expect(once(socket.resume(), 'close')).rejects.toMatchObject({ code: 'ECONNRESET' });
  });

  test('is refused if it is a WebSocket, or if `when` throws', async ({ servers }) => {
    const when = ({ url }) => new URL(url, 'http://host').pathname === '/';
    const [first, { port, errors }] = await servers.pair(ok, { when });
    const upgrade = (to: string) => call(port, { method: 'GET', headers: { connection: 'upgrade', upgrade: to } });
    expect([await upgrade('websocket'), await call(port, { path: '//' }), await upgrade('h2c')]).toMatchObject([
      { status: 501, executed: 'no' },
      { status: 500, executed: 'no' },
      { status: 200 },
    ]);
    expect([first.calls, errors]).toMatchObject([['/'], [{ code: 'ListenerFailed' }]]);
  });

  test('reaches the leader of its own election, if a server has two', async ({ servers }) => {
    const ports: number[] = [];
    for (const leads of ['Orders.v2', 'stock_1']) {
      const server = createServer();
      const port = await servers.listen(server);
      const [outer, inner] = ['Orders.v2', 'stock_1'].map((name) => {
        const election = servers.election({ name, value: { address: `http://127.0.0.1:${port}` } });
        const leader = forwardToLeader(election, { when: ({ url }) => (url === '/stock_1') === (name === 'stock_1') });
        if (name === leads) void election.run((leadership) => leader.serve(leadership));
        return leader;
      });
      server.on('request', outer!.wrap(inner!.wrap((_req, res) => res.end(leads))));
      ports.push(port);
    }
    for (const port of ports)
      for (const name of ['Orders.v2', 'stock_1']) expect((await call(port, { path: `/${name}` })).body).toBe(name);
  });
});

describe.concurrent('held requests', () => {
  test('are limited in number and time, and one whose client has left never runs', async ({ servers }) => {
    const { port, errors } = await servers.start(ok, { work: false, holdMs: 1_000, maxHeld: 3 });
    const replies = await Promise.all(Array.from({ length: 5 }, () => call(port)));
    expect(replies).toMatchObject(replies.map(() => NOT_EXECUTED));
    expect(replies.filter(({ body }) => body.startsWith('Too many'))).toHaveLength(2);
    expect(errors).toMatchObject([{ code: 'LeaderUnreachable', message: expect.stringContaining('there is none') }]);
    const patient = await servers.start(ok, { work: false });
    const leaving = open(patient.port, { path: '/left' }).end('small');
    const [req] = await once(patient.server, 'request');
    leaving.destroy();
    await until('the client to leave', () => req.socket.destroyed);
    const staying = call(patient.port);
    const late = await servers.start(ok);
    expect([(await staying).status, late.calls]).toEqual([200, ['/']]);
  });

  test('report a leader that cannot be reached, with its address, although each client gives up', async ({
    servers,
  }) => {
    const first = await servers.start(ok, { address: servers.behind({ delayMs: 0, isSilent: true }) });
    const { port, errors } = await servers.start(ok);
    await until('the report', async () => (await call(port, { signal: AbortSignal.timeout(400) })) && errors.length);
    await call(port, { signal: AbortSignal.timeout(1_000) });
    const { address } = (await first.election.leader()).value as { address: string };
    const message = expect.stringContaining(address);
    expect(errors).toMatchObject([{ code: 'LeaderUnreachable', message, details: { address, term: 1 } }]);
  });

  test('report a silent leader even if `holdMs` ends before the question has failed', async ({ servers }) => {
    await servers.start(ok, { address: servers.behind({ delayMs: 0, isSilent: true }) });
    const { port, errors, election } = await servers.start(ok, { holdMs: 300 });
    await election.leader();
    expect(await call(port)).toMatchObject(NOT_EXECUTED);
    expect(errors).toMatchObject([{ code: 'LeaderUnreachable' }]);
  });

  test('each go on the connection of their promise', async ({ servers }) => {
    const work = async (leadership, leader) => leader.serve(leadership, await sleep(500));
    const [first, { port }] = await servers.pair(ok, { work });
    const connections = new Set();
    const unasked: unknown[] = [];
    first.server.prependListener('request', ({ method, socket }) => {
      if (method === 'OPTIONS') connections.add(socket);
      else if (!connections.delete(socket)) unasked.push(socket.remotePort);
    });
    await Promise.all(Array.from({ length: 5 }, () => call(port)));
    expect([first.calls.length, unasked]).toEqual([5, []]);
  });

  test('report nothing for a leader that is only far away', async ({ servers }) => {
    await servers.start(ok, { address: servers.behind({ delayMs: 250 }) });
    const { port, errors } = await servers.start(ok);
    for (let n = 0; n < 4; n += 1) expect((await call(port)).status).toBe(200);
    expect(errors).toEqual([]);
  });

  test('are not read, and neither body is buffered', async ({ servers }) => {
    const CHUNK = Buffer.alloc(1 << 20);
    /** Writes until the other end has taken nothing for a while, and returns the megabytes that it has taken. */
    const fill = async (stream): Promise<number> => {
      let megabytes = 0;
      const write = () => new Promise((resolve) => stream.write(CHUNK, () => resolve(true)));
      while (megabytes < 200 && (await Promise.race([write(), sleep(300)]))) megabytes += 1;
      return megabytes;
    };
    const responses: unknown[] = [];
    const { port } = await servers.start(ok, { work: false });
    const upload = open(port).on('response', () => {});
    const whileHeld = await fill(upload);
    await servers.start((_req, res) => responses.push(res), { drainMs: 0 });
    const response = await until('the request', () => responses[0]);
    expect(Math.max(whileHeld, await fill(upload), await fill(response))).toBeLessThan(100);
  });
});
