/** The pause of a standby between two looks. Whatever wakes the candidate ends it. */
import { type Clock, sleep } from '../../base/clock.js';
import { anySet, Latch, type Once } from '../../base/latch.js';
import type { Version } from '../../lease/record.js';

export class Pause {
  #wake = new Latch();
  #isWoken = false;
  #named: Version | undefined;
  #isNamed = new Latch();

  constructor(private readonly clock: Clock) {}

  /** The last one ended because the candidate was woken, not because it was time to look. */
  get isWoken(): boolean {
    return this.#isWoken;
  }

  /**
   * Ends this one, or the next.
   * @param named the version that a datagram has named, if one did
   */
  end(named?: Version): void {
    this.#named = named ?? this.#named;
    if (named !== undefined) this.#isNamed.set();
    this.#wake.set();
  }

  /** The version that was named since this was last asked. */
  named(): Version | undefined {
    const named = this.#named;
    this.#named = undefined;
    this.#isNamed = new Latch();
    return named;
  }

  /** What a look shows. Undefined if a datagram names a version before: that need not wait for the answer. */
  unlessNamed<T>(look: Promise<T>): Promise<T | undefined> {
    return Promise.race([look, anySet(this.#isNamed).then(() => undefined)]);
  }

  /** @param mono monotonic ms */
  async until(mono: number, stop: Once): Promise<void> {
    await sleep(this.clock, mono - this.clock.now().mono, stop, this.#wake);
    this.#isWoken = this.#wake.isSet;
    if (this.#isWoken) this.#wake = new Latch();
  }
}
