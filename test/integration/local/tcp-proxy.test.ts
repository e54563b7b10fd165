/** The partition proxy: traffic before, during and after a cut. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { canProxy, openTcpProxy, type TcpProxy } from '../../../lib/local/process/tcp-proxy.js';
import { until } from '../../support/until.js';
import { afterwards, isolateEachTest } from './helpers.js';

isolateEachTest();

/** Far longer than a local round trip, to show that nothing arrives. */
const QUIET_MS = 200;

interface Peer {
  readonly socket: Socket;
  heard(): string;
}

function listenTo(socket: Socket): Peer {
  let text = '';
  socket.setEncoding('utf8').on('data', (more: string) => {
    text += more;
  });
  socket.on('error', () => {});
  afterwards(() => socket.destroy());
  return { socket, heard: () => text };
}

/** Starts a server that records its input, and a proxy in front of it. */
async function scene(): Promise<{ proxy: TcpProxy; engine: Peer[]; dial: () => Peer }> {
  const engine: Peer[] = [];
  const server = createServer({ allowHalfOpen: true }, (socket) => engine.push(listenTo(socket)));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  afterwards(() => server.close());
  const proxy = await openTcpProxy(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  afterwards(() => proxy.close());
  return { proxy, engine, dial: () => listenTo(connect(Number(new URL(proxy.endpoint).port), '127.0.0.1')) };
}

describe('a proxy', () => {
  test('forwards in both directions', async () => {
    const { engine, dial } = await scene();
    const near = dial();
    near.socket.write('question');
    await until('the question', () => engine[0]?.heard() === 'question');
    engine[0]!.socket.write('answer');
    await until('the answer', () => near.heard() === 'answer');
  });

  test('silently blocks both directions while cut, and delivers the data when restored', async () => {
    const { proxy, engine, dial } = await scene();
    const near = dial();
    near.socket.write('before');
    await until('the connection', () => engine[0]?.heard() === 'before');
    proxy.cut();
    near.socket.write(', during');
    engine[0]!.socket.write('answer');
    await sleep(QUIET_MS);
    expect([engine[0]!.heard(), near.heard()]).toEqual(['before', '']);
    expect([near.socket.readyState, engine[0]!.socket.readyState]).toEqual(['open', 'open']);
    proxy.restore();
    await until('both', () => engine[0]!.heard() === 'before, during' && near.heard() === 'answer');
    near.socket.write(', after');
    await until('the rest', () => engine[0]!.heard() === 'before, during, after');
  });

  test('holds new connections while cut', async () => {
    const { proxy, engine, dial } = await scene();
    proxy.cut();
    const near = dial();
    near.socket.write('hello');
    await sleep(QUIET_MS);
    expect(engine.map((peer) => peer.heard()).join('')).toBe('');
    proxy.restore();
    await until('the greeting', () => engine[0]?.heard() === 'hello');
  });

  test('delivers a write late, even if its sender gave up during the cut', async () => {
    const { proxy, engine, dial } = await scene();
    const near = dial();
    near.socket.write('a');
    await until('the connection', () => engine[0]?.heard() === 'a');
    proxy.cut();
    near.socket.end('b');
    await sleep(QUIET_MS);
    expect(engine[0]!.heard()).toBe('a');
    proxy.restore();
    await until('the late write', () => engine[0]!.heard() === 'ab');
  });

  test('closes a connection when either side does', async () => {
    const { engine, dial } = await scene();
    const first = dial();
    await until('a connection', () => engine.length === 1);
    const engineHears = once(engine[0]!.socket, 'end');
    first.socket.destroy();
    await engineHears;
    const second = dial();
    await until('another connection', () => engine.length === 2);
    const nearHears = once(second.socket, 'close');
    engine[1]!.socket.destroy();
    await nearHears;
  });

  test('closes the connection if the engine is down', async () => {
    const nobody = createServer().listen(0, '127.0.0.1');
    await once(nobody, 'listening');
    const { port } = nobody.address() as AddressInfo;
    nobody.close();
    const proxy = await openTcpProxy(`http://127.0.0.1:${port}`);
    afterwards(() => proxy.close());
    const near = listenTo(connect(Number(new URL(proxy.endpoint).port), '127.0.0.1'));
    await once(near.socket, 'close');
  });
});

test('cannot be used for an engine behind TLS', () => {
  expect(canProxy('https://dynamodb.eu-central-1.amazonaws.com')).toBe(false);
  expect(canProxy('http://[::1]:8000')).toBe(true);
});
