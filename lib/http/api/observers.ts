/** Leadership changes over HTTP, by long polling or server-sent events. */
import type { SSEStreamingApi } from 'hono/streaming';
import { anySet, firstOf, isSet, Latch, type Once } from '../../base/latch.js';
import { Election } from '../../election/election.js';
import { pulse } from '../server/keep-alive.js';
import type { Answer, Asked } from './routes.js';
import type { ApiTable } from './table.js';

export class Observers {
  /** Only the elections with a request in flight. */
  readonly #offices = new Map<string, SharedOffice>();

  /** @param closing ends all long polls and streams */
  constructor(
    private readonly table: ApiTable,
    private readonly closing: Once,
  ) {}

  /** The current status. */
  now(election: string): Promise<Answer<'LeaderState'>> {
    return this.#share(election, (office) => office.now());
  }

  /** Returns the status as soon as its `change` differs from `after`, or the current status after `waitMs`. */
  next(election: string, { after, waitMs = 0 }: Asked<'ObserveQuery'>, gone: AbortSignal) {
    return this.#share(election, async (office) => {
      const present = await office.now();
      if (present.change !== after || waitMs === 0) return present;
      const enough = new Latch();
      const cancel = this.table.clock.after(waitMs, () => enough.set());
      const until = firstOf(gone, enough, this.closing);
      try {
        for await (const state of office.states(until)) {
          if (state.change !== after) return state;
        }
        return await office.now();
      } finally {
        cancel();
        until.release();
      }
    });
  }

  /** Writes an event for the current status, unless the client has seen it, and then one for each change. */
  stream(stream: SSEStreamingApi, election: string, after: string | undefined): Promise<void> {
    return this.#share(election, async (office) => {
      const over = new Latch();
      stream.onAbort(() => over.set());
      const stop = firstOf(over, this.closing);
      const beating = pulse(this.table.clock, stream, stop);
      let last = after;
      try {
        for await (const state of office.states(stop)) {
          if (state.change === last) continue;
          last = state.change;
          await stream.writeSSE({ event: 'office', id: state.change, data: JSON.stringify(state) });
        }
      } finally {
        over.set();
        stop.release();
        await beating;
      }
    });
  }

  async #share<T>(election: string, use: (office: SharedOffice) => Promise<T>): Promise<T> {
    this.table.checkServed(election);
    const office = this.#offices.get(election) ?? new SharedOffice(this.table, election);
    this.#offices.set(election, office);
    office.users += 1;
    try {
      return await use(office);
    } finally {
      office.users -= 1;
      if (office.users === 0) {
        this.#offices.delete(election);
        await office.close();
      }
    }
  }
}

type State = Answer<'LeaderState'>;

/**
 * One election, shared by all clients that observe it. Table reads do not grow with clients: there is one poller, and
 * at most one strongly consistent read in flight.
 */
class SharedOffice {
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
