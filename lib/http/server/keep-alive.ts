/** What keeps a stream of events open that has no news. */
import type { SSEStreamingApi } from 'hono/streaming';
import { type Clock, sleep } from '../../base/clock.js';
import type { Once } from '../../base/latch.js';

/** A stream without news says so much, so that nothing between takes it for dead. */
const KEEP_ALIVE_MS = 15_000;

/** Resolves when `stop` is set. */
export async function pulse(clock: Clock, stream: SSEStreamingApi, stop: Once): Promise<void> {
  while (!stop.isSet) {
    await sleep(clock, KEEP_ALIVE_MS, stop);
    if (!stop.isSet) await stream.write(': still here\n\n');
  }
}
