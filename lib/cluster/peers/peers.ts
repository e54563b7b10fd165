/**
 * One member among its peers: its socket, the others as the registry shows them, and what it holds of them.
 *
 * **This is a source of hints, and of nothing else.** `discover()` leaves out the members that they suspect, and those get no new lane. They never
 * end a lease or shorten it, expire no member, and free no lane: two owners would come of it. Only the table decides that.
 */

import { show, TenureError } from '../../base/errors.js';
import { Latch } from '../../base/latch.js';
import { retry } from '../../base/retry.js';
import { openUdp, type UdpSocket } from '../../base/udp.js';
import type { WakeOptions } from '../../election/options.js';
import { asTenureError } from '../../election/request.js';
import type { ClusterContext } from '../context.js';
import type { Member } from '../member.js';
import { Watcher } from '../watch.js';
import { Detector } from './detector.js';
import type { PeerKey } from './message.js';
import { type DroppedDatagrams, Mail } from './outbox.js';
import { SETTINGS } from './settings.js';
import { peerKey } from './wire.js';

/** What a member has found out about the others by itself. */
export interface PeersReport {
  /** Where the others reach this member by UDP. */
  readonly address: string;
  /** The members that do not answer at present: hints, which may be wrong. */
  readonly suspected: readonly Member[];
  /** How slow this member seems to be itself: 0 (well) to 8. The slower, the more time it gives the others. */
  readonly health: number;
  /** How many datagrams have come from other members. */
  readonly heard: number;
  /** How many were not believed, and why. */
  readonly dropped: DroppedDatagrams;
}

/** After so many periods without any datagram, it says that something is wrong with the network. */
const DEAF_PERIODS = 15;

export class Peers {
  readonly #socket: UdpSocket;
  readonly #stop = new Latch();
  /** Those that have peers, by their keys. */
  readonly #members = new Map<PeerKey, Member>();
  /** By incarnation: `discover()` asks for every member, and hashes take time. */
  readonly #keys = new Map<string, PeerKey>();
  #incarnation = '';
  #secret: string | undefined;
  /** Of the present registration. */
  #now: { readonly mail: Mail; readonly detector: Detector } | undefined;
  #heard = 0;
  #isExpecting = false;
  readonly #dropped = { malformed: 0, foreign: 0, repeated: 0 };

  /** Undefined if it cannot listen: an `error` event says why, and the member does without peers. */
  static async open(context: ClusterContext, options: WakeOptions): Promise<Peers | undefined> {
    let peers: Peers | undefined;
    try {
      const open = context.openSocket ?? openUdp;
      const socket = await open(options, (bytes, from) => {
        if (peers !== undefined) peers.#hear(bytes, from);
      });
      peers = new Peers(context, socket);
    } catch (cause) {
      const message =
        `A member of cluster ${show(context.name)} cannot listen for its peers: ${(cause as Error).message}. It is a member without ` +
        'them. Give `peers` a port and a host that are free on this machine.';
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
    const { detector } = this.#now ?? {};
    const suspected = [...this.#members].filter(([key]) => detector?.isSuspected(key)).map(([, member]) => member);
    const counts = { heard: this.#heard, dropped: { ...this.#dropped } };
    return { address: this.address, suspected, health: detector?.health ?? 0, ...counts };
  }

  /** From now on it takes part as this registration, instead of the last one. */
  join(incarnation: string): void {
    const isFirst = this.#incarnation === '';
    this.#incarnation = incarnation;
    if (isFirst) {
      this.context.doubts.add(this.#doubts);
      void this.#follow();
    } else this.#begin();
  }

  close(): void {
    this.#stop.set();
    this.#now?.detector.stop();
    this.context.doubts.delete(this.#doubts);
    this.#socket.close();
  }

  readonly #doubts = (incarnation: string): boolean =>
    this.#now?.detector.isSuspected(this.#keys.get(incarnation) ?? '') ?? false;

  #begin(): void {
    if (this.#secret === undefined || this.#stop.isSet) return;
    this.#now?.detector.stop();
    const { clock, chance, emitter } = this.context;
    const mail = new Mail(peerKey(this.#incarnation), this.#secret, this.#dropped);
    const detector = new Detector(mail.me, {
      clock,
      chance,
      send: (to, address, message) => this.#socket.send(mail.seal(to, message), address),
      unreachable: (key, on) => emitter.emit('unreachable', { on, member: this.#members.get(key)! }),
    });
    this.#now = { mail, detector };
    for (const [key, { peersAt }] of this.#members) detector.add(key, peersAt!);
    detector.start();
  }

  #hear(bytes: Buffer, address: string): void {
    if (this.#now === undefined) return;
    const { mail, detector } = this.#now;
    const opened = mail.open(bytes);
    if (opened === undefined) return;
    this.#heard += 1;
    detector.hear(opened.from, address, opened.message);
  }

  /** The others are those of the registry, as every watcher sees them. */
  async #follow(): Promise<void> {
    this.#secret = await this.#readSecret();
    this.#begin();
    try {
      for await (const { what, member } of new Watcher(this.context, this.#stop).watch(undefined)) {
        const key = peerKey(member.incarnation);
        if (what === 'left' || member.peersAt === undefined) {
          this.#now?.detector.remove(key);
          this.#members.delete(key);
          this.#keys.delete(member.incarnation);
        } else {
          this.#members.set(key, member);
          this.#keys.set(member.incarnation, key);
          this.#now?.detector.add(key, member.peersAt);
          if (member.incarnation !== this.#incarnation) this.#expectToHear();
        }
      }
    } catch (error) {
      this.context.emitter.emit('error', error as TenureError);
    }
  }

  /** Undefined if it is closed first. */
  #readSecret(): Promise<string | undefined> {
    const { chance, emitter, store, timings } = this.context;
    return retry(this.context, () => store.secret(chance.attempt() + chance.attempt()), {
      maxDelayMs: timings.renewMs,
      stop: this.#stop,
      shouldRetry(cause) {
        emitter.emit('error', asTenureError(cause, 'Reading the secret of the peers'));
        return true;
      },
    });
  }

  /** There is another member: if no datagram comes, something is wrong with the network, and operators have to know. */
  #expectToHear(): void {
    if (this.#isExpecting) return;
    this.#isExpecting = true;
    const { clock, emitter, name } = this.context;
    const cancel = clock.after(DEAF_PERIODS * SETTINGS.periodMs, () => {
      if (this.#heard > 0) return;
      const message =
        `No peer of cluster ${show(name)} has reached this member at ${this.address} by UDP. Let the members' security group take UDP ` +
        'on that port from itself, and see that `advertise` is an address that others reach.';
      emitter.emit('error', new TenureError('PeersFailed', message));
    });
    this.#stop.onceSet(cancel);
  }
}
