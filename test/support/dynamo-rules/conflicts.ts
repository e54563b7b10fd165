/**
 * DynamoDB's rule for transaction conflicts, which the local engines lack. A transaction occupies each of its items, even
 * one that it only checks. Meanwhile, another transaction on such an item is cancelled, and a plain write is refused.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { errorReply, type Reply } from '../faults.js';
import { sleep } from '../until.js';
import { accessesOf } from './accesses.js';
import { decode, type EngineLink } from './engine.js';

export interface ConflictOptions {
  /** A transaction occupies its items during this call, and then until the engine answers. Default: a wait of 10 ms. */
  readonly whileOccupied?: () => Promise<unknown>;
}

export interface ConflictCounts {
  /** Write transactions that met no conflict. */
  transactions: number;
  /** Transactions that a conflict cancelled. */
  cancelled: number;
  /** Plain writes that a conflict refused. */
  refused: number;
}

/** An assumption, not a measurement. */
const OCCUPIED_MS = 10;
const PLAIN_WRITE = /^(Put|Update|Delete)Item$/;
const ONGOING = 'Transaction is ongoing for the item';

export class Conflicts {
  readonly seen: ConflictCounts = { transactions: 0, cancelled: 0, refused: 0 };
  /** The `ClientRequestToken` of the transaction that occupies each item. */
  readonly #occupied = new Map<string, string | undefined>();

  constructor(
    private readonly engine: EngineLink,
    private readonly options: ConflictOptions = {},
  ) {}

  /** Refuses the request, or calls `pass`, which sends it to the engine. */
  async answer(headers: IncomingHttpHeaders, op: string, body: Buffer, pass: () => Promise<Reply>): Promise<Reply> {
    const isTransaction = op.startsWith('Transact');
    const mayConflict = isTransaction || (PLAIN_WRITE.test(op) && this.#occupied.size > 0);
    if (!mayConflict) return pass();
    const input = decode(body);
    const accesses = accessesOf(op, input);
    for (const { tableName } of accesses) {
      if ((await this.engine.schema(headers, tableName)) === undefined) return pass();
    }
    const ids = accesses.map((access) => this.engine.idOf(access));
    const token: string | undefined = input.ClientRequestToken;
    if (token !== undefined && ids.some((id) => this.#occupied.get(id) === token)) {
      return errorReply(400, 'TransactionInProgressException', 'A transaction with this token is in progress');
    }
    const conflicting = ids.map((id) => this.#occupied.has(id));
    if (conflicting.includes(true)) {
      this.seen[isTransaction ? 'cancelled' : 'refused']++;
      return isTransaction ? cancellation(conflicting) : errorReply(400, 'TransactionConflictException', ONGOING);
    }
    if (op !== 'TransactWriteItems') return pass();
    this.seen.transactions++;
    for (const id of ids) this.#occupied.set(id, token);
    try {
      await (this.options.whileOccupied?.() ?? sleep(OCCUPIED_MS));
      return await pass();
    } finally {
      for (const id of ids) this.#occupied.delete(id);
    }
  }
}

function cancellation(conflicting: readonly boolean[]): Reply {
  const reasons = conflicting.map((is) => (is ? { Code: 'TransactionConflict', Message: ONGOING } : { Code: 'None' }));
  const error = {
    __type: 'com.amazonaws.dynamodb.v20120810#TransactionCanceledException',
    Message: `Transaction cancelled [${reasons.map(({ Code }) => Code).join(', ')}]`,
    CancellationReasons: reasons,
  };
  const headers = { 'content-type': 'application/x-amz-json-1.0' };
  return { status: 400, headers, body: Buffer.from(JSON.stringify(error)) };
}
