/**
 * Real time, minus the stalls of a busy machine. The clock stands still while this process is frozen or an engine is slow to
 * respond, so neither can expire a lease or time out a request. Unlike the virtual clock, it works with real sockets, real
 * engines and concurrent tests. Delays that a fault proxy injects count in full.
 *
 * It replaces `performance.now`, `Date.now` and `setTimeout` in this process only. A lease that another process observes still
 * has to outlast a stall. Long computations count as stalls, so it does not suit tests of time slices.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { ClientRequest } from 'node:http';

const TICK_MS = 10;
/** The most that the clock advances from one tick to the next. */
const MAX_STEP_MS = 50;
/** The most that the clock advances while one request to an engine is in flight. */
const MAX_REQUEST_MS = 200;
const REQUEST_START = 'http.client.request.start';

export interface StallFreeClock {
  /** Blocks the event loop, including timers, I/O and microtasks, without using the CPU. This stall counts. */
  block(ms: number): void;
  /** Restores the real clock. */
  stop(): void;
}

/**
 * @param engines the endpoints of the engines
 * @param lagMs how far its wall clock starts behind the real one
 */
export function startStallFreeClock(engines: readonly string[], lagMs = 0): StallFreeClock {
  const real = { now: performance.now.bind(performance), dateNow: Date.now, setTimeout };
  const wallOffset = real.dateNow() - real.now() - lagMs;
  let skippedMs = 0;
  let limit = real.now() + MAX_STEP_MS;
  const now = () => Math.min(real.now() - skippedMs, limit);

  const ports = engines.map((endpoint) => Number(new URL(endpoint).port));
  const sentAt = new Map<ClientRequest, number>();
  const onRequest = (message: unknown) => {
    const { request } = message as { request: ClientRequest };
    sentAt.set(request, now());
    request.once('close', () => sentAt.delete(request));
  };
  subscribe(REQUEST_START, onRequest);

  const ticking = setInterval(() => {
    const realAt = real.now();
    const at = Math.min(realAt - skippedMs, limit);
    skippedMs = realAt - at;
    const [, oldest = at] = [...sentAt].find(([{ socket }]) => ports.includes(socket?.remotePort ?? 0)) ?? [];
    limit = Math.max(at, Math.min(at + MAX_STEP_MS, oldest + MAX_REQUEST_MS));
  }, TICK_MS).unref();

  let isRunning = true;
  const setStallFreeTimeout = (run: (...args: unknown[]) => void, ms = 0, ...args: unknown[]) => {
    const due = now() + ms;
    // The same timer is armed again, so that callers can still clear it. `refresh()` takes its delay from this field.
    const timer = real.setTimeout(() => {
      const leftMs = isRunning ? Math.floor(due - now()) : 0;
      timer._idleTimeout = leftMs > 0 ? leftMs : delayMs;
      if (leftMs > 0) timer.refresh();
      else run.apply(timer, args);
    }, ms) as NodeJS.Timeout & { _idleTimeout: number };
    const delayMs = timer._idleTimeout;
    return timer;
  };

  performance.now = now;
  Date.now = () => Math.floor(wallOffset + now());
  globalThis.setTimeout = Object.assign(setStallFreeTimeout, real.setTimeout);
  return {
    block(ms) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
      limit += ms;
    },
    stop() {
      isRunning = false;
      clearInterval(ticking);
      unsubscribe(REQUEST_START, onRequest);
      Reflect.deleteProperty(performance, 'now');
      Date.now = real.dateNow;
      globalThis.setTimeout = real.setTimeout;
    },
  };
}
