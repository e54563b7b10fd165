/** Following the office over HTTP: by requests that wait for the next change, or by a stream of events. */
import type { SSEStreamingApi } from 'hono/streaming';
import { firstOf, Latch, type Once } from '../../base/latch.js';
import { pulse } from '../server/keep-alive.js';
import type { Answer, Asked } from './routes.js';
import { SharedOffice } from './shared-observer.js';
import type { ApiTable } from './table.js';

export class Observers {
  /** Those that somebody asks for at present, and no others. */
  readonly #offices = new Map<string, SharedOffice>();

  /** @param closing ends all that waits */
  constructor(
    private readonly table: ApiTable,
    private readonly closing: Once,
  ) {}

  /** The office as it stands. */
  now(election: string): Promise<Answer<'OfficeState'>> {
    return this.#share(election, (office) => office.now());
  }

  /** The office as soon as its `change` is another one than `after`, or as it stands when the time is up. */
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

  /** Writes an event for the present office, unless the client has seen it, and for every change from then on. */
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
