/** Runs the production failure detector in virtual time on a lossy network, without sockets or signatures. */
import { SeededRandom } from '../../../../../../lib/base/seeded-random.js';
import { SimulatedHost } from '../../../../../../lib/simulation/kernel/machine.js';
import { Scheduler } from '../../../../../../lib/simulation/kernel/scheduler.js';
import { Detector } from '../../../../../../lib/tasks/cluster/peers/detector.js';
import type { Message, PeerKey } from '../../../../../../lib/tasks/cluster/peers/message.js';
import { SWIM_DEFAULTS, type SwimSettings } from '../../../../../../lib/tasks/cluster/peers/settings.js';

export interface SimulatedPeer {
  readonly key: PeerKey;
  readonly machine: SimulatedHost;
  readonly detector: Detector;
  /** The peers that it has reported as unreachable. */
  readonly unreachable: Set<PeerKey>;
}

/** A datagram about to be sent. */
export interface Datagram {
  readonly from: PeerKey;
  readonly to: PeerKey;
  readonly message: Message;
}

type Delivery = 'lost' | { readonly lateMs: number };

export class PeerGroup {
  readonly world: Scheduler;
  readonly peers: SimulatedPeer[] = [];
  sent = 0;
  /** How often a live member was reported as unreachable. */
  falseReports = 0;
  /** Consulted for each datagram; undefined applies the random `loss`. */
  delivery: (datagram: Datagram) => Delivery | undefined = () => undefined;

  constructor(
    seed: number,
    members: number,
    private readonly loss = 0,
    settings: Partial<SwimSettings> = {},
  ) {
    this.world = new Scheduler(new SeededRandom(seed));
    for (let n = 0; n < members; n += 1)
      this.#start(n.toString(16).padStart(16, '0'), { ...SWIM_DEFAULTS, ...settings });
    for (const { detector } of this.peers) {
      for (const { key } of this.peers) detector.add(key, key);
      detector.start();
    }
  }

  pass(ms: number): Promise<void> {
    return this.world.runUntil(this.world.now + ms, () => {});
  }

  /** @returns the ms until the condition held, at most `limitMs` */
  async until(holds: () => boolean, limitMs = 300_000): Promise<number> {
    const began = this.world.now;
    while (!holds() && this.world.now - began < limitMs) await this.pass(50);
    return this.world.now - began;
  }

  /** The live peers that suspect this one. */
  suspecting(key: PeerKey): SimulatedPeer[] {
    return this.peers.filter(({ machine, detector }) => machine.alive && detector.isSuspected(key));
  }

  #start(key: PeerKey, settings: SwimSettings): void {
    const machine = new SimulatedHost(this.world, 1, 0);
    const unreachable = new Set<PeerKey>();
    const effects = {
      clock: machine.clock,
      random: machine.random,
      send: (to: PeerKey, _: string, message: Message) => this.#send({ from: key, to, message }),
      unreachable: (other: PeerKey, on: boolean) => {
        if (on) unreachable.add(other);
        else unreachable.delete(other);
        if (on && this.#at(other).machine.alive) this.falseReports += 1;
      },
    };
    this.peers.push({ key, machine, unreachable, detector: new Detector(key, effects, settings) });
  }

  #at = (key: PeerKey): SimulatedPeer => this.peers[Number.parseInt(key, 16)]!;

  #send(datagram: Datagram): void {
    const { random } = this.world;
    const { from, to, message } = datagram;
    this.sent += 1;
    const delivery = this.delivery(datagram) ?? (random.withProbability(this.loss) ? 'lost' : { lateMs: 0 });
    if (delivery === 'lost') return;
    const { machine, detector } = this.#at(to);
    const receive = () => detector.receive(from, from, message);
    this.world.after(random.between(0.2, 2) + delivery.lateMs, () => {
      // A paused process runs all its due timers before it reads its socket.
      if (machine.frozen) machine.run(() => this.world.after(0, receive));
      else machine.run(receive);
    });
  }
}
