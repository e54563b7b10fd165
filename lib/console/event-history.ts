/** The last events, numbered, as many as a page needs; and a way to wait for the next. */
import { randomBytes } from 'node:crypto';
import { anySet, Latch, type Once } from '../base/latch.js';
import { type ConsoleEvent, replacementKey } from './console-events.js';

/** At three heartbeats a second this is half an hour. */
const MOST_EVENTS = 6_000;
/** An event is as long as what candidates write of themselves: however long that is, the memory for it has an end. */
const MOST_CHARACTERS = 16_000_000;
const MOST_KEPT = { events: 4_000, characters: 4_000 };

export interface Numbered {
  readonly n: number;
  readonly event: ConsoleEvent;
  /** The event as JSON: made once for all streams. */
  readonly json: string;
}

export class EventHistory {
  /** Which run of the console the numbers belong to: another run begins again at 1. */
  readonly run = randomBytes(6).toString('hex');
  readonly #events: Numbered[] = [];
  /** Of what was dropped, the last of each key: without it a page that is opened late would not show the leader. */
  readonly #kept = new Map<string, Numbered>();
  #last = 0;
  #characters = 0;
  /** Set with the next event. */
  #added = new Latch();

  constructor(private readonly most = MOST_EVENTS) {}

  add(event: ConsoleEvent): void {
    this.#last += 1;
    const json = JSON.stringify(event);
    this.#events.push({ n: this.#last, event, json });
    this.#characters += json.length;
    while (this.#events.length > this.most || this.#characters > MOST_CHARACTERS) this.#drop(this.#events.shift()!);
    const added = this.#added;
    this.#added = new Latch();
    added.set();
  }

  /** All that came after event `n`; undefined if some of that was dropped. */
  after(n: number): readonly Numbered[] | undefined {
    const first = this.#events[0]?.n ?? this.#last + 1;
    if (n < first - 1 || n > this.#last) return undefined;
    return this.#events.slice(n - first + 1);
  }

  /** All that is known, to begin with. */
  all(): readonly Numbered[] {
    const kept = [...this.#kept.values()].sort((a, b) => a.n - b.n);
    return [...kept, ...this.#events];
  }

  /** Resolves when there is an event after `n`, or when it is `enough`. */
  async more(n: number, enough: Once | AbortSignal): Promise<void> {
    if (this.#last <= n) await anySet(this.#added, enough);
  }

  #drop(old: Numbered): void {
    this.#characters -= old.json.length;
    const key = replacementKey(old.event);
    if (key === undefined || old.json.length > MOST_KEPT.characters) return;
    this.#kept.delete(key);
    this.#kept.set(key, old);
    if (this.#kept.size > MOST_KEPT.events) this.#kept.delete(this.#kept.keys().next().value!);
  }
}
