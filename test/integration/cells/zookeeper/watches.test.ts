/** A client that restores its watches on a new connection misses no change of the nodes that it may read. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { cellInMemory } from '../../../../lib/cells/cell/options.js';
import { startGateway } from '../../../../lib/cells/gateway/gateway.js';
import { zookeeperProtocol } from '../../../../lib/cells/zookeeper/protocol.js';
import { type ClientSession, type Packet, WireClient } from '../../../../lib/cells/zookeeper/wire/client.js';
import { OPERATION } from '../../../../lib/cells/zookeeper/wire/codes.js';
import { type Request, writeRequest } from '../../../robustness/cells/zookeeper/real/requests.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { until } from '../../../support/until.js';

ignoreStalls();

const SEED = Number(process.env.TENURE_SEED ?? Math.floor(Math.random() * 1e6));
const PATHS = ['/a', '/b', '/c'];
const WRITES = 150;

const ask = (client: WireClient, request: Request, lastZxid = 0) =>
  client.request(OPERATION[request.ask], (body) => writeRequest(body, request, lastZxid));

function pathOf({ body }: Packet): string {
  body.int(); // The type of the event, and the state of the connection.
  body.int();
  return body.text();
}

/** Behaves like a standard client: it rereads changed nodes, and restores its watches after reconnecting. */
class Watcher {
  /** The last data read of each node; undefined if the node did not exist. */
  readonly known = new Map<string, string | undefined>();
  readonly #watched = new Map<string, 'there' | 'absent'>();
  #lastZxid = 0;
  #session: ClientSession | undefined;

  constructor(
    private readonly ports: readonly number[],
    private readonly random: SeededRandom,
  ) {}

  async run(end: AbortSignal): Promise<void> {
    while (!end.aborted) {
      const client = await this.#connect();
      while (!end.aborted && this.random.unit() > 0.05) {
        const path = PATHS.find((one) => !this.#watched.has(one));
        if (path === undefined) await sleep(1);
        else await this.#look(client, path);
      }
      await client.hangUp();
    }
  }

  async #connect(): Promise<WireClient> {
    const client = new WireClient(this.random.pick(this.ports));
    client.onEvent = (event) => {
      this.#watched.delete(pathOf(event));
      this.#lastZxid = Math.max(this.#lastZxid, event.zxid);
    };
    await client.open({ lastZxid: this.#lastZxid, ...(this.#session && { session: this.#session }) });
    expect(client.session.id, 'its session lives').not.toBe(0n);
    this.#session = client.session;
    const those = (are: string) => PATHS.filter((path) => this.#watched.get(path) === are);
    const watches = { data: those('there'), absent: those('absent'), children: [], persistent: [], recursive: [] };
    await ask(client, { ask: 'setWatches2', ...watches }, this.#lastZxid);
    return client;
  }

  async #look(client: WireClient, path: string): Promise<void> {
    this.#watched.set(path, 'there'); // before its event can arrive
    const exists = await ask(client, { ask: 'exists', path, watch: true });
    if (exists.error !== 0 && this.#watched.has(path)) this.#watched.set(path, 'absent');
    const { error, zxid, body } = await ask(client, { ask: 'getData', path, watch: false });
    this.#lastZxid = zxid;
    this.known.set(path, error === 0 ? body.bytes()!.toString() : undefined);
  }
}

/** Creates, changes and deletes nodes at random. */
async function write(port: number, random: SeededRandom): Promise<void> {
  const client = await WireClient.connect(port);
  for (let n = 0; n < WRITES; n += 1) {
    const path = random.pick(PATHS);
    const request: Request = random.pick([
      { ask: 'create', path, data: `${port}.${n}`, acl: [[31, 'world', 'anyone']], mode: 0 },
      { ask: 'setData', path, data: `${port}.${n}`, version: -1 },
      { ask: 'delete', path, version: -1 },
    ]);
    await ask(client, request);
  }
}

test(`TENURE_SEED=${SEED}: every watcher converges on the final state, at whichever gateway`, async () => {
  const memory = cellInMemory();
  const gateways = await Promise.all(
    [1, 2].map(() => startGateway(zookeeperProtocol, { memory, zookeeper: { port: 0 } })),
  );
  const ports = gateways.map(({ port }) => port);
  const end = new AbortController();
  const watchers = Array.from({ length: 4 }, (_, n) => new Watcher(ports, new SeededRandom(SEED + n)));
  const running = Promise.all(watchers.map((watcher) => watcher.run(end.signal)));
  try {
    await Promise.all(ports.map((port, n) => write(port, new SeededRandom(SEED + 10 + n))));
    const client = await WireClient.connect(ports[0]!);
    await ask(client, { ask: 'sync', path: '/' });
    const last = new Map<string, string | undefined>();
    for (const path of PATHS) {
      const { error, body } = await ask(client, { ask: 'getData', path, watch: false });
      last.set(path, error === 0 ? body.bytes()!.toString() : undefined);
    }
    const knows = ({ known }: Watcher) => PATHS.every((path) => known.get(path) === last.get(path));
    await Promise.race([until('every watcher has the final state', () => watchers.every(knows)), running]);
  } finally {
    end.abort();
    await running.finally(() => Promise.all(gateways.map((gateway) => gateway.close())));
  }
});

test.for([
  { proof: 'ada:secret', heard: ['/gone', '/secret', '/open', '/secret', '/open', '/secret', '/open'] },
  { proof: 'ada:wrong', heard: ['/gone', '/open', '/open', '/open'] },
])(
  'restored watches report deleted nodes, and those that $proof may read',
  async ({ proof, heard }, { onTestFinished }) => {
    const gateway = await startGateway(zookeeperProtocol, { zookeeper: { port: 0 } });
    onTestFinished(() => gateway.close());
    const owner = await WireClient.connect(gateway.port);
    await ask(owner, { ask: 'auth', scheme: 'digest', proof: 'ada:secret' });
    await ask(owner, { ask: 'create', path: '/secret', data: null, acl: [[31, 'auth', '']], mode: 0 });
    await ask(owner, { ask: 'create', path: '/open', data: null, acl: [[1, 'world', 'anyone']], mode: 0 });

    const client = await WireClient.connect(gateway.port);
    const events: string[] = [];
    client.onEvent = (event) => events.push(pathOf(event));
    const paths = ['/secret', '/open'];
    const watches = { data: ['/gone', ...paths], absent: paths, children: paths, persistent: [], recursive: [] };
    // Stock clients send both requests without waiting, in this order.
    await Promise.all([
      ask(client, { ask: 'auth', scheme: 'digest', proof }),
      ask(client, { ask: 'setWatches2', ...watches }),
    ]);
    expect(events).toEqual(heard);
  },
);
