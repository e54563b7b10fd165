/** Leadership changes over HTTP, by long polling or server-sent events. */
import type { SSEStreamingApi } from 'hono/streaming';
import { anySet, firstOf, isSet, Latch, type ReadonlyLatch } from '../../base/latch.js';
import { Broadcast } from '../../base/wake-up.js';
import { Election } from '../../election/election.js';
import { keepAlive } from '../server/keep-alive.js';
import type { RequestOf, ResponseOf } from './routes.js';
import type { ApiTable } from './table.js';

export class Observers {
  /** Only the elections with a request in flight. */
  readonly #observers = new Map<string, SharedObserver>();

  /** @param closing ends all long polls and streams */
  constructor(
    private readonly table: ApiTable,
    private readonly closing: ReadonlyLatch,
  ) {}

  /** The current status. */
  now(election: string): Promise<ResponseOf<'LeaderState'>> {
    return this.#share(election, (observer) => observer.now());
  }

  /** Returns the status as soon as its `change` differs from `after`, or the current status after `waitMs`. */
  next(election: string, { after, waitMs = 0 }: RequestOf<'ObserveQuery'>, gone: AbortSignal) {
    return this.#share(election, async (observer) => {
      const current = await observer.now();
      if (current.change !== after || waitMs === 0) return current;
      const timedOut = new Latch();
      const cancel = this.table.clock.after(waitMs, () => timedOut.set());
      const until = firstOf(gone, timedOut, this.closing);
      try {
        for await (const state of observer.states(until)) {
          if (state.change !== after) return state;
        }
        return await observer.now();
      } finally {
        cancel();
        until.release();
      }
    });
  }

  /** Writes an event for the current status, unless the client has seen it, and then one for each change. */
  stream(stream: SSEStreamingApi, election: string, after: string | undefined): Promise<void> {
    return this.#share(election, async (observer) => {
      const over = new Latch();
      stream.onAbort(() => over.set());
      const stop = firstOf(over, this.closing);
      const keepAliveLoop = keepAlive(this.table.clock, stream, stop);
      let last = after;
      try {
        for await (const state of observer.states(stop)) {
          if (state.change === last) continue;
          last = state.change;
          await stream.writeSSE({ event: 'office', id: state.change, data: JSON.stringify(state) });
        }
      } finally {
        over.set();
        stop.release();
        await keepAliveLoop;
      }
    });
  }

  async #share<T>(election: string, use: (observer: SharedObserver) => Promise<T>): Promise<T> {
    this.table.checkServed(election);
    const observer = this.#observers.get(election) ?? new SharedObserver(this.table, election);
    this.#observers.set(election, observer);
    observer.users += 1;
    try {
      return await use(observer);
    } finally {
      observer.users -= 1;
      if (observer.users === 0) {
        this.#observers.delete(election);
        await observer.close();
      }
    }
  }
}

type State = ResponseOf<'LeaderState'>;

/**
 * One election, shared by all clients that observe it. Table reads do not grow with clients: there is one poller, and
 * at most one strongly consistent read in flight.
 */
class SharedObserver {
  /** The reference count. The observer is closed when it reaches 0. */
  users = 0;
  #latest: State | undefined;
  #failure: unknown;
  readonly #changed = new Broadcast();
  /** The latest read that was sent, and the one queued behind it. */
  #sent: Promise<unknown> = Promise.resolve();
  #next: Promise<State> | undefined;
  #election: Election | undefined;

  constructor(
    private readonly table: ApiTable,
    private readonly name: string,
  ) {}

  /** The current status, from a strongly consistent read that is sent after this call. */
  now(): Promise<State> {
    this.#next ??= this.#read();
    return this.#next;
  }

  /** Yields the latest status, and then each change. */
  async *states(stop: ReadonlyLatch | AbortSignal): AsyncGenerator<State, void, undefined> {
    if (this.#election === undefined) {
      const { tableName, client, drift } = this.table;
      this.#election = new Election({ name: this.name, tableName, client, drift });
      void this.#follow(this.#election);
    }
    let seen: string | undefined;
    while (!isSet(stop)) {
      if (this.#failure !== undefined) throw this.#failure;
      const latest = this.#latest;
      if (latest === undefined || latest.change === seen) await anySet(this.#changed.next, stop);
      else {
        seen = latest.change;
        yield latest;
      }
    }
  }

  async close(): Promise<void> {
    await this.#election?.close();
  }

  async #follow(election: Election): Promise<void> {
    try {
      for await (const _ of election.observe()) await this.now();
    } catch (error) {
      this.#failure = error;
      this.#changed.notify();
    }
  }

  /** Shared by all callers until it is sent. Reads are serialised, so that the status never goes backwards. */
  async #read(): Promise<State> {
    await this.#sent.catch(() => {});
    this.#sent = this.#next!;
    this.#next = undefined;
    const { store } = this.table.election(this.name);
    const state = this.table.state(this.name, await this.table.send((o) => store.read(o)));
    this.#latest = state;
    this.#changed.notify();
    return state;
  }
}
