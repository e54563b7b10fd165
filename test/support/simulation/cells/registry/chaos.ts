/** The registry under random requests and random faults of all kinds, determined by a seed. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { registry } from '../../../../../lib/cells/registry/machine/machine.js';
import { RATES } from '../cell/chaos.js';
import { LEASE_MS } from '../cell/gateway-simulation.js';
import { injectIncidents, untilSameState } from '../cell/incidents.js';
import { DRIFTS, expiryCheck, SHORTEST_RING } from '../cell/overload.js';
import { Clients } from './clients.js';
import * as consul from './consul.js';
import * as eureka from './eureka.js';
import { CALLERS, type CheckedRequest } from './request.js';
import { PROBED_SERVICE, RegistrySimulation } from './simulation.js';

const KEYS = ['a', 'a/1', 'a/2', 'a/b/1', 'b/1'];
const TREES = ['a/', 'a/b/', 'b/'];
const SERVICES = ['web-1', 'web-2'];
const NAMES = ['web', 'web', 'web', 'mail'];
const INSTANCES = ['i1', 'i2', 'i3'];
/** A period of the brake, in which it lets one of a few instances go. */
const BRAKE_PERIOD_MS = 30_000;

/** Single requests of all kinds. */
class Traffic {
  readonly #sessions = ['00000000-0000-0000-0000-000000000000'];

  constructor(
    private readonly on: RegistrySimulation,
    private readonly random: SeededRandom,
    private readonly clients: Clients,
  ) {}

