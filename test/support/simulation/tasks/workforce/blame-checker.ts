/**
 * Checks "no early give-up" (S20) against what really happened: before a task is dead, a worker has died or stopped responding
 * while it ran that task and no other, or twice `maxDeaths` workers have while they ran it.
 */
import type { Item } from '../../../../../lib/dynamo/item.js';
import type { WorkerProcess } from './simulation.js';

interface Claim {
  readonly attempt: string;
  readonly node: WorkerProcess | undefined;
  readonly at: number;
  isShared: boolean;
}

export class BlameChecker {
  /** Each task's claims, from that of its latest start on. */
  readonly #claims = new Map<string, Claim[]>();
  /** Each open task's claims, and the losses that a scenario has written by hand before them. */
  readonly #history = new Map<string, { readonly before: number; readonly claims: Claim[] }>();
  /** When each process was last dead, frozen, cut off by itself or no member, or closed a worker in an outage. */
  readonly #silentAt = new Map<WorkerProcess, number>();

  constructor(
    private readonly sim: { readonly workers: readonly WorkerProcess[]; readonly world: { readonly now: number } },
    private readonly broken: (what: string) => void,
  ) {}

  /** Called after every event. */
  observe(): void {
    for (const node of this.sim.workers) {
      const { machine, link, membership } = node;
      if (!machine.alive || machine.frozen || !link.hears || membership?.signal.aborted) this.noteSilent(node);
    }
  }

  noteSilent(node: WorkerProcess): void {
    this.#silentAt.set(node, this.sim.world.now);
  }

  /** @param neighbours the tasks that are running in the same process, and have not been told to stop */
  started(key: string, attempt: string, neighbours: readonly string[]): void {
    const claims = this.#claims.get(key) ?? [];
    claims.splice(
      0,
      claims.findIndex((claim) => claim.attempt === attempt),
    );
    if (neighbours.length === 0) return;
    for (const one of [key, ...neighbours]) {
      const claim = this.#claims.get(one)?.[0];
      if (claim !== undefined && !this.#isLost(claim)) claim.isShared = true;
    }
  }

  changed(key: string, was: Item | undefined, is: Item): void {
    const claims = this.#claims.get(key) ?? [];
    const attempt = is.attempt?.S;
    if (attempt !== undefined && attempt !== was?.attempt?.S) {
      const node = this.sim.workers.find(({ membership }) => is.worker!.S!.startsWith(`${membership?.incarnation}.`));
      const claim = { attempt, node, at: this.sim.world.now, isShared: false };
      this.#claims.set(key, [...claims, claim]);
      if (!this.#history.has(key)) this.#history.set(key, { before: Number(is.claims!.N) - 1, claims: [] });
      this.#history.get(key)!.claims.push(claim);
    }
    const history = this.#history.get(key);
    if (is.state!.S !== 'open') this.#history.delete(key);
    if (is.state!.S !== 'dead') return;
    if (Number(is.claims!.N) <= Number(is.maxDeaths!.N)) this.broken(`${key} is dead after ${is.claims!.N} claims`);
    const losses =
      (history?.before ?? 0) + (history?.claims.slice(0, -1).filter((one) => this.#isLost(one)).length ?? 0);
    if (losses >= 2 * Number(is.maxDeaths!.N)) return;
    // A late excuse can give a task a further start after the one in which it ran alone.
    const marked = history?.claims.filter(({ attempt }) => attempt === was?.alone?.S) ?? [];
    const lost = [...marked, ...claims.slice(0, -1)];
    // A scenario that writes a task's past by hand leaves no claims here.
    if (lost.length > 0 && !lost.some((claim) => !claim.isShared && this.#isLost(claim)))
      this.broken(
        `${key} is dead after ${losses} losses, although the table or another task may have caused its last loss`,
      );
  }

  /** A claim that landed after its registration had ended has no process. */
  #isLost({ node, at }: Claim): boolean {
    return node === undefined || (this.#silentAt.get(node) ?? -1) >= at;
  }
}
