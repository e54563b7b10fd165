/**
 * The SWIM failure detector, with Lifeguard's local health. In each period a member pings the next peer. If that peer
 * does not answer, three helpers ping it indirectly, and if they fail too, it is suspected. The clock, randomness and
 * transport are injected.
 */

import type { Clock } from '../../../base/clock.js';
import type { Random } from '../../../base/random.js';
import type { Message, PeerKey } from './message.js';
import { SWIM_DEFAULTS, type SwimSettings } from './settings.js';
import { Suspicions } from './suspicions.js';
import { MAX_RUMORS } from './wire.js';

/** Fractions of a period: when indirect probes start, and when a helper gives up. */
const INDIRECT_PROBE_AFTER = 0.5;
const GIVE_UP_AFTER = 0.4;
/** The maximum number of indirect pings in flight. */
const MAX_INDIRECT_PINGS = 64;

export interface DetectorEffects {
  readonly clock: Clock;
  readonly random: Pick<Random, 'unit'>;
  readonly send: (to: PeerKey, address: string, message: Message) => void;
  /** Called when a member fails to refute a suspicion in time, and with `on: false` when it does so later. */
  readonly unreachable: (key: PeerKey, on: boolean) => void;
}

interface Probe {
  readonly number: number;
  readonly target: PeerKey;
  /** Monotonic ms. */
  readonly at: number;
  isAnswered: boolean;
  /** Helpers that were asked to ping the target and have not responded. */
  silentHelpers: number;
  /** Whether any helper was asked. */
  hasHelpers: boolean;
}

/** A ping sent on behalf of another member. */
interface IndirectPing {
  readonly asker: PeerKey;
  readonly address: string;
  /** The requester's probe number. */
  readonly probe: number;
  readonly cancel: () => void;
}

export class Detector {
  readonly #suspicions: Suspicions;
  #probeOrder: PeerKey[] = [];
  #nextProbe = 0;
  #probes = 0;
  #probe: Probe | undefined;
  /** By the number of the indirect ping. */
  readonly #indirect = new Map<number, IndirectPing>();
  /** The monotonic time of the last response from any member. */
  #answeredAt = Number.NEGATIVE_INFINITY;
  /**
   * Lifeguard's local health, where 0 is healthy. A higher value lengthens timeouts, because this member may be the
   * slow one.
   */
  #health = 0;
  readonly #timers = { round: () => {}, ask: () => {} };

  constructor(
    readonly me: PeerKey,
    private readonly effects: DetectorEffects,
    private readonly settings: SwimSettings = SWIM_DEFAULTS,
  ) {
    const accused = () => this.#adjustHealth(1);
    this.#suspicions = new Suspicions(me, { ...effects, accused }, settings);
  }

  get health(): number {
    return this.#health;
  }

  /** Whether to route requests away from this member. Only a hint. */
  isSuspected(key: PeerKey): boolean {
    return this.#suspicions.isSuspected(key) && !this.#suspicions.isCutOff;
  }

  add(key: PeerKey, address: string): void {
    const isNew = key !== this.me && this.#suspicions.addressOf(key) === undefined;
    this.#suspicions.add(key, address);
    // Insert at a random position, so that the members do not all probe the newcomer at once.
    if (isNew) this.#probeOrder.splice(Math.floor(this.effects.random.unit() * (this.#probeOrder.length + 1)), 0, key);
  }

