/** Agreement on one value: the first one that is proposed. */

import { show } from '../base/errors.js';
import { jsonText } from '../base/json-text.js';
import { bad } from '../base/option-checks.js';
import { type RecipeContext, type RecipeEffects, type RecipeOptions, recipeContext } from './context.js';
import { MAX_VALUE_BYTES, RecipeItem } from './dynamodb.js';

/**
 * A value on which all processes agree: the first that any of them proposes, for ever. This is what Paxos is for. Making one sends
 * nothing, and it need not be closed.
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
   * @throws TenureError `BadOption`: what was expected, what came, what to do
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
   * Proposes a value. Every call, of every process, returns the value that was proposed first.
   *
   * @param value what JSON can hold, at most 100 KB
   * @throws TenureError `BadOption`, `RecordTooLarge`, `MalformedRecord`; `RequestFailed`, after which you may call it again; or a
   *   permanent failure such as `TableMissing`
   */
  async propose(value: T): Promise<T> {
    const text = jsonText('The proposed value', value, MAX_VALUE_BYTES);
    if (text === undefined) throw bad('The proposed value', 'what JSON can hold', value);
    const { clock, chance } = this.#context;
    const at = Math.round(clock.now().wall);
    const { now } = await this.#item.setValue({ after: 0, text, by: chance.attempt(), at });
    return now!.value as T;
  }

  /** The value that was agreed on; undefined if none was proposed yet. */
  async read(): Promise<T | undefined> {
    return (await this.#item.readValue())?.value as T | undefined;
  }
}
