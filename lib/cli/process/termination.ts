/** Signal handling for long-running commands. */
import { anySet } from '../../base/latch.js';
import { watchParents } from '../../local/process/npm-parent.js';
import { npmThatWaits } from '../../local/process/run-by-npm.js';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** The graceful shutdowns that a first SIGTERM would start. */
const shutdowns = new Set<() => void>();

/**
 * Treats the exit of the npx or npm that runs this command as SIGTERM, because npm passes that only to its shell. It never
 * counts as one of two signals: Ctrl-C and most supervisors signal both npm and this process.
 */
export function stopWithNpm(): void {
  const npm = npmThatWaits();
  if (npm === undefined) return;
  watchParents(npm, () => {
    if (shutdowns.size === 0) process.kill(process.pid, 'SIGTERM');
    for (const shutDown of shutdowns) shutDown();
  });
}

/** Aborts on the first termination signal. A second signal has its default effect. */
export function terminationSignal(): AbortSignal {
  const termination = new AbortController();
  const end = () => {
    for (const signal of SIGNALS) process.off(signal, end);
    termination.abort();
  };
  for (const signal of SIGNALS) process.on(signal, end);
  shutdowns.add(() => termination.abort());
  return termination.signal;
}

/** Resolves on the first termination signal. */
export function untilTerminated(): Promise<void> {
  return anySet(terminationSignal());
}

/** The first of these requests a graceful shutdown, and a second an immediate one. */
const SHUTDOWN_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const;

/**
 * Calls `handler` on each termination signal, for commands that shut down gracefully.
 * @returns a function that removes the listeners
 */
export function onShutdown(handler: (signal: (typeof SHUTDOWN_SIGNALS)[number], again: boolean) => void): () => void {
  let signalled = false;
  const listener = (signal: NodeJS.Signals) => {
    handler(signal as (typeof SHUTDOWN_SIGNALS)[number], signalled);
    signalled = true;
  };
  const shutDown = () => {
    if (!signalled) handler('SIGTERM', false);
  };
  for (const signal of SHUTDOWN_SIGNALS) process.on(signal, listener);
  shutdowns.add(shutDown);
  return () => {
    shutdowns.delete(shutDown);
    for (const signal of SHUTDOWN_SIGNALS) process.off(signal, listener);
  };
}
