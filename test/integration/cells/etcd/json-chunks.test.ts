/** Clients such as etcd3gw parse each HTTP chunk by itself. From 24.22 on, Node joins the writes of one tick. */
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { cellInMemory } from '../../../../lib/cells/cell/options.js';
import { etcdProtocol } from '../../../../lib/cells/etcd/protocol.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { JsonApi } from '../../../support/cells/etcd/json-api.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { until } from '../../../support/until.js';

ignoreStalls();

const PUTS = 40;
const key = btoa('k');

/** Returns a function that gives the lines of the response so far. A chunk's line ends with CRLF, a message with LF. */
function stream(url: URL, path: string, requests: object[]): () => string[] {
  const socket = connect(Number(url.port), url.hostname).setEncoding('latin1');
  onTestFinished(() => void socket.destroy());
  let text = '';
  socket.on('data', (part) => {
    text += part;
  });
  const body = requests.map((one) => JSON.stringify(one)).join('\n');
  socket.write(`POST /v3/${path} HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
  return () => text.split('\r\n').filter((line) => line.startsWith('{'));
}

test('each message of a JSON stream is one chunk', async () => {
  const gateway = await startGateway(etcdProtocol, { memory: cellInMemory(), leaseMs: 20_000, etcd: { port: 0 } });
  onTestFinished(() => gateway.close());
  const url = new URL(`http://${gateway.address}`);
  const api = new JsonApi(url.origin);
  const live = stream(url, 'watch', [{ create_request: { key } }]);
  await until('the watch', () => live().length > 0);
  await Promise.all(Array.from({ length: PUTS }, () => api.post('kv/put', { key })));
  const replay = stream(url, 'watch', [{ create_request: { key, start_revision: 1 } }]);
  const { ID } = await api.post('lease/grant', { TTL: 600 });
  const renewals = stream(url, 'lease/keepalive', Array(PUTS).fill({ ID }));

  for (const [chunks, field] of [
    [live, 'mod_revision'],
    [replay, 'mod_revision'],
    [renewals, 'TTL'],
  ] as const) {
    await until('all messages', () => chunks().join('').split(`"${field}"`).length > PUTS);
    expect(chunks().filter((chunk) => chunk.trim().includes('\n'))).toEqual([]);
  }
});
