/** Signal handling for long-running commands. */
import { anySet } from '../../base/latch.js';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Aborts on the first termination signal. A second signal has its default effect. */
export function terminationSignal(): AbortSignal {
  const termination = new AbortController();
  const end = () => {
    for (const signal of SIGNALS) process.off(signal, end);
    termination.abort();
  };
  for (const signal of SIGNALS) process.on(signal, end);
  return termination.signal;
}

/** Resolves on the first termination signal. */
export function untilTerminated(): Promise<void> {
  return anySet(terminationSignal());
}

/** The first of these requests a graceful shutdown, and a second an immediate one. */
const SHUTDOWN_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const;

/**
 * Calls `ending` on each termination signal, for commands that shut down gracefully.
 * @returns a function that removes the listeners
 */
export function onShutdown(handler: (signal: (typeof SHUTDOWN_SIGNALS)[number], again: boolean) => void): () => void {
  let signalled = false;
  const listener = (signal: NodeJS.Signals) => {
    handler(signal as (typeof SHUTDOWN_SIGNALS)[number], signalled);
    signalled = true;
  };
  for (const signal of SHUTDOWN_SIGNALS) process.on(signal, listener);
  return () => {
    for (const signal of SHUTDOWN_SIGNALS) process.off(signal, listener);
  };
}
