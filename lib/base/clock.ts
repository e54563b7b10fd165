/**
 * Clocks and timers. Protocol code is given a `Clock` and never reads the time itself, so it runs unchanged in the
 * simulator.
 */
import { isSet, onceSet, type ReadonlyLatch } from './latch.js';

/** A reading of both local clocks, in milliseconds. */
export interface Instant {
  /** Monotonic time. It never jumps, but may pause while a virtual machine is suspended. */
  readonly mono: number;
  /** Wall-clock time since the epoch. It may jump, but keeps running during a suspension. */
  readonly wall: number;
}

/** The local clocks and timers. */
export interface Clock {
  now(): Instant;
  /** Calls `run` once, no sooner than `ms` from now. Returns a function that cancels the timer. */
  after(ms: number, run: () => void): () => void;
}

/** The system clock. */
export const realClock: Clock = {
  now: () => ({ mono: performance.now(), wall: Date.now() }),
  after(ms, run) {
    const due = performance.now() + ms;
    // Node's timers may fire up to 1 ms early and have a maximum delay, so re-arm until the deadline has passed.
    const wait = () => setTimeout(fire, Math.min(MAX_TIMER_MS, Math.max(0, Math.ceil(due - performance.now()))));
    const fire = () => {
      if (performance.now() < due) timer = wait();
      else run();
    };
    let timer = wait();
    return () => clearTimeout(timer);
  },
};

const MAX_TIMER_MS = 2 ** 31 - 1;

/** Calls `run` every `ms`. Returns a function that stops the calls. */
export function every(clock: Clock, ms: number, run: () => void): () => void {
  const tick = () => {
    cancel = clock.after(ms, tick);
    run();
  };
  let cancel = clock.after(ms, tick);
  return () => cancel();
}

/**
 * Resolves after `ms`, or as soon as one of `until` is set or aborted. Never rejects, and leaks no timer or listener.
 */
export function sleep(clock: Clock, ms: number, ...until: readonly (ReadonlyLatch | AbortSignal)[]): Promise<void> {
  if (until.some(isSet)) return Promise.resolve();
  return new Promise((resolve) => {
    const done = () => {
      cancel();
      for (const one of unsubscribes) one();
      resolve();
    };
    const cancel = clock.after(ms, done);
    const unsubscribes = until.map((one) => onceSet(one, done));
  });
}
