/**
 * Shares the event loop among the connections of a gateway. They have one time budget together, so that the cell's
 * heartbeats run on time however many are busy, and each gets an equal part of it.
 */
import type { Clock } from '../../base/clock.js';

/** The length of a time slice, after which the event loop runs. A write spans several of them, on as little as a quarter of a CPU. */
const BUDGET_MS = 4;
/** How long one connection is served before the next. */
const QUANTUM_MS = 1;
const MAX_DEBT_MS = 100;

/** The work of one connection. */
export interface Runnable {
  /** Whether {@link step} has something to do now. Call {@link Scheduler.wake} when this may have become true. */
  readonly isReady: boolean;
  /** Whether the next step is cheap, such as a ping or a handshake. It then overtakes the busy connections. */
  readonly isLight: boolean;
  /** Does one piece of work, such as one request. */
  step(): void;
}

export class Scheduler {
  readonly #clock: Clock;
  readonly #report: (cause: unknown) => void;
  /** Runnables that were idle and have a light step. Each gets one quantum, and then joins the others. */
  readonly #express = new Set<Runnable>();
  readonly #busy = new Set<Runnable>();
  /** How far a runnable has overrun its quanta. It sits out that many rounds. */
  readonly #debtMs = new WeakMap<Runnable, number>();
  /** The time used in this time slice. */
  #spentMs = 0;
  #isTimeSliceDue = false;
  #isRunning = false;

  /** @param report receives what a step throws */
  constructor(clock: Clock, report: (cause: unknown) => void) {
    this.#clock = clock;
    this.#report = report;
  }

  /** Runs the runnable at once if there is time and no other is waiting, and otherwise queues it. */
  wake(runnable: Runnable): void {
    if (this.#express.has(runnable) || this.#busy.has(runnable) || !runnable.isReady) return;
    const isFree = !this.#isRunning && this.#spentMs < BUDGET_MS && this.#express.size + this.#busy.size === 0;
    (!isFree && runnable.isLight ? this.#express : this.#busy).add(runnable);
    if (isFree) this.#serveAll(this.#busy, BUDGET_MS);
    this.#planTimeSlice();
  }

  #planTimeSlice(): void {
    if (this.#isTimeSliceDue) return;
    this.#isTimeSliceDue = true;
    setImmediate(() => {
      this.#isTimeSliceDue = false;
      this.#spentMs = 0;
      if (this.#express.size + this.#busy.size === 0) return;
      this.#planTimeSlice();
      // Each queue gets a part of every time slice, so neither can starve the other.
      this.#serveAll(this.#express, BUDGET_MS / 2);
      this.#serveAll(this.#busy, Math.max(BUDGET_MS, this.#spentMs + QUANTUM_MS));
      this.#serveAll(this.#express, BUDGET_MS);
    });
  }

  /** Round robin: the iteration also visits the runnables that are queued again during it. */
  #serveAll(queue: Set<Runnable>, untilMs: number): void {
    for (const runnable of queue) {
      if (this.#spentMs >= untilMs) return;
      queue.delete(runnable);
      this.#serve(runnable);
    }
  }

  #serve(runnable: Runnable): void {
    const creditMs = QUANTUM_MS - (this.#debtMs.get(runnable) ?? 0);
    const startMs = this.#clock.now().mono;
    let tookMs = 0;
    this.#isRunning = true;
    // Light steps run in spite of a debt, which may come from a pause of the whole process.
    while (tookMs < QUANTUM_MS && runnable.isReady && (tookMs < creditMs || runnable.isLight)) {
      try {
        runnable.step();
      } catch (error) {
        this.#report(error);
      }
      tookMs = this.#clock.now().mono - startMs;
    }
    this.#isRunning = false;
    this.#spentMs += tookMs;
    if (tookMs > creditMs) this.#debtMs.set(runnable, Math.min(MAX_DEBT_MS, tookMs - creditMs));
    else this.#debtMs.delete(runnable);
    this.#express.delete(runnable);
    if (runnable.isReady) this.#busy.add(runnable);
  }
}
