/** A bounded, numbered history of events, from which pages can resume. */
import { randomBytes } from 'node:crypto';
import { BoundedMap } from '../base/bounded-map.js';
import { anySet, type ReadonlyLatch } from '../base/latch.js';
import { Broadcast } from '../base/wake-up.js';
import { type ConsoleEvent, replacementKey } from './console-events.js';

/** Half an hour at three heartbeats per second. */
const MAX_EVENTS = 6_000;
/** Bounds memory, because candidates control the size of the values in events. */
const MAX_CHARACTERS = 16_000_000;
const MAX_KEPT = { events: 4_000, characters: 4_000, historyCharacters: 100_000 };

export interface NumberedEvent {
  readonly n: number;
  readonly event: ConsoleEvent;
  /** Serialised once for all streams. */
  readonly json: string;
}

export class EventHistory {
  /** Identifies this run of the console, because numbering restarts at 1 in each run. */
  readonly run = randomBytes(6).toString('hex');
  readonly #events: NumberedEvent[] = [];
  /** The latest dropped event for each key. Without these, a page that opens late might not learn the leader. */
  readonly #kept = new BoundedMap<string, NumberedEvent>(MAX_KEPT.events);
  #last = 0;
  #characters = 0;
  /** Notified when an event is added. */
  readonly #added = new Broadcast();

  constructor(private readonly maxEvents = MAX_EVENTS) {}

  add(event: ConsoleEvent): void {
    this.#last += 1;
    const json = JSON.stringify(event);
    this.#events.push({ n: this.#last, event, json });
    this.#characters += json.length;
    while (this.#events.length > this.maxEvents || this.#characters > MAX_CHARACTERS) this.#drop(this.#events.shift()!);
    this.#added.notify();
  }

  /** The events after number `n`, or undefined if some of them were dropped. */
  after(n: number): readonly NumberedEvent[] | undefined {
    const first = this.#events[0]?.n ?? this.#last + 1;
    if (n < first - 1 || n > this.#last) return undefined;
    return this.#events.slice(n - first + 1);
  }

  /** All retained events, for a new page. */
  all(): readonly NumberedEvent[] {
    const kept = [...this.#kept.values()].sort((a, b) => a.n - b.n);
    return [...kept, ...this.#events];
  }

  /** Resolves when there is an event after `n`, or when `stop` is set. */
  async waitForMore(n: number, stop: ReadonlyLatch | AbortSignal): Promise<void> {
    if (this.#last <= n) await anySet(this.#added.next, stop);
  }

  #drop(old: NumberedEvent): void {
    this.#characters -= old.json.length;
    const key = replacementKey(old.event);
    const maxCharacters = ['history', 'job'].includes(old.event.is) ? MAX_KEPT.historyCharacters : MAX_KEPT.characters;
    if (key === undefined || old.json.length > maxCharacters) return;
    this.#kept.set(key, old);
  }
}
