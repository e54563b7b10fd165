/** The watches of one configuration. Those that have seen the same value wait for the next one in one polling loop. */
import { anySet, firstOf, Latch, type ReadonlyLatch } from '../base/latch.js';
import type { RecipeContext } from './context.js';
import type { RecipeItem } from './dynamodb.js';
import { type PollResult, Waiter } from './waiting.js';

type Stored = Awaited<ReturnType<RecipeItem['readValue']>>;

/** A value with its version, as JSON. The version alone would not do, because a deleted or restored item reuses it. */
type Seen = string;
const NO_VALUE: Seen = '';
const seenOf = (stored: Stored): Seen => JSON.stringify(stored) ?? NO_VALUE;

interface Loop {
  /** Undefined if the loop was stopped. */
  readonly next: Promise<Seen | undefined>;
  readonly stop: Latch;
  watches: number;
}

export class ConfigurationWatches {
  /** By the value that their watches have seen. */
  readonly #loops = new Map<Seen, Loop>();

  constructor(
    private readonly context: RecipeContext,
    private readonly item: RecipeItem,
  ) {}

  async *watch(signal: AbortSignal | undefined): AsyncGenerator<NonNullable<Stored>, void, undefined> {
    const stop = firstOf(signal);
    // A new watch reads for itself, because a read in flight may have started before the caller's last write.
    const read = async (): Promise<PollResult<Seen>> => ({ do: 'return', value: seenOf(await this.item.readValue()) });
    try {
      let seen = await new Waiter(this.context, stop).pollUntil(read);
      while (seen !== undefined) {
        if (seen !== NO_VALUE) yield JSON.parse(seen);
        seen = await this.#next(seen, stop);
      }
    } finally {
      stop.release();
    }
  }

  /** @returns undefined if the watch is stopped first */
  async #next(seen: Seen, stop: ReadonlyLatch): Promise<Seen | undefined> {
    if (stop.isSet) return undefined;
    const loop = this.#loops.get(seen) ?? this.#startLoop(seen);
    this.#loops.set(seen, loop);
    loop.watches += 1;
    await anySet(stop, loop.stop);
    loop.watches -= 1;
    if (loop.watches === 0) loop.stop.set();
    return stop.isSet ? undefined : loop.next;
  }

  #startLoop(seen: Seen): Loop {
    const stop = new Latch();
    const version: number = seen === NO_VALUE ? 0 : JSON.parse(seen).version;
    const poll = () => this.#poll(seen, version);
    const next = new Waiter(this.context, stop).pollUntil(poll, { keepsTrying: seen !== NO_VALUE });
    const end = () => stop.set();
    next.then(end, end);
    stop.onceSet(() => this.#loops.delete(seen));
    return { next, stop, watches: 0 };
  }

  async #poll(seen: Seen, version: number): Promise<PollResult<Seen>> {
    const found = await this.item.readValue({ eventual: seen !== NO_VALUE });
    if (seenOf(found) === seen) return { do: 'wait' };
    // The half-price read may be stale. Only a strongly consistent one can distinguish that from a restored table.
    const now = seenOf(found === undefined || found.version <= version ? await this.item.readValue() : found);
    return now === NO_VALUE || now === seen ? { do: 'wait' } : { do: 'return', value: now };
  }
}
