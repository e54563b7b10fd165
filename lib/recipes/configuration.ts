/** A value that all processes read, and that changes: each change replaces a version that its writer has seen. */

import { show } from '../base/errors.js';
import { jsonText } from '../base/json-text.js';
import { firstOf } from '../base/latch.js';
import { bad, checkKeys, wholeNumber } from '../base/option-checks.js';
import { checkSignal } from '../election/election-calls.js';
import { type RecipeContext, type RecipeEffects, type RecipeOptions, recipeContext } from './context.js';
import { MAX_VALUE_BYTES, RecipeItem } from './dynamodb.js';
import { lookUntil, Waiting } from './waiting.js';

/** A value of a {@link Configuration}. */
export interface ConfigurationValue<T> {
  readonly value: T;
  /** 1 for the first value, and one more for each that follows. */
  readonly version: number;
}

/** When a value may be set. */
export interface SetOptions {
  /** Only if this is still the version: 0 if there is no value yet. Default: whatever it is. */
  readonly ifVersion?: number | undefined;
  /** The term of the leader that sets it, or a token: refused if the value was set under a later one. Default: no such check. */
  readonly term?: number | undefined;
}

/** What came of setting a value. */
export interface SetResult<T> {
  /** False if the version, or the term, was another one. */
  readonly applied: boolean;
  /** What is there now; undefined if there is no value. */
  readonly current: ConfigurationValue<T> | undefined;
}

/**
 * A value with a version, for settings that processes follow while they run. Making one sends nothing, and it need not be closed.
 *
 * @example
 * const limits = new Configuration<{ perSecond: number }>({ name: 'limits', tableName: 'tenure' });
 * for await (const { value } of limits.watch({ signal })) limiter.set(value.perSecond);
 */
export class Configuration<T = unknown> {
  readonly #context: RecipeContext;
  readonly #item: RecipeItem;

  /**
   * @param options see {@link RecipeOptions}
   * @throws TenureError `BadOption`: what was expected, what came, what to do
   */
  constructor(options: RecipeOptions);
  /** @internal For simulations. */
  constructor(options: RecipeOptions, effects: RecipeEffects);
  constructor(options: RecipeOptions, effects?: RecipeEffects) {
    this.#context = recipeContext('A Configuration', options, [], effects);
    const { name, tableName, client } = this.#context;
    const place = { title: `value of configuration ${show(name)}`, pk: `configuration#${name}`, sk: 'value' };
    this.#item = new RecipeItem(client, tableName, place);
  }

  /**
   * The value as it is now, by a strongly consistent read; undefined if none was set yet.
   * @throws TenureError `MalformedRecord`, `RequestFailed`, or a permanent failure such as `TableMissing`
   */
  async read(): Promise<ConfigurationValue<T> | undefined> {
    return (await this.#item.readValue()) as ConfigurationValue<T> | undefined;
  }

  /**
   * Sets the value. To change a part of it, read it first and pass its version: then no change of another process is lost.
   *
   * @param value what JSON can hold, at most 100 KB
   * @param options see {@link SetOptions}
   * @throws TenureError `BadOption`, `RecordTooLarge`, `MalformedRecord`; `RequestFailed` if it is unknown whether it was set; or a
   *   permanent failure such as `TableMissing`
   * @example
   * const { value, version } = (await limits.read())!;
   * const { applied } = await limits.set({ ...value, perSecond: 50 }, { ifVersion: version });
   */
  async set(value: T, options: SetOptions = {}): Promise<SetResult<T>> {
    checkKeys('set()', options, ['ifVersion', 'term']);
    const { ifVersion, term } = options;
    if (ifVersion !== undefined) wholeNumber('ifVersion', ifVersion, 0, Number.MAX_SAFE_INTEGER);
    if (term !== undefined) wholeNumber('term', term, 0, Number.MAX_SAFE_INTEGER);
    const text = jsonText('The value', value, MAX_VALUE_BYTES);
    if (text === undefined) throw bad('The value', 'what JSON can hold', value);
    const { clock, chance } = this.#context;
    const by = chance.attempt();
    for (let after = ifVersion ?? (await this.read())?.version ?? 0; ; ) {
      const at = Math.round(clock.now().wall);
      const { applied, now } = await this.#item.setValue({ after, text, by, term, at });
      const current = now as ConfigurationValue<T> | undefined;
      // Refused although it is the version that was seen: by a later term.
      const isFinal = applied || ifVersion !== undefined || current === undefined || current.version === after;
      if (isFinal) return { applied, current };
      after = current.version;
    }
  }

  /**
   * Yields the value that is there, and then each later one: of several quick changes perhaps only the last, but always that. A read
   * that fails is tried again. If there is no value yet, it waits for the first.
   *
   * @param options.signal ends the watch. Default: none, it goes on for ever
   * @throws TenureError a permanent failure such as `TableMissing`, or `MalformedRecord`, if no value could be read yet
   * @example
   * for await (const { value, version } of limits.watch({ signal })) console.log(version, value);
   */
  watch(options: { signal?: AbortSignal | undefined } = {}): AsyncGenerator<ConfigurationValue<T>, void, undefined> {
    return this.#watch(checkSignal('watch()', options, ['signal']));
  }

  async *#watch(signal: AbortSignal | undefined): AsyncGenerator<ConfigurationValue<T>, void, undefined> {
    const stop = firstOf(signal);
    const waiting = new Waiting(this.#context, stop);
    let seen = 0;
    // A version alone does not tell: an item that was deleted or restored counts the same ones again.
    let seenText = '';
    const look = async () => {
      const found = await this.#item.readValue({ eventual: seen > 0 });
      if (JSON.stringify(found) === seenText) return 'wait';
      // Half the price, and perhaps out of date: only a strongly consistent read can tell that from a table that was restored.
      const now = found === undefined || found.version <= seen ? await this.#item.readValue() : found;
      return now === undefined || JSON.stringify(now) === seenText ? 'wait' : now;
    };
    try {
      for (;;) {
        const found = await lookUntil(this.#context, waiting, look);
        if (found === undefined) return;
        seen = found.version;
        seenText = JSON.stringify(found);
        waiting.keepsTrying = true;
        yield found as ConfigurationValue<T>;
      }
    } finally {
      stop.release();
    }
  }
}
