/** The interface through which the benchmark runs the same workload on each queue. */

export interface Payload {
  /** When it was submitted, on the host's clock. */
  readonly sentAt?: number;
}

export interface Queue {
  /** Submits a task, and waits for the answer. */
  submit(payload?: Payload): Promise<void>;
  /** Submits `count` tasks with the system's bulk API. */
  submitAll(tasks: number): Promise<void>;
  /** Resolves when the system reports all tasks of {@link submitAll} as done. */
  done(): Promise<void>;
  /** Starts running no-op tasks in this process, {@link CONCURRENCY} at a time. */
  work(options?: { readonly wake?: boolean; readonly onStart?: (payload: Payload) => unknown }): Promise<void>;
}

/** How a process reaches a queue. */
export interface QueuePlace {
  /** Each name is a separate queue. */
  readonly name: string;
  /** The folder in which the compared packages are installed. */
  readonly peers: string;
  readonly redisPort: number;
}

export const CONCURRENCY = 50;
