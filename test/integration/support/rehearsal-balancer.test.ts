/** The rehearsal's load balancer. It shares its thread with the table, which large responses must not slow down. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { listen } from '../../robustness/rehearsal/fargate/balancer.js';

const HOST = '127.0.0.1';
const BYTES = 32 << 20;
/** The maximum size of one read from a socket. */
const CHUNK_BYTES = 64 << 10;

test.each(['request', 'response'])(
  'a large %s arrives whole, and other work runs between its chunks',
  async (large) => {
    // Consecutive numbers, so that chunks in the wrong order show.
    const sent = Buffer.from(new Uint32Array(BYTES / 4).map((_, n) => n).buffer);
    const server = createServer();
    await once(server.listen(0, HOST), 'listening');
    const listener = await listen(0, (server.address() as AddressInfo).port, () => [HOST], HOST);
    onTestFinished(() => {
      listener.close();
      server.close();
    });
    const client = connect(listener.port, HOST);
    const [target] = await once(server, 'connection');
    const [sender, receiver] = large === 'request' ? [client, target] : [target, client];

    let turns = 0;
    let next = setImmediate(function count() {
      turns += 1;
      next = setImmediate(count);
    });
    sender.end(sent);
    const received = await buffer(receiver);
    sender.destroy();
    clearImmediate(next);

    expect(received.equals(sent)).toBe(true);
    expect(turns).toBeGreaterThan(BYTES / CHUNK_BYTES / 2);
  },
);
