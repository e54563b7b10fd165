/** Injects faults into processes: the workers of a pool, the gateways of a cell, or the holders of a lock. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { SeededRandom } from '../../../lib/base/seeded-random.js';
import type { SupervisedProcess } from '../../../lib/local/process/supervised-process.js';
import type { Clocks } from './clocks.js';
import type { Network } from './network.js';
import { shuffled } from './schedule.js';

const FAULTS = ['kill', 'stop', 'partition', 'deaf', 'half-open', 'storm', 'clock step'] as const;
type Fault = (typeof FAULTS)[number] | 'guarded kill';

/** A slot for one process. Whichever process runs there has the slot's connection and clock. */
export interface ProcessSlot {
  readonly process: Pick<SupervisedProcess<never, never>, 'end' | 'pause' | 'resume'>;
  /** Replaces a process that was killed. */
  start(): unknown;
  /** If the process has a guardian, a `kill` ends both, and a `guarded kill` only the process. */
  readonly guardian?: { ready(): Promise<void>; kill(): void };
}

interface StrikeOptions {
  readonly leaseMs: number;
  readonly clocks: Clocks;
  /** How many faults of each kind to inject. */
  readonly each: number;
  readonly signal: AbortSignal;
}

/**
 * Injects `each` faults of every kind in random order, into all processes concurrently. The count is fixed instead of the
 * duration, so a slow machine does not make the run weaker.
 * @returns how many faults of each kind were injected, including those that hit single requests
 */
export async function injectFaults(
  { leaseMs, clocks, each, signal }: StrikeOptions,
  slots: readonly ProcessSlot[],
  network: Network,
  random: SeededRandom,
): Promise<Record<string, number>> {
  const pause = (leases: number) => sleep(leases * leaseMs, undefined, { signal }).catch(() => {});
  const kinds: readonly Fault[] = slots.every(({ guardian }) => guardian) ? [...FAULTS, 'guarded kill'] : FAULTS;
  const pending = shuffled(kinds, each, random);
  const injected: Record<string, number> = {};

  const inject = async (slot: number, fault: Fault) => {
    const place = slots[slot]!;
    injected[fault] = (injected[fault] ?? 0) + 1;
    if (fault === 'kill' || fault === 'guarded kill') {
      if (fault === 'kill') place.guardian?.kill();
      else await place.guardian?.ready();
      await place.process.end('SIGKILL');
      place.start();
    } else if (fault === 'stop') {
      place.process.pause();
      await pause(random.between(0.2, 2.5));
      place.process.resume();
    } else if (fault === 'clock step') {
      await clocks.step(slot, random);
    } else {
      network.cut(slot, fault);
      await pause(random.between(0.2, 2.5));
      network.cut(slot, undefined);
    }
  };
  const injectAll = async (slot: number) => {
    for (;;) {
      await pause(random.between(0.2, 2));
      const next = pending.findIndex((fault) => fault !== 'clock step' || clocks.of(slot).kind === 'skew');
      if (next < 0 || signal.aborted) return;
      await inject(slot, pending.splice(next, 1)[0]!);
    }
  };

  network.calm(false);
  await Promise.all(slots.map((_, slot) => injectAll(slot)));
  network.calm(true);
  return { ...injected, ...network.injected };
}
