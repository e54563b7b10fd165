/** The transports on real sockets, in front of services that the tests supply. Only the tests advance the clock. */
import { once } from 'node:events';
import { request as http1 } from 'node:http';
import {
  type ClientHttp2Session,
  connect,
  constants,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  type SecureClientSessionOptions,
} from 'node:http2';
import { get as httpsGet } from 'node:https';
import { connect as connectTcp } from 'node:net';
import { gzipSync } from 'node:zlib';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Call, Services, StreamCall, UnaryCall } from '../../../../lib/cells/etcd/wire/calls.js';
import { Code, ERRORS } from '../../../../lib/cells/etcd/wire/errors.js';
import { GrpcChannel } from '../../../../lib/cells/etcd/wire/grpc-channel.js';
import { encodeFrame, FrameReader } from '../../../../lib/cells/etcd/wire/grpc-codec.js';
import { HANDSHAKE_MS } from '../../../../lib/cells/etcd/wire/limits.js';
import { Listener } from '../../../../lib/cells/etcd/wire/listener.js';
import type { RangeResponse, WatchResponse } from '../../../../lib/cells/etcd/wire/messages.js';
import { METHODS, type MethodName } from '../../../../lib/cells/etcd/wire/methods.js';
import { certificate } from '../../../support/certificate.js';
import { manualClock } from '../../../support/manual-clock.js';
import { until } from '../../../support/until.js';

const MIB = 1 << 20;
const key = Buffer.from('k');
const megabyte = Buffer.alloc(MIB);

/** Range returns the key with a value of `limit` bytes, and a keep-alive its id. */
const ECHO: Partial<Services> = {
  range: ({ key, limit }, call) =>
    call.whenWritable(() => call.respond({ kvs: [{ key, value: Buffer.alloc(Number(limit)) }] })),
  put: (_, call) => call.fail(ERRORS.leaseNotFound),
  leaseKeepAlive: (call) => ({ message: ({ ID }) => call.send({ ID, TTL: 5n }), halfClose: () => call.end() }),
};

async function start(services: Partial<Services> = {}, tls?: Parameters<Listener['listen']>[1]) {
  const { clock, pass } = manualClock();
  const reported: unknown[] = [];
  const warnings: string[] = [];
  const backend = {
    services: { ...ECHO, ...services } as Services,
    isServing: true,
    hasLostTable: false,
    get: (path: string, query: URLSearchParams) =>
      path === '/health' ? { status: 200, contentType: 'text/plain', body: `ok ${query}` } : undefined,
  };
  const listener = new Listener(backend, {
    address: '127.0.0.1',
    leaseMs: 10_000,
    clock,
    report: (error) => reported.push(error),
    warn: (limit) => warnings.push(limit),
  });
  const address = await listener.listen(0, tls);
  const url = `${tls ? 'https' : 'http'}://${address}`;
  onTestFinished(async () => {
    listener.close();
    listener.hangUp();
    await pass(1_000);
  });
  const session = (options?: SecureClientSessionOptions) => {
    const client = connect(url, { maxSessionMemory: 1_000, ...options }).on('error', () => {});
    onTestFinished(() => client.destroy());
    return client;
  };
  const post = async (path: string, body: string, headers = {}) => {
    const response = await fetch(url + path, { method: 'POST', body, headers });
    return [response.status, await response.text()];
  };
  return { listener, backend, url, port: Number(address.split(':')[1]), pass, reported, warnings, session, post };
}

/** Opens a gRPC call. Nothing is read until `result` is called. */
function open(client: ClientHttp2Session, name: MethodName, headers: OutgoingHttpHeaders = {}) {
  const method = METHODS[name];
  const stream = client.request({
    ':method': 'POST',
    ':path': method.grpcPath,
    'content-type': 'application/grpc',
    ...headers,
  });
  let status: IncomingHttpHeaders = {};
  for (const event of ['response', 'trailers']) stream.on(event, (fields) => (status = fields));
  const closed = new Promise((resolve) => stream.on('error', () => {}).on('close', resolve));
  const result = async () => {
    const [reader, messages] = [new FrameReader(), [] as unknown[]];
    stream.on('data', (chunk) =>
      messages.push(...[...reader.read(chunk, method.response)].map(({ message }) => message)),
    );
    await Promise.race([closed, new Promise((resolve) => stream.on('end', resolve))]);
    return {
      code: Number(status['grpc-status']),
      text: decodeURIComponent(String(status['grpc-message'] ?? '')),
      messages,
    };
  };
  return { stream, result, send: (message: object) => stream.write(encodeFrame(method.request, message)) };
}

