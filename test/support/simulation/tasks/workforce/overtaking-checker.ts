/** Checks "bounded overtaking" (L10) at every claim, from the table's writes alone. */
import type { Item } from '../../../../../lib/dynamo/item.js';
import { Due } from '../../../../../lib/tasks/workforce/store/due.js';
import { LEASE_MS } from '../cluster/table.js';
import type { WorkforceSimulation } from './simulation.js';

const POLL_MS = LEASE_MS / 10;
/** A task that is due up to this much later may always go first, and so may one that has waited half as long. */
const SLACK_MS = 5 * POLL_MS;

interface Waiting {
  readonly priority: number;
  /** When it was due and first in its group, in epoch ms. */
  readonly since: number;
  /** For each worker, the polls in which it has started a much newer task. */
  readonly overtakenIn: Map<string, Set<number>>;
}

export class OvertakingChecker {
  readonly #waiting = new Map<string, Waiting>();
  #maxPolls: number | undefined;

  constructor(
    private readonly sim: Pick<WorkforceSimulation, 'workers' | 'task'>,
    private readonly broken: (what: string) => void,
  ) {}

  /** The bound holds only without faults, so call this once they have stopped. */
  begin(workers: number): void {
    this.#maxPolls = 5 + Math.floor(workers / 4);
  }

  /** Called after each write of a task or a group. */
  changed(was: Item | undefined, is: Item): void {
    const due = is.due && new Due(is.due.S!);
    if (is.sk!.S === 'group') {
      if (due === undefined || due.sortKey === was?.due?.S) return;
      const { state, attempt } = this.sim.task(due.key);
      if (state === 'open' && attempt === undefined) this.#wait(due);
      return;
    }
    const key = is.pk!.S!.split('#')[3]!;
    this.#waiting.delete(key);
    if (is.state!.S !== 'open') return;
    if (is.attempt === undefined) {
      if (is.lane !== undefined) this.#wait(due!);
    } else if (is.attempt.S !== was?.attempt?.S) this.#claimed(due!, is.worker!.S!);
  }

  #wait({ key, priority, at }: Due): void {
    this.#waiting.set(key, { priority, since: Math.max(at, this.#now()), overtakenIn: new Map() });
  }

  #claimed(due: Due, worker: string): void {
    if (this.#maxPolls === undefined) return;
    const now = this.#now();
    const poll = Math.floor(now / POLL_MS);
    for (const [key, { priority, since, overtakenIn }] of this.#waiting) {
      if (priority !== due.priority || due.at <= since + Math.max(SLACK_MS, (now - since) / 2)) continue;
      const polls = (overtakenIn.get(worker) ?? new Set()).add(poll);
      overtakenIn.set(worker, polls);
      if (polls.size > this.#maxPolls)
        this.broken(`${key} still waits, and ${worker} has started much newer tasks in ${polls.size} polls`);
    }
  }

  #now(): number {
    return this.sim.workers[0]!.machine.clock.now().wall;
  }
}
