/** The hooks through which metrics observe the locks of a process. */

import { HookRegistry } from '../base/hooks.js';
import { onceSet } from '../base/latch.js';
import type { RecipeContext } from './context.js';
import { type Grant, lossOf } from './grant.js';

export type LockKind = 'mutex' | 'multi_mutex' | 'semaphore' | 'read' | 'write';

export type WaitOutcome = 'acquired' | 'busy' | 'timeout' | 'cancelled' | 'failed';
export type HoldOutcome = 'released' | 'lost';
export type OnceOutcome = 'ran' | 'duplicate' | 'unknown' | 'mismatch' | 'cancelled' | 'failed';

/** It has no key, because keys are unbounded and may be personal data. */
export interface MeasuredLock {
  readonly name: string;
  readonly kind: LockKind;
}

export interface LockInstrumentation {
  /** A caller has started to wait. */
  waiting(lock: MeasuredLock): void;
  waited(lock: MeasuredLock, outcome: WaitOutcome, ms: number): void;
  held(lock: MeasuredLock, outcome: HoldOutcome, ms: number): void;
  onceCalled(name: string): void;
  onceEnded(name: string, outcome: OnceOutcome, ms: number): void;
}

/** `metrics.ts` adds the hooks. */
const lockHooks = new HookRegistry<LockInstrumentation>('lockInstrumentations');

/** Starts to measure a call of a lock. Returns undefined if nothing records it. */
export function measureCall(context: RecipeContext, kind: LockKind | undefined): MeasuredCall | undefined {
  if (lockHooks.isEmpty || kind === undefined) return undefined;
  return new MeasuredCall(context.clock, { name: context.name, kind });
}

/** Starts to measure a call of a `Once`. Returns the function that ends it, or undefined if nothing records it. */
export function measureOnce({ clock, name }: RecipeContext): ((outcome: OnceOutcome) => void) | undefined {
  if (lockHooks.isEmpty) return undefined;
  const startedAt = clock.now().mono;
  lockHooks.notify((hooks) => hooks.onceCalled(name));
  return (outcome) => lockHooks.notify((hooks) => hooks.onceEnded(name, outcome, clock.now().mono - startedAt));
}

/** One caller's wait, and the hold that may follow. Only the first end of the wait counts. */
class MeasuredCall {
  readonly #startedAt: number;
  #isWaiting = true;

  constructor(
    private readonly clock: RecipeContext['clock'],
    private readonly lock: MeasuredLock,
  ) {
    this.#startedAt = clock.now().mono;
    lockHooks.notify((hooks) => hooks.waiting(lock));
  }

  /** The hold lasts until the grant's signal aborts, because a lost lease may never be released. */
  acquired(grant: Grant): void {
    const acquiredAt = this.clock.now().mono;
    this.#endWait('acquired');
    onceSet(grant.signal, () => {
      const ms = this.clock.now().mono - acquiredAt;
      lockHooks.notify((hooks) => hooks.held(this.lock, lossOf(grant) === undefined ? 'released' : 'lost', ms));
    });
  }

  /** The wait has ended without the lock, and without a failure. @param signal the caller's */
  gaveUp(signal: AbortSignal | undefined): void {
    if (!signal?.aborted) this.#endWait('busy');
    else this.#endWait(signal.reason?.name === 'TimeoutError' ? 'timeout' : 'cancelled');
  }

  failed(): void {
    this.#endWait('failed');
  }

  #endWait(outcome: WaitOutcome): void {
    if (!this.#isWaiting) return;
    this.#isWaiting = false;
    const ms = this.clock.now().mono - this.#startedAt;
    lockHooks.notify((hooks) => hooks.waited(this.lock, outcome, ms));
  }
}
