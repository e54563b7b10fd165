/** Keeps an idle event stream open. */
import type { SSEStreamingApi } from 'hono/streaming';
import { type Clock, sleep } from '../../base/clock.js';
import type { ReadonlyLatch } from '../../base/latch.js';

/** The interval between comment lines, short enough for proxies' idle timeouts. */
const KEEP_ALIVE_MS = 15_000;

/** Writes comment lines until `stop` is set. */
export async function keepAlive(clock: Clock, stream: SSEStreamingApi, stop: ReadonlyLatch): Promise<void> {
  while (!stop.isSet) {
    await sleep(clock, KEEP_ALIVE_MS, stop);
    if (!stop.isSet) await stream.write(': still here\n\n');
  }
}
