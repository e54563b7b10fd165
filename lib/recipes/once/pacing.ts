/**
 * Keeps a process's new starts from taking the write capacity that its running tries need. A start that is refused only
 * waits, but a try that cannot renew its lease or store its result leaves an unknown outcome.
 *
 * While many starts are held up by throttling, each throttled write pauses all starts, and the other writes go on. The
 * starts then use the capacity that those have left over. A few starts crowd nothing out, and cause no pause.
 */
import { type Clock, sleep } from '../../base/clock.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { Broadcast } from '../../base/wake-up.js';

/**
 * The pause after each kind of throttled write. An outcome is written once, and DynamoDB grants capacity by the second. A
 * lease is written again and again, so its pause outlasts a round of heartbeats, which shows how much the tries need.
 */
const PAUSE_MS = { outcome: 1_000, lease: 4_000 } as const;

/** So many starts must be held up at the same time. */
const OVERLOAD = 16;

export type WriteKind = keyof typeof PAUSE_MS;

export class StartPacer {
  /** The starts that were throttled, and are still trying. */
  readonly heldUp = new Set<object>();
  #running = 0;
  /** Notified when the last running try ends. */
  readonly #idle = new Broadcast();
  /** In monotonic ms. */
  #pausedUntil = Number.NEGATIVE_INFINITY;

  constructor(private readonly clock: Clock) {}

  noteThrottled(write: WriteKind): void {
    this.#pausedUntil = Math.max(this.#pausedUntil, this.clock.now().mono + PAUSE_MS[write]);
  }

  /** Starts give way to this try until it has ended. */
  protect<T>(running: Promise<T>): Promise<T> {
    this.#running += 1;
    return running.finally(() => {
      this.#running -= 1;
      if (this.#running === 0) this.#idle.notify();
    });
  }

  get isPaused(): boolean {
    return this.#pauseMs() > 0;
  }

  async waitOutPause(stop: ReadonlyLatch): Promise<void> {
    while (this.isPaused && !stop.isSet) await sleep(this.clock, this.#pauseMs(), stop, this.#idle.next);
  }

  #pauseMs(): number {
    const isOverloaded = this.#running > 0 && this.heldUp.size >= OVERLOAD;
    return isOverloaded ? Math.ceil(this.#pausedUntil - this.clock.now().mono) : 0;
  }
}

const byClock = new WeakMap<Clock, Map<string, StartPacer>>();

/** The pacer of the process with this clock. */
export function pacerOf(clock: Clock, tableName: string): StartPacer {
  const byTable = byClock.get(clock) ?? new Map<string, StartPacer>();
  const pacer = byTable.get(tableName) ?? new StartPacer(clock);
  byClock.set(clock, byTable.set(tableName, pacer));
  return pacer;
}
