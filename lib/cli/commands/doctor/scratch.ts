/**
 * The items that the doctor writes. Their sort keys begin with `doctor#` and a random id, and no part of Tenure reads
 * such an item. They are in a partition of their own or, if the role may not write there, in one that it may.
 */
import { randomBytes } from 'node:crypto';
import { DeleteItemCommand, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { sendUpdate } from '../../../dynamo/conditional-update.js';
import { present, type Update } from '../../../dynamo/expression.js';
import { type Item, keyOf } from '../../../dynamo/item.js';
import { type Sender, sendCommand } from '../../../dynamo/send.js';
import type { Access } from '../../../names/access.js';
import { TABLES } from '../../../names/tables.js';
import { isDenied } from './findings.js';

/** After this time, the table's TTL may delete an item that the doctor could not. */
const KEPT_S = 3_600;

export interface WrittenItem {
  readonly table: string;
  readonly pk: string;
  readonly sk: string;
  readonly deleted: boolean;
}

export class Scratch {
  readonly #id = randomBytes(6).toString('hex');
  /** The keys that may have been written, as JSON. */
  readonly #keys = new Set<string>();
  #partition: Promise<string> | undefined;

  /**
   * @param access what the role should be allowed on this table
   * @param leavesNothing whether to write only where the role may also delete
   */
  constructor(
    readonly client: Sender,
    readonly tableName: string,
    readonly access: readonly Access[],
    private readonly leavesNothing: boolean,
  ) {}

  /** The attribute that lets the TTL delete an item. */
  get expiry(): Record<string, number> {
    return { [TABLES.elections.ttlAttribute]: Math.floor(Date.now() / 1_000) + KEPT_S };
  }

  /** A partition key that matches a policy's pattern. */
  partitionLike(pattern: string): string {
    return pattern.replace('*', `doctor-${this.#id}`).replace('?', '0');
  }

  /** The key of an item that does not exist until the doctor writes it. */
  keyIn(pk: string, purpose: string): Item {
    return keyOf({ pk }, `doctor#${this.#id}#${purpose}`);
  }

  /** A key that the role may write. Rejects with the denial if there is none. */
  async key(purpose: string): Promise<Item> {
    this.#partition ??= this.#findPartition();
    return this.track(this.keyIn(await this.#partition, purpose));
  }

  /** Includes an item in the clean-up. */
  track(key: Item): Item {
    this.#keys.add(JSON.stringify(key));
    return key;
  }

  /** A key that the role may read, if it is what it should be. */
  get readableKey(): Item {
    const pattern = this.access.find(({ actions }) => actions.includes('dynamodb:GetItem'))?.keys[0];
    return this.keyIn(this.partitionLike(pattern ?? 'doctor#*'), 'read');
  }

  update(key: Item, when: Update['when'], set: Update['set']): ReturnType<typeof sendUpdate> {
    return sendUpdate(this.client, this.tableName, key, { when, set: { ...set, ...this.expiry }, remove: [] });
  }

  async read(Key: Item): Promise<Item | undefined> {
    const command = new GetItemCommand({ TableName: this.tableName, Key, ConsistentRead: true });
    return (await sendCommand(this.client, command)).Item;
  }

  /** Deletes what was written, or else leaves it to the TTL. An item whose fate is unknown counts as left. */
  async cleanUp(): Promise<WrittenItem[]> {
    const written: WrittenItem[] = [];
    for (const Key of [...this.#keys].map((json) => JSON.parse(json) as Item)) {
      const record = (deleted: boolean) =>
        written.push({ table: this.tableName, pk: Key.pk!.S!, sk: Key.sk!.S!, deleted });
      try {
        if (await this.#delete(Key)) record(true);
      } catch {
        const expiry = await this.update(Key, [present('pk')], {}).catch(() => undefined);
        if (expiry?.applied !== false) record(false);
      }
    }
    return written;
  }

  /** @returns whether the item existed */
  async #delete(Key: Item): Promise<boolean> {
    const command = new DeleteItemCommand({ TableName: this.tableName, Key, ReturnValues: 'ALL_OLD' });
    return (await sendCommand(this.client, command)).Attributes !== undefined;
  }

  async #findPartition(): Promise<string> {
    const allowed = this.access.filter(({ actions }) => actions.includes('dynamodb:UpdateItem'));
    const partitions = ['doctor#*', ...allowed.flatMap(({ keys }) => keys)].map((one) => this.partitionLike(one));
    for (;;) {
      const pk = partitions.shift()!;
      const key = this.keyIn(pk, 'probe');
      try {
        if (this.leavesNothing) await this.#delete(key);
        if ((await this.update(key, [present('pk')], {})).applied) this.track(key);
        return pk;
      } catch (error) {
        if (!isDenied(error) || partitions.length === 0) throw error;
      }
    }
  }
}
