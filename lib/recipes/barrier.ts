/** A barrier, stored as the set of participants that have arrived. A counter would count a repeated arrival twice. */

import { show, TenureError } from '../base/errors.js';
import { firstOf } from '../base/latch.js';
import { badOption, checkInteger, checkSignal } from '../base/option-checks.js';
import { isPlain } from '../base/plain-text.js';
import { type RecipeContext, type RecipeEffects, type RecipeOptions, recipeContext } from './context.js';
import { type Arrivals, RecipeItem } from './dynamodb.js';
import { expiresAt } from './expiry.js';
import type { AcquireOptions } from './lock.js';
import { type PollResult, Waiter } from './waiting.js';

/** Options of a {@link Barrier}. */
export interface BarrierOptions extends RecipeOptions {
  /** The number of participants: 1 to 1,000. All must pass the same number. */
  readonly parties: number;
}

const ONE_HOUR_MS = 3_600_000;
const MAX_PARTIES = 1_000;
/** All names are stored in one item, which each arrival rewrites. */
const MAX_PARTICIPANT_BYTES = 64;

/**
 * A single-use barrier that opens when all participants have arrived. Use a new name for each round. It expires 30
 * days after the last arrival. The constructor sends no request, and there is nothing to close.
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
   * @throws TenureError `BadOption` for an invalid option
   */
  constructor(options: BarrierOptions);
  /** @internal For simulations. */
  constructor(options: BarrierOptions, effects: RecipeEffects);
  constructor(options: BarrierOptions, effects?: RecipeEffects) {
    this.#context = recipeContext('A Barrier', options, ['parties'], effects);
    this.#parties = checkInteger('parties', options.parties, 1, MAX_PARTIES);
    const { name, tableName, client } = this.#context;
    const place = { title: `arrivals at barrier ${show(name)}`, pk: `barrier#${name}`, sk: 'arrivals' };
    this.#item = new RecipeItem(client, tableName, place);
  }

  /**
   * Records a participant's arrival. Idempotent, and the arrival survives a crash of its process.
   *
   * @param participant a unique name of 1 to 64 bytes, which must be the same after a restart
   * @throws TenureError `BadOption`, including when others use a different `parties` or too many have arrived;
   * `MalformedRecord`; `RequestFailed` (safe to retry); or a permanent failure such as `TableMissing`
   */
  async arrive(participant: string): Promise<void> {
    const isName = typeof participant === 'string' && participant !== '' && isPlain(participant);
    if (!isName || Buffer.byteLength(participant) > MAX_PARTICIPANT_BYTES) {
      throw badOption('The name of a participant', `a string of 1 to ${MAX_PARTICIPANT_BYTES} bytes`, participant);
    }
    const { tableTime } = this.#context;
    const write = () => this.#item.arrive(participant, this.#parties, expiresAt(tableTime()));
    const sentAt = tableTime();
    const { arrived } = this.#checked(await write());
    // The response has shown that this machine's clock is far behind, so the barrier would expire early.
    if (tableTime() - sentAt > ONE_HOUR_MS) await write();
    if (arrived.length <= this.#parties) return;
    throw new TenureError(
      'BadOption',
      `Barrier ${show(this.#context.name)} is for ${this.#parties} parties, but ${arrived.length} have arrived: ` +
        `${arrived.join(', ')}. Reuse a participant's name after a restart, and use a new barrier for each round.`,
      { details: { arrived } },
    );
  }

  /**
   * Lists the participants that have arrived, with a strongly consistent read.
   * @throws as {@link arrive}
   */
  async arrived(): Promise<readonly string[]> {
    const found = await this.#item.readArrivals();
    return found === undefined ? [] : this.#checked(found).arrived;
  }

  /**
   * Waits until all participants have arrived. Waiting is not an arrival, so any process may wait.
   *
   * @param options.signal cancels the wait, which then rejects with the signal's reason
   * @throws as {@link arrive}
   */
  async wait(options: AcquireOptions = {}): Promise<void> {
    const signal = checkSignal('wait()', options, ['signal']);
    const stop = firstOf(signal);
    const waiting = new Waiter(this.#context, stop);
    const poll = async (): Promise<PollResult<true>> => {
      const found = await this.#item.readArrivals({ eventual: true });
      const haveAllArrived = found !== undefined && this.#checked(found).arrived.length >= this.#parties;
      return haveAllArrived ? { do: 'return', value: true } : { do: 'wait' };
    };
    const isOpen = await waiting.pollUntil(poll).finally(() => stop.release());
    if (isOpen === undefined) throw waiting.ended(`barrier ${show(this.#context.name)}`, signal!.reason);
  }

  #checked(found: Arrivals): Arrivals {
    if (found.parties === this.#parties) return found;
    throw new TenureError(
      'BadOption',
      `\`parties\` is ${this.#parties}, but the first participant created barrier ${show(this.#context.name)} for ${found.parties}. ` +
        'Give all participants the same number, or use another name.',
      { details: { parties: this.#parties, found: found.parties } },
    );
  }
}
