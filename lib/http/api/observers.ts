/** Leadership changes over HTTP, by long polling or server-sent events. */
import type { SSEStreamingApi } from 'hono/streaming';
import { firstOf, Latch, type Once } from '../../base/latch.js';
import { pulse } from '../server/keep-alive.js';
import type { Answer, Asked } from './routes.js';
import { SharedOffice } from './shared-observer.js';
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
  now(election: string): Promise<Answer<'OfficeState'>> {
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
