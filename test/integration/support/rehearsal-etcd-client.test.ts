/** The rehearsal's etcd client. It must tell a full write queue from a gateway that fails. */
import { once } from 'node:events';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { clients } from '../../robustness/rehearsal/clients/etcd.js';
import { inParallel } from '../../robustness/rehearsal/clients/in-parallel.js';

const EMPTY_MESSAGE = Buffer.alloc(5);

/** Sends 600 puts, 24 at a time, to a server that answers every tenth request with this error. */
async function putWhileRefused(code: number, message: string) {
  let requests = 0;
  let refusals = 0;
  const server = createServer().on('stream', (stream) => {
    const headers = { 'content-type': 'application/grpc' };
    // The client resets the streams of a channel that it closes.
    stream.on('error', () => {}).resume();
    requests += 1;
    if (requests % 10 === 0) {
      refusals += 1;
      stream.respond({ ...headers, 'grpc-status': code, 'grpc-message': message }, { endStream: true });
      return;
    }
    stream.respond(headers, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 })).end(EMPTY_MESSAGE);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const client = await clients.connect({ host: '127.0.0.1', ports: [port], ttlS: 10 });
  onTestFinished(() => {
    client.close();
    server.close();
  });
  const errors: string[] = [];
  await inParallel(600, 24, () => client.put('own/key', 'value').catch((error) => errors.push(`${error}`)));
  expect(refusals).toBeGreaterThan(0);
  return { refusals, failures: errors.filter((error) => !clients.isBusy(error)) };
}

test('a full write queue is no failure, although etcd3 then closes its channel under other calls', async () => {
  const { failures } = await putWhileRefused(8, 'etcdserver: too many requests');
  expect(failures).toEqual([]);
});

test('each other error that makes etcd3 close its channel is a failure', async () => {
  const { refusals, failures } = await putWhileRefused(14, 'etcdserver: request timed out');
  expect(failures).toEqual(Array(refusals).fill('Error: 14 UNAVAILABLE: etcdserver: request timed out'));
});
