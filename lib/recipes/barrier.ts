/** A barrier: no participant goes on before all have arrived. */

import { show, TenureError } from '../base/errors.js';
import { firstOf } from '../base/latch.js';
import { bad, wholeNumber } from '../base/option-checks.js';
import { isPlain } from '../base/plain-text.js';
import { checkSignal } from '../election/election-calls.js';
import { type RecipeContext, type RecipeEffects, type RecipeOptions, recipeContext } from './context.js';
import { type Arrivals, RecipeItem } from './dynamodb.js';
import type { AcquireOptions } from './lock.js';
import { lookUntil, Waiting } from './waiting.js';

/** The options of a {@link Barrier}. */
export interface BarrierOptions extends RecipeOptions {
  /** How many participants there are: 1 to 1 000. The same for all of them. */
  readonly parties: number;
}

const MAX_PARTIES = 1_000;
/** The names of all participants are in one item, which each arrival rewrites. */
const MAX_PARTICIPANT_BYTES = 64;

/**
 * A place where participants wait for each other. It opens when all have arrived, for ever: take another name for the next round.
 * Making one sends nothing, and it need not be closed.
 *
 * @example
 * const barrier = new Barrier({ name: 'loaded-2026-12-22', parties: 3, tableName: 'tenure' });
 * await barrier.arrive('shard-2');
 * await barrier.wait({ signal: AbortSignal.timeout(600_000) });
 */
export class Barrier {
  readonly #context: RecipeContext;
  readonly #parties: number;
  readonly #item: RecipeItem;

  /**
   * @param options see {@link BarrierOptions}
   * @throws TenureError `BadOption`: what was expected, what came, what to do
   */
  constructor(options: BarrierOptions);
  /** @internal For simulations. */
  constructor(options: BarrierOptions, effects: RecipeEffects);
  constructor(options: BarrierOptions, effects?: RecipeEffects) {
    this.#context = recipeContext('A Barrier', options, ['parties'], effects);
    this.#parties = wholeNumber('parties', options.parties, 1, MAX_PARTIES);
    const { name, tableName, client } = this.#context;
    const place = { title: `arrivals at barrier ${show(name)}`, pk: `barrier#${name}`, sk: 'arrivals' };
    this.#item = new RecipeItem(client, tableName, place);
  }

  /**
   * Says that a participant has arrived. That stays true if its process dies, and saying it again changes nothing.
   *
   * @param participant its name, 1 to 64 bytes: the same one again after a restart, and another one for each participant
   * @throws TenureError `BadOption`, also if others expect another number of parties, or more have arrived than there are;
   *   `MalformedRecord`; `RequestFailed`, after which you may call it again; or a permanent failure such as `TableMissing`
   */
  async arrive(participant: string): Promise<void> {
    const isName = typeof participant === 'string' && participant !== '' && isPlain(participant);
    if (!isName || Buffer.byteLength(participant) > MAX_PARTICIPANT_BYTES) {
      throw bad('The name of a participant', `a text of 1 to ${MAX_PARTICIPANT_BYTES} bytes`, participant);
    }
    const { arrived } = this.#checked(await this.#item.arrive(participant, this.#parties));
    if (arrived.length <= this.#parties) return;
    throw new TenureError(
      'BadOption',
      `Barrier ${show(this.#context.name)} is for ${this.#parties} parties, but ${arrived.length} have arrived: ` +
        `${arrived.join(', ')}. Give a participant the same name again after a restart, and each round a barrier of its own.`,
      { details: { arrived } },
    );
  }

  /**
   * The names of those that have arrived, by a strongly consistent read.
   * @throws as {@link arrive}
   */
  async arrived(): Promise<readonly string[]> {
    const found = await this.#item.readArrivals();
    return found === undefined ? [] : this.#checked(found).arrived;
  }

  /**
   * Waits until all have arrived. It does not arrive by itself, so others may wait as well.
   *
   * @param options.signal ends the waiting: then this rejects with the signal's reason
   * @throws as {@link arrive}
   */
  async wait(options: AcquireOptions = {}): Promise<void> {
    const signal = checkSignal('wait()', options, ['signal']);
    const stop = firstOf(signal);
    const waiting = new Waiting(this.#context, stop);
    const isOpen = await lookUntil(this.#context, waiting, async () => {
      const found = await this.#item.readArrivals({ eventual: true });
      return found !== undefined && this.#checked(found).arrived.length >= this.#parties ? true : 'wait';
    }).finally(() => stop.release());
    if (isOpen === undefined) throw waiting.ended(`barrier ${show(this.#context.name)}`, signal!.reason);
  }

  #checked(found: Arrivals): Arrivals {
    if (found.parties === this.#parties) return found;
    throw new TenureError(
      'BadOption',
      `\`parties\` is ${this.#parties}, but barrier ${show(this.#context.name)} is for ${found.parties}, as the first participant has said. ` +
        'Give all participants the same number, or take another name.',
      { details: { parties: this.#parties, found: found.parties } },
    );
  }
}
