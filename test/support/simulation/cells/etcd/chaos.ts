/** etcd under random requests and random faults of all kinds, determined by a seed. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { etcd } from '../../../../../lib/cells/etcd/machine/machine.js';
import { endOf } from '../../../../../lib/cells/etcd/machine/store.js';
import { LEASES, Operations } from '../../../cells/etcd/operations.js';
import { RATES } from '../cell/chaos.js';
import { LEASE_MS } from '../cell/gateway-simulation.js';
import { injectIncidents, untilSameState } from '../cell/incidents.js';
import { expiryCheck, SHORTEST_RING } from '../cell/overload.js';
import type { EtcdGateway } from './gateway.js';
import { EtcdSimulation } from './simulation.js';
import { WatchClient } from './watch-client.js';

const TTLS = [2, 3, 5, 8];

/** Clients that send each request to any gateway, and do not wait for earlier ones. */
class Traffic {
  isOn = true;
  readonly streams: WatchClient[];
  readonly #operations: Operations;

  constructor(
    private readonly on: EtcdSimulation,
    private readonly random: SeededRandom,
  ) {
    this.streams = [new WatchClient(on.checker), new WatchClient(on.checker)];
    this.#operations = new Operations(random, () => on.checker.model.head.revision);
    const pauseMs = random.pick([100, 200, 400]);
    const next = () => {
      const gateway = this.#gateway();
      if (gateway !== undefined) {
        for (const stream of this.streams) if (!stream.isConnected) stream.connect(gateway);
        if (this.isOn) this.#request(gateway);
      }
      on.world.after(random.between(0, pauseMs), next);
    };
    next();
  }

  #gateway(): EtcdGateway | undefined {
    return this.random.pick(this.on.gateways.filter(({ isOpen }) => isOpen));
  }

  #request(gateway: EtcdGateway): void {
    const { on, random } = this;
    const operations = this.#operations;
    const client = on.at(gateway, random.pick([0, 0, 0, 300]));
    const [lease, stream] = [random.pick(LEASES), random.pick(this.streams)];
    const weighted: [number, () => unknown][] = [
      [30, () => client.run(operations.any())],
      [10, () => client.run(operations.any()).then(() => this.#readElsewhere())],
      [6, () => client.run(operations.range(), true)],
      [8, () => client.grant(lease, random.pick(TTLS))],
      [12, () => client.keepAlive(lease)],
      [1, () => client.revoke(lease)],
      [2, () => client.timeToLive(lease)],
      [3, () => client.lock(lease)],
      [2, () => client.compact(operations.nearRevision())],
      [1, () => gateway.machine.run(() => this.#setQuota(gateway))],
      [5, () => this.#watch(stream)],
      [4, () => stream.requestProgress()],
      [2, () => stream.stall(random.between(0, LEASE_MS))],
      [1, () => stream.connect(gateway)],
    ];
    random.pick(weighted.flatMap(([weight, act]) => Array<() => unknown>(weight).fill(act)))();
  }

  #readElsewhere(): void {
    const gateway = this.#gateway();
    if (gateway !== undefined) void this.on.at(gateway).run(this.#operations.range(), this.random.withProbability(0.3));
  }

  #setQuota({ cell }: EtcdGateway): void {
    cell!.write(0, { do: 'quota', bytes: this.random.pick([3_000, 8_000, 1e6]) }, () => {});
  }

  #watch(stream: WatchClient): void {
    const range = this.#operations.keyRange();
    if (endOf(range) <= range.key) return;
    if (stream.watches.size >= 3) stream.cancelOldest();
    stream.watch(range, this.random.pick([0, this.#operations.nearRevision(), this.#operations.nearRevision() + 2]));
  }
}

/** Injects eight incidents, then checks recovery. */
export async function chaos(seed: number): Promise<EtcdSimulation> {
  const random = new SeededRandom(seed);
  const on = new EtcdSimulation(seed, RATES, random.pick([SHORTEST_RING, 40, 1_000]));
  const traffic = await injectIncidents(on, random, 8, () => new Traffic(on, random));
  traffic.isOn = false;
  await checkRecovery(on, traffic.streams);
  return on;
}

async function checkRecovery(on: EtcdSimulation, streams: readonly WatchClient[]): Promise<void> {
  const { checker } = on;
  const living = () => on.gateways.filter(({ machine }) => machine.alive);
  await on.until('R1: every gateway serves', () => living().every(({ api, isOpen }) => isOpen && api!.isServing));
  const longestMs = Math.max(...TTLS) * 1_000;
  const haveEnded = () => checker.model.leases.size === 0;
  // A gateway that is about to lose its lease once more starts the grace period again.
  await expiryCheck(on)('E7: silent leases end', haveEnded, longestMs, longestMs * 1.03 + 4 * LEASE_MS);
  await on.until('E3: every watch gets its events', () => streams.every(({ isCurrent }) => isCurrent), 3 * LEASE_MS);
  await untilSameState(on, etcd.save, 'R3: all gateways have the same state');
}
