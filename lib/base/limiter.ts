/** The queue that an operation waits in. Operations of a `leader` are admitted before all `other` ones. */
export type RequestPriority = 'leader' | 'other';

interface Waiter {
  readonly permits: number;
  readonly start: () => void;
}

/**
 * A semaphore with two priorities and a FIFO queue for each. An operation that takes all permits runs alone, and later operations of
 * its priority do not overtake it.
 */
export class Limiter {
  readonly #inUse: Record<RequestPriority, number> = { leader: 0, other: 0 };
  readonly #queues: Record<RequestPriority, Waiter[]> = { leader: [], other: [] };
  readonly #maxOthers: number;

  /**
   * @param places the number of permits
   * @param maxOthers how many of them `other` operations may hold; the rest are reserved for leaders
   */
  constructor(
    readonly places = Number.POSITIVE_INFINITY,
    maxOthers = places,
  ) {
    this.#maxOthers = maxOthers;
  }

  /** Whether an operation is waiting for a permit. */
  get isWanted(): boolean {
    return this.#queues.leader.length + this.#queues.other.length > 0;
  }

  /** Takes permits and calls `start`, synchronously if they are free. The caller returns them with {@link leave}. */
  enter(priority: RequestPriority, start: () => void, permits = 1): void {
    this.#queues[priority].push({ permits, start });
    this.#admit(priority);
  }

  /** Takes one permit if it is free and no operation of this priority is queued. Never queues. */
  tryEnter(priority: RequestPriority): boolean {
    const isFree = this.#queues[priority].length === 0 && this.#hasRoom(priority, 1);
    if (isFree) this.#inUse[priority] += 1;
    return isFree;
  }

  leave(priority: RequestPriority, permits = 1): void {
    this.#inUse[priority] -= permits;
    this.#admit('leader');
    this.#admit('other');
  }

  /** Waits for permits. Resolves with a function that returns them. */
  async acquire(permits: number): Promise<() => void> {
    await new Promise<void>((resolve) => this.enter('other', resolve, permits));
    return () => this.leave('other', permits);
  }

  /** Runs `operation` while holding one permit. */
  async run<T>(operation: () => Promise<T>): Promise<T> {
    const release = await this.acquire(1);
    return operation().finally(release);
  }

  #admit(priority: RequestPriority): void {
    const queue = this.#queues[priority];
    for (let next = queue[0]; next !== undefined && this.#hasRoom(priority, next.permits); next = queue[0]) {
      queue.shift();
      this.#inUse[priority] += next.permits;
      next.start();
    }
  }

  #hasRoom(priority: RequestPriority, permits: number): boolean {
    const { leader, other } = this.#inUse;
    return leader + other + permits <= this.places && (priority === 'leader' || other + permits <= this.#maxOthers);
  }
}
