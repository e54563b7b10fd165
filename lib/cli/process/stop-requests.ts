/**
 * Turns signals into requests to stop. Ctrl-C and most supervisors signal both npm and this process, and npm forwards
 * its signal, so one request can arrive more than once.
 */
import type { EventEmitter } from 'node:events';

const FORWARDED_BY_NPM: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM'];
/** Node does not tell who sent a signal, and no copy follows one that only npm got. So the wait for copies is limited. */
const COPY_WITHIN_MS = 500;

/** The requests that one signal makes. The signal has its default effect while nobody listens and no copy is due. */
export class StopRequests {
  readonly #handlers = new Set<() => void>();
  #copiesDue = 0;
  #timer: NodeJS.Timeout | undefined;
  #isCaught = false;

  /** @param forwarders the number of npm processes that forward their signals to `source` */
  constructor(
    private readonly source: EventEmitter,
    private readonly signal: NodeJS.Signals,
    private readonly forwarders: number,
  ) {}

  /** @returns a function that removes the handler */
  listen(handler: () => void): () => void {
    this.#handlers.add(handler);
    this.#updateListener();
    return () => {
      this.#handlers.delete(handler);
      this.#updateListener();
    };
  }

  readonly #onSignal = (): void => {
    if (this.#copiesDue > 0) {
      this.#expectCopies(this.#copiesDue - 1);
      return;
    }
    if (FORWARDED_BY_NPM.includes(this.signal)) this.#expectCopies(this.forwarders);
    for (const handler of [...this.#handlers]) handler();
  };

  #expectCopies(count: number): void {
    this.#copiesDue = count;
    this.#updateListener();
    clearTimeout(this.#timer);
    if (count === 0) return;
    // In two halves, because after a pause an overdue timer runs before a signal that has arrived meanwhile.
    const afterHalf = (then: () => void): void => {
      this.#timer = setTimeout(then, COPY_WITHIN_MS / 2).unref();
    };
    afterHalf(() => afterHalf(() => this.#expectCopies(0)));
  }

  #updateListener(): void {
    const shouldCatch = this.#handlers.size > 0 || this.#copiesDue > 0;
    if (shouldCatch === this.#isCaught) return;
    this.#isCaught = shouldCatch;
    if (shouldCatch) this.source.on(this.signal, this.#onSignal);
    else this.source.off(this.signal, this.#onSignal);
  }
}
