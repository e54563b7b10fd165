/**
 * Simulates cloning a running process, as when a virtual machine is restored from a snapshot.
 *
 * A running election's objects cannot be copied. So a second election runs in lockstep from the start: it has the same
 * clock, random numbers and replies as the first, and sends nothing. At the moment of the clone both have the same
 * state, including requests in flight. From then on the clone has its own machine, random source and requests. Its
 * requests in flight fail, because connections are not cloned; the original's continue.
 */

import { TenureError } from '../../base/errors.js';
import type { Random } from '../../base/random.js';
import type { Hint } from '../../candidate/hint.js';
import type { Datagrams } from '../../election/wake/datagrams.js';
import type { RaiseWrite } from '../../lease/store.js';
import type { SimulatedHost } from '../kernel/machine.js';

interface Call {
  readonly name: PropertyKey;
  readonly args: readonly unknown[];
  readonly answer: Promise<unknown>;
}

type Method = (...args: unknown[]) => Promise<unknown>;

export class Lockstep {
  /**
   * The clone made a different call than the original, or made it first. Rounding errors in timers cause this about
   * once in thousands of runs, which then have no clone.
   */
  broken = false;
  #released = false;
  readonly #calls: Call[] = [];
  #repeated = 0;
  readonly #draws: (number | string)[] = [];
  #redrawn = 0;
  readonly #waiting: (() => void)[] = [];
  #cloneHears: ((hint: Hint) => void) | undefined;

  /** Ends the lockstep. */
  release(): void {
    this.#released = true;
    for (const run of this.#waiting.splice(0)) run();
  }

  get released(): boolean {
    return this.#released;
  }

  onceReleased(run: () => void): void {
    if (this.#released) run();
    else this.#waiting.push(run);
  }

  /** Wraps the original's store, and records its calls. */
  recording<T extends object>(store: T): T {
    return withMethods(store, (name, method) => (...args) => {
      const answer = method(...args);
      if (!this.#released) this.#calls.push({ name, args, answer });
      return answer;
    });
  }

  /** The original's last write to the fence. The clone knows its nonce, and recognises it as its own. */
  get raised(): RaiseWrite | undefined {
    return this.#calls.findLast(({ name }) => name === 'raise')?.args[0] as RaiseWrite | undefined;
  }

  /** Wraps the clone's store: replays the original's replies until the lockstep ends. */
  repeating<T extends object>(store: T, machine: SimulatedHost): T {
    return withMethods(store, (name, method) => (...args) => {
      if (this.#released) return method(...args);
      const call = this.#calls[this.#repeated];
      this.#repeated += 1;
      if (call?.name === name) return this.#untilReleased(call.answer, machine);
      this.broken = true;
      return Promise.reject(new TenureError('RequestFailed', 'The clone is out of step with its original.'));
    });
  }

  #untilReleased(answer: Promise<unknown>, machine: SimulatedHost): Promise<unknown> {
    return new Promise((resolve, reject) => {
      let settled = false;
      const settle = (how: () => void) => {
        if (!settled) how();
        settled = true;
      };
      const answered = (how: () => void) => {
        if (!this.#released) settle(how);
      };
      answer.then(
        (result) => answered(() => resolve(result)),
        (error) => answered(() => reject(error)),
      );
      const breaksOff = () => settle(() => reject(new TenureError('RequestFailed', 'The connection was not cloned.')));
      this.#waiting.push(() => void machine.clock.after(1, breaksOff));
    });
  }

  /** Wraps the datagrams of either: until the lockstep ends, the clone hears what the original hears, and sends none. */
  sharing(datagrams: Datagrams, isCopy: boolean): Datagrams {
    return {
      get address() {
        return datagrams.address;
      },
      listen: (onHint, listening, failed) => {
        if (isCopy) this.#cloneHears = onHint;
        const hear = (hint: Hint) => {
          onHint(hint);
          if (!this.#released) this.#cloneHears?.(hint);
        };
        datagrams.listen(hear, listening, failed);
      },
      send: (hint, to) => {
        if (!isCopy || this.#released) datagrams.send(hint, to);
      },
      close: () => datagrams.close(),
    };
  }

  /** Wraps the original's random source, and records its values. */
  drawing(random: Random): Random {
    const drawn = <T extends number | string>(value: T): T => {
      if (!this.#released) this.#draws.push(value);
      return value;
    };
    return { unit: () => drawn(random.unit()), id: () => drawn(random.id()) };
  }

  /** Wraps the clone's random source: replays the original's values until the lockstep ends. */
  redrawing(random: Random): Random {
    const again = <T extends number | string>(kind: 'number' | 'string', draw: () => T): T => {
      if (this.#released) return draw();
      const value = this.#draws[this.#redrawn];
      this.#redrawn += 1;
      if (typeof value === kind) return value as T;
      this.broken = true;
      return draw();
    };
    return { unit: () => again('number', () => random.unit()), id: () => again('string', () => random.id()) };
  }
}

/** A proxy of the object with every method replaced. */
function withMethods<T extends object>(object: T, replace: (name: PropertyKey, method: Method) => Method): T {
  return new Proxy(object, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name, target);
      if (typeof value !== 'function') return value;
      return replace(name, (...args) => Reflect.apply(value, target, args));
    },
  });
}
