/**
 * The guarantees that remain when a running process is cloned with its memory.
 *
 * If it was leading, both copies lead. The first to renew keeps the term, and the other finds out from its next write
 * or when its lease ends. A heartbeat that was in flight can be acknowledged to both, so both may lead for one lease
 * after the clone. The same applies to a term that was won but whose work had not started, because both recognise the
 * raised fence as theirs. After that lease all guarantees hold again. Of two copies of a standby, only one ever starts
 * the work of a term.
 */
import type { FenceRecord } from '../../lease/record.js';
import type { SimulatedHost } from '../kernel/machine.js';
import type { Scheduler } from '../kernel/scheduler.js';
import type { ObservedLeadership } from './observed-leadership.js';
import { raisedTo } from './table.js';

export class Clones {
  /** How many processes were cloned. */
  count = 0;
  /**
   * The leaderships of clones that are still in lockstep. They are queried like the originals', because a query has
   * side effects.
   */
  readonly #inStep: ObservedLeadership[] = [];
  readonly #begun = new Set<string>();
  /** Terms whose fence had been raised, or was being raised, but whose work had not started at the time of a clone. */
  readonly #raisedTwice = new Set<string>();

  /** @param drift the maximum error of a clock's rate */
  constructor(
    private readonly world: Scheduler,
    private readonly drift: number,
  ) {}

  /** Work starts in a clone that is still in lockstep, and so is indistinguishable from its original. */
  ledInStep(entry: ObservedLeadership): void {
    this.#inStep.push(entry);
  }

  /** Queries the clones' leaderships, as the checker queries the originals'. */
  queryInStep(): void {
    for (const { machine, leadership } of this.#inStep) {
      // A shared timer fires on the original first. A query must not end the clone's term before its own timer has
      // fired.
      if (machine.isInStep && !leadership.signal.aborted) leadership.remainingMs();
    }
  }

  /**
   * Records that a process was cloned.
   * @param raised its last write to the fence
   * @returns the leaderships that the clone has from now on
   */
  happened(
    original: SimulatedHost,
    raised: FenceRecord | undefined,
    led: readonly ObservedLeadership[],
  ): readonly ObservedLeadership[] {
    this.count += 1;
    if (raised !== undefined && !this.#begun.has(raisedTo(raised))) this.#raisedTwice.add(raisedTo(raised));
    const copied = this.#inStep.splice(0).filter(({ leadership }) => leadership.remainingMs() > 0);
    for (const copy of copied) {
      this.#excuse(copy);
      for (const one of led) if (one.machine === original && one.attempt === copy.attempt) this.#excuse(one);
    }
    return copied;
  }

  /** Whether another process has already started this term's work, without an excuse. */
  beganBefore(entry: ObservedLeadership): boolean {
    const term = raisedTo({ term: entry.leadership.term, attempt: entry.attempt });
    const isKnown = this.#begun.has(term);
    this.#begun.add(term);
    if (!this.#raisedTwice.has(term)) return isKnown;
    this.#excuse(entry);
    return false;
  }

  /** Whether it cannot have found out about its clone yet. */
  excuses({ excusedUntil }: ObservedLeadership): boolean {
    return this.world.now <= excusedUntil;
  }

  /** Whether a release of its term may come from its clone. A copy that is paused or has lost the term delays none. */
  excusesRelease(entry: ObservedLeadership): boolean {
    const wasCloned = entry.excusedUntil > Number.NEGATIVE_INFINITY;
    return this.excuses(entry) || (wasCloned && (entry.machine.frozen || entry.overAt !== undefined));
  }

  #excuse(entry: ObservedLeadership): void {
    entry.excusedUntil = this.world.now + entry.leaseMs / (1 - this.drift);
  }
}
