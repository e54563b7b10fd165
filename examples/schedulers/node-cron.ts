/** A coordinator for node-cron 4: each run of a `distributed` task happens on one host. */
import type { RunCoordinator } from 'node-cron';
import type { Leadership } from 'tenure';
import { onOneHost } from './on-one-host.js';

/** The timestamp at the end of a run's key: `name:2026-11-21T03:00:00.000Z`. */
const TIME_LENGTH = new Date(0).toISOString().length;

export class TenureCoordinator implements RunCoordinator {
  readonly #running = new Map<string, { readonly leadership: Leadership; readonly end: () => void }>();

  /** The leadership of the task `name` while it runs on this host, for its fence and its signal. */
  leadership(name: string): Leadership | undefined {
    return [...this.#running].find(([key]) => key.slice(0, -TIME_LENGTH - 1) === name)?.[1].leadership;
  }

  shouldRun(key: string): Promise<boolean> {
    const name = key.slice(0, -TIME_LENGTH - 1).replace(/[^\w.-]/g, '-');
    const at = new Date(key.slice(-TIME_LENGTH));
    return new Promise((resolve, reject) => {
      // Leads until node-cron reports that the run is complete.
      const work = (leadership: Leadership) =>
        new Promise<void>((end) => {
          this.#running.set(key, { leadership, end });
          resolve(true);
        });
      onOneHost(name, at, work).then(resolve, reject);
    });
  }

  onComplete(key: string): void {
    this.#running.get(key)?.end();
    this.#running.delete(key);
  }
}
