/** The account's tables, on a real engine, and their streams. */
import { Agent } from 'node:http';
import { isDeepStrictEqual } from 'node:util';
import type { CreateTableInput } from '@aws-sdk/client-dynamodb';
import type { Item } from '../../../../lib/dynamo/item.js';
import { type Access, accessesOf } from '../../dynamo-rules/accesses.js';
import type { PolicyStatement } from '../../dynamo-rules/policy.js';
import { forward } from '../../fault-proxy.js';
import type { HttpResponse } from '../process/messages.js';
import { type Resource, streamArn } from '../template.js';
import type { Timeline } from '../timeline.js';
import type { PolicyDocument } from './iam.js';

interface WithPolicy {
  readonly ResourcePolicy?: { readonly PolicyDocument: PolicyDocument };
}

export type TableProperties = Omit<CreateTableInput, 'ResourcePolicy'> &
  WithPolicy & { readonly Replicas?: readonly WithPolicy[] };

export interface StreamRecord {
  readonly eventSourceARN: string;
  readonly dynamodb: { readonly SequenceNumber: string; readonly ApproximateCreationDateTime: number };
}

/** Engines need credentials, but check no signature. */
const AUTHORIZATION =
  'AWS4-HMAC-SHA256 Credential=local/20300101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0';

export const isWrite = (operation: string): boolean => /Put|Update|Delete|Write|Execute/.test(operation);

export class Tables {
  /** The readers of all streams. */
  readonly readers: ((record: StreamRecord) => void)[] = [];
  readonly #agent = new Agent({ keepAlive: true });
  readonly #tables = new Map<string, Resource<TableProperties>>();
  /** The items of tables with a stream, as last written. */
  readonly #images = new Map<string, Item | undefined>();
  #sequence = 0;

  constructor(
    private readonly engine: URL,
    private readonly timeline: Pick<Timeline, 'now'>,
  ) {}

  async create(table: Resource<TableProperties>): Promise<void> {
    const { KeySchema, AttributeDefinitions, GlobalSecondaryIndexes } = table.properties;
    const input = { TableName: table.name, KeySchema, AttributeDefinitions, GlobalSecondaryIndexes };
    const { status, body } = await this.#send('CreateTable', { ...input, BillingMode: 'PAY_PER_REQUEST' });
    if (status !== 200) throw new Error(`Could not create ${table.path}: ${body}`);
    this.#tables.set(table.name, table);
  }

  policyOf(tableName: string): readonly PolicyStatement[] {
    const properties = this.#tables.get(tableName)?.properties;
    return (properties?.Replicas?.[0] ?? properties)?.ResourcePolicy?.PolicyDocument.Statement ?? [];
  }

  /** The partition key that an access names, if any. */
  leadingKeysOf({ tableName, indexName, item }: Access): string[] {
    const properties = this.#tables.get(tableName)?.properties;
    const index = properties?.GlobalSecondaryIndexes?.find(({ IndexName }) => IndexName === indexName);
    const key = item[(index ?? properties)?.KeySchema?.[0]?.AttributeName ?? '']?.S;
    return key === undefined ? [] : [key];
  }

  /** Carries out a request. Call it in a step of the timeline, so that no other comes between it and its stream records. */
  async serve(operation: string, input: object, accesses = accessesOf(operation, input)): Promise<HttpResponse> {
    const response = await this.#send(operation, input);
    if (response.status === 200 && isWrite(operation)) for (const access of accesses) await this.#record(access);
    return response;
  }

  close(): void {
    this.#agent.destroy();
  }

  async #record({ tableName, item }: Access): Promise<void> {
    const { arn, properties } = this.#tables.get(tableName)!;
    if (properties.StreamSpecification === undefined) return;
    const Keys = Object.fromEntries(
      properties.KeySchema!.map(({ AttributeName }) => [AttributeName, item[AttributeName!]]),
    );
    const id = JSON.stringify([tableName, Keys]);
    const OldImage = this.#images.get(id);
    const { body } = await this.#send('GetItem', { TableName: tableName, Key: Keys, ConsistentRead: true });
    const NewImage: Item | undefined = JSON.parse(body).Item;
    if (isDeepStrictEqual(OldImage, NewImage)) return;
    this.#images.set(id, NewImage);
    const SequenceNumber = `${++this.#sequence}`.padStart(21, '0');
    const ApproximateCreationDateTime = Math.floor(this.timeline.now / 1_000);
    const record = {
      eventID: SequenceNumber,
      eventName: OldImage ? (NewImage ? 'MODIFY' : 'REMOVE') : 'INSERT',
      eventSource: 'aws:dynamodb',
      eventSourceARN: streamArn(arn),
      dynamodb: { Keys, OldImage, NewImage, SequenceNumber, ApproximateCreationDateTime },
    };
    for (const read of this.readers) read(record);
  }

  async #send(operation: string, input: object): Promise<HttpResponse> {
    const headers = {
      authorization: AUTHORIZATION,
      'content-type': 'application/x-amz-json-1.0',
      'x-amz-date': '20300101T000000Z',
      'x-amz-target': `DynamoDB_20120810.${operation}`,
    };
    const request = { method: 'POST', url: '/', headers };
    const { status, body } = await forward(this.engine, this.#agent, request, Buffer.from(JSON.stringify(input)));
    return { status, body: body.toString() };
  }
}