function call(client: ClientHttp2Session, name: MethodName, request: object, headers?: OutgoingHttpHeaders) {
  const { stream, result } = open(client, name, headers);
  stream.end(Buffer.isBuffer(request) ? request : encodeFrame(METHODS[name].request, request));
  return result();
}

/** Services that answer nothing, and record their calls and cancellations. */
function waiting() {
  const calls: Call[] = [];
  const cancelled: Call[] = [];
  const keep = (one: Call) => {
    calls.push(one);
    one.onCancel(() => cancelled.push(one));
    return { message() {}, halfClose() {} };
  };
  const services: Partial<Services> = { lock: (_, one) => void keep(one), watch: keep };
  return { calls, cancelled, services };
}

describe('gRPC', () => {
  test('a unary call gets its response or its error, and counts in the load', async () => {
    const { session, listener } = await start();
    const client = session();
    expect(await call(client, 'range', { key, limit: 600_000n })).toMatchObject({
      code: 0,
      messages: [{ kvs: [{ key, value: { length: 600_000 } }] }],
    });
    expect(await call(client, 'put', { key, value: megabyte })).toEqual({
      code: 5,
      text: 'etcdserver: requested lease not found',
      messages: [],
    });
    expect(listener.load()).toMatchObject({ clients: 1, outstanding: 0, responses: 2 });
  });

  test('a stream keeps its order, and ends after its last response', async () => {
    const keepAlive = open((await start()).session(), 'leaseKeepAlive');
    const ids = Array.from({ length: 3_000 }, (_, n) => BigInt(n) - 2n ** 63n);
    for (const ID of ids) keepAlive.send({ ID });
    keepAlive.stream.end();
    expect(await keepAlive.result()).toMatchObject({ code: 0, messages: ids.map((ID) => ({ ID })) });
  });

  test('gzip, pings and the health service work, and other calls are refused with a reason', async () => {
    const client = (await start()).session();
    const zipped = gzipSync(encodeFrame(METHODS.range.request, { key }).subarray(5));
    const frame = Buffer.concat([Buffer.from([1, 0, 0, 0, zipped.length]), zipped]);
    expect(await call(client, 'range', frame, { 'grpc-encoding': 'gzip' })).toMatchObject({
      messages: [{ kvs: [{ key }] }],
    });
    expect(await new Promise((resolve) => client.ping(resolve))).toBeNull();
    expect(await call(client, 'healthCheck', {})).toMatchObject({ messages: [{ status: 1 }] });
    expect(await call(client, 'range', {}, { 'grpc-encoding': 'snappy' })).toMatchObject({ code: 12 });
    expect(await call(client, 'range', {}, { ':path': '/a.B/C' })).toMatchObject({ code: 12 });
    expect(await call(client, 'range', {}, { ':path': '/etcdserverpb.Cluster/MemberAdd' })).toMatchObject({
      code: 12,
      text: expect.stringContaining('Start or stop a gateway'),
    });
  });

  test('the service hears of a reset, a lost connection and a deadline, also while its call is paused', async () => {
    const { calls, cancelled, services } = waiting();
    const { session, pass } = await start({
      ...services,
      watch(one) {
        one.pause();
        return services.watch!(one);
      },
    });
    const [client, other] = [session(), session()];
    const watch = open(client, 'watch');
    // More than a call takes in while it is paused, and less than that plus HTTP/2's window.
    await new Promise((resolve) => watch.stream.write(Buffer.alloc(300_000), resolve));
    void call(other, 'lock', {});
    const late = call(client, 'lock', {}, { 'grpc-timeout': '2S' });
    await until('three calls', () => calls.length === 3);
    watch.stream.destroy();
    other.destroy();
    await until('two cancellations', () => cancelled.length === 2);
    await pass(2_000);
    expect(await late).toMatchObject({ code: 4 });
    expect(new Set(cancelled).size).toBe(3);
  });

  test('a closed stream does not hold its call, and still takes errors', async () => {
    const onClose = vi.spyOn(GrpcChannel.prototype, 'onClose');
    onTestFinished(() => onClose.mockRestore());
    const { session } = await start();
    await call(session(), 'range', { key });
    const { body } = onClose.mock.contexts[0] as GrpcChannel;
    await until('the close', () => body.listenerCount('close') === 0);
    const counts = ['data', 'end', 'wantTrailers', 'aborted', 'error'].map((event) => body.listenerCount(event));
    expect(counts).toEqual([0, 0, 0, 0, 1]);
  });

  test('a hang-up cancels the calls that are left, in whatever order the others ended', async () => {
    const { calls, cancelled, services } = waiting();
    const { session, listener } = await start(services);
    const client = session();
    const watches = Array.from({ length: 5 }, () => open(client, 'watch'));
    await until('five calls', () => calls.length === 5);
    for (const [count, n] of [0, 4, 2].entries()) {
      watches[n]!.stream.destroy();
      await until('its cancellation', () => cancelled.length === count + 1);
    }
    listener.hangUp();
    expect(cancelled.map((one) => calls.indexOf(one)).sort()).toEqual([0, 1, 2, 3, 4]);
  });

  test('a service that throws fails only its own call', async () => {
    const bug = new Error('a bug');
    const { session, reported } = await start({
      put() {
        throw bug;
      },
    });
    const client = session();
    expect(await call(client, 'put', {})).toMatchObject({ code: 13 });
    expect(await call(client, 'range', { key })).toMatchObject({ code: 0 });
    expect(reported).toEqual([bug]);
  });
});

