/**
 * The failure detector for this gateway's sessions, for orphaned sessions and for other gateways. It counts only time
 * in which this gateway was running and held its lease, so a table outage or a local pause expires nobody.
 */
import type { Clock, Instant } from '../base/clock.js';
import { Waits } from '../lease/observed-age.js';
import { waitMs } from '../lease/timing.js';
import type { Entry } from './batch.js';
import type { Fold } from './replicated-state.js';

interface Heard {
  readonly epoch: number;
  at: number;
  /** Its expiry has been proposed. The client gets no response until the log has decided. */
  isEnding: boolean;
}

type AnyFold = Pick<Fold<unknown, unknown, unknown, unknown>, 'sessions' | 'gateways'>;

/** A conditional entry: the log ignores it if the session has moved or the gateway has written since. */
type Verdict = Extract<Entry, { do: 'expire' | 'leave' }>;

export class Silence {
  /** The time counted up to the last check. */
  #counted = 0;
  #lookedAt: Instant;
  readonly #heard = new Map<number, Heard>();
  #gateways: Waits;

  constructor(
    private readonly clock: Clock,
    private readonly timings: { readonly leaseMs: number; readonly drift: number },
    /** How often {@link check} is called. */
    private readonly everyMs: number,
  ) {
    this.#lookedAt = clock.now();
    this.#gateways = new Waits(timings.drift);
  }

  /** Records activity of a session. Returns false if the session is expiring and must not be answered. */
  hear(id: number): boolean {
    const heard = this.#heard.get(id);
    if (heard === undefined || heard.isEnding) return false;
    heard.at = Math.max(heard.at, this.#now());
    return true;
  }

  /**
   * Starts the timeout of a session.
   * @param hasMoved whether it came from another gateway. That one may answer the client for one more lease, so the
   * timeout starts after that
   */
  begin(id: number, epoch: number, hasMoved = false): void {
    const { leaseMs, drift } = this.timings;
    const at = this.#now() + (hasMoved ? waitMs(leaseMs, drift) : 0);
    this.#heard.set(id, { epoch, at, isEnding: false });
  }

  /**
   * Returns the expiries and evictions that are due.
   * @param me this gateway's id
   * @param hasLease whether its lease has been valid since the last check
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
    // Every gateway sees an orphaned session. The one with the lowest id expires it; the others wait one more lease.
    const patienceMs = me === Math.min(...gateways.keys()) ? 0 : leaseMs;
    for (const [session, { gateway, epoch, ttlMs }] of sessions) {
      if (gateway !== me && gateway !== 0) continue;
      const heard = this.#heard.get(session);
      if (heard?.epoch !== epoch) {
        this.begin(session, epoch);
      } else if (this.#counted - heard.at >= ttlMs * (1 + drift) + (gateway === 0 ? patienceMs : 0)) {
        heard.isEnding = true;
        heard.at = this.#counted; // proposed again after another timeout if this entry is lost
        yield { do: 'expire', session, epoch };
      }
    }
    for (const session of this.#heard.keys()) if (!sessions.has(session)) this.#heard.delete(session);
  }

  /** The counted time. A pause adds at most two check intervals. */
  #now(): number {
    return this.#counted + Math.min(this.clock.now().mono - this.#lookedAt.mono, 2 * this.everyMs);
  }
}
