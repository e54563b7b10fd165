/** Orders pauses and resumes of one feed, and reads the tables directly while the feed is paused. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { Order, PauseStep } from './feed-messages.js';
import type { FeedTables } from './feed-tables.js';
import type { WatchedPause } from './pause-checker.js';

const KILLED = 0.2;
const FATAL_STEPS: readonly PauseStep[] = ['challenge', 'raise', 'resign', 'resign'];
/** Most pauses outlast the lease, after which a standby would replace a dead leader. */
const MAX_PAUSE_LEASES = 3;
const POLL_MS = 100;

export class FeedPauses {
  readonly watched: WatchedPause[] = [];

  /** @param send gives an order to any process, which may be stopped, cut off or killed */
  constructor(
    readonly feed: string,
    private readonly tables: FeedTables,
    private readonly leaseMs: number,
    private readonly random: SeededRandom,
    private readonly send: (order: Order) => void,
  ) {}

  /** @param awaitProgress resolves at the feed's next save, and throws if the work does not go on */
  async keepPausing(awaitProgress: () => Promise<void>, stop: AbortSignal): Promise<void> {
    const { feed, leaseMs, random } = this;
    for (let n = 1; !stop.aborted; n += 1) {
      const timeoutMs = Math.ceil(random.between(1, 4) * leaseMs);
      const killedAfter = random.withProbability(KILLED) ? random.pick(FATAL_STEPS) : undefined;
      this.send({ pause: { feed, id: `pause-${n}-${feed}`, timeoutMs, killedAfter } });
      await sleep(random.between(1, 2) * leaseMs); // the next operator may overlap with this one
      await awaitProgress();
    }
  }

  /** Ends every pause that the table shows, also one whose operator was killed, or whose write landed late. */
  async keepResuming(stop: AbortSignal): Promise<void> {
    const { feed, tables } = this;
    while (!stop.aborted) {
      const term = await tables.pausedTerm(feed);
      if (term === undefined) {
        await sleep(POLL_MS);
        continue;
      }
      if (term !== this.watched.at(-1)?.term) await this.#watch(term);
      this.send({ resume: { feed, term } });
      await sleep(this.leaseMs / 2);
    }
  }

  /** Nobody has been told to resume this term yet, so nothing may change meanwhile. */
  async #watch(term: number): Promise<void> {
    const { feed, tables, leaseMs, random } = this;
    const effectsBefore = await tables.countEffects(feed);
    // The resume of an earlier term, as from a late copy of its request.
    this.send({ resume: { feed, term: this.watched.at(-1)?.term ?? term - 1 } });
    await sleep(random.between(0.2, MAX_PAUSE_LEASES) * leaseMs);
    const effects = (await tables.countEffects(feed)) - effectsBefore;
    const hasLasted = (await tables.pausedTerm(feed)) === term;
    this.watched.push({ term, effects, hasLasted });
  }
}