  remove(key: PeerKey): void {
    this.#suspicions.remove(key);
    const at = this.#probeOrder.indexOf(key);
    if (at < 0) return;
    this.#probeOrder.splice(at, 1);
    if (at < this.#nextProbe) this.#nextProbe -= 1;
  }

  start(): void {
    const { clock, random } = this.effects;
    this.#timers.round = clock.after(random.unit() * this.settings.periodMs, () => this.#round());
  }

  stop(): void {
    this.#timers.round();
    this.#timers.ask();
    for (const { cancel } of this.#indirect.values()) cancel();
    this.#indirect.clear();
    this.#suspicions.withdraw(); // nobody would withdraw the reports later
  }

  /** @param address the datagram's source, since the membership log may not have shown the sender yet */
  receive(from: PeerKey, address: string, { what, probe, target, rumors }: Message): void {
    for (const rumor of rumors) this.#suspicions.receive(rumor);
    if (what === 'ping') this.#send(from, address, { what: 'ack', probe });
    else if (what === 'ask') this.#pingFor({ asker: from, address, probe }, target!);
    else this.#answered(what, probe);
  }

  #answered(what: 'ack' | 'nack', number: number): void {
    this.#answeredAt = this.effects.clock.now().mono;
    if (what === 'ack' && this.#indirect.has(number)) this.#answerRequester(number, 'ack');
    const probe = this.#probe;
    if (probe?.number !== number) return; // for an indirect ping, or too late
    if (what === 'ack') probe.isAnswered = true;
    else probe.silentHelpers -= 1;
  }

  #round(): void {
    const { clock } = this.effects;
    const target = this.#next();
    const periodMs = this.settings.periodMs * (this.#health + 1);
    const at = clock.now().mono;
    this.#timers.round = clock.after(periodMs, () => {
      const lateMs = clock.now().mono - at - periodMs;
      const wasPaused = lateMs > this.settings.periodMs * INDIRECT_PROBE_AFTER;
      this.#finishProbe(wasPaused);
      if (!wasPaused) this.#suspicions.report();
      this.#round();
    });
    if (target === undefined) return;
    this.#probes += 1;
    const probe = { number: this.#probes, target, at, isAnswered: false, silentHelpers: 0, hasHelpers: false };
    this.#probe = probe;
    this.#ping(target, probe.number);
    this.#timers.ask = clock.after(periodMs * INDIRECT_PROBE_AFTER, () => this.#probeIndirectly(probe));
  }

  /** Round-robin in an order that is reshuffled on each pass, which bounds the time between two probes of a member. */
  #next(): PeerKey | undefined {
    if (this.#nextProbe >= this.#probeOrder.length) {
      this.#nextProbe = 0;
      const shuffled = this.#probeOrder.map((key) => ({ key, at: this.effects.random.unit() }));
      this.#probeOrder = shuffled.sort((a, b) => a.at - b.at).map(({ key }) => key);
    }
    this.#nextProbe += 1;
    return this.#probeOrder[this.#nextProbe - 1];
  }

  #probeIndirectly(probe: Probe): void {
    if (probe.isAnswered || this.#suspicions.addressOf(probe.target) === undefined) return;
    this.#ping(probe.target, probe.number); // the first ping may have been lost
    const helpers = this.#helpers(probe.target);
    probe.silentHelpers = helpers.length;
    probe.hasHelpers = helpers.length > 0;
    for (const helper of helpers) {
      const message = { what: 'ask', probe: probe.number, target: probe.target } as const;
      this.#send(helper, this.#suspicions.addressOf(helper)!, message);
    }
  }

  /** Picks random helpers that are not suspected. */
  #helpers(target: PeerKey): PeerKey[] {
    const helpers = new Set<PeerKey>();
    for (let tries = 0; tries < 5 * this.settings.helpers && helpers.size < this.settings.helpers; tries += 1) {
      const key = this.#probeOrder[Math.floor(this.effects.random.unit() * this.#probeOrder.length)]!;
      if (key !== target && !this.#suspicions.isSuspected(key)) helpers.add(key);
    }
    return [...helpers];
  }

  /** @param wasPaused whether this process was paused, so that responses may still be unread */
  #finishProbe(wasPaused: boolean): void {
    const probe = this.#probe;
    this.#probe = undefined;
    if (probe === undefined) return;
    if (probe.isAnswered) {
      this.#adjustHealth(-1);
      this.#suspicions.answered(probe.target);
      return;
    }
    // Helpers that did not even send a nack suggest that this member is the slow or isolated one.
    this.#adjustHealth(probe.hasHelpers ? probe.silentHelpers : 1);
    // A member that gets no response from anyone is isolated itself, even if their pings reach it.
    const isIsolated = probe.hasHelpers && this.#answeredAt < probe.at;
    if (!wasPaused && !isIsolated) this.#suspicions.suspect(probe.target);
  }

  #adjustHealth(by: number): void {
    this.#health = Math.min(this.settings.worstHealth, Math.max(0, this.#health + by));
  }

  #pingFor(request: Omit<IndirectPing, 'cancel'>, target: PeerKey): void {
    if (this.#suspicions.addressOf(target) === undefined || this.#indirect.size >= MAX_INDIRECT_PINGS) {
      this.#send(request.asker, request.address, { what: 'nack', probe: request.probe });
      return;
    }
    this.#probes += 1;
    const number = this.#probes;
    const giveUpMs = this.settings.periodMs * GIVE_UP_AFTER;
    const cancel = this.effects.clock.after(giveUpMs, () => this.#answerRequester(number, 'nack'));
    this.#indirect.set(number, { ...request, cancel });
    this.#ping(target, number);
  }

  #answerRequester(number: number, what: 'ack' | 'nack'): void {
    const { asker, address, probe, cancel } = this.#indirect.get(number)!;
    cancel();
    this.#indirect.delete(number);
    this.#send(asker, address, { what, probe });
  }

  #ping(target: PeerKey, probe: number): void {
    this.#send(target, this.#suspicions.addressOf(target)!, { what: 'ping', probe });
  }

  #send(to: PeerKey, address: string, message: Omit<Message, 'rumors'>): void {
    this.effects.send(to, address, { ...message, rumors: this.#suspicions.rumorsFor(to, MAX_RUMORS) });
  }
}
