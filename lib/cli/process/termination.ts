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
const ENDING = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const;

/**
 * Calls `ending` on each termination signal, for commands that shut down gracefully.
 * @returns a function that removes the listeners
 */
export function onEnding(ending: (signal: (typeof ENDING)[number], again: boolean) => void): () => void {
  let asked = false;
  const listener = (signal: NodeJS.Signals) => {
    ending(signal as (typeof ENDING)[number], asked);
    asked = true;
  };
  for (const signal of ENDING) process.on(signal, listener);
  return () => {
    for (const signal of ENDING) process.off(signal, listener);
  };
}
