/** The proxy's connection to the engine, and what it remembers of the engine's tables and items. */
import { Agent, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import type { KeySchemaElement, TableDescription } from '@aws-sdk/client-dynamodb';
import type { Item } from '../../../lib/dynamo/item.js';
import type { KeyNames } from '../../../lib/names/tables.js';
import { forward } from '../fault-proxy.js';
import type { Reply } from '../faults.js';
import type { Access } from './accesses.js';

/** Without a sort key, both names are the partition key's. */
export interface Schema extends KeyNames {
  readonly indexes: ReadonlyMap<string, KeyNames>;
}

/** Parses a request or a response. Binary attributes travel as base64. */
export const decode = (body: Buffer) =>
  JSON.parse(body.toString(), (name, value) =>
    name === 'B' && typeof value === 'string' ? Buffer.from(value, 'base64') : value,
  );

const withBase64 = ({ B, ...value }: Item[string]) => (B ? { B: Buffer.from(B).toString('base64') } : value);

export const textOf = (value: Item[string] | undefined): string | undefined =>
  value && Object.values(withBase64(value)).join();

const namesOf = (keys: KeySchemaElement[] = []): KeyNames => ({
  partitionKey: keys[0]!.AttributeName!,
  sortKey: keys.at(-1)!.AttributeName!,
});

export class EngineLink {
  readonly #agent: Agent;
  readonly #schemas = new Map<string, Schema>();
  /** Each item as it was last written through the proxy, which saves a read for each write. */
  readonly #items = new Map<string, Item | undefined>();
  readonly #turns = new Map<string, Promise<unknown>>();

  /** @param agent the default closes idle connections long before the engine does, which could reset a request */
  constructor(
    private readonly target: URL,
    agent = new Agent({ keepAlive: true, timeout: 5_000 }),
  ) {
    this.#agent = agent;
  }

  /** @param headers those of a client's request. Engines need its credentials, but check no signature */
  send(headers: IncomingHttpHeaders, op: string, body: Buffer | object, service = 'DynamoDB'): Promise<Reply> {
    const bytes = Buffer.isBuffer(body) ? body : Buffer.from(JSON.stringify(body));
    const own = { 'x-amz-target': `${service}_20120810.${op}`, 'content-length': `${bytes.length}` };
    const request = { method: 'POST', url: '/', headers: { ...headers, ...own, host: this.target.host } };
    return forward(this.target, this.#agent, request, bytes);
  }

  /** Sends a client's request on unchanged. */
  pass(request: IncomingMessage, body: Buffer): Promise<Reply> {
    return forward(this.target, this.#agent, request, body);
  }

  /** Undefined if there is no such table. */
  async schema(headers: IncomingHttpHeaders, TableName: string): Promise<Schema | undefined> {
    if (!this.#schemas.has(TableName)) {
      const Table = await this.describe(headers, TableName);
      if (Table === undefined) return undefined;
      const indexes = new Map(Table.GlobalSecondaryIndexes?.map((one) => [one.IndexName!, namesOf(one.KeySchema)]));
      this.#schemas.set(TableName, { ...namesOf(Table.KeySchema), indexes });
    }
    return this.#schemas.get(TableName);
  }

  protected async describe(headers: IncomingHttpHeaders, TableName: string): Promise<TableDescription | undefined> {
    return decode((await this.send(headers, 'DescribeTable', { TableName })).body).Table;
  }

  /** Call it when a table is created, changed or deleted. */
  forget(tableName: string): void {
    this.#schemas.delete(tableName);
    for (const id of this.#items.keys()) if (id.startsWith(`${tableName} `)) this.#items.delete(id);
  }

  /** The item as it was last seen. It is read only the first time. */
  async remembered(headers: IncomingHttpHeaders, access: Access): Promise<Item | undefined> {
    const id = this.idOf(access);
    return this.#items.has(id) ? this.#items.get(id) : this.read(headers, access);
  }

  async read(headers: IncomingHttpHeaders, access: Access): Promise<Item | undefined> {
    const input = { TableName: access.tableName, Key: this.#keyOf(access), ConsistentRead: true };
    return decode((await this.send(headers, 'GetItem', input)).body).Item;
  }

  remember(access: Access, item: Item | undefined): void {
    this.#items.set(this.idOf(access), item);
  }

  /** Runs `write` after all earlier writes of the same items, so that each sees its own old and new item. */
  inTurn<T>(accesses: readonly Access[], write: () => Promise<T>): Promise<T> {
    const ids = accesses.map((access) => this.idOf(access));
    const turn = Promise.allSettled(ids.map((id) => this.#turns.get(id))).then(write);
    for (const id of ids) this.#turns.set(id, turn);
    return turn.finally(() => {
      for (const id of ids) if (this.#turns.get(id) === turn) this.#turns.delete(id);
    });
  }

  close(): void {
    this.#agent.destroy();
  }

  #keyOf({ tableName, item }: Access): object {
    const { partitionKey, sortKey } = this.#schemas.get(tableName)!;
    return Object.fromEntries([partitionKey, sortKey].map((name) => [name, item[name] && withBase64(item[name])]));
  }

  /** Identifies an item of a table whose schema has been read. */
  idOf(access: Access): string {
    return `${access.tableName} ${JSON.stringify(this.#keyOf(access))}`;
  }
}
