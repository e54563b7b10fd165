/** Runs each holder with a short and a long lock, and records how they fare in one disturbance after another. */
import type { Holder } from './holders.js';
import { type Outcome, RunningHolder } from './running-holder.js';

export const SHORT_S = 15;
export const LONG_S = 30;

/** Longer than such a lock survives without renewals: Consul's sessions last for twice their TTL. */
export const observedMs = (lockS: number): number => 1_000 * (2 * lockS + 5);

const describe = ({ verdict, gapMs }: Outcome): string =>
  verdict === 'kept' ? `kept, ${(gapMs / 1_000).toFixed(1)} s` : verdict;

export class Phases {
  readonly problems: string[] = [];
  readonly running: readonly RunningHolder[];
  readonly #columns: string[][] = [];

  constructor(holders: readonly Holder[]) {
    this.running = holders.flatMap((holder) =>
      (holder.hasOwnTtl || holder.isEureka ? [SHORT_S] : [SHORT_S, LONG_S]).map(
        (lockS) => new RunningHolder(holder, lockS),
      ),
    );
  }

  /** @param mustKeep whether it is a problem if this holder loses its lock or stalls */
  async run(title: string, disturb: () => Promise<unknown>, mustKeep: (one: RunningHolder) => boolean): Promise<void> {
    for (const one of this.running) await one.prepare();
    for (const one of this.running) one.beginPhase();
    await disturb();
    this.#columns.push([title, ...this.running.map((one) => describe(one.outcome()))]);
    for (const one of this.running) {
      const { verdict } = one.outcome();
      if (verdict === 'kept') continue;
      console.log(`${title}: ${one.title}: ${verdict}`);
      if (mustKeep(one)) this.problems.push(`${title}: ${one.title}: ${verdict}. ${one.lastOutput.slice(-300)}`);
    }
  }

  /** Prints the outcomes, each with the longest time without an answer, and returns the problems. */
  finish(): string[] {
    for (const [row, title] of ['', ...this.running.map((one) => one.title)].entries())
      console.log(title.padEnd(32) + this.#columns.map((column) => column[row]!.padStart(16)).join(''));
    return this.problems;
  }
}
