/** The most recent events, for showing a violation in context. */
import { hostMs } from '../../../lib/local/process/host-clock.js';

interface Note {
  readonly at: number;
  /** Undefined for an event that concerns all elections. */
  readonly election: string | undefined;
  readonly text: string;
}

/** How many events are kept, and how many are shown. */
const KEPT = 4_000;
const SHOWN = 30;

export class EventLog {
  #notes: Note[] = [];
  readonly #beganAt = hostMs();

  /** @param at the event's time on the host's clock; a stopped process reports late */
  note(text: string, election?: string, at = hostMs()): void {
    this.#notes.push({ at, election, text });
    if (this.#notes.length > 2 * KEPT) this.#notes = this.#notes.slice(-KEPT);
  }

  /** The recent events of this election and of the processes, in time order. */
  around(election: string): string[] {
    return this.#notes
      .filter((note) => note.election === undefined || note.election === election)
      .sort((a, b) => a.at - b.at)
      .slice(-SHOWN)
      .map(({ at, text }) => `${((at - this.#beganAt) / 1000).toFixed(3).padStart(8)} s  ${text}`);
  }
}
