/**
 * What a member makes of the others, from its own probes and from what it hears. A suspicion is a hint, and never more: no member is
 * expired by it, no lease is shorter, and no lane is free.
 */
import type { Clock } from '../../base/clock.js';
import { Gossip } from './gossip.js';
import { MOST_REFUTED, type PeerKey, type Rumor } from './message.js';
import { repeatsOf, type Settings, suspicionMs } from './settings.js';

interface Suspicion {
  /** Those that suspect it, each by a probe of its own. */
  readonly by: Set<PeerKey>;
  /** Monotonic ms. */
  readonly since: number;
  /** It was not refuted in time. */
  isReported: boolean;
}

interface Peer {
  readonly key: PeerKey;
  readonly address: string;
  /** How often it has refuted a suspicion, as far as is known. */
  refuted: number;
  suspicion: Suspicion | undefined;
}

interface Effects {
  readonly clock: Pick<Clock, 'now'>;
  /** Others suspect this member: it may be slow. */
  readonly accused: () => void;
  /** A member has not refuted a suspicion in time; or, `on: false`, it has done so later. */
  readonly unreachable: (key: PeerKey, on: boolean) => void;
}

export class Suspicions {
  readonly #peers = new Map<PeerKey, Peer>();
  readonly #gossip = new Gossip();
  readonly #suspected = new Set<Peer>();
  /** How often this member has refuted a suspicion. */
  #refuted = 0;

  constructor(
    private readonly me: PeerKey,
    private readonly effects: Effects,
    private readonly settings: Settings,
  ) {}

  /** How many there are, this one among them. */
  get members(): number {
    return this.#peers.size + 1;
  }

  /** More than half of all are suspected: rather, this member is cut off, and its suspicions do not count. */
  get isCutOff(): boolean {
    return 2 * this.#suspected.size > this.members;
  }

  add(key: PeerKey, address: string): void {
    if (key === this.me || this.#peers.get(key)?.address === address) return;
    this.remove(key);
    this.#peers.set(key, { key, address, refuted: 0, suspicion: undefined });
  }

  remove(key: PeerKey): void {
    const peer = this.#peers.get(key);
    if (peer === undefined) return;
    this.#end(peer);
    this.#peers.delete(key);
    this.#gossip.forget(key);
  }

  addressOf(key: PeerKey): string | undefined {
    return this.#peers.get(key)?.address;
  }

  isSuspected(key: PeerKey): boolean {
    return this.#peers.get(key)?.suspicion !== undefined;
  }

  /** A probe of this member has failed. */
  suspect(about: PeerKey): void {
    const peer = this.#peers.get(about);
    if (peer === undefined || peer.refuted === MOST_REFUTED) return;
    this.hear({ about, is: 'suspected', refuted: peer.refuted, by: this.me });
  }

  /**
   * A probe was answered, perhaps through others. If its target is still suspected, this member has missed the refutation: those that
   * hear the old rumor correct it.
   */
  answered(about: PeerKey): void {
    const peer = this.#peers.get(about);
    if (peer?.suspicion !== undefined) this.#say(this.#opinionOf(peer));
  }

  /** Ends all suspicions, and takes back what was reported. */
  withdraw(): void {
    for (const peer of this.#suspected) if (this.#end(peer)) this.effects.unreachable(peer.key, false);
  }

  hear(rumor: Rumor): void {
    const { about, is, refuted } = rumor;
    if (about === this.me) {
      this.#hearOfMyself(rumor);
      return;
    }
    const peer = this.#peers.get(about);
    if (peer === undefined) return; // it has left, or the registry has not shown it yet
    if (refuted < peer.refuted) {
      this.#correct(peer);
      return;
    }
    if (refuted > peer.refuted) {
      peer.refuted = refuted;
      if (this.#end(peer)) this.effects.unreachable(about, false);
      if (is === 'there') this.#say(rumor);
    }
    if (is === 'suspected') this.#doubt(peer, rumor);
  }

  /** Reports the members that have not refuted a suspicion in time. To be called once a period. */
  report(): void {
    if (this.isCutOff) return;
    const now = this.effects.clock.now().mono;
    for (const { key, suspicion } of this.#suspected) {
      const { isReported, since, by } = suspicion!;
      if (isReported || now - since < suspicionMs(this.members, by.size - 1, this.settings)) continue;
      suspicion!.isReported = true;
      this.effects.unreachable(key, true);
    }
  }

  /** What to say to this member with the next datagram. If it is suspected it hears of that first, and can refute it at once. */
  rumorsFor(to: PeerKey, most: number): Rumor[] {
    const peer = this.#peers.get(to);
    const own = peer?.suspicion && this.#opinionOf(peer);
    const rumors = this.#gossip.take(own === undefined ? most : most - 1);
    return own === undefined ? rumors : [own, ...rumors.filter(({ about }) => about !== to)];
  }

  /** Only the member itself can raise its number: so a suspicion that it has heard of never comes back. */
  #hearOfMyself({ is, refuted }: Rumor): void {
    if (refuted > this.#refuted) this.#refuted = refuted;
    if (is !== 'suspected') return;
    if (refuted === this.#refuted) {
      this.#refuted = Math.min(this.#refuted + 1, MOST_REFUTED);
      this.effects.accused();
    }
    this.#say({ about: this.me, is: 'there', refuted: this.#refuted, by: this.me });
  }

  /** One that says so is behind: it hears the news with the answer. */
  #correct(peer: Peer): void {
    if (!this.#gossip.has(peer.key)) this.#gossip.say(this.#opinionOf(peer), 1);
  }

  #opinionOf({ key: about, refuted, suspicion }: Peer): Rumor {
    const [by] = suspicion?.by ?? [about];
    return { about, is: suspicion === undefined ? 'there' : 'suspected', refuted, by: by! };
  }

  #doubt(peer: Peer, rumor: Rumor): void {
    peer.suspicion ??= { by: new Set(), since: this.effects.clock.now().mono, isReported: false };
    this.#suspected.add(peer);
    const { by } = peer.suspicion;
    if (by.has(rumor.by) || by.size > this.settings.confirmations) return;
    by.add(rumor.by);
    this.#say(rumor);
  }

  /** @returns whether the member was reported as unreachable */
  #end(peer: Peer): boolean {
    const wasReported = peer.suspicion?.isReported ?? false;
    peer.suspicion = undefined;
    this.#suspected.delete(peer);
    return wasReported;
  }

  #say(rumor: Rumor): void {
    this.#gossip.say(rumor, repeatsOf(this.members, this.settings));
  }
}
