/** For commands that run until a signal ends them. */
import { anySet } from '../../base/latch.js';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Aborts at the first signal that asks for the end; from the second one on, the process ends as any other does. */
export function terminationSignal(): AbortSignal {
  const termination = new AbortController();
  const end = () => {
    for (const signal of SIGNALS) process.off(signal, end);
    termination.abort();
  };
  for (const signal of SIGNALS) process.on(signal, end);
  return termination.signal;
}

/** Resolves at that signal. */
export function untilTerminated(): Promise<void> {
  return anySet(terminationSignal());
}

/** They ask for the end; a second one for the end at once. */
const ENDING = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const;

/**
 * Calls `ending` at each signal that asks for the end, for a command that has work to end in order.
 * @returns the way to stop listening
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
