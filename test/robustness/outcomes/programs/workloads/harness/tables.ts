/** DynamoDB for the processes of a world: tables in memory, behind clients that count requests and can be made to fail. */
import { type DynamoDBClient, DynamoDBServiceException } from '@aws-sdk/client-dynamodb';
import { MemoryTable } from '../../../../../support/memory-table/memory-table.js';
import type { Process, World } from './world.js';

export const LEASE_TABLE = 'leases';
export const WORK_TABLE = 'work';
export type TableName = typeof LEASE_TABLE | typeof WORK_TABLE;

/** How far an index or an eventually consistent read is behind. */
const REPLICA_LAG_MS = 20;

const STATUS_OF_ERROR = { InternalServerError: 500, ThrottlingException: 400, AccessDeniedException: 400 };
export type Failure = keyof typeof STATUS_OF_ERROR | 'lost requests' | 'lost replies';

interface Command {
  readonly input: {
    readonly TableName?: string;
    readonly RequestItems?: object;
    readonly TransactItems?: readonly Record<string, { readonly TableName: string }>[];
    readonly Statements?: readonly { readonly Statement: string }[];
  };
}

export class Tables {
  /** The requests that have been sent, including those that failed. */
  requests = 0;
  readonly #tables: Record<TableName, MemoryTable>;

  constructor(private readonly world: World) {
    const later = (update: () => void) => world.scheduler.afterInertly(REPLICA_LAG_MS, update);
    this.#tables = { [LEASE_TABLE]: new MemoryTable(later), [WORK_TABLE]: new MemoryTable(later) };
  }

  /** @param failureOf says how a request to that table fails at this moment */
  clientOf(process: Process, failureOf: (table: TableName) => Failure | undefined = () => undefined): DynamoDBClient {
    const { scheduler } = this.world;
    const latencyMs = () => Math.floor(scheduler.random.between(2, 6));
    const send = (command: Command) =>
      new Promise((resolve, reject) => {
        if (!process.isAlive) return;
        this.requests += 1;
        scheduler.afterInertly(process.nowMs - scheduler.now + latencyMs(), () => {
          const table = tableOf(command);
          const failure = failureOf(table);
          if (failure === 'lost requests') return;
          const reply = this.#reply(table, command, failure === 'lost replies' ? undefined : failure);
          if (failure === 'lost replies') return;
          process.deliver(latencyMs(), () => (reply instanceof Error ? reject(reply) : resolve(reply)));
        });
      });
    return { send } as unknown as DynamoDBClient;
  }

  #reply(table: TableName, command: Command, error: keyof typeof STATUS_OF_ERROR | undefined): object {
    if (error !== undefined) return serviceError(error);
    try {
      return this.#tables[table].serve(command);
    } catch (refusal) {
      // Anything else is a gap in the table in memory, which must not pass for a fault.
      if (!(refusal instanceof DynamoDBServiceException)) throw refusal;
      return refusal;
    }
  }
}

function serviceError(name: keyof typeof STATUS_OF_ERROR): Error {
  const httpStatusCode = STATUS_OF_ERROR[name];
  const $fault = httpStatusCode >= 500 ? 'server' : 'client';
  return new DynamoDBServiceException({ name, message: name, $fault, $metadata: { httpStatusCode } });
}

/** A batch or a transaction must name only one table. */
function tableOf({ input }: Command): TableName {
  const { TableName, RequestItems = {}, TransactItems = [], Statements = [] } = input;
  const name =
    TableName ??
    Object.keys(RequestItems)[0] ??
    Object.values(TransactItems[0] ?? {})[0]?.TableName ??
    Statements[0]?.Statement.split('"')[1];
  return name as TableName;
}
