/** The recipes' items other than leases, and the conditions on them: versioned values and barrier arrivals. */

import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import { isTransient, TenureError } from '../base/errors.js';
import { tryParseJson } from '../base/json-text.js';
import { sendUpdate } from '../dynamo/conditional-update.js';
import { absent, all, atMost, either, is, shapeOf, type Update } from '../dynamo/expression.js';
import { withClassifiedErrors } from '../dynamo/failure.js';
import { type Item, keyOf } from '../dynamo/item.js';
import { itemsWithPrefix } from '../dynamo/paging.js';
import { type Attributes, integer, malformed, optional, parse, required, text, time } from '../dynamo/schema.js';
import { type Sender, sendCommand } from '../dynamo/send.js';
import { parseRecord } from '../lease/attributes.js';
import type { LeaseKeys } from '../lease/key.js';
import type { LeaseRecord } from '../lease/record.js';

/** The item format that this version reads and writes. */
const FORMAT = 1;
/** The maximum size of a value's JSON. Each poll costs half a read unit per 4 KB. */
export const MAX_VALUE_BYTES = 100_000;

const VALUE: Attributes = {
  format: required(integer(1, FORMAT)),
  version: required(integer(1)),
  value: required(text(1, MAX_VALUE_BYTES)),
  by: required(text(1, 128)),
  term: optional(integer(0)),
  changedAt: required(time),
};
const ARRIVALS: Attributes = {
  format: required(integer(1, FORMAT)),
  parties: required(integer(1)),
  arrived: required({ type: 'SS' }),
};

export interface Versioned {
  readonly version: number;
  readonly value: unknown;
}

/** A write of a new value, serialized as JSON. */
export interface ValueWrite {
  /** The version to replace; 0 if there is none yet. */
  readonly after: number;
  readonly text: string;
  /** A random nonce, by which a writer recognizes its own value after a lost response. */
  readonly by: string;
  /** The writer's term. A value from a higher term is not replaced. */
  readonly term?: number | undefined;
  readonly at: number;
}

/** The participants that have arrived at a barrier, and how many are expected. */
export interface Arrivals {
  readonly parties: number;
  readonly arrived: readonly string[];
}

/** The item of one recipe. */
export class RecipeItem {
  constructor(
    private readonly client: Sender,
    private readonly tableName: string,
    private readonly place: LeaseKeys,
  ) {}

  async readValue(options?: { eventual: boolean }): Promise<Versioned | undefined> {
    const item = await this.#get(options);
    return item && this.#valueOf(item);
  }

  /**
   * Sets the value if the version to replace is still current.
   * @returns whether it was applied, and the current value
   * @throws TenureError `RequestFailed` if the outcome is unknown
   */
  async setValue({ after, text, by, term, at }: ValueWrite): Promise<{ applied: boolean; now: Versioned | undefined }> {
    const notLater = term === undefined ? [] : [either(absent('term'), atMost('term', term))];
    const update: Update = {
      when: after === 0 ? [absent('pk')] : [is('version', after), ...notLater, ...shapeOf(VALUE)],
      set: { format: FORMAT, version: after + 1, value: text, by, term, changedAt: at },
      remove: [],
    };
    const { applied, item, isRepeated } = await this.#update(update);
    const now = item && this.#valueOf(item);
    if (applied || item?.by?.S === by) return { applied: true, now };
    if (!isRepeated || now === undefined || now.version <= after + 1) return { applied: false, now };
    throw new TenureError(
      'RequestFailed',
      `Setting version ${after + 1} of the ${this.place.title} got no response, and it is now at version ${now.version}, so it is unknown ` +
        'whether the write was applied. Read the value, and set it again if that is still correct.',
    );
  }

  async readArrivals(options?: { eventual: boolean }): Promise<Arrivals | undefined> {
    const item = await this.#get(options);
    return item && this.#arrivalsOf(item);
  }

  /** Adds a participant idempotently. If the write is refused, the result shows the stored `parties`. */
  async arrive(participant: string, parties: number, expiresAt: number): Promise<Arrivals> {
    const { item } = await this.#update({
      when: [either(absent('pk'), all(is('parties', parties), ...shapeOf(ARRIVALS)))],
      set: { format: FORMAT, parties, expiresAt },
      remove: [],
      add: { arrived: participant },
    });
    return this.#arrivalsOf(item!);
  }

  #valueOf(item: Item): Versioned {
    const { version, value: text } = parse(this.place.title, VALUE, item) as { version: number; value: string };
    const value = tryParseJson(text);
    if (value === undefined) throw malformed(this.place.title, VALUE, item, 'value', 'JSON');
    return { version, value };
  }

  #arrivalsOf(item: Item): Arrivals {
    return parse(this.place.title, ARRIVALS, item) as unknown as Arrivals;
  }

  async #get({ eventual = false } = {}): Promise<Item | undefined> {
    const Key = keyOf(this.place, this.place.sk);
    const command = new GetItemCommand({ TableName: this.tableName, Key, ConsistentRead: !eventual });
    const { response } = await this.#sendWithRetry(() => sendCommand(this.client, command));
    return response.Item;
  }

  async #update(update: Update) {
    const key = keyOf(this.place, this.place.sk);
    const { response, isRepeated } = await this.#sendWithRetry(() =>
      sendUpdate(this.client, this.tableName, key, update),
    );
    return { ...response, isRepeated };
  }

  /** Retries once, to hide a single lost request from the caller. */
  async #sendWithRetry<T>(send: () => Promise<T>): Promise<{ response: T; isRepeated: boolean }> {
    const sent = () => withClassifiedErrors(() => requestFor(this.tableName, this.place.title), send);
    try {
      return { response: await sent(), isRepeated: false };
    } catch (error) {
      if (!isTransient(error)) throw error;
      return { response: await sent(), isRepeated: true };
    }
  }
}

/** Reads all leases `<sk>#<number>` of a partition with strong consistency. */
export async function leasesAt(
  client: Sender,
  tableName: string,
  { title, pk, sk }: LeaseKeys,
): Promise<{ number: number; record: LeaseRecord }[]> {
  const items = await withClassifiedErrors(
    () => requestFor(tableName, title),
    () => itemsWithPrefix(client, tableName, { pk, prefix: `${sk}#` }),
  );
  return items.map((item) => ({
    number: Number(item.sk!.S!.slice(sk.length + 1)),
    record: parseRecord({ title }, item),
  }));
}

const requestFor = (tableName: string, title: string) => `The request to table "${tableName}" for the ${title}`;