  /** Each write is followed by a read, probably at another gateway. */
  async next(): Promise<void> {
    const { random, clients } = this;
    const [from, id, instance] = [random.pick(CALLERS), random.pick(SERVICES), random.pick(INSTANCES)];
    const session = random.pick(this.#sessions.slice(-3));
    const options = { from, deletes: random.withProbability(0.5), service: random.pick([undefined, undefined, id]) };
    const weighted: [number, () => CheckedRequest][] = [
      [22, () => consul.writeKey(this.#write(session))],
      [6, () => consul.transaction([this.#write(session), this.#write(session, true), this.#write(session, true)])],
      [5, () => consul.createSession(`session ${clients.unique()}`, options)],
      [5, () => consul.renewSession(random.pick(this.#sessions))],
      [2, () => consul.destroySession(session)],
      [5, () => consul.registerService(from, id, random.pick(NAMES), clients.unique())],
      [12, () => consul.updateCheck(from, id, random.pick(['pass', 'pass', 'pass', 'pass', 'warn', 'fail'] as const))],
      [1, () => consul.deregisterService(from, id)],
      [3, () => this.#registration(instance)],
      [2, () => eureka.heartbeat(instance)],
      [1, () => eureka.cancel(instance)],
      [2, () => eureka.takeOutOfService(instance)],
      [1, () => eureka.putInService(instance)],
    ];
    const request = random.pick(weighted.flatMap(([weight, make]) => Array<typeof make>(weight).fill(make)))();
    const reply = await clients.send(request);
    if (reply?.status === 200 && request.url === '/v1/session/create') this.#sessions.push(consul.idIn(reply));
    await clients.send(anyRead(random)({ mode: random.pick([undefined, undefined, 'stale', 'consistent'] as const) }));
  }

  #write(session: string, mayCheck = false): consul.KeyWrite {
    const { random } = this;
    const verbs = [
      'set',
      'set',
      'set',
      'cas',
      'lock',
      'lock',
      'unlock',
      'delete',
      'delete-cas',
      'delete-tree',
    ] as const;
    const verb = mayCheck && random.withProbability(0.1) ? 'check-session' : random.pick(verbs);
    const key = random.pick(verb === 'delete-tree' ? TREES : KEYS);
    const current = this.on.checker.model.keys[key];
    const index = random.pick([0, current?.modified ?? 1, current?.modified ?? 0]);
    const value = random.pick(['', `${this.clients.unique()}`, `${this.clients.unique()}`]);
    const write = { verb, key, value, flags: random.pick(['0', consul.LOCK_FLAGS]), index };
    if (verb === 'lock') return { ...write, session };
    return verb === 'unlock' || verb === 'check-session' ? { ...write, session: current?.holder ?? session } : write;
  }

  #registration(id: string): CheckedRequest {
    const port = this.clients.unique();
    const dirtyAt = this.random.pick([port, port, 1]);
    return eureka.registerInstance(id, port, this.random.pick(['UP', 'UP', 'DOWN', 'STARTING']), dirtyAt);
  }
}

function anyRead(random: SeededRandom): (options: consul.ReadOptions) => CheckedRequest {
  const [key, name] = [random.pick([...KEYS, ...TREES, ...TREES, 'lock']), random.pick([...NAMES, 'orders'])];
  const readKeys = (options: consul.ReadOptions) => consul.readKeys(key, options);
  const readHealth = (options: consul.ReadOptions) => consul.readHealth(name, options);
  return random.pick([readKeys, readKeys, readKeys, readHealth, readHealth, consul.readSessions]);
}

function startClients(on: RegistrySimulation, random: SeededRandom): Clients {
  const clients = new Clients(on, random);
  const traffic = new Traffic(on, random, clients);
  clients.repeat(random.pick([200, 400, 800]), () => void traffic.next());
  for (let n = 0; n < 2; n += 1) clients.holdLock('lock');
  for (let n = 0; n < 3; n += 1) clients.watch(anyRead(random));
  for (const id of INSTANCES.slice(1)) clients.runInstance(id);
  clients.readDeltas();
  on.world.after(random.between(0, 40_000), () => void clients.send(PROBED_SERVICE));
  on.world.after(random.between(0, 120_000), () => {
    const gateway = random.pick(on.gateways.filter(({ isOpen }) => isOpen));
    if (clients.areWriting) gateway?.machine.run(() => gateway.cell!.submit({ do: 'restore', skip: 1_000 }, () => {}));
  });
  return clients;
}

/** Injects twelve incidents, and in one seed of four a restore. Then the clients fall silent, and recovery is checked. */
export async function chaos(seed: number): Promise<RegistrySimulation> {
  const random = new SeededRandom(seed);
  const ring = random.pick([SHORTEST_RING, 40, 1_000]);
  const on = new RegistrySimulation(seed, RATES, ring);
  const clients = await injectIncidents(on, random, 12, () => startClients(on, random));
  clients.areWriting = false;
  const living = () => on.gateways.filter(({ machine }) => machine.alive);
  await on.until('D7: every gateway serves', () => living().every(({ isServing }) => isServing));
  // Most seeds leave one instance, so as not to wait for the brake.
  const silent = random.pick([1, 1, 1, 1, 1, 1, 1, INSTANCES.length]);
  for (const id of INSTANCES.slice(silent)) void clients.send(eureka.cancel(id));
  await checkRecovery(on, clients, ring);
  return on;
}

async function checkRecovery(on: RegistrySimulation, { readers }: Clients, ring: number): Promise<void> {
  const { checker } = on;
  const isEmpty = (part: object) => Object.keys(part).length === 0;
  // D7 allows two leases. A late write postpones an expiry by two more (C19).
  const leases = ring === SHORTEST_RING ? 4 : 2;
  const check = expiryCheck(on);
  const by = (what: string, holds: () => boolean, ms: number) =>
    check(what, holds, ms, ms * DRIFTS + leases * LEASE_MS);
  const areCritical = () => Object.values(checker.model.services).every(({ status }) => status === 'critical');
  await by('D7: silent checks fail', areCritical, consul.CHECK_LASTS_MS);
  await by('D7: silent sessions end', () => isEmpty(checker.model.sessions), consul.SESSION_LASTS_MS);
  await on.until('D7: lock delays end', () => checker.delayed.size === 0, 2 * LEASE_MS + 2_000);
  const brakeMs = (2 + INSTANCES.length) * BRAKE_PERIOD_MS;
  await by('D7: silent instances go', () => isEmpty(checker.model.instances), brakeMs);
  await on.until(
    'D4, D5: every reader gets the last state',
    () => readers.every((isCurrent) => isCurrent()),
    2 * LEASE_MS,
  );
  await untilSameState(on, registry.save, 'D4: all gateways have the same state');
}
