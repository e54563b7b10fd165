import type { Clock } from '../../base/clock.js';
import type { Random } from '../../base/random.js';
import type { Scheduler } from './scheduler.js';

/** A simulated machine. It has its own inaccurate clocks, and can pause or die. */
export class SimulatedHost {
  alive = true;
  /** Models both `SIGSTOP` and a blocked event loop: nothing runs, but the clocks advance. */
  #frozen = false;
  /** The calls of {@link block} that have not ended. */
  #blocks = 0;
  #deferred: (() => void)[] = [];
  #monoBase = 0;
  #monoFrom: number;
  #monoStopped = false;
  #wallOffset: number;
  #original: SimulatedHost | undefined;
  #timers = 0;
  #outsideEvents = 0;
  /** When it last resumed from a pause. */
  thawedAt = Number.NEGATIVE_INFINITY;
  readonly clock: Clock;
  readonly random: Random;

  /** @param rate the speed of both clocks relative to true time */
  constructor(
    private readonly world: Scheduler,
    private readonly rate: number,
    wallOffset: number,
  ) {
    this.#monoFrom = world.now;
    this.#monoBase = world.random.between(0, 1e6);
    this.#wallOffset = 1_700_000_000_000 + wallOffset;
    this.clock = {
      now: () => ({ mono: this.#mono(), wall: this.#wallOffset + world.now * rate }),
      after: (ms, run) => world.after(Math.max(0, ms) / rate, () => this.#fireTimer(run)),
    };
    this.random = {
      unit: () => world.random.unit(),
      // Small integers convert to text many times faster than fractions.
      id: () =>
        Math.floor(world.random.unit() * 2 ** 30).toString(36) + Math.floor(world.random.unit() * 2 ** 30).toString(36),
    };
  }

  get frozen(): boolean {
    return this.#frozen;
  }

  /** Increases with every event that can change its candidate's state, other than the passing of time. */
  get eventCount(): number {
    return this.#outsideEvents + this.#timers + this.world.runs;
  }

  /** Whether a clone has run as many timers as its original. */
  get isInStep(): boolean {
    return this.#original === undefined || this.#original.#timers === this.#timers;
  }

  /** Records an outside action on the machine. */
  touch(): void {
    this.#outsideEvents += 1;
  }

  /** Delivers an outside event: now, when the machine resumes, or never if it is dead. */
  run(what: () => void): void {
    if (!this.alive) return;
    if (this.#frozen) {
      this.#deferred.push(what);
      return;
    }
    this.#outsideEvents += 1;
    what();
  }

  #fireTimer(what: () => void): void {
    if (this.#frozen || !this.alive) {
      this.run(what);
      return;
    }
    this.#timers += 1;
    what();
  }

  /** @param suspended also stops the monotonic clock, as in a suspended virtual machine */
  freeze(suspended: boolean): void {
    if (this.#frozen) return;
    this.#frozen = true;
    if (!suspended) return;
    this.#monoBase = this.#mono();
    this.#monoStopped = true;
  }

  /** Blocks the event loop for `ms`, and then calls `resume` before the timers that came due meanwhile. */
  block(ms: number, resume: () => void): void {
    this.#blocks += 1;
    this.freeze(false);
    this.world.after(ms, () => {
      this.#blocks -= 1;
      this.thaw();
      this.run(resume);
    });
  }

  /** Ends a pause. Like `SIGCONT`, it does not end a {@link block}. */
  thaw(): void {
    if (!this.#frozen || this.#blocks > 0) return;
    this.touch();
    this.#frozen = false;
    this.thawedAt = this.world.now;
    if (this.#monoStopped) {
      this.#monoStopped = false;
      this.#monoFrom = this.world.now;
    }
    // One event each, as in an event loop, so that the checker runs between them.
    for (const run of this.#deferred.splice(0)) this.world.after(0, () => this.run(run));
  }

  stepWall(ms: number): void {
    this.touch();
    this.#wallOffset += ms;
  }

  /** Returns a machine with the same clock readings and rate. */
  copy(): SimulatedHost {
    const copy = new SimulatedHost(this.world, this.rate, 0);
    copy.#monoBase = this.#mono();
    copy.#monoFrom = this.world.now;
    copy.#wallOffset = this.#wallOffset;
    copy.#original = this;
    return copy;
  }

  /** Makes only the monotonic clock jump ahead. */
  stepMono(ms: number): void {
    this.touch();
    this.#monoBase += ms;
  }

  #mono(): number {
    return this.#monoStopped ? this.#monoBase : this.#monoBase + (this.world.now - this.#monoFrom) * this.rate;
  }
}
