/**
 * `--partial`: the table fails 10, 50 and 90 % of the requests of one gateway and of all, in each of three ways. Every
 * client stays with one gateway.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { consulClient } from '../../support/consul.js';
import { errorReply, type Reply } from '../../support/faults.js';
import { sleep } from '../../support/until.js';
import { clientsOf, type Lock } from './clients/client.js';
import { HUB, mountRoot, openNetwork } from './fargate/namespaces.js';
import { Service } from './fargate/service.js';
import { SECRET } from './fargate/template.js';
import type { Plan } from './plan.js';
import { platformEnv, startTable } from './table.js';

const RING = 65_536;
const [PHASE_MS, TTL_S, REQUEST_MS] = [10_000, 10, 3_000];
/** After an outage, a dead client goes within its time and five leases. Consul's sessions last for twice their TTL. */
const AFTERMATH_MS = 2_040 * TTL_S + 15_000;

const FAULTS: Record<string, () => Promise<Reply | undefined>> = {
  errors: async () => errorReply(500, 'InternalServerError'),
  throttling: async () => errorReply(400, 'ThrottlingException'),
  'slow answers': () => sleep(4_000).then(() => undefined),
};

/** Resolves with the reason, or with undefined if the request succeeds in time. */
function failureOf(request: Promise<unknown>): Promise<string | undefined> {
  const outcome = request.then(
    () => undefined,
    (error: Error) => error.message,
  );
  return Promise.race([outcome, sleep(REQUEST_MS).then(() => `no answer in ${REQUEST_MS} ms`)]);
}

const succeeds = async (request: Promise<unknown>): Promise<boolean> => (await failureOf(request)) === undefined;

/** A client may have to reconnect first. */
async function isHeld(lock: Lock): Promise<boolean> {
  for (const end = performance.now() + 3 * REQUEST_MS; performance.now() < end; await sleep(500))
    if (await succeeds(lock.write('held').then(() => lock.renew()))) return true;
  return false;
}

/** One client's way to one gateway. While it is cut, the client is dead to the cell. */
class Route {
  readonly ports: number[] = [];
  readonly #sockets = new Set<Socket>();
  #isCut = false;

