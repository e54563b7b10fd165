/** Checks "one owner per lane" (S14) after every event, judging each worker's ownership by its own clock. */
import { LEASE_MS } from '../cluster/table.js';
import type { WorkerProcess, WorkforceSimulation } from './simulation.js';

/** The number of owners of a lane, and the last one found. */
export interface Holder {
  count: number;
  last: WorkerProcess | undefined;
}

interface Sample {
  /** How many steps the process had run. */
  readonly eventCount: number;
  readonly lanes: readonly number[];
  /** The sample stays valid until then. Near the end of the membership lease, sampling itself can end it. */
  readonly until: number;
}

export class LaneChecker {
  readonly #samples = new Map<WorkerProcess, Sample>();

  constructor(
    private readonly world: Pick<WorkforceSimulation, 'workers' | 'lanes' | 'world'>,
    private readonly broken: (what: string) => void,
  ) {}

  /** Time alone only removes lanes, so an overlap can appear only after a process has run and gained a lane. */
  check(): void {
    let isMore = false;
    for (const node of this.world.workers) {
      const before = this.#samples.get(node);
      if (before?.eventCount === node.machine.eventCount && this.world.world.now < before.until) continue;
      const lanes = this.#sample(node);
      isMore ||= lanes.some((lane) => !before?.lanes.includes(lane));
    }
    if (isMore) this.holders();
  }

  #sample(node: WorkerProcess): readonly number[] {
    const { machine, worker, membership } = node;
    const lanes = machine.alive && worker !== undefined ? worker.lanes : [];
    const leftMs = lanes.length === 0 ? Number.POSITIVE_INFINITY : membership!.remainingMs();
    const until = this.world.world.now + (leftMs > LEASE_MS / 2 ? leftMs / 4 : 0);
    this.#samples.set(node, { eventCount: machine.eventCount, lanes, until });
    return lanes;
  }

  holders(): Holder[] {
    const holders = Array.from({ length: this.world.lanes }, (): Holder => ({ count: 0, last: undefined }));
    for (const node of this.world.workers) {
      for (const lane of this.#sample(node)) {
        const holder = holders[lane]!;
        holder.count += 1;
        if (holder.count > 1) this.broken(`lane ${lane} is held by ${holder.last!.id} and ${node.id}`);
        holder.last = node;
      }
    }
    return holders;
  }
}
