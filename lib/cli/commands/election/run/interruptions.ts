/** The signals and permanent errors that stop `tenure run`. Each kind of run derives its own exit code from them. */
import { constants } from 'node:os';
import { EXIT } from '../../../failure.js';
import type { LeaderCommand } from '../../../process/leader-command.js';
import { onShutdown } from '../../../process/termination.js';

/** Signals that are forwarded to the command. */
const FORWARDED_SIGNALS = ['SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;

type Cause = 'signal' | 'failure';

/** Records what has interrupted a run, and in which order. */
export class Interruptions {
  readonly #stopping = new AbortController();
  /** In the order in which they first happened. */
  readonly #causes = new Set<Cause>();
  #lastSignal: NodeJS.Signals | undefined;
  #killedBy: NodeJS.Signals | undefined;

  /** Aborts at the first interruption, or at {@link stop}. */
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  /** The repeated signal that has killed the command. It decides the exit code of every kind of run. */
  get killedBy(): NodeJS.Signals | undefined {
    return this.#killedBy;
  }

  /** For a run that goes on until it is stopped, the first interruption decides, and a signal is its normal end. */
  get codeOfFirst(): number | undefined {
    const [first] = this.#causes;
    if (first === undefined) return undefined;
    return first === 'signal' ? EXIT.done : EXIT.failed;
  }

  /** For a single run, only a failure decides at once, because after a signal the command may still give a code. */
  get codeOfFailure(): number | undefined {
    return this.#causes.has('failure') ? EXIT.failed : undefined;
  }

  /** The exit code of a single run that has ended without one of its own. */
  get codeOfUnfinished(): number {
    return this.codeOfFailure ?? (this.#lastSignal === undefined ? EXIT.done : codeOfSignal(this.#lastSignal));
  }

  noteSignal(signal: NodeJS.Signals, again: boolean): void {
    this.#causes.add('signal');
    this.#lastSignal = signal;
    if (again) this.#killedBy = signal;
    this.stop();
  }

  noteFailure(): void {
    this.#causes.add('failure');
    this.stop();
  }

  /** Stops a run that has come to its own end. */
  stop(): void {
    this.#stopping.abort();
  }
}

export const codeOfSignal = (signal: NodeJS.Signals): number => EXIT.bySignal + constants.signals[signal];

/**
 * Reports the signals that ask for a shutdown, kills the command at the second, and forwards the others to it.
 * @returns a function that removes the handlers
 */
export function catchSignals(
  command: LeaderCommand,
  onSignal: (signal: NodeJS.Signals, again: boolean) => void,
): () => void {
  const release = onShutdown((signal, again) => {
    onSignal(signal, again);
    if (again) command.kill();
  });
  const forwardSignal = (signal: NodeJS.Signals) => command.forward(signal);
  for (const signal of FORWARDED_SIGNALS) process.on(signal, forwardSignal);
  return () => {
    release();
    for (const signal of FORWARDED_SIGNALS) process.off(signal, forwardSignal);
  };
}
