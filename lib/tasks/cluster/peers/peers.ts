/**
 * Connects a member's failure detector to its socket and to the membership log.
 *
 * **Peers only produce hints.** A suspected member is skipped by `discover()` and gets no new lanes. Suspicion never
 * ends or shortens a lease, expires a member or frees a lane, because that could give a lane two owners. Only the table
 * decides those.
 */

import { show, TenureError } from '../../../base/errors.js';
import { Latch } from '../../../base/latch.js';
import { retry } from '../../../base/retry.js';
import { bindAdvice, openUdp, type UdpSocket } from '../../../base/udp.js';
import { asTenureError } from '../../../candidate/request.js';
import type { WakeOptions } from '../../../election/options.js';
import type { ClusterContext } from '../context.js';
import type { Member } from '../member.js';
import { Watcher } from '../watch.js';
import { Detector } from './detector.js';
import type { PeerKey } from './message.js';
import { SWIM_DEFAULTS } from './settings.js';
import { DatagramCodec, type DroppedDatagrams, peerKey } from './wire.js';

/** The state of a member's failure detector. */
export interface PeersReport {
  /** The UDP address at which peers reach this member. */
  readonly address: string;
  /** The members that currently appear unresponsive. This may be wrong. */
  readonly suspected: readonly Member[];
  /** Local health, from 0 (healthy) to 8. A member that appears slow itself gives the others more time to respond. */
  readonly health: number;
  /** The number of datagrams accepted from other members. */
  readonly heard: number;
  /** The numbers of dropped datagrams, by reason. */
  readonly dropped: DroppedDatagrams;
}

/** After how many periods without any datagram a network problem is reported. */
const NO_TRAFFIC_PERIODS = 15;

export class Peers {
  readonly #socket: UdpSocket;
  readonly #stop = new Latch();
  /** The members that use peers. */
  readonly #members = new Map<PeerKey, Member>();
  /** A cache by incarnation, because `discover()` checks every member and hashing is slow. */
  readonly #keys = new Map<string, PeerKey>();
  #incarnation = '';
  #secret: string | undefined;
  /** Belongs to the current registration. */
  #current: { readonly codec: DatagramCodec; readonly detector: Detector } | undefined;
  #received = 0;
  #isExpecting = false;
  readonly #dropped = { malformed: 0, foreign: 0, repeated: 0 };

  /** Returns undefined and emits an `error` event if the socket cannot be opened. */
  static async open(context: ClusterContext, options: WakeOptions): Promise<Peers | undefined> {
    let peers: Peers | undefined;
    try {
      const open = context.openSocket ?? openUdp;
      const socket = await open(options, (bytes, from) => {
        if (peers !== undefined) peers.#receive(bytes, from);
      });
      peers = new Peers(context, socket);
    } catch (cause) {
      const message =
        `A member of cluster ${show(context.name)} cannot listen for its peers: ${(cause as Error).message}. It continues without ` +
        `them. ${bindAdvice('peers')}`;
      context.emitter.emit('error', new TenureError('PeersFailed', message, { cause }));
    }
    return peers;
  }

  private constructor(
    private readonly context: ClusterContext,
    socket: UdpSocket,
  ) {
    this.#socket = socket;
  }

  get address(): string {
    return this.#socket.address;
  }

  report(): PeersReport {
    const { detector } = this.#current ?? {};
    const suspected = [...this.#members].filter(([key]) => detector?.isSuspected(key)).map(([, member]) => member);
    const counts = { heard: this.#received, dropped: { ...this.#dropped } };
    return { address: this.address, suspected, health: detector?.health ?? 0, ...counts };
  }

  /** Takes part as this incarnation from now on, replacing the previous one. */
  join(incarnation: string): void {
    const isFirst = this.#incarnation === '';
    this.#incarnation = incarnation;
    if (isFirst) {
      this.context.doubts.add(this.#isSuspected);
      void this.#follow();
    } else this.#startDetector();
  }

  close(): void {
    this.#stop.set();
    this.#current?.detector.stop();
    this.context.doubts.delete(this.#isSuspected);
    this.#socket.close();
  }

  readonly #isSuspected = (incarnation: string): boolean =>
    this.#current?.detector.isSuspected(this.#keys.get(incarnation) ?? '') ?? false;

  #startDetector(): void {
    if (this.#secret === undefined || this.#stop.isSet) return;
    this.#current?.detector.stop();
    const { clock, random, emitter } = this.context;
    const codec = new DatagramCodec(peerKey(this.#incarnation), this.#secret, this.#dropped);
    const detector = new Detector(codec.me, {
      clock,
      random,
      send: (to, address, message) => this.#socket.send(codec.seal(to, message), address),
      unreachable: (key, on) => emitter.emit('unreachable', { on, member: this.#members.get(key)! }),
    });
    this.#current = { codec, detector };
    for (const [key, { peersAt }] of this.#members) detector.add(key, peersAt!);
    detector.start();
  }

  #receive(bytes: Buffer, address: string): void {
    if (this.#current === undefined) return;
    const { codec, detector } = this.#current;
    const opened = codec.open(bytes);
    if (opened === undefined) return;
    this.#received += 1;
    detector.receive(opened.from, address, opened.message);
  }

  /** Keeps the peer list in step with the membership log. */
  async #follow(): Promise<void> {
    this.#secret = await this.#readSecret();
    this.#startDetector();
    try {
      for await (const { what, member } of new Watcher(this.context, this.#stop).watch(undefined)) {
        const key = peerKey(member.incarnation);
        if (what === 'left' || member.peersAt === undefined) {
          this.#current?.detector.remove(key);
          this.#members.delete(key);
          this.#keys.delete(member.incarnation);
        } else {
          this.#members.set(key, member);
          this.#keys.set(member.incarnation, key);
          this.#current?.detector.add(key, member.peersAt);
          if (member.incarnation !== this.#incarnation) this.#expectTraffic();
        }
      }
    } catch (error) {
      this.context.emitter.emit('error', error as TenureError);
    }
  }

  /** Undefined if closed first. */
  #readSecret(): Promise<string | undefined> {
    const { random, emitter, store, timings } = this.context;
    return retry(this.context, () => store.secret(random.id() + random.id()), {
      maxDelayMs: timings.renewMs,
      stop: this.#stop,
      shouldRetry(cause) {
        emitter.emit('error', asTenureError(cause, "Reading the peers' secret"));
        return true;
      },
    });
  }

  /** Reports a network problem if no datagram arrives although another member exists. */
  #expectTraffic(): void {
    if (this.#isExpecting) return;
    this.#isExpecting = true;
    const { clock, emitter, name } = this.context;
    const cancel = clock.after(NO_TRAFFIC_PERIODS * SWIM_DEFAULTS.periodMs, () => {
      if (this.#received > 0) return;
      const message =
        `No peer of cluster ${show(name)} has reached this member at ${this.address} by UDP. Allow UDP on that port within the ` +
        "members' security group, and check that the others can reach the `advertise` address.";
      emitter.emit('error', new TenureError('PeersFailed', message));
    });
    this.#stop.onceSet(cancel);
  }
}
