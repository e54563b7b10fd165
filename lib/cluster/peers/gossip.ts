/** The rumors that this member passes on, with the datagrams that it sends anyway. Of each member it knows the newest alone. */
import type { PeerKey, Rumor } from './message.js';

interface Passed {
  readonly rumor: Rumor;
  /** The remaining number of transmissions. */
  readonly left: number;
}

export class Gossip {
  /** Unsent rumors. They go first, so that news spreads quickly however long the queue is. */
  readonly #fresh = new Map<PeerKey, Passed>();
  /** Least recently sent first. */
  readonly #sent = new Map<PeerKey, Passed>();

  /** @param times the number of transmissions */
  say(rumor: Rumor, times: number): void {
    this.forget(rumor.about);
    this.#fresh.set(rumor.about, { rumor, left: times });
  }

  has(about: PeerKey): boolean {
    return this.#fresh.has(about) || this.#sent.has(about);
  }

  forget(about: PeerKey): void {
    this.#fresh.delete(about);
    this.#sent.delete(about);
  }

  /** Takes the next rumors to send. */
  take(most: number): Rumor[] {
    const taken: Passed[] = [];
    for (const queue of [this.#fresh, this.#sent]) {
      for (const one of queue.values()) {
        if (taken.length === most) break;
        taken.push(one);
      }
    }
    for (const { rumor, left } of taken) {
      this.forget(rumor.about);
      if (left > 1) this.#sent.set(rumor.about, { rumor, left: left - 1 });
    }
    return taken.map(({ rumor }) => rumor);
  }
}
