/**
 * The discrete-event scheduler: virtual time, an event queue and a seeded random source. The same seed gives the same
 * run.
 */

import { nextTick } from 'node:process';
import { internalErrors } from '../../base/errors.js';
import type { SeededRandom } from '../../base/seeded-random.js';

interface Event {
  readonly at: number;
  readonly order: number;
  run: (() => void) | undefined;
  /** The event runs no asynchronous code, so no microtasks need draining. */
  readonly inert: boolean;
}

/** More events than this at one instant mean an endless loop. */
const MAX_EVENTS_PER_INSTANT = 10_000;

/** The simulation's true time, in ms, and its pending events. */
export class Scheduler {
  now = 0;
  events = 0;
  /** The number of calls to {@link runUntil}. Between two calls, the test may have changed anything. */
  runs = 0;
  #order = 0;
  #atOnce = 0;
  readonly #heap: Event[] = [];

  constructor(readonly random: SeededRandom) {}

  after(ms: number, run: () => void): () => void {
    const event = this.#schedule(ms, run, false);
    return () => {
      event.run = undefined;
    };
  }

  /** Schedules an event in the network or the table, which touches no candidate and settles no promise. */
  afterInertly(ms: number, run: () => void): void {
    this.#schedule(ms, run, true);
  }

  #schedule(ms: number, run: () => void, inert: boolean): Event {
    this.#order += 1;
    const event: Event = { at: Math.max(this.now + ms, this.now), order: this.#order, run, inert };
    this.#push(event);
    return event;
  }

  /** Runs all events up to `time`. After each one, it drains the microtasks and calls `check`. Rejects on any `InternalError`. */
  runUntil(time: number, check: () => void): Promise<void> {
    this.runs += 1;
    let onBug = (_: unknown) => {};
    return new Promise<void>((resolve, reject) => {
      onBug = reject;
      internalErrors.subscribe(onBug);
      // Callbacks instead of promises, because a run has thousands of events. A `nextTick` callback that is queued from
      // a microtask runs only once the microtask queue is empty.
      const safely = (run: () => void) => () => {
        try {
          run();
        } catch (error) {
          reject(error);
        }
      };
      const drained = safely(() => {
        check();
        runEvents();
      });
      const afterMicrotasks = () => nextTick(drained);
      const settled = Promise.resolve(); // `queueMicrotask()` would allocate an async context each time
      const runEvents = () => {
        for (let event = this.#next(time); event !== undefined; event = this.#next(time)) {
          event.run!();
          if (!event.inert) {
            if (this.events % YIELD_EVERY === 0) setImmediate(drained);
            else void settled.then(afterMicrotasks);
            return;
          }
          check();
        }
        this.now = time;
        resolve();
      };
      queueMicrotask(() => nextTick(safely(runEvents)));
    }).finally(() => internalErrors.unsubscribe(onBug));
  }

  /** Removes the next event up to `time`, and advances the clock to it. */
  #next(time: number): Event | undefined {
    for (let next = this.#heap[0]; next !== undefined && next.at <= time; next = this.#heap[0]) {
      this.#pop();
      if (next.run === undefined) continue;
      this.#atOnce = next.at > this.now ? 0 : this.#atOnce + 1;
      if (this.#atOnce > MAX_EVENTS_PER_INSTANT)
        throw new Error(`Virtual time is stuck at ${this.now}: the code is in an endless loop.`);
      this.now = next.at;
      this.events += 1;
      return next;
    }
    return undefined;
  }

  #push(event: Event): void {
    const heap = this.#heap;
    let i = heap.push(event) - 1;
    while (i > 0) {
      const parent = (i - 1) >> 1;
      if (!before(event, heap[parent]!)) break;
      heap[i] = heap[parent]!;
      i = parent;
    }
    heap[i] = event;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    if (heap.length === 0) return;
    let i = 0;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && before(heap[child + 1]!, heap[child]!)) child += 1;
      if (!before(heap[child]!, last)) break;
      heap[i] = heap[child]!;
      i = child;
    }
    heap[i] = last;
  }
}

const before = (a: Event, b: Event): boolean => a.at < b.at || (a.at === b.at && a.order < b.order);

/** Yields to the real event loop this often, so that garbage is collected and messages are handled. */
const YIELD_EVERY = 5_000;
