/**
 * The latest run of an election's periodic job. It is one item in the election's partition, so a candidate's permissions
 * cover it, and readers of the lease never see it.
 */
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import type { CallOptions } from '../../base/call-options.js';
import { show } from '../../base/errors.js';
import { sendUpdate } from '../../dynamo/conditional-update.js';
import { absent, is } from '../../dynamo/expression.js';
import { classifyError } from '../../dynamo/failure.js';
import { type Item, keyOf } from '../../dynamo/item.js';
import { type Attributes, integer, parse, required, text, time } from '../../dynamo/schema.js';
import { type Sender, sendCommand } from '../../dynamo/send.js';
import { partitionKey } from '../../lease/key.js';
import type { Reply } from '../../lease/store.js';

/** The latest try of the latest period. */
export interface RunRecord {
  /** The start of the period, in epoch ms. It never decreases. */
  readonly periodAt: number;
  /** How often the period's job has started. */
  readonly tries: number;
  /** `started`, `done` or `failed`. A run whose process has crashed stays `started`. */
  readonly state: string;
  /** The term of the try. */
  readonly term: number;
  /** The write nonce, which is new in each version. */
  readonly mark: string;
}

/** Stores the {@link RunRecord}. Each method sends one request, and fails as those of `LeaseStore` do. */
export interface RunStore {
  /** A strongly consistent read. */
  read(options?: CallOptions): Promise<RunRecord | undefined>;
  /** Writes `next` if the record is still the version `seen`. */
  replace(seen: RunRecord | undefined, next: RunRecord, options?: CallOptions): Promise<Reply<RunRecord>>;
}

const FORMAT = 1;

const RUN: Attributes = {
  format: required(integer(1, FORMAT)),
  periodAt: required(time),
  tries: required(integer(0)),
  state: required(text(1, 32)),
  term: required(integer(1)),
  mark: required(text(1, 128)),
};

export class DynamoRunStore implements RunStore {
  readonly #key: Item;
  readonly #title: string;

  constructor(
    private readonly client: Sender,
    private readonly tableName: string,
    election: string,
  ) {
    this.#key = keyOf({ pk: partitionKey(election) }, 'run');
    this.#title = `last run of election ${show(election)}`;
  }

  async read(options?: CallOptions): Promise<RunRecord | undefined> {
    const command = new GetItemCommand({ TableName: this.tableName, Key: this.#key, ConsistentRead: true });
    const { Item } = await this.#classified(sendCommand(this.client, command, options));
    return Item && this.#parse(Item);
  }

  async replace(seen: RunRecord | undefined, next: RunRecord, options?: CallOptions): Promise<Reply<RunRecord>> {
    const update = {
      when: [seen ? is('mark', seen.mark) : absent('pk')],
      set: { format: FORMAT, ...next },
      remove: [],
    };
    const { applied, item } = await this.#classified(
      sendUpdate(this.client, this.tableName, this.#key, update, options),
    );
    return { applied, record: item && this.#parse(item) };
  }

  #parse(item: Item): RunRecord {
    const { format, ...record } = parse(this.#title, RUN, item);
    return record as unknown as RunRecord;
  }

  #classified<T>(request: Promise<T>): Promise<T> {
    return request.catch((cause) => {
      throw classifyError(`The request to table ${show(this.tableName)} for the ${this.#title}`, cause);
    });
  }
}
