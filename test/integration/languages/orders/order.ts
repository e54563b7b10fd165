/** One order, to which programs add lines under its lock. */
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import type { SeenRequest } from '../../../support/fault-proxy.js';
import { latch, type Scene } from '../../../support/scene.js';
import { workTableOf } from '../../../support/table.js';
import { CREDENTIALS_ENV } from '../../http/signatures.js';
import { type ApiFunction, startApiFunction } from './api-function.js';

interface HeldWrite {
  readonly line: string;
  /** Lets it reach the table, and returns the engine's status. */
  deliver(): Promise<number | undefined>;
}

export interface Order {
  readonly id: string;
  readonly api: ApiFunction;
  /** The environment of the programs. */
  readonly env: Record<string, string>;
  lines(): Promise<string[]>;
  /** The lines whose writes the engine has accepted, even if their program never heard of it. */
  committed(): Promise<string[]>;
  /** Delays the next write of a line with this prefix, so that its program keeps the lock. */
  holdWrite(prefix: string): Promise<HeldWrite>;
}

function lineOf({ body }: SeenRequest): string | undefined {
  const items = body.TransactItems as { Put?: { Item: { lines?: { L: { S: string }[] } } } }[] | undefined;
  return items?.at(-1)?.Put?.Item.lines?.L.at(-1)?.S;
}

/** @param code the module of the API's function */
export async function openOrder(scene: Scene, code: string): Promise<Order> {
  const { table, name: id } = scene;
  const TableName = await workTableOf({ ...table, tableName: `${table.tableName}-${id}` });
  const documents = DynamoDBDocument.from(table.clientAt(table.endpoint));
  const proxy = await scene.proxy();
  const api = await startApiFunction(code, table);
  scene.afterwards(() => api.stop());
  return {
    id,
    api,
    env: {
      ...CREDENTIALS_ENV,
      AWS_DEFAULT_REGION: CREDENTIALS_ENV.AWS_REGION,
      AWS_ENDPOINT_URL_DYNAMODB: proxy.endpoint,
      LEASE_API: api.url,
      LOCKS_TABLE: table.tableName,
      ORDERS_TABLE: TableName,
      no_proxy: '*',
    },
    lines: async () => (await documents.get({ TableName, Key: { id }, ConsistentRead: true })).Item?.lines ?? [],
    async committed() {
      const lines = new Set<string>();
      for (const write of proxy.log.filter(lineOf)) if ((await write.landed).includes(200)) lines.add(lineOf(write)!);
      return [...lines];
    },
    async holdWrite(prefix) {
      const { release, open } = latch();
      const fault = { kind: 'hold', release } as const;
      await proxy.next((request) => lineOf(request)?.startsWith(prefix) ?? false, fault).happened;
      const write = proxy.log.find((request) => request.fault === fault)!;
      return {
        line: lineOf(write)!,
        async deliver() {
          open();
          return (await write.landed)[0];
        },
      };
    },
  };
}
