/**
 * A table of counters behind a faulty network, for transactions in virtual time. It has DynamoDB's rules for conflicts,
 * for `ClientRequestToken` and for an item that is named twice. Each action adds 1 to its row, and names its call.
 */
import type { SeededRandom } from '../../../lib/base/seeded-random.js';
import { cancelled, OK, refusal } from '../answered-table.js';

/** The probability of each fault, for each request. */
export interface Faults {
  readonly lostRequest: number;
  readonly lostReply: number;
  readonly lateArrival: number;
  readonly throttled: number;
  readonly rival: number;
}

export interface Action {
  readonly row: string;
  readonly call: number;
  /** The row's count must have this remainder of 2. Other calls change that, so a failed condition can hold later. */
  readonly parity?: number;
  readonly isInvalid?: boolean;
}

export const holds = ({ parity }: Action, count = 0): boolean => parity === undefined || count % 2 === parity;

export const itemOf = ({ row, ...action }: Action) => ({
  Update: { TableName: 'rows', Key: { id: row }, UpdateExpression: 'ADD n :one', ExpressionAttributeValues: action },
});

function actionOf({ Update: { Key, ExpressionAttributeValues: values } }): Action {
  const parity = values.parity && Number(values.parity.N);
  return { row: Key.id.S, call: Number(values.call.N), parity, isInvalid: values.isInvalid?.BOOL };
}

export const wait = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const FENCE = 'the fence';

export class TransactionTable {
  /** The term in the fence's item. */
  term = 1;
  readonly counts = new Map<string, number>();
  /** The committed transactions, in order, with the fence's term at that moment. */
  readonly log: { readonly actions: Action[]; readonly term: number }[] = [];
  readonly #applied = new Set<string>();
  /** The token of the transaction that occupies each item. */
  readonly #occupied = new Map<string, string>();

  constructor(
    private readonly random: SeededRandom,
    private readonly faults: Faults,
  ) {}

  /** A new leader's write, which must wait while a transaction occupies the fence. */
  async raise(): Promise<void> {
    while (this.#occupied.has(FENCE)) await wait(1);
    this.term += 1;
  }

  async answer(request) {
    const { random, faults } = this;
    await wait(random.between(1, 8));
    if (random.withProbability(faults.lostRequest)) return this.#fail();
    if (random.withProbability(faults.lateArrival)) {
      void wait(random.between(5, 1_500)).then(() => this.#execute(request));
      return this.#fail();
    }
    const reply = await this.#execute(request);
    await wait(random.between(1, 8));
    return random.withProbability(faults.lostReply) ? this.#fail() : reply;
  }

  /** Neither failure says whether the request has taken effect. */
  #fail() {
    if (this.random.withProbability(0.5)) throw Object.assign(new Error('socket hang up'), { code: 'ECONNRESET' });
    return [500, { __type: 'InternalServerError' }];
  }

  async #execute({ TransactItems, ClientRequestToken: token }) {
    const { random, faults } = this;
    const actions: Action[] = TransactItems.filter(({ Update }) => Update).map(actionOf);
    const check = TransactItems.find(({ ConditionCheck }) => ConditionCheck)?.ConditionCheck;
    const ids = [...actions.map(({ row }) => row), ...(check ? [FENCE] : [])];
    if (ids.length > 100 || new Set(ids).size < ids.length || actions.some(({ isInvalid }) => isInvalid))
      return refusal('ValidationException');
    if (random.withProbability(faults.throttled)) return refusal('ThrottlingException');
    if (this.#applied.has(token)) return OK;
    if ([...this.#occupied.values()].includes(token)) return refusal('TransactionInProgressException');
    const rival = random.withProbability(faults.rival) ? random.pick(ids) : undefined;
    const conflicts = ids.map((id) => (this.#occupied.has(id) || id === rival ? 'TransactionConflict' : 'None'));
    if (conflicts.includes('TransactionConflict')) return cancelled(...conflicts);

    for (const id of ids) this.#occupied.set(id, token);
    await wait(random.between(2, 10));
    for (const id of ids) this.#occupied.delete(id);
    const reasons = actions.map((action) =>
      reasonOf(holds(action, this.counts.get(action.row)), { id: { S: action.row } }),
    );
    if (check !== undefined) {
      const term = Object.values(check.ExpressionAttributeValues).find(({ N }) => N).N;
      reasons.push(reasonOf(Number(term) === this.term, { ...check.Key, term: { N: `${this.term}` } }));
    }
    if (reasons.some(({ Code }) => Code !== 'None')) return cancelled(...reasons);
    for (const { row } of actions) this.counts.set(row, (this.counts.get(row) ?? 0) + 1);
    this.log.push({ actions, term: this.term });
    this.#applied.add(token);
    return OK;
  }
}

const reasonOf = (isMet: boolean, Item: object) =>
  isMet ? { Code: 'None' } : { Code: 'ConditionalCheckFailed', Item };
