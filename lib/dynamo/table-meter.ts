/** Counts a gateway's requests to its table. Each try counts, including hedged ones and those for snapshots. */
import { GetItemCommand, QueryCommand } from '@aws-sdk/client-dynamodb';
import type { Clock } from '../base/clock.js';
import { isConditionFailure, isThrottling } from './failure.js';
import { type Item, itemBytes } from './item.js';
import type { Sender } from './send.js';

const WRITE_UNIT_BYTES = 1_024;

/** Totals since the start. */
export interface TableUsage {
  requests: number;
  /** The sum of their latencies. */
  totalMs: number;
  /** Requests that failed or timed out, including the throttled ones. A failed condition is not an error. */
  errors: number;
  throttles: number;
  readUnits: number;
  writeUnits: number;
}

interface Request {
  readonly input: { ReturnConsumedCapacity?: string; readonly Item?: Item; readonly ExpressionAttributeValues?: Item };
}

export class TableMeter {
  readonly #usage: TableUsage = { requests: 0, totalMs: 0, errors: 0, throttles: 0, readUnits: 0, writeUnits: 0 };

  constructor(private readonly clock: Clock) {}

  get usage(): Readonly<TableUsage> {
    return { ...this.#usage };
  }

  /** A view of `client` whose requests are counted. */
  measure(client: Sender): Sender {
    const usage = this.#usage;
    const slowMs = client.sendPolicy?.hedgeAfterMs ?? 0;
    const send = async (command: Request, options?: { readonly abortSignal?: AbortSignal }) => {
      const { input } = command;
      input.ReturnConsumedCapacity ??= 'TOTAL';
      const started = this.clock.now().mono;
      const elapsedMs = () => this.clock.now().mono - started;
      try {
        const output: unknown = await client.send(command as never, options as never);
        const units = (output as { ConsumedCapacity?: { CapacityUnits?: number } }).ConsumedCapacity?.CapacityUnits;
        const isRead = command instanceof GetItemCommand || command instanceof QueryCommand;
        usage[isRead ? 'readUnits' : 'writeUnits'] += units ?? 0;
        return output;
      } catch (error) {
        if (isConditionFailure(error)) {
          // DynamoDB bills a rejected write by the larger of the two items, but does not report the units.
          const sizes = [error.Item, input.Item ?? input.ExpressionAttributeValues].map((item) =>
            itemBytes(item ?? {}),
          );
          usage.writeUnits += Math.ceil(Math.max(1, ...sizes) / WRITE_UNIT_BYTES);
        } else if (!options?.abortSignal?.aborted || elapsedMs() >= slowMs) {
          // A try that is aborted early was overtaken by another, or is no longer needed.
          usage.errors += 1;
          if (isThrottling(error)) usage.throttles += 1;
        }
        throw error;
      } finally {
        usage.requests += 1;
        usage.totalMs += elapsedMs();
      }
    };
    return { send, sendPolicy: client.sendPolicy } as Sender;
  }
}
