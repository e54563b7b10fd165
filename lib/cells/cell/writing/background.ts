/**
 * Sends the requests of a long job, such as a snapshot. Each is retried by itself, so that one failure does not restart
 * the job, and writes take only what the pacer leaves.
 */
import { sleep } from '../../../base/clock.js';
import { isTenureError } from '../../../base/errors.js';
import type { ReadonlyLatch } from '../../../base/latch.js';
import { backoffMs } from '../../../base/retry.js';
import { isThrottled } from '../../../dynamo/failure.js';
import { UNIT_BYTES } from '../../../log/store.js';
import type { CellContext } from '../context.js';
import { reportRecoverable } from '../state/replica.js';
import { MAX_STEP_UNITS, type Pace, Stopped } from './pace.js';
import type { Pacer } from './pacing.js';
import { PRIORITY } from './write-queue.js';

/** A request takes this share of a second of the pacer's limit, but no fewer units than this. */
const REQUEST_SHARE = 0.1;
const MIN_REQUEST_UNITS = 8;
/** It is paid for in steps of this share, because clients wait behind each. */
const STEP_SHARE = 0.05;
/** The share of the limit that a job takes while clients keep the bucket full. Its lag adds to that, up to the second. */
const BUSY_SHARE = 0.15;
const MAX_BUSY_SHARE = 0.5;
/** A snapshot should be done when the log since the last one fills this share of the ring, a little before it is overdue. */
const DONE_AT = 13 / 16;

/**
 * The schedule of a snapshot that starts now: its writes keep step with the slots that are left until it should be done.
 * @param uncovered returns the number of slots since the last snapshot
 * @param expectedBytes its stored size, as far as that is known. A larger one lags only once those slots are used up
 * @returns its lag as a share of the whole schedule, given the units that it has paid
 */
export function snapshotSchedule(ring: number, uncovered: () => number, expectedBytes = 0): (paid: number) => number {
  const start = uncovered();
  const room = Math.max(1, DONE_AT * ring - start);
  return (paid) => {
    const progress = paid * UNIT_BYTES < expectedBytes ? (paid * UNIT_BYTES) / expectedBytes : 1;
    return Math.max(0, (uncovered() - start) / room - progress);
  };
}

/** Runs a job that only saves money, and whose failure must not stop the gateway. */
export async function reportingFailure(
  { report }: Pick<CellContext, 'report'>,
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
  #paid = 0;

  /**
   * @param isOverdue whether the job must not wait for clients that write much
   * @param lag see {@link snapshotSchedule}
   */
  constructor(
    private readonly context: Pick<CellContext, 'clock' | 'random' | 'timings' | 'report'>,
    private readonly pacer: Pacer,
    private readonly stop: ReadonlyLatch,
    private readonly isOverdue: () => boolean = () => false,
    private readonly lag: (paid: number) => number = () => 0,
  ) {}

  get stepUnits(): number {
    return Math.min(MAX_STEP_UNITS, Math.max(MIN_REQUEST_UNITS, Math.floor(REQUEST_SHARE * this.pacer.limit)));
  }

  /** @throws Stopped, or an error that no retry can help */
  async run<T>(request: () => Promise<T>, writeUnits = 0): Promise<T> {
    const { clock, random, timings } = this.context;
    await this.#pay(writeUnits);
    for (let failures = 1; !this.stop.isSet; failures += 1) {
      try {
        return await request();
      } catch (error) {
        // The first refusal may come from the item's own partition, and says nothing about the table.
        if (!isThrottled(error) || (failures > 1 && writeUnits === 0)) reportRecoverable(this.context, error);
        else if (failures === 2) this.pacer.onThrottled(error);
        await sleep(clock, backoffMs(failures, timings.leaseMs, random.unit()), this.stop);
      }
    }
    throw new Stopped();
  }

  /** Charges the units in advance, step by step, so that no client waits behind more than one step. */
  async #pay(units: number): Promise<void> {
    for (let rest = units; rest > 0 && !this.stop.isSet;) {
      const isOverdue = this.isOverdue();
      const step = Math.min(rest, isOverdue ? this.stepUnits : Math.ceil(STEP_SHARE * this.pacer.limit));
      await (isOverdue ? this.#awaitLightRoom() : this.#awaitShare(step));
      this.pacer.chargeUnseen(step);
      this.#paid += step;
      rest -= step;
    }
  }

  /** Waits only once, so an overdue job goes before the clients. */
  async #awaitLightRoom(): Promise<void> {
    const waitMs = this.pacer.drainMs(PRIORITY.light);
    if (waitMs > 0) await sleep(this.context.clock, waitMs, this.stop);
  }

  /** Waits until clients leave room, but no longer than the job's share allows, so that they cannot starve it. */
  async #awaitShare(step: number): Promise<void> {
    const { clock } = this.context;
    const share = Math.min(MAX_BUSY_SHARE, BUSY_SHARE + this.lag(this.#paid));
    const dueAt = clock.now().mono + (1_000 * step) / (share * this.pacer.limit);
    while (!this.stop.isSet) {
      const waitMs = Math.min(this.pacer.drainMs(PRIORITY.heavy), Math.floor(dueAt - clock.now().mono));
      if (waitMs <= 0) return;
      await sleep(clock, waitMs, this.stop);
    }
  }
}
