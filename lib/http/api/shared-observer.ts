/**
 * One election, shared by all clients that observe it. Table reads do not grow with clients: there is one poller, and
 * at most one strongly consistent read in flight.
 */

import { anySet, isSet, Latch, type Once } from '../../base/latch.js';
import { Election } from '../../election/election.js';
import type { Answer } from './routes.js';
import type { ApiTable } from './table.js';

type State = Answer<'OfficeState'>;

export class SharedOffice {
  /** The reference count. The observer is closed when it reaches 0. */
  users = 0;
  #latest: State | undefined;
  #failure: unknown;
  #news = new Latch();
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
  async *states(stop: Once | AbortSignal): AsyncGenerator<State, void, undefined> {
    if (this.#election === undefined) {
      const { tableName, client, drift } = this.table;
      this.#election = new Election({ name: this.name, tableName, client, drift });
      void this.#follow(this.#election);
    }
    let seen: string | undefined;
    while (!isSet(stop)) {
      if (this.#failure !== undefined) throw this.#failure;
      const latest = this.#latest;
      if (latest === undefined || latest.change === seen) await anySet(this.#news, stop);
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
      this.#tell();
    }
  }

  /** Shared by all callers until it is sent. Reads are serialised, so that the status never goes backwards. */
  async #read(): Promise<State> {
    await this.#sent.catch(() => {});
    this.#sent = this.#next!;
    this.#next = undefined;
    const store = this.table.store(this.name);
    const state = this.table.state(this.name, await this.table.send((o) => store.read(o)));
    this.#latest = state;
    this.#tell();
    return state;
  }

  #tell(): void {
    const news = this.#news;
    this.#news = new Latch();
    news.set();
  }
}
