/**
 * One election as its followers see it. However many they are, the table is read for one: by one reader that follows the
 * leader's rhythm, and by one strongly consistent read at a time.
 */

import { anySet, isSet, Latch, type Once } from '../../base/latch.js';
import { Election } from '../../election/election.js';
import type { Answer } from './routes.js';
import type { ApiTable } from './table.js';

type State = Answer<'OfficeState'>;

export class SharedOffice {
  /** Kept by those that hand it out: at none it is closed. */
  users = 0;
  #latest: State | undefined;
  #failure: unknown;
  #news = new Latch();
  /** The read that was sent last, and the one that comes after it. */
  #sent: Promise<unknown> = Promise.resolve();
  #next: Promise<State> | undefined;
  #election: Election | undefined;

  constructor(
    private readonly table: ApiTable,
    private readonly name: string,
  ) {}

  /** The office as it stands: a strongly consistent read that was sent after this was called. */
  now(): Promise<State> {
    this.#next ??= this.#read();
    return this.#next;
  }

  /** The latest state, and each one that shows a change of office after it. */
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

  /** Joined by all that ask until it is sent. One after the other, so that none shows an older office than the last. */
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
