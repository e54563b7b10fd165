/** Faults that strike processes, each for a while: workers of a pool, and gateways of a cell. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { SupervisedProcess } from '../../../lib/local/supervised-process.js';
import type { Clocks } from './clocks.js';
import type { Network } from './network.js';
import { between, oneOf, type Random } from './random.js';

const FAULTS = ['kill', 'stop', 'stop', 'partition', 'deaf', 'half-open', 'storm', 'clock step'] as const;

/** One place: whichever process is there has its connection and its clock. */
export interface Place {
  readonly process: Pick<SupervisedProcess<never, never>, 'end' | 'pause' | 'resume'>;
  /** Another process takes the place of one that was killed. */
  start(): unknown;
}

/** Does harm to one place after the other until it is stopped, and then to none. @returns how often */
export async function strike(
  { leaseMs, clocks, signal }: { readonly leaseMs: number; readonly clocks: Clocks; readonly signal: AbortSignal },
  crew: readonly Place[],
  network: Network,
  chance: Random,
): Promise<number> {
  const pause = (leases: number) => sleep(leases * leaseMs, undefined, { signal }).catch(() => {});
  let faults = 0;
  network.calm(false);
  const on = async (slot: number) => {
    const place = crew[slot]!;
    while (!signal.aborted) {
      await pause(between(chance, 0.2, 2));
      if (signal.aborted) return;
      const fault = oneOf(chance, FAULTS);
      faults += 1;
      if (fault === 'kill') {
        await place.process.end('SIGKILL');
        place.start();
      } else if (fault === 'stop') {
        place.process.pause();
        await pause(between(chance, 0.2, 2.5));
        place.process.resume();
      } else if (fault === 'clock step') {
        if (clocks.of(slot).kind === 'skew') await clocks.step(slot, chance);
      } else {
        network.cut(slot, fault);
        await pause(between(chance, 0.2, 2.5));
        network.cut(slot, undefined);
      }
    }
  };
  await Promise.all(crew.map((_, slot) => on(slot)));
  network.calm(true);
  return faults;
}
