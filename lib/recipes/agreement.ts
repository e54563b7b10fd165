/** Consensus on a single value, by one conditional write. */

import { show } from '../base/errors.js';
import { nonFinite } from '../base/json-loss.js';
import { encodeJson } from '../base/json-text.js';
import { badOption } from '../base/option-checks.js';
import { type RecipeContext, type RecipeEffects, type RecipeOptions, recipeContext } from './context.js';
import { MAX_VALUE_BYTES, RecipeItem } from './dynamodb.js';

/**
 * A write-once value: the first proposal from any process wins and never changes. The constructor sends no request, and
 * there is nothing to close.
 *
 * @example
 * const agreement = new Agreement<string>({ name: 'winner-2026', tableName: 'tenure' });
 * const winner = await agreement.propose('anna'); // the same in every process
 */
export class Agreement<T = unknown> {
  readonly #context: RecipeContext;
  readonly #item: RecipeItem;

  /**
   * @param options see {@link RecipeOptions}
   * @throws TenureError `BadOption` for an invalid option
   */
  constructor(options: RecipeOptions);
  /** @internal For simulations. */
  constructor(options: RecipeOptions, effects: RecipeEffects);
  constructor(options: RecipeOptions, effects?: RecipeEffects) {
    this.#context = recipeContext('An Agreement', options, [], effects);
    const { name, tableName, client } = this.#context;
    const place = { title: `value of agreement ${show(name)}`, pk: `agreement#${name}`, sk: 'value' };
    this.#item = new RecipeItem(client, tableName, place);
  }

  /**
   * Proposes a value. Every call, in every process, returns the value that was proposed first.
   *
   * @param value at most 100 KB of JSON
   * @throws TenureError `BadOption`, `RecordTooLarge`, `MalformedRecord`, `RequestFailed` (safe to retry), or a
   * permanent failure such as `TableMissing`
   */
  async propose(value: T): Promise<T> {
    const text = encodeJson('The proposed value', value, MAX_VALUE_BYTES, nonFinite);
    if (text === undefined) throw badOption('The proposed value', 'serializable as JSON', value);
    const { clock, random } = this.#context;
    const at = Math.round(clock.now().wall);
    const { now } = await this.#item.setValue({ after: 0, text, by: random.id(), at });
    return now!.value as T;
  }

  /** Returns the agreed value, or undefined before the first proposal. */
  async read(): Promise<T | undefined> {
    return (await this.#item.readValue())?.value as T | undefined;
  }
}
