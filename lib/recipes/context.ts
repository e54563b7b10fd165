/** What every recipe is given: its options, checked, and its effects on the world. */

import { type Clock, realClock } from '../base/clock.js';
import type { TenureError } from '../base/errors.js';
import { Limiter } from '../base/limiter.js';
import { bad, checkKeys, wholeMs } from '../base/option-checks.js';
import { type Chance, realChance } from '../base/random.js';
import { type AnyDynamoDBClient, lendClient, type Sender } from '../dynamo/client.js';
import { checkId, ownId } from '../election/candidate-id.js';
import { Emitter } from '../election/events.js';
import { resolveTimings, type Timings } from '../lease/timing.js';

/** The options that all recipes have. Only `name` and `tableName` are needed. */
export interface RecipeOptions {
  /** 1 to 48 letters, digits, `.`, `_`, `-`. Recipes of different kinds may have the same name. */
  readonly name: string;
  /** The DynamoDB table (`pk`, `sk`, both text), or its ARN. It may be the table of your elections. */
  readonly tableName: string;
  /** Your `DynamoDBClient` or `DynamoDBDocumentClient`, used as an election uses it. Default: one by the SDK's configuration. */
  readonly client?: AnyDynamoDBClient | undefined;
  /** The longest pause between two reads of the table while something waits, in ms: 10 to 60 000. Default 500. The shortest is half. */
  readonly pollMs?: number | undefined;
  /** Called with each failure after which the recipe tries again. Default: nothing is said, unless the call fails in the end. */
  readonly onError?: ((error: TenureError) => void) | undefined;
}

/** The options of recipes that hold leases: {@link Mutex}, {@link Semaphore}, {@link ReadWriteLock}. */
export interface LockOptions extends RecipeOptions {
  /** The name of this process, for people: 1 to 128 bytes. Default: host name, process id and four random bytes. */
  readonly id?: string | undefined;
  /**
   * For how long others wait when a process that holds a lease has died, in ms: 100 to 900 000. Default 10 000. The lease is renewed
   * while it is held, so it need not cover the work.
   */
  readonly leaseMs?: number | undefined;
}

/** Replaces what reaches the world, for simulations and tests. */
export interface RecipeEffects {
  readonly client: Sender;
  readonly clock: Clock;
  readonly chance: Chance;
}

/** One recipe, as one process uses it. */
export interface RecipeContext extends RecipeEffects {
  readonly name: string;
  readonly tableName: string;
  readonly id: string;
  readonly timings: Timings;
  readonly pollMs: number;
  readonly gate: Limiter;
  readonly onError: (error: TenureError) => void;
}

/** The least time that a request is given on which no lease depends, with its second try. */
const PATIENCE_MS = 3_000;

/**
 * @param what the recipe, for messages: `A Mutex`
 * @param more the names of options that this recipe has besides those of all
 * @throws TenureError `BadOption`: what was expected, what came, what to do
 */
export function recipeContext(
  what: string,
  options: LockOptions,
  more: readonly string[],
  effects: RecipeEffects | undefined,
): RecipeContext {
  checkKeys(what, options, ['name', 'tableName', 'client', 'pollMs', 'onError', ...more]);
  const { name, tableName, client, pollMs = 500, onError = () => {}, id, leaseMs } = options;
  if (typeof name !== 'string' || !/^[A-Za-z0-9._-]{1,48}$/.test(name)) {
    throw bad('`name`', '1 to 48 letters, digits, `.`, `_` or `-`', name);
  }
  if (typeof tableName !== 'string' || tableName === '') {
    throw bad('`tableName`', 'the name or ARN of a DynamoDB table', tableName);
  }
  if (client !== undefined && typeof (client as { send?: unknown } | null)?.send !== 'function') {
    throw bad('`client`', 'a DynamoDBClient or DynamoDBDocumentClient', client);
  }
  if (typeof onError !== 'function') throw bad('`onError`', 'a function', onError);
  const timings = resolveTimings({ leaseMs });
  const emitter = new Emitter(); // what a listener throws stops nothing
  emitter.on('error', onError);
  const common = {
    ...{ name, tableName, timings, onError: (error: TenureError) => emitter.emit('error', error) },
    pollMs: wholeMs('pollMs', pollMs, 10, 60_000),
    id: id === undefined ? ownId() : checkId('id', id),
  };
  if (effects !== undefined) return { ...common, ...effects, gate: new Limiter() };
  const requestTimeoutMs = more.includes('leaseMs') ? timings.requestTimeoutMs : PATIENCE_MS;
  // Never given back, so that no recipe has to be closed: what is idle keeps no process alive.
  const lent = lendClient({ tableName, requestTimeoutMs, client });
  return { ...common, client: lent.client, gate: lent.gate, clock: realClock, chance: realChance };
}
