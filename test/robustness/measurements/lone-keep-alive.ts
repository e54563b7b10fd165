/**
 * `npx tsx test/robustness/measurements/lone-keep-alive.ts`: the median time of a keep-alive and of a put, for one client that
 * waits for each answer, on a table with DynamoDB's rules.
 */
import '../../support/no-aws.js';
import { spread } from '../../../bench/statistics.js';
import { etcdProtocol } from '../../../lib/cells/etcd/protocol.js';
import { startGateway } from '../../../lib/cells/gateway/gateway.js';
import { createTable } from '../../../lib/dynamo/table.js';
import { engineClient, startEngine } from '../../../lib/local/engine/engine.js';
import { JsonApi } from '../../support/cells/etcd/json-api.js';
import { startRulesProxy } from '../../support/dynamo-rules/proxy.js';

const [LEASES, ROUNDS, SEED] = [60, 5, 1];

const engine = await startEngine({ engine: 'dynoxide' });
const proxy = await startRulesProxy({ target: engine.endpoint, seed: SEED });
const table = { client: engineClient(proxy.endpoint), tableName: 'cells' };
await createTable({ ...table, stream: false });
const gateway = await startGateway(etcdProtocol, { table, etcd: { port: 0 } });
const api = new JsonApi(`http://${gateway.address}`);

const ids: string[] = [];
while (ids.length < LEASES) ids.push(await api.grant(60));
const tookMs = { keepAlive: [] as number[], put: [] as number[] };
async function loop(times: number[], request: (id: string) => Promise<unknown>): Promise<void> {
  for (const id of ids) {
    const from = performance.now();
    await request(id);
    times.push(performance.now() - from);
  }
}
for (let round = 0; round < ROUNDS; round += 1) {
  await loop(tookMs.keepAlive, (ID) => api.post('lease/keepalive', { ID }));
  await loop(tookMs.put, (id) => api.put(id));
}
const [keepAlive, put] = [spread(tookMs.keepAlive)!.p50, spread(tookMs.put)!.p50];
console.log(
  `seed ${SEED}: keep-alive ${keepAlive.toFixed(1)} ms, put ${put.toFixed(1)} ms, ratio ${(keepAlive / put).toFixed(2)}`,
);
await gateway.close();
await proxy.stop();
await engine.stop();
