/**
 * Fairness between gateways that write to the table themselves: new ones, those that cannot reach the writer, and all
 * those of a cell that does not share slots yet. Without it, a busy gateway with low latency would win every slot, and
 * the others would be evicted.
 */
import type { SlotBody } from '../state/batch.js';
import type { GatewayMember } from '../state/replicated-state.js';

/** A gateway that has skipped this many rounds counts as idle. */
const IDLE_ROUNDS = 4;
/**
 * The bounds of a gap, as divisors of the lease. The upper bound limits every other wait too, so that heartbeats stay
 * on time.
 */
const SHORTEST_GAP = 100;
const LONGEST_GAP = 30;

interface Rival {
  readonly slot: number;
  readonly tookMs: number;
}

export class WriteFairness {
  /** The other gateways that have recently written for their clients. */
  readonly #rivals = new Map<number, Rival>();
  /** When this gateway last paused long enough for any other gateway to write. */
  #gapAt = Number.NEGATIVE_INFINITY;
  /** The latency of an idle gateway that has used that pause. More of them may be waiting. */
  #visitorMs: number | undefined;
  #isAfterGap = false;

  constructor(private readonly leaseMs: number) {}

  get rivals(): number {
    return this.#rivals.size;
  }

  /** Records a slot that another gateway has written. */
  onRivalSlot(slot: number, { gateway, bytes, tookMs }: SlotBody): void {
    if (bytes > 0) this.#rivals.set(gateway, { slot, tookMs });
    else if (this.#isAfterGap) this.#visitorMs = tookMs;
  }

  /**
   * Returns how long the winner of a slot waits before its next write.
   * @param last the newest slot
   * @param ownMs the latency of this gateway's last write
   */
  waitMs(others: readonly GatewayMember[], last: number, ownMs: number, now: number): number {
    const visitorMs = this.#visitorMs;
    const isGap = now - this.#gapAt >= this.leaseMs / 3;
    if (isGap) this.#gapAt = now;
    this.#isAfterGap = isGap || visitorMs !== undefined;
    this.#visitorMs = undefined;
    const waitMs = isGap ? this.#gapMs(others) : Math.max(3 * (visitorMs ?? 0), this.#yieldMs(last, ownMs));
    return Math.min(this.leaseMs / LONGEST_GAP, waitMs);
  }

  /**
   * The loser of a slot learns it from the rejection and tries the next slot at once. The winner therefore waits for an
   * eighth of the loser's write latency, plus twice the difference between their latencies, plus one write for each
   * round that the loser has missed.
   */
  #yieldMs(last: number, ownMs: number): number {
    const count = this.#rivals.size;
    let waitMs = 0;
    for (const [gateway, { slot, tookMs }] of this.#rivals) {
      const missed = (last - slot) / count - 1;
      if (last - slot >= IDLE_ROUNDS * count) this.#rivals.delete(gateway);
      else waitMs = Math.max(waitMs, 2 * (tookMs - Math.ceil(ownMs)) + (missed + 1 / 8) * tookMs);
    }
    return waitMs;
  }

  /** A pause in which any gateway can catch up and write, even one that has never won a slot. */
  #gapMs(members: readonly GatewayMember[]): number {
    // The latency of a gateway that has only just joined is unknown.
    if (members.some(({ accepted }) => accepted === 0)) return this.leaseMs;
    return Math.max(this.leaseMs / SHORTEST_GAP, ...members.map(({ tookMs }) => 4 * tookMs));
  }
}
