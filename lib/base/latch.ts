/**
 * One-shot events, such as a stop or a wake-up. Users and the SDK get an `AbortSignal`; internally a latch is used
 * instead. Its listeners are easy to remove, it costs a tenth as much, and combining latches leaks nothing on the
 * longer-lived one (`AbortSignal.any` does on Node 20).
 */

/** The read-only side of a {@link Latch}. */
export interface Once {
  readonly isSet: boolean;
  /** Calls `run` when the latch is set, or immediately if it already is. Returns a function that unsubscribes. */
  onceSet(run: () => void): () => void;
}

const NOTHING = () => {};

export class Latch implements Once {
  #isSet = false;
  /** An array, because there are rarely more than two listeners. */
  #waiting: (() => void)[] = [];

  get isSet(): boolean {
    return this.#isSet;
  }

  /** Sets the latch and calls its listeners. Idempotent. */
  set(): void {
    if (this.#isSet) return;
    this.#isSet = true;
    for (let run = this.#waiting.shift(); run !== undefined; run = this.#waiting.shift()) run();
  }

  onceSet(run: () => void): () => void {
    if (this.#isSet) {
      run();
      return NOTHING;
    }
    this.#waiting.push(run);
    return () => {
      const place = this.#waiting.lastIndexOf(run);
      // The newest listener usually leaves first, and `pop` keeps the array's capacity.
      if (place >= 0 && place === this.#waiting.length - 1) this.#waiting.pop();
      else if (place >= 0) this.#waiting.splice(place, 1);
    };
  }
}

/** A latch that is set with the first of `all`. Call `release` to unsubscribe from long-lived inputs. */
export function firstOf(...all: readonly (Once | AbortSignal | undefined)[]): Once & { release(): void } {
  const first = new Latch();
  const release = all.map((one) => one && onceSet(one, () => first.set()));
  return Object.assign(first, {
    release() {
      for (const letGo of release) letGo?.();
    },
  });
}

/**
 * Like {@link firstOf}, for APIs that require an `AbortSignal`. On Node 20, `AbortSignal.any` can be garbage-collected
 * with its timeouts while still awaited, and leaks on long-lived inputs.
 */
export function anySignal(...all: readonly (Once | AbortSignal | undefined)[]): {
  signal: AbortSignal;
  release(): void;
} {
  const controller = new AbortController();
  const release = all.map(
    (one) => one && onceSet(one, () => controller.abort(one instanceof AbortSignal ? one.reason : undefined)),
  );
  return {
    signal: controller.signal,
    release() {
      for (const letGo of release) letGo?.();
    },
  };
}

/** Resolves when any input is set or aborted, and unsubscribes from all of them. */
export function anySet(...all: readonly (Once | AbortSignal)[]): Promise<void> {
  return new Promise((resolve) => {
    const letGo: (() => void)[] = [];
    const done = () => {
      for (const one of letGo) one();
      resolve();
    };
    for (const one of all) {
      if (isSet(one)) return done();
      letGo.push(onceSet(one, done));
    }
  });
}

/** Whether a latch is set, or a signal aborted. */
export const isSet = (one: Once | AbortSignal): boolean => (one as Once).isSet ?? (one as AbortSignal).aborted;

/** {@link ReadonlyLatch.onceSet} for a latch or a signal. */
export function onceSet(one: Once | AbortSignal, run: () => void): () => void {
  if (!(one instanceof AbortSignal)) return one.onceSet(run);
  if (one.aborted) {
    run();
    return NOTHING;
  }
  one.addEventListener('abort', run, { once: true });
  return () => one.removeEventListener('abort', run);
}
