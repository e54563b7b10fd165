/**
 * Which have been silent for too long: clients whose sessions this gateway serves, sessions that no gateway serves, and the other gateways. Only
 * time counts in which this gateway was trusted and ran: after an outage of the table, or a pause of its own, nobody is dead for it.
 */
import type { Clock, Instant } from '../base/clock.js';
import { Waits } from '../lease/observed-age.js';
import { waitMs } from '../lease/timing.js';
import type { Entry } from './batch.js';
import type { Fold } from './replicated-state.js';

interface Heard {
  readonly epoch: number;
  at: number;
  /** It was proposed to the log that it ends: its client gets no answer until the log has decided. */
  isEnding: boolean;
}

type AnyFold = Pick<Fold<unknown, unknown, unknown, unknown>, 'sessions' | 'gateways'>;

/** What a silence means: an entry for the log, which accepts it only if nothing has changed meanwhile. */
type Verdict = Extract<Entry, { do: 'expire' | 'leave' }>;

export class Silence {
  /** The time that counts, up to the last look. */
  #counted = 0;
  #lookedAt: Instant;
  readonly #heard = new Map<number, Heard>();
  #gateways: Waits;

  constructor(
    private readonly clock: Clock,
    private readonly timings: { readonly leaseMs: number; readonly drift: number },
    /** How often {@link look} is called, in ms. */
    private readonly everyMs: number,
  ) {
    this.#lookedAt = clock.now();
    this.#gateways = new Waits(timings.drift);
  }

  /** A client that this gateway serves has said something. False if it may not be answered: its session is about to end. */
  hear(id: number): boolean {
    const heard = this.#heard.get(id);
    if (heard === undefined || heard.isEnding) return false;
    heard.at = Math.max(heard.at, this.#now());
    return true;
  }

  /**
   * The session is served here from now on.
   * @param hasMoved the gateway before may not know it yet, and answer the client for up to a lease: its silence begins after that
   */
  begin(id: number, epoch: number, hasMoved = false): void {
    const { leaseMs, drift } = this.timings;
    const at = this.#now() + (hasMoved ? waitMs(leaseMs, drift) : 0);
    this.#heard.set(id, { epoch, at, isEnding: false });
  }

  /**
   * @param me the number of this gateway
   * @param isTrusted whether it may judge others now, and could since the last look
   */
  look({ sessions, gateways }: AnyFold, me: number, isTrusted: boolean): Verdict[] {
    const now = this.clock.now();
    if (isTrusted) this.#counted = this.#now();
    this.#lookedAt = now;
    if (!isTrusted) {
      this.#gateways = new Waits(this.timings.drift);
      return [];
    }
    return [...this.#silentGateways(gateways, me, now), ...this.#silentClients(sessions, gateways, me)];
  }

  *#silentGateways(gateways: AnyFold['gateways'], me: number, now: Instant): Generator<Verdict> {
    const isSilent = this.#gateways.look(now);
    for (const [gateway, { accepted, leaseMs }] of gateways) {
      if (gateway !== me && isSilent(`${gateway}.${accepted}`, leaseMs)) yield { do: 'leave', gateway, accepted };
    }
  }

  *#silentClients(sessions: AnyFold['sessions'], gateways: AnyFold['gateways'], me: number): Generator<Verdict> {
    const { leaseMs, drift } = this.timings;
    // All gateways see a session that nobody serves. The first of them ends it; the others only if that one does not.
    const patienceMs = me === Math.min(...gateways.keys()) ? 0 : leaseMs;
    for (const [session, { gateway, epoch, ttlMs }] of sessions) {
      if (gateway !== me && gateway !== 0) continue;
      const heard = this.#heard.get(session);
      if (heard?.epoch !== epoch) {
        this.begin(session, epoch);
      } else if (this.#counted - heard.at >= ttlMs * (1 + drift) + (gateway === 0 ? patienceMs : 0)) {
        heard.isEnding = true;
        heard.at = this.#counted; // asked again, if the log does not get to hear of it
        yield { do: 'expire', session, epoch };
      }
    }
    for (const session of this.#heard.keys()) if (!sessions.has(session)) this.#heard.delete(session);
  }

  /** Never runs ahead of the clock: of a pause, no more than two looks count. */
  #now(): number {
    return this.#counted + Math.min(this.clock.now().mono - this.#lookedAt.mono, 2 * this.everyMs);
  }
}
