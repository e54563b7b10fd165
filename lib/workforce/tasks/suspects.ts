/**
 * Keeps a task that crashes its workers from taking others with it. A suspect is a task that a worker has died with. On
 * its last try, it does not share a worker with other suspects, so only the culprit reaches `maxDeaths`. It needs one
 * slot like any task, and tasks that are not suspects run beside it.
 */
import type { TaskRecord } from './store.js';

export class Suspects {
  /** Whether each running suspect is on its last try, by title. */
  readonly #running = new Map<string, boolean>();

  /** Returns whether the task may start now. If so, it counts as running until {@link leave}. */
  enter(title: string, { claims: deaths, maxDeaths }: TaskRecord): boolean {
    this.leave(title);
    if (deaths === 0 || deaths >= maxDeaths) return true; // the latter is only marked as dead
    const isLastTry = deaths === maxDeaths - 1;
    if ([...this.#running.values()].some((other) => other || isLastTry)) return false;
    this.#running.set(title, isLastTry);
    return true;
  }

  leave(title: string): void {
    this.#running.delete(title);
  }
}
