/**
 * Keeps a gateway that puts its own batches from losing slots, and from making others lose theirs. It waits for its rivals,
 * and reads first if it is likely to be behind: a rejected write is billed like any other, and a read costs a fifth of that.
 */
import { sleep } from '../../../base/clock.js';
import type { ReadonlyLatch } from '../../../base/latch.js';
import type { CellContext } from '../context.js';
import type { MachineTypes } from '../machine.js';
import type { SlotBody } from '../state/batch.js';
import type { Replica } from '../state/replica.js';
import { WriteFairness } from './fairness.js';

/** After finding slots that it did not know of, a gateway reads before it writes for this many leases. */
const READ_FIRST_LEASES = 3;
/** A gateway that has waited for its rivals for as long as this many writes take reads before it writes. */
const LONG_YIELD_WRITES = 3;

export class Contention<M extends MachineTypes> {
  #writeMs = 0;
  /** Consecutive lost writes. Each one returns a single slot. */
  #lostWrites = 0;
  /** How often its `join` has lost to another, and when it tries again. */
  #lostJoins = 0;
  #joinAt = Number.NEGATIVE_INFINITY;
  /** When the latest write was answered, and when it succeeded; undefined if it lost. */
  #answeredAt = Number.NEGATIVE_INFINITY;
  #wonAt: number | undefined;
  /** When a write after a pause last found that this gateway was behind. */
  #behindAt = Number.NEGATIVE_INFINITY;
  /** The read before a put that is still unanswered. */
  #read: { readonly at: number; readonly isToEnd: boolean } | undefined;
  readonly #fairness: WriteFairness;

  constructor(
    private readonly context: CellContext<M>,
    private readonly replica: Replica<M>,
  ) {
    this.#fairness = new WriteFairness(context.timings.leaseMs);
  }

  /** The latency of the latest put. */
  get writeMs(): number {
    return this.#writeMs;
  }

  get rivals(): number {
    return this.#fairness.rivals;
  }

  /** The earliest time for the next `join`. */
  get joinAt(): number {
    return this.#joinAt;
  }

  /** Whether others may have written any number of slots since the latest put. */
  get isAfterPause(): boolean {
    return this.context.clock.now().mono - this.#answeredAt > 2 * this.#writeMs + 1;
  }

  /** @param me this gateway's id */
  async yieldToOthers(me: number, stop: ReadonlyLatch): Promise<void> {
    if (this.#wonAt === undefined) return;
    const { clock } = this.context;
    const { slot, gateways } = this.replica.replicated;
    const now = clock.now().mono;
    const others = [...gateways].flatMap(([id, other]) => (id === me ? [] : [other]));
    const leftMs = this.#fairness.waitMs(others, slot, this.#writeMs, now) - (now - this.#wonAt);
    if (leftMs > 0) await sleep(clock, leftMs, stop);
    // Learning its rivals' slots from one rejection after another would take so long that they stop waiting for it.
    if (this.#fairness.rivals > 0 && leftMs > LONG_YIELD_WRITES * this.#writeMs) await this.replica.catchUp();
  }

  /** @param isToEnd whether it must read the whole log in any case */
  async readIfBehind(isAfterPause: boolean, isToEnd: boolean): Promise<void> {
    const { clock, timings } = this.context;
    const isLikelyBehind = isAfterPause && clock.now().mono - this.#behindAt < READ_FIRST_LEASES * timings.leaseMs;
    // If each try of a put needed a read as well, few would get through a table that fails in part.
    if (this.#read?.isToEnd === isToEnd && clock.now().mono - this.#read.at < timings.leaseMs) return;
    if (isToEnd) await this.replica.catchUpToEnd();
    else if (isLikelyBehind || this.#lostWrites > this.#fairness.rivals + 1) await this.replica.catchUp();
    else return;
    this.#read = { at: clock.now().mono, isToEnd };
  }

  onRivalSlot(slot: number, body: SlotBody<M['command']>): void {
    this.#fairness.onRivalSlot(slot, body);
  }

  onAnswer(sentAt: number, hasWon: boolean): void {
    this.#answeredAt = this.context.clock.now().mono;
    this.#read = undefined;
    this.#writeMs = this.#answeredAt - sentAt;
    this.#lostWrites = hasWon ? 0 : this.#lostWrites + 1;
  }

  /** Called once the slot in the answer has been applied. The wait for rivals starts here. */
  onApplied(hasWon: boolean): void {
    this.#wonAt = hasWon ? this.context.clock.now().mono : undefined;
  }

  onBehind(): void {
    this.#behindAt = this.context.clock.now().mono;
  }

  /** The rejected writes of many gateways that start at once would throttle the heartbeats of the members. */
  onLostJoin(): void {
    const { clock, random, timings } = this.context;
    this.#lostJoins += 1;
    this.#joinAt = clock.now().mono + random.unit() * Math.min(timings.leaseMs, 4 ** this.#lostJoins * this.#writeMs);
  }

  onJoined(): void {
    this.#lostJoins = 0;
  }
}
