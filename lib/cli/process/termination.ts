/** Signal handling for long-running commands. */
import { anySet } from '../../base/latch.js';
import { watchParents } from '../../local/process/npm-parent.js';
import { countForwardingNpms, npmThatWaits } from '../../local/process/run-by-npm.js';
import { SHUTDOWN_SIGNALS, type ShutdownSignal } from './shutdown-signals.js';
import { StopRequests } from './stop-requests.js';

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

const requestsBySignal = new Map<NodeJS.Signals, StopRequests>();
let forwarders: number | undefined;

/**
 * Calls `handler` on each of these signals, except for the copies that npm forwards.
 * @returns a function that removes the handler
 */
function onSignals<Signal extends NodeJS.Signals>(
  signals: readonly Signal[],
  handler: (signal: Signal) => void,
): () => void {
  const releases = signals.map((signal) => {
    forwarders ??= countForwardingNpms();
    const requests = requestsBySignal.get(signal) ?? new StopRequests(process, signal, forwarders);
    requestsBySignal.set(signal, requests);
    return requests.listen(() => handler(signal));
  });
  return () => {
    for (const release of releases) release();
  };
}

/**
 * Calls `handler` on the first of these signals. A second one has its default effect.
 * @returns a function that removes the handler
 */
export function onFirstSignal(signals: readonly NodeJS.Signals[], handler: () => void): () => void {
  const release = onSignals(signals, () => {
    release();
    handler();
  });
  return release;
}

/** Aborts on the first termination signal. A second signal has its default effect. */
export function terminationSignal(): AbortSignal {
  const termination = new AbortController();
  onFirstSignal(SIGNALS, () => termination.abort());
  shutdowns.add(() => termination.abort());
  return termination.signal;
}

/** Resolves on the first termination signal. */
export function untilTerminated(): Promise<void> {
  return anySet(terminationSignal());
}

/**
 * Calls `handler` on each shutdown signal. The first requests a graceful shutdown, and a second an immediate one.
 * @returns a function that removes the listeners
 */
export function onShutdown(handler: (signal: ShutdownSignal, again: boolean) => void): () => void {
  let signalled = false;
  const release = onSignals(SHUTDOWN_SIGNALS, (signal) => {
    handler(signal, signalled);
    signalled = true;
  });
  const shutDown = () => {
    if (!signalled) handler('SIGTERM', false);
  };
  shutdowns.add(shutDown);
  return () => {
    shutdowns.delete(shutDown);
    release();
  };
}
