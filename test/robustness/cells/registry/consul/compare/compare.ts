/** Runs one seed against a new Consul and a new cell with two gateways. */
import { SeededRandom } from '../../../../../../lib/base/seeded-random.js';
import { cellInMemory } from '../../../../../../lib/cells/cell/options.js';
import { startGateway } from '../../../../../../lib/cells/gateway/gateway.js';
import { registryProtocol } from '../../../../../../lib/cells/registry/protocol.js';
import type { Comparison } from '../../../../compare-seeds.js';
import { startConsul } from '../../consul-server.js';
import { unknownFields } from './fields.js';
import { filters } from './filters.js';
import { leaving } from './leaving.js';
import { Difference, Pair, type Request } from './pair.js';
import { grpcAndRedirects } from './probes.js';
import { Requests } from './requests.js';
import {
  activeChecks,
  agentReads,
  blockingQuery,
  deferredOutputs,
  expiry,
  keyEdges,
  serviceEdges,
  sessionEdges,
} from './scenarios.js';

const MAX_SESSIONS = 5;

/** @param count how many random requests to compare, besides the scenarios */
export async function compare(seed: number, count: number): Promise<Comparison> {
  const consul = await startConsul({}, ['-dev']);
  const registry = { consul: 0, node: 'n1', advertise: '127.0.0.1' };
  const options = { memory: cellInMemory(), peers: {}, leaseMs: 30_000, registry };
  const gateways = [await startGateway(registryProtocol, options), await startGateway(registryProtocol, options)];
  const pair = new Pair(
    new SeededRandom(seed),
    consul.port,
    gateways.map(({ port }) => port),
  );
  let difference: string | undefined;
  try {
    // A Consul server lists itself, so its node always exists.
    const body = JSON.stringify({ Name: 'consul' });
    await fetch(`http://127.0.0.1:${gateways[0]!.port}/v1/agent/service/register`, { method: 'PUT', body });
    for (const scenario of [keyEdges, sessionEdges, serviceEdges, agentReads, deferredOutputs, unknownFields, filters])
      await scenario(pair);
    const [step, end] = [stepsOf(pair), pair.compared + count];
    while (pair.compared < end) await step();
    for (const scenario of [activeChecks, grpcAndRedirects, expiry]) await scenario(pair);
    await leaving(pair, consul, () =>
      startGateway(registryProtocol, { ...options, registry: { ...registry, node: 'n2' } }),
    );
  } catch (error) {
    if (!(error instanceof Difference)) throw error;
    difference = `After ${pair.compared} requests. ${error.message}`;
    if (error.message.includes('from Consul: { status: 0')) difference += `\nConsul is gone. ${consul.lastOutput()}`;
  } finally {
    pair.close();
    await Promise.all([consul.stop(), ...gateways.map((gateway) => gateway.close())]);
  }
  return { difference, outcomes: pair.outcomes, requests: pair.compared };
}

/** Returns a function that runs one random step. */
function stepsOf(pair: Pair): () => Promise<unknown> {
  const requests = new Requests(pair.random);
  const { sessions } = requests;
  const send = (make: () => Request) => () => pair.call(...make.call(requests));
  const createSession = async () => {
    const { status } = await pair.call('PUT', 'session/create', requests.newSession());
    if (status === 200 && sessions.push(pair.lastSession) > MAX_SESSIONS)
      await pair.call('PUT', `session/destroy/${sessions.shift()}`);
  };
  const updateCheck = async () => pair.call(...requests.updateCheck(await pair.readConsul('agent/checks')));
  const steps: [weight: number, step: () => Promise<unknown>][] = [
    [120, send(requests.getKey)],
    [100, send(requests.listKeys)],
    [130, send(requests.putKey)],
    [30, send(requests.deleteKey)],
    [80, send(requests.txn)],
    [40, createSession],
    [5, () => pair.call('PUT', `session/renew/${requests.session()}`)],
    [8, () => pair.call('PUT', `session/destroy/${requests.session()}`)],
    [40, send(requests.readSessions)],
    [30, send(requests.registerService)],
    [15, send(requests.registerCheck)],
    [30, updateCheck],
    [15, send(requests.deregister)],
    [15, send(requests.maintenance)],
    [35, send(requests.catalogRegister)],
    [15, send(requests.catalogDeregister)],
    [150, send(requests.readService)],
    [90, send(requests.readCatalog)],
    [50, send(requests.readAgent)],
    [2, () => blockingQuery(pair)],
  ];
  const weighted = steps.flatMap(([weight, step]) => Array.from({ length: weight }, () => step));
  return () => pair.random.pick(weighted)();
}
