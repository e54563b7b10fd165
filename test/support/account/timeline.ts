/** The account's virtual time. Steps run one at a time, and the clock moves only between them. */
import { setImmediate } from 'node:timers/promises';

export const MINUTE = 60_000;
export const DAY = 1_440 * MINUTE;

interface Step {
  readonly at: number;
  run: (() => unknown) | undefined;
}

export class Timeline {
  /** The latest is first. */
  readonly #steps: Step[] = [];

  /** @param now in ms since the epoch */
  constructor(public now: number) {}

  /**
   * Schedules a step. If it returns a promise, time stands still until that settles.
   * @returns a function that cancels the step
   */
  after(ms: number, run: () => unknown): () => void {
    const step: Step = { at: this.now + Math.max(0, ms), run };
    this.#steps.splice(this.#steps.findLastIndex(({ at }) => at > step.at) + 1, 0, step);
    return () => {
      step.run = undefined;
    };
  }

  /** Resolves after `ms`. A step must not await this, because time would stand still. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  /** Runs a step at the start of each minute. */
  eachMinute(run: () => unknown): void {
    this.after(MINUTE - (this.now % MINUTE), () => {
      this.eachMinute(run);
      return run();
    });
  }

  /** Runs the steps of the next `ms`, or fewer if `isDone` holds earlier. Returns whether it does. */
  async pass(ms: number, isDone: () => boolean = () => false): Promise<boolean> {
    const end = this.now + ms;
    await setImmediate();
    while (!isDone()) {
      const step = this.#steps.at(-1);
      if (step === undefined || step.at > end) {
        this.now = end;
        return false;
      }
      this.#steps.pop();
      if (step.run === undefined) continue;
      this.now = step.at;
      await step.run();
      await setImmediate(); // lets whatever awaited this step go on
    }
    return true;
  }
}
