/**
 * The rotation record in DynamoDB. It is one item in the election's partition, so a candidate's permissions cover it. An
 * item `turn`, which release 0.6 may have left there, is ignored.
 */
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import type { CallOptions } from '../../base/call-options.js';
import { show } from '../../base/errors.js';
import { sendUpdate } from '../../dynamo/conditional-update.js';
import { absent, atMost, either } from '../../dynamo/expression.js';
import { classifyError } from '../../dynamo/failure.js';
import { type Item, keyOf } from '../../dynamo/item.js';
import { type Attributes, integer, parse, required, text } from '../../dynamo/schema.js';
import { type Sender, sendCommand } from '../../dynamo/send.js';
import { partitionKey } from '../../lease/key.js';

/** Recent retries that have kept another function out. */
export interface RotationRecord {
  /** The keys of the functions that were retrying. */
  readonly failing: readonly string[];
  /** The term of the last retry. */
  readonly term: number;
  /** How long after the start of these retries the other function came, in sum and with a margin. */
  readonly lateMs: number;
  /** How many invocations of these functions have waited since. */
  readonly waits: number;
}

type StoredRotation = Omit<RotationRecord, 'failing'> & { readonly failing: string };

const FORMAT = 1;

const ROTATION: Attributes = {
  format: required(integer(1, FORMAT)),
  failing: required(text(1, 1_024)),
  term: required(integer(1)),
  lateMs: required(integer(0)),
  waits: required(integer(0)),
};

export class RotationStore {
  readonly #key: Item;
  readonly #title: string;

  constructor(
    private readonly client: Sender,
    private readonly tableName: string,
    election: string,
  ) {
    this.#key = keyOf({ pk: partitionKey(election) }, 'wait');
    this.#title = `rotation record of election ${show(election)}`;
  }

  async read(options: CallOptions): Promise<RotationRecord | undefined> {
    const command = new GetItemCommand({ TableName: this.tableName, Key: this.#key, ConsistentRead: true });
    const { Item } = await this.#classified(sendCommand(this.client, command, options));
    if (Item === undefined) return undefined;
    const { failing, term, lateMs, waits } = parse(this.#title, ROTATION, Item) as StoredRotation;
    return { failing: failing.split(','), term, lateMs, waits };
  }

  /** The last write wins, which at worst delays the rotation. Returns false if the item has a newer format. */
  async write({ failing, term, lateMs, waits }: RotationRecord, options: CallOptions): Promise<boolean> {
    const update = {
      when: [either(absent('format'), atMost('format', FORMAT))],
      set: { format: FORMAT, failing: failing.join(','), term, lateMs, waits },
      remove: [],
    };
    const { applied } = await this.#classified(sendUpdate(this.client, this.tableName, this.#key, update, options));
    return applied;
  }

  #classified<T>(request: Promise<T>): Promise<T> {
    return request.catch((cause) => {
      throw classifyError(`The request to table ${show(this.tableName)} for the ${this.#title}`, cause);
    });
  }
}
