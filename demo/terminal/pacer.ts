/** Prints lines no faster than a person reads them. Whoever adds a line never waits for the reader. */
import { type Clock, sleep } from '../../lib/base/clock.js';
import { Latch } from '../../lib/base/latch.js';

/** About 260 words a minute. */
const MS_PER_CHARACTER = 40;

export class Pacer {
  #printed: Promise<void> = Promise.resolve();
  /** The pause after the last line that was printed. */
  #pause: Promise<void> = Promise.resolve();
  #skipped = new Latch();
  readonly #hurried = new Latch();
  #isStopped = false;

  constructor(
    private readonly clock: Clock,
    private readonly write: (line: string) => void,
  ) {}

  /** Resolves when the lines that were added so far have been printed, or dropped. */
  get printed(): Promise<void> {
    return this.#printed;
  }

  add(line: string): void {
    this.#printed = this.#printed.then(async () => {
      await this.#pause;
      if (this.#isStopped) return;
      this.write(line);
      if (line === '') return;
      this.#skipped = new Latch();
      this.#pause = sleep(this.clock, line.trim().length * MS_PER_CHARACTER, this.#skipped, this.#hurried);
    });
  }

  /** Ends the current pause. */
  skip(): void {
    this.#skipped.set();
  }

  /** Ends all pauses, also those of later lines. */
  hurry(): void {
    this.#hurried.set();
  }

  /** Drops the lines that have not been printed. */
  stop(): void {
    this.#isStopped = true;
    this.hurry();
  }
}
