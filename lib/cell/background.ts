/**
 * Sends the requests of a long job, such as a snapshot. Each is retried by itself, so that one failure does not restart
 * the job, and writes take only what the pacer leaves.
 */
import { sleep } from '../base/clock.js';
import { isTenureError } from '../base/errors.js';
import type { ReadonlyLatch } from '../base/latch.js';
import { backoffMs } from '../base/retry.js';
import { isThrottled } from '../dynamo/failure.js';
import type { CellContext } from './context.js';
import { MAX_STEP_UNITS, type Pace, Stopped } from './pace.js';
import type { Pacer } from './pacing.js';
import { reportRecoverable } from './replica.js';
import { PRIORITY } from './write-queue.js';

/** A step is this share of a second of the pacer's limit, but no smaller than this. */
const [STEP_SHARE, MIN_STEP_UNITS] = [0.1, 8];

/** Runs a job that only saves money, and whose failure must not stop the gateway. */
export async function reportingFailure(
  { report }: Pick<CellContext<never, never, never, never>, 'report'>,
  job: () => Promise<void> | undefined,
): Promise<void> {
  try {
    await job();
  } catch (error) {
    if (!isTenureError(error)) throw error;
    report(error);
  }
}

export class Background implements Pace {
  /** @param isOverdue whether the job must not wait for clients that write much */
  constructor(
    private readonly context: Pick<CellContext<never, never, never, never>, 'clock' | 'chance' | 'timings' | 'report'>,
    private readonly pacer: Pacer,
    private readonly stop: ReadonlyLatch,
    private readonly isOverdue: () => boolean = () => false,
  ) {}

  get stepUnits(): number {
    return Math.min(MAX_STEP_UNITS, Math.max(MIN_STEP_UNITS, Math.floor(STEP_SHARE * this.pacer.limit)));
  }

  /** @throws Stopped, or an error that no retry can help */
  async run<T>(request: () => Promise<T>, writeUnits = 0): Promise<T> {
    const { clock, chance, timings } = this.context;
    await this.#pay(writeUnits);
    for (let failures = 1; !this.stop.isSet; failures += 1) {
      try {
        return await request();
      } catch (error) {
        // The first refusal may come from the item's own partition, and says nothing about the table.
        if (!isThrottled(error) || (failures > 1 && writeUnits === 0)) reportRecoverable(this.context, error);
        else if (failures === 2) this.pacer.onThrottled(error);
        await sleep(clock, backoffMs(failures, timings.leaseMs, chance.unit()), this.stop);
      }
    }
    throw new Stopped();
  }

  /** Charges the units in advance, step by step. A step waits only once, so that clients cannot starve the job. */
  async #pay(units: number): Promise<void> {
    for (let rest = units; rest > 0 && !this.stop.isSet; ) {
      const waitMs = this.pacer.drainMs(this.isOverdue() ? PRIORITY.light : PRIORITY.heavy);
      if (waitMs > 0) await sleep(this.context.clock, waitMs, this.stop);
      const step = Math.min(rest, this.stepUnits);
      this.pacer.chargeUnseen(step);
      rest -= step;
    }
  }
}
