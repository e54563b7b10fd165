/** Who has which lane, each by its own clock. After every event it is asked whether two have the same one: S14. */
import { LEASE_MS } from '../cluster/table.js';
import type { Hand, WorkWorld } from './world.js';

/** Who has a lane: the last that was found, and how many. */
export interface Holder {
  count: number;
  last: Hand | undefined;
}

interface Asked {
  /** How far the process had run. */
  readonly turns: number;
  readonly lanes: readonly number[];
  /** Until then its lease as a member is far from its end, where asking ends it. */
  readonly until: number;
}

export class LaneWatch {
  readonly #asked = new Map<Hand, Asked>();

  constructor(
    private readonly world: Pick<WorkWorld, 'hands' | 'lanes' | 'world'>,
    private readonly broken: (what: string) => void,
  ) {}

  /** Time alone only takes lanes away: two can have the same one only after a process has run, and has one that it had not. */
  look(): void {
    let isMore = false;
    for (const hand of this.world.hands) {
      const before = this.#asked.get(hand);
      if (before?.turns === hand.machine.turns && this.world.world.now < before.until) continue;
      const lanes = this.#ask(hand);
      isMore ||= lanes.some((lane) => !before?.lanes.includes(lane));
    }
    if (isMore) this.holders();
  }

  #ask(hand: Hand): readonly number[] {
    const { machine, worker, membership } = hand;
    const lanes = machine.alive && worker !== undefined ? worker.lanes : [];
    const leftMs = lanes.length === 0 ? Number.POSITIVE_INFINITY : membership!.remainingMs();
    const until = this.world.world.now + (leftMs > LEASE_MS / 2 ? leftMs / 4 : 0);
    this.#asked.set(hand, { turns: machine.turns, lanes, until });
    return lanes;
  }

  holders(): Holder[] {
    const holders = Array.from({ length: this.world.lanes }, (): Holder => ({ count: 0, last: undefined }));
    for (const hand of this.world.hands) {
      for (const lane of this.#ask(hand)) {
        const holder = holders[lane]!;
        holder.count += 1;
        if (holder.count > 1) this.broken(`lane ${lane} is held by ${holder.last!.id} and ${hand.id}`);
        holder.last = hand;
      }
    }
    return holders;
  }
}
