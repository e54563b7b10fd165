/** A leader that answers before it has read the body, and closes the connection, as Fastify does above its body limit. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect } from 'vitest';
import { headerOf } from '../../../lib/forward/protocol.js';
import { until } from '../../support/until.js';
import { type Handler, ignoreOwnStalls, test } from './servers.js';

ignoreOwnStalls();

const tooLarge: Handler = (_req, res) => res.writeHead(413, { connection: 'close' }).end();

test("the leader's 413 reaches the client through a follower", async ({ servers }) => {
  const [, follower] = await servers.pair(tooLarge);
  const body = Buffer.alloc(8_000_000);
  const statuses = new Set<string>();
  for (let n = 0; n < 30; n += 1) {
    const socket = connect(follower.port, '127.0.0.1').on('error', () => {});
    socket.write(`POST / HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n`);
    socket.write(body);
    const [head] = await once(socket, 'data');
    statuses.add(`${head}`.split(' ')[1]!);
    socket.destroy();
  }
  expect([...statuses]).toEqual(['413']);
});

test("the leader's socket is closed even if the peer never closes its side", async ({ servers }) => {
  const { server, port } = await servers.start(tooLarge);
  const accepted = once(server, 'connection');
  const peer = connect({ port, host: '127.0.0.1', allowHalfOpen: true }).on('error', () => {});
  peer.write(`POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n${headerOf('shop')}: x\r\nContent-Length: 9\r\n\r\n`);
  const [socket] = await accepted;
  await once(peer.resume(), 'end');
  await until("the end of the leader's socket", () => socket.destroyed, { limitMs: 10_000 });
  peer.destroy();
});
