/**
 * `npx tsx test/robustness/measurements/promoted-bytes.ts`: how many bytes of each etcd read reach V8's old generation, which only a major
 * collection frees, beside a bare HTTP server with the same answer. A generator function that is declared for each request shows here.
 */
import '../../support/no-aws.js';
import { once } from 'node:events';
import { Agent, createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { GCProfiler, type HeapSpaceStatistics } from 'node:v8';
import { etcdProtocol } from '../../../lib/cells/etcd/protocol.js';
import { startGateway } from '../../../lib/cells/gateway/gateway.js';
import { JsonApi } from '../../support/cells/etcd/json-api.js';

const READS = 20_000;
const agent = new Agent({ keepAlive: true });

async function read(address: string): Promise<string> {
  const sent = request(`http://${address}/v3/kv/range`, { method: 'POST', agent });
  const [response] = await once(sent.end(JSON.stringify({ key: btoa('key') })), 'response');
  return text(response);
}

const oldBytes = ({ heapSpaceStatistics }: { heapSpaceStatistics: HeapSpaceStatistics[] }) =>
  heapSpaceStatistics.find(({ spaceName }) => spaceName === 'old_space')!.spaceUsedSize;

/** The old generation's growth outside major collections. It includes the client's share, which is the same for both servers. */
async function promotedByRead(address: string): Promise<number> {
  for (let n = 0; n < READS / 4; n++) await read(address);
  const profiler = new GCProfiler();
  profiler.start();
  for (let n = 0; n < READS; n++) await read(address);
  const sizes = profiler.stop().statistics.flatMap(({ beforeGC, afterGC }) => [beforeGC, afterGC].map(oldBytes));
  return sizes.slice(1).reduce((sum, size, n) => sum + Math.max(0, size - sizes[n]!), 0) / READS;
}

const gateway = await startGateway(etcdProtocol, { etcd: { port: 0 } });
await new JsonApi(`http://${gateway.address}`).put('key');
const answer = await read(gateway.address);
const bare = createServer((incoming, response) => incoming.resume().on('end', () => response.end(answer)));
await once(bare.listen(0, '127.0.0.1'), 'listening');

const ours = await promotedByRead(gateway.address);
const theirs = await promotedByRead(`127.0.0.1:${(bare.address() as AddressInfo).port}`);
console.log(
  `gateway ${ours.toFixed(0)} bytes, bare server ${theirs.toFixed(0)} bytes, ratio ${(ours / theirs).toFixed(2)}`,
);
agent.destroy();
bare.close();
await gateway.close();