describe('JSON', () => {
  test('unary calls, errors and pages, on HTTP/1.1 and HTTP/2', async () => {
    const { post, url, session } = await start();
    expect(await post('/v3beta/kv/range', '{"key":"aw==","limit":1,"other":[]}')).toEqual([
      200,
      '{"kvs":[{"key":"aw==","value":"AA=="}]}',
    ]);
    expect(await post('/v3/kv/range', '')).toEqual([200, '{"kvs":[{}]}']);
    expect(await post('/v3/kv/put', '{}')).toEqual([
      404,
      '{"code":5,"message":"etcdserver: requested lease not found"}',
    ]);
    expect(await post('/v3/kv/put', '{"key":')).toEqual([400, '{"code":3,"message":"unexpected EOF"}']);
    expect(await post('/v3/nothing', '{}')).toEqual([404, '{"code":5,"message":"Not Found"}']);
    expect((await fetch(`${url}/v3/kv/range`)).status).toBe(501);
    expect((await fetch(`${url}/other`)).status).toBe(404);
    expect(await (await fetch(`${url}/health?a=b`)).text()).toBe('ok a=b');
    const stream = session().request({ ':method': 'POST', ':path': '/v3/kv/range' }).end('{"key":"aw=="}');
    expect((await stream.toArray()).join('')).toBe('{"kvs":[{"key":"aw=="}]}');
  });

  test('a stream sends one result per HTTP chunk, and reads bare 64-bit integers exactly', async () => {
    const socket = connectTcp((await start()).port, '127.0.0.1');
    const body = '{"ID":9007199254740993} {"ID":"2"}';
    socket.write(
      `POST /v3/lease/keepalive HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
    );
    const lines = (await socket.toArray()).join('').split('\r\n');
    expect(lines.filter((line) => line.startsWith('{'))).toEqual([
      '{"result":{"ID":"9007199254740993","TTL":"5"}}\n',
      '{"result":{"ID":"2","TTL":"5"}}\n',
    ]);
  });

  test('a watch goes on after its body has ended, until the client disconnects', async () => {
    const { calls, cancelled, services } = waiting();
    const { url } = await start(services);
    const request = http1(`${url}/v3/watch`, { method: 'POST' }).end('{}');
    await until('the call', () => calls.length === 1);
    (calls[0] as StreamCall<WatchResponse>).send({ created: true });
    const [response] = await once(request, 'response');
    expect(String(await once(response, 'data'))).toBe('{"result":{"created":true}}\n');
    expect(cancelled).toEqual([]);
    request.destroy();
    await until('the cancellation', () => cancelled.length === 1);
  });
});

describe('connections', () => {
  test('a hang-up fails open calls, and new connections are refused until the gateway serves', async () => {
    const { calls, cancelled, services } = waiting();
    const { session, listener, backend, post } = await start(services);
    const client = session();
    const results = [
      open(client, 'watch', { hasleader: 'true' }).result(),
      open(client, 'watch').result(),
      call(client, 'lock', {}, { hasleader: 'true' }),
    ];
    const json = post('/v3/watch', '{}', { 'grpc-metadata-hasleader': 'true' });
    await until('four calls', () => calls.length === 4);
    backend.isServing = false;
    backend.hasLostTable = true;
    listener.hangUp();
    expect((await Promise.all(results)).map(({ text }) => text)).toEqual([
      ERRORS.noLeader.message,
      ERRORS.timeout.message,
      ERRORS.timeout.message,
    ]);
    expect(await json).toEqual([503, '{"error":{"code":14,"message":"etcdserver: no leader"}}\n']);
    expect(cancelled).toHaveLength(4);
    await until('no clients', () => listener.load().clients === 0);
    await expect(post('/v3/kv/range', '{}')).rejects.toThrow();
    backend.isServing = true;
    expect(await call(session(), 'range', {})).toMatchObject({ code: 0 });
  });

  test('a gateway that has not lost the table does not say "no leader", which would end a watch for good', async () => {
    const { calls, services } = waiting();
    const { session, listener, backend } = await start(services);
    const watch = open(session(), 'watch', { hasleader: 'true' }).result();
    await until('the call', () => calls.length === 1);
    backend.isServing = false;
    listener.hangUp();
    expect(await watch).toMatchObject({ code: Code.Unavailable, text: ERRORS.timeout.message });
  });

  test('closing sends GOAWAY, and lets open calls finish', async () => {
    const { calls, services } = waiting();
    const { session, listener } = await start(services);
    const client = session();
    const lock = call(client, 'lock', {});
    await until('the call', () => calls.length === 1);
    listener.close();
    await once(client, 'goaway');
    (calls[0] as UnaryCall<object>).respond({ key });
    expect(await lock).toMatchObject({ code: 0, messages: [{ key }] });
    await until('no clients', () => listener.load().clients === 0);
  });

  test('with TLS, both protocols serve only clients with a trusted certificate', async () => {
    const [server, known, stranger] = [certificate(), certificate(), certificate()];
    const { session, url } = await start({}, { ...server, ca: known.cert });
    const trust = { ca: server.cert, servername: 'localhost' };
    const page = (identity: object) =>
      new Promise((resolve) =>
        httpsGet(`${url}/health`, { ...trust, ...identity, agent: false }, (response) =>
          resolve(response.resume().statusCode),
        ).on('error', () => resolve('refused')),
      );
    expect(await call(session({ ...trust, ...known }), 'range', {})).toMatchObject({ code: 0 });
    expect(await page(known)).toBe(200);
    for (const identity of [stranger, {}]) {
      expect(await call(session({ ...trust, ...identity }), 'range', {})).toMatchObject({
        code: Number.NaN,
        messages: [],
      });
      expect(await page(identity)).toBe('refused');
    }
  });

  test('an empty CA is refused, and not replaced by the public ones', async () => {
    await expect(start({}, { ...certificate(), ca: '' })).rejects.toThrow('`tls.ca` is empty');
  });

  test('a connection that sends garbage or nothing is closed, and an idle client is not', async () => {
    const { port, session, listener, pass } = await start();
    const client = session();
    await call(client, 'range', {});
    const raw = (bytes: string) => {
      const socket = connectTcp(port, '127.0.0.1')
        .on('error', () => {})
        .resume();
      socket.write(bytes);
      return new Promise((resolve) => socket.on('close', resolve));
    };
    await Promise.all(['\x16\x03\x01 not HTTP', 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\nnot a frame at all'].map(raw));
    await until('one client', () => listener.load().clients === 1);
    const silent = ['', 'P', 'PRI *', 'POST /v3/kv/range HTTP/1.1\r\n'].map(raw);
    await until('five clients', () => listener.load().clients === 5);
    await pass(HANDSHAKE_MS);
    await Promise.all(silent);
    expect(await call(client, 'range', {})).toMatchObject({ code: 0 });
  });
});

describe('bad and slow clients', () => {
  test('a malformed or oversized message fails its call, and the connection goes on', async () => {
    const { session, post, reported } = await start();
    const client = session();
    for (const [hex, code] of [
      ['', 13],
      ['000000', 13],
      ['00000000020a05', 13],
      ['0200000000', 13],
      ['00ffffffff', 8],
    ] as const) {
      expect(await call(client, 'range', Buffer.from(hex, 'hex')), hex).toMatchObject({ code });
    }
    expect(await call(client, 'put', { value: Buffer.alloc(3 * MIB) })).toMatchObject({ code: 8 });
    expect((await post('/v3/kv/put', `{"value":"${'A'.repeat(5 * MIB)}"}`))[0]).toBe(429);
    expect(await call(client, 'range', { key })).toMatchObject({ code: 0 });
    expect(reported).toEqual([]);
  });

  test('a connection may hold 32 MiB of incomplete requests', async () => {
    const client = (await start()).session();
    const half = encodeFrame(METHODS.put.request, { value: Buffer.alloc(1.5 * MIB) }).subarray(0, MIB);
    const puts = Array.from({ length: 34 }, () => open(client, 'put'));
    for (const { stream } of puts) stream.write(half);
    expect(await Promise.race(puts.map(({ result }) => result()))).toMatchObject({
      text: ERRORS.tooManyRequests.message,
    });
    expect(await call(client, 'range', { key })).toMatchObject({ code: 0 });
  });

  test('a watch that meets that limit ends with a code after which clients resume it', async () => {
    const client = (await start({ watch: waiting().services.watch })).session();
    const half = encodeFrame(METHODS.watch.request, {
      requestUnion: { case: 'createRequest', value: { key: Buffer.alloc(1.5 * MIB) } },
    }).subarray(0, MIB);
    const watches = Array.from({ length: 34 }, () => open(client, 'watch'));
    for (const { stream } of watches) stream.write(half);
    expect(await Promise.race(watches.map(({ result }) => result()))).toMatchObject({
      code: Code.Unavailable,
      text: ERRORS.tooManyRequests.message,
    });
    // Also needed because Node has corrupted its heap if a client that still sends is destroyed while it handles a response.
    expect(await call(client, 'range', { key })).toMatchObject({ code: 0 });
  });

  test('a stalled watch that makes room for others is reset with a code after which clients resume it', async () => {
    const value = Buffer.alloc(8 * MIB);
    const { session, pass } = await start({
      watch(one) {
        one.send({ events: [{ kv: { value } }] });
        return { message() {}, halfClose() {} };
      },
    });
    const streams = Array.from({ length: 20 }, () => open(session(), 'watch').stream);
    const reset = await until('a reset', () => pass(2_100).then(() => streams.find(({ rstCode }) => rstCode)));
    // gRPC reads this as Internal, and ENHANCE_YOUR_CALM as ResourceExhausted.
    expect(reset.rstCode).toBe(constants.NGHTTP2_INTERNAL_ERROR);
  });

  test('a client that sends requests and reads no responses is slowed down, and loses nothing', async () => {
    let received = 0;
    const client = (
      await start({
        leaseKeepAlive: (one) => ({
          message: () => one.send({ ID: BigInt(++received), header: { revision: 1n } }),
          halfClose: () => one.end(),
        }),
      })
    ).session();
    const keepAlive = open(client, 'leaseKeepAlive');
    keepAlive.stream.end(Buffer.alloc(5 * 30_000)); // empty messages
    await until('the first request', () => received > 0);
    for (let n = 0; n < 5; n++) await call(client, 'range', {});
    expect(received).toBeLessThan(30_000);
    expect((await keepAlive.result()).messages).toHaveLength(30_000);
  });

  test('a watcher that does not read is not sent more, delays no other call, and loses nothing', async () => {
    let sent = 0;
    const { session } = await start({
      watch(one) {
        const next = () => {
          one.send({ watchId: BigInt(++sent), events: [{ kv: { value: megabyte } }] });
          if (sent === 10) one.end();
          else one.whenWritable(next);
        };
        one.whenWritable(next);
        return { message() {}, halfClose() {} };
      },
    });
    const client = session();
    const watch = open(client, 'watch');
    await until('the first response', () => sent > 0);
    for (let n = 0; n < 5; n++) expect(await call(client, 'range', { limit: 100_000n })).toMatchObject({ code: 0 });
    expect(sent).toBe(1);
    const { messages } = await watch.result();
    expect(messages.map((one) => Number((one as WatchResponse).watchId))).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  });

  test('unread responses are limited per connection and in all, and stalled calls make room for others', async () => {
    let [received, built] = [0, 0];
    const value = Buffer.alloc(8 * MIB);
    const { session, pass, warnings } = await start({
      deleteRange(_, one) {
        received++;
        one.whenWritable(() => {
          built++;
          one.respond({ prevKvs: [{ value }] });
        });
      },
    });
    const stall = async () => {
      const [client, wanted] = [session(), received + 5];
      for (let n = 0; n < 5; n++) open(client, 'deleteRange').send({});
      await until('the requests', () => received === wanted);
    };
    await stall();
    expect(built).toBe(4);
    for (let n = 0; n < 3; n++) await stall();
    expect(built).toBe(16);
    // From here on, only a client that has read its responses gets another.
    const client = session();
    expect(await call(client, 'range', { key })).toMatchObject({ code: 0 });
    for (let n = 0; n < 17; n++) await stall();
    expect(built).toBe(32);

    const range = call(client, 'range', { key });
    expect(await call(client, 'leaseKeepAlive', { ID: 1n })).toMatchObject({ messages: [{ ID: 1n }] });
    expect(warnings).toEqual([]);
    let result: unknown;
    void range.then((value) => (result = value));
    await until('the response', () => pass(2_100).then(() => result));
    expect(result).toMatchObject({ code: 0 });
    expect(warnings).toContain('backlog');
  });

  test('a herd of lists that is released at once takes many time slices', async () => {
    const calls: UnaryCall<RangeResponse>[] = [];
    const { session, pass } = await start({ range: (_, one) => void calls.push(one) });
    const results = [session(), session()].flatMap((client) =>
      Array.from({ length: 20 }, () => call(client, 'range', { key, rangeEnd: key })),
    );
    await until('the herd', () => calls.length === 40);
    let [inTurn, most] = [0, 0];
    for (const one of calls) {
      one.whenWritable(() => {
        if (inTurn++ === 0) setImmediate(() => (inTurn = 0));
        most = Math.max(most, inTurn);
        void pass(20);
        one.respond({});
      });
    }
    expect((await Promise.all(results)).filter(({ code }) => code === 0)).toHaveLength(40);
    expect(most).toBeLessThanOrEqual(2);
  });

  test('a read of one key overtakes the lists of other clients', async () => {
    const calls: UnaryCall<RangeResponse>[] = [];
    const { session, pass } = await start({ range: (_, one) => void calls.push(one) });
    const results = Array.from({ length: 10 }, () => call(session(), 'range', { key, rangeEnd: key }));
    await until('the lists', () => calls.length === 10);
    results.push(call(session(), 'range', { key }));
    await until('the read', () => calls.length === 11);
    const order: number[] = [];
    for (const [number, one] of calls.entries()) {
      one.whenWritable(() => {
        order.push(number);
        void pass(20);
        one.respond({});
      });
    }
    await Promise.all(results);
    expect(order.indexOf(10)).toBeLessThanOrEqual(1);
  });
});