  async open(host: string, targetPorts: readonly number[]): Promise<this> {
    for (const port of targetPorts) {
      const server = createServer({ noDelay: true }, (client) => {
        if (this.#isCut) return void client.destroy();
        const target = connect({ host, port, noDelay: true });
        this.#sockets.add(client);
        client.pipe(target).pipe(client);
        client.on('error', () => {}).on('close', () => target.destroy());
        target.on('error', () => client.destroy()).on('close', () => this.#sockets.delete(client));
      });
      await once(server.listen(0, HUB), 'listening');
      this.ports.push((server.address() as AddressInfo).port);
    }
    return this;
  }

  cut(isCut: boolean): void {
    this.#isCut = isCut;
    if (isCut) for (const socket of this.#sockets) socket.destroy();
  }
}

/** Registers an instance at each gateway, whose heartbeats are never repeated. Returns a lookup at each gateway, which resolves with why it failed. */
async function discovery(routes: readonly Route[]): Promise<(() => Promise<string | undefined>)[]> {
  const lookups = routes.map(async ({ ports }, n) => {
    const consul = consulClient(`http://${HUB}:${ports[0]}`, SECRET);
    const check = { name: 'alive', ttl: `${TTL_S}s`, status: 'passing' } as const;
    await consul.agent.service.register({ name: 'web', id: `web-${n}`, check });
    setInterval(() => void succeeds(consul.agent.check.pass({ id: `service:web-${n}` })), 700 * TTL_S);
    const lookUp = async () => {
      const found = await consul.health.service({ service: 'web', passing: true, stale: true } as never);
      if (found.length < routes.length) throw new Error('an instance is missing');
    };
    return () => failureOf(lookUp()).then((why) => why && `gateway ${n + 1}: ${why}`);
  });
  return Promise.all(lookups);
}

/** Returns the problems. */
export async function rehearsePartialOutage(plan: Plan): Promise<string[]> {
  const { image, node, deployment, protocol, seed } = plan;
  const problems: string[] = [];
  const random = new SeededRandom(seed);
  let intercept: (from: string | undefined) => Promise<Reply | undefined> | undefined = () => undefined;
  let lapses = 0;
  await Promise.all([openNetwork(), mountRoot(image, node, deployment)]);
  const table = await startTable(
    plan,
    RING,
    () => {},
    (from) => intercept(from),
  );
  const command = [...(deployment.command ?? image.cmd), ...(protocol === 'registry' ? ['--max-stale', '1h'] : [])];
  const service = new Service({
    image,
    deployment: { ...deployment, command },
    env: platformEnv(table),
    onOutput() {},
    onPeriod() {},
    onLog(_task, message) {
      if (message.includes('disconnected its clients')) lapses += 1;
    },
    onFailure: ({ title }, why) => problems.push(`${title} ${why}`),
  });
  const [clients] = await Promise.all([clientsOf(protocol), service.start()]);
  const addresses = service.tasks.map(({ address }) => address);
  const targetPorts = deployment.targetGroups.map(({ port }) => port);
  const routeTo = (address: string) => new Route().open(address, targetPorts);
  const hold = async (address: string, name: string) => {
    const route = await routeTo(address);
    const client = await clients.connect({ host: HUB, ports: route.ports, ttlS: TTL_S });
    const lock = await client.lock(`own/${name}`, TTL_S);
    void (async () => {
      for (;;) await sleep((await succeeds(lock.renew())) ? (1_000 * TTL_S) / 3 : 1_000);
    })();
    return { name, route, lock };
  };
  const live = [];
  for (const [n, address] of addresses.entries()) live.push(await hold(address, `live-${n + 1}`));
  const dead = await hold(addresses[0]!, 'dead');
  const lookups = protocol === 'registry' ? await discovery(await Promise.all(addresses.map(routeTo))) : [];
  await sleep(1_000);

  for (const [fault, fail] of Object.entries(FAULTS)) {
    for (const share of [0.1, 0.5, 0.9]) {
      for (const hit of [[random.pick(addresses)], addresses]) {
        const title = `${100 * share} % of ${fault} for ${hit.length === 1 ? 'one gateway' : 'all'}`;
        let injected = 0;
        intercept = (from) => {
          if (!hit.includes(from!) || !random.withProbability(share)) return undefined;
          injected += 1;
          return fail();
        };
        lapses = 0;
        // In the last phase, so that it has to go soon after the outage.
        dead.route.cut(fault === 'slow answers' && share === 0.9 && hit === addresses);
        const asked: Promise<string | undefined>[] = [];
        for (const end = performance.now() + PHASE_MS; performance.now() < end; await sleep(250))
          asked.push(...lookups.map((lookUp) => lookUp()));
        const failures = (await Promise.all(asked)).filter((why) => why !== undefined);
        const bad = failures.length;
        console.log(`${title}: ${injected} requests hit, ${lapses} leases lost, ${bad} of ${asked.length} lookups bad`);
        for (const why of new Set(failures)) console.log(`  ${why}`);
        if (share > 0.1 && injected === 0) problems.push(`${title}: no request was hit`);
        if (bad > 0.05 * asked.length) problems.push(`${title}: ${bad} of ${asked.length} lookups were bad`);
      }
    }
  }
  intercept = () => undefined;
  await sleep(AFTERMATH_MS);
  dead.route.cut(false);
  for (const { name, lock } of live) if (!(await isHeld(lock))) problems.push(`the client ${name} lost its lock`);
  if (await isHeld(dead.lock)) problems.push(`a dead client still had its lock ${AFTERMATH_MS} ms after the outage`);
  return problems;
}
