/** The server-sent events of one page: the events that it missed, then live events, with ticks as a keep-alive. */
import type { Context } from 'hono';
import { streamSSE } from 'hono/streaming';
import { realClock, sleep } from '../base/clock.js';
import { firstOf, Latch, type ReadonlyLatch } from '../base/latch.js';
import type { ConsoleSource } from './console-source.js';
import type { EventHistory } from './event-history.js';

/** A page that misses two ticks marks its data as stale. */
const TICK_MS = 1_000;
const RETRY_MS = 500;
/** A browser opens only six connections to a server, and needs some for its other requests. */
const MAX_PAGE_STREAMS = 3;

export interface StreamOptions {
  readonly source: ConsoleSource;
  readonly history: EventHistory;
  /** Whether the page has the token for actions. */
  readonly mayAct: boolean;
  /** Closes all streams when set. */
  readonly closed: ReadonlyLatch;
  /** The open streams of pages. Further pages get what they have missed, and are told to ask again. */
  readonly pageStreams: Set<object>;
}

export function streamEvents(c: Context, { source, history, mayAct, closed, pageStreams }: StreamOptions): Response {
  return streamSSE(c, async (stream) => {
    const gone = new Latch();
    stream.onAbort(() => gone.set());
    const over = firstOf(gone, closed);
    const write = (event: string, data: object) =>
      stream.writeSSE({ event, data: JSON.stringify(data), retry: event === 'hello' ? RETRY_MS : undefined });
    const canPoll = c.req.query('canPoll') !== undefined;
    const mustPoll = canPoll && pageStreams.size >= MAX_PAGE_STREAMS;
    if (canPoll && !mustPoll) pageStreams.add(stream);
    try {
      const after = parseEventId(c.req.header('last-event-id') ?? c.req.query('after'), history.run);
      const missed = after === undefined ? undefined : history.after(after);
      const { title, actions, toBegin } = source;
      const resumed = missed !== undefined;
      const now = realClock.now().wall;
      await write('hello', { run: history.run, resumed, now, tickMs: TICK_MS, title, actions, mayAct, toBegin });
      let last = after ?? 0;
      for (let events = missed ?? history.all(); !over.isSet; events = history.after(last) ?? history.all()) {
        for (const { n, json } of events) {
          if (over.isSet) break;
          await stream.writeSSE({ event: 'fact', data: json, id: `${history.run}.${n}` });
          last = n;
        }
        // A tick also tells the page that it has caught up.
        await write('tick', { now: realClock.now().wall });
        if (mustPoll) return await write('again', {});
        await nextEventOrTick(history, last, over);
      }
      if (closed.isSet) await write('end', {});
    } finally {
      pageStreams.delete(stream);
      over.release();
    }
  });
}

/** Resolves on the next event, or when a tick is due. */
async function nextEventOrTick(history: EventHistory, last: number, over: ReadonlyLatch): Promise<void> {
  const due = new Latch();
  const tick = sleep(realClock, TICK_MS, over, due).then(() => due.set());
  await history.waitForMore(last, due);
  due.set();
  await tick;
}

/** Parses the id of the last event that a page received. Undefined if the id is from another run. */
function parseEventId(id: string | undefined, run: string): number | undefined {
  const [, theirs, n] = /^([0-9a-f]+)\.(\d{1,15})$/.exec(id ?? '') ?? [];
  return theirs === run ? Number(n) : undefined;
}
