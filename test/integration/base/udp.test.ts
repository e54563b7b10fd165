/** Each process has its own UDP socket, and no failure of a datagram reaches the process. Vitest fails on an uncaught error. */
import { Socket } from 'node:dgram';
import dns from 'node:dns';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { openUdp, sendDatagram, type UdpOptions } from '../../../lib/base/udp.js';
import { UdpDatagrams } from '../../../lib/election/wake/datagrams.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built } from '../../support/built.js';
import { until } from '../../support/until.js';

afterEach(() => void vi.restoreAllMocks());

async function receiver(options: UdpOptions = {}) {
  const received: string[] = [];
  const socket = await openUdp(options, (bytes) => received.push(bytes.toString()));
  onTestFinished(() => socket.close());
  return { ...socket, received };
}

/** Loopback addresses whose ports were free a moment ago. */
async function freeEndpoints(count: number): Promise<UdpOptions[]> {
  const sockets = await Promise.all(Array.from({ length: count }, () => openUdp({}, () => {})));
  for (const socket of sockets) socket.close();
  return sockets.map(({ port }) => ({ host: '127.0.0.1', port }));
}

describe('the workers of node:cluster', () => {
  async function open(wake: UdpOptions, plain: UdpOptions): Promise<string[][]> {
    const program = built('test/integration/base/udp-worker-program.ts');
    const primary = new Subprocess(process.execPath, [program, JSON.stringify({ wake, plain })]);
    expect(await primary.closed, primary.output).toMatchObject({ code: 0 });
    const workers: { wake: string; plain: string }[] = JSON.parse(primary.out);
    return [workers.map((worker) => worker.wake).sort(), workers.map((worker) => worker.plain).sort()];
  }

  test('each get an address of their own', async () => {
    const addresses = (await open({}, {})).flat();
    expect(addresses).toEqual(Array(6).fill(expect.stringMatching(/^127\.0\.0\.1:\d+$/)));
    expect(new Set(addresses).size).toBe(6);
  });

  test('do not share a fixed port: one gets it, and the others are told', async () => {
    const endpoints = await freeEndpoints(2);
    expect(await open(endpoints[0]!, endpoints[1]!)).toEqual(
      endpoints.map(({ port }) => [`127.0.0.1:${port}`, 'EADDRINUSE', 'EADDRINUSE']),
    );
  });
});

describe.each(['an open socket', 'a temporary socket'] as const)('a datagram from %s', (from) => {
  async function sender(): Promise<(text: string, to: string) => void> {
    if (from === 'a temporary socket') return sendDatagram;
    const socket = await receiver();
    return (text, to) => socket.send(Buffer.from(text), to);
  }

  test('is dropped if it cannot be sent, and the next one arrives', async () => {
    const [send, { address, received }] = [await sender(), await receiver()];
    for (const to of ['', 'nowhere', '127.0.0.1:0', '127.0.0.1:65536', '[::1:1']) send('bad address', to);
    send('too long'.repeat(10_000), address);
    vi.spyOn(Socket.prototype, 'send').mockImplementationOnce(() => {
      throw new Error('on purpose');
    });
    send('thrown', address);
    send('good', address);
    await until('it arrives', () => received.length > 0);
    expect(received).toEqual(['good']);
  });

  test('survives an error event at any moment', async () => {
    const [send, { address, received }] = [await sender(), await receiver()];
    const sends = vi.spyOn(Socket.prototype, 'send');
    send('first', address);
    const socket = sends.mock.contexts[0] as Socket;
    for (const code of ['EMFILE', 'ECONNREFUSED', 'ENOBUFS']) socket.emit('error', new Error(code));
    send('second', address);
    await until('the next one arrives', () => received.includes('second'));
  });

  test('shares the pending lookup of its name, and a failed lookup is tried again', async () => {
    const [send, { port, received }] = [await sender(), await receiver()];
    const answers: ((error: Error | null, address?: string) => void)[] = [];
    const { lookup } = dns;
    vi.spyOn(dns, 'lookup').mockImplementation(((name: string, family: number, answer: never) =>
      name === 'peer.test' ? answers.push(answer) : lookup(name, family, answer)) as never);
    for (let n = 0; n < 100; n += 1) send('lost', `peer.test:${port}`);
    expect(answers).toHaveLength(1);
    answers[0]!(new Error('ENOTFOUND'));
    await new Promise(setImmediate);
    send('found', `peer.test:${port}`);
    answers[1]!(null, '127.0.0.1');
    await until('it arrives', () => received.length > 0);
    expect(received).toEqual(['found']);
  });
});

test('a closed socket ignores sends, also one that waits for a lookup, and a second close', async () => {
  const [closed, { port, address, received }] = [await receiver(), await receiver()];
  closed.send(Buffer.from('before'), `localhost:${port}`);
  closed.close();
  closed.send(Buffer.from('after'), address);
  closed.close();
  sendDatagram('last', `localhost:${port}`);
  await until('the last one arrives', () => received.length > 0);
  expect(received).toEqual(['last']);
});

test('a datagram from a temporary socket leaves during the call', async () => {
  const { address, received, send } = await receiver();
  send(Buffer.from('after the pending promises'), address);
  sendDatagram('at once', address);
  await until('both arrive', () => received.length === 2);
  expect(received[0]).toBe('at once');
});

test('an election that closes while its socket is opening leaves the port to the next', async () => {
  const [options] = await freeEndpoints(1);
  const [first, second] = [new UdpDatagrams('a', options!), new UdpDatagrams('b', options!)];
  const told = vi.fn();
  first.listen(told, told, told);
  first.close();
  await new Promise<void>((listening, failed) => second.listen(told, listening, failed));
  second.close();
  expect(told).not.toHaveBeenCalled();
  expect((await receiver(options)).port).toBe(options!.port);
});
