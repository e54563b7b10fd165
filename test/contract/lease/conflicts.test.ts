/**
 * Races requests against transactions that only check a shared item, as fenced writes do. Whether they meet is a matter of
 * timing, so it prints how often they did. It asserts that a conflict has the expected error, and changes nothing.
 */
import {
  type TransactionCanceledException,
  TransactWriteItemsCommand,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb';
import { expect, onTestFinished, test } from 'vitest';
import { partitionKey } from '../../../lib/lease/key.js';
import { freshTable } from '../../support/table.js';

const ROUNDS = 10;
const RACERS = 4;
const APPLIED = 'applied';

const keyOf = (name: string) => ({ pk: { S: partitionKey(name) }, sk: { S: 'leader' } });

const outcomeOf = (sent: Promise<unknown>): Promise<string> =>
  sent.then(
    () => APPLIED,
    ({ name, CancellationReasons }: TransactionCanceledException) =>
      CancellationReasons ? `${name} [${CancellationReasons.map(({ Code }) => Code).join(', ')}]` : name,
  );

async function setUp() {
  const table = await freshTable();
  const client = table.clientAt(table.endpoint, { maxAttempts: 1 });
  onTestFinished(() => client.destroy());
  await table.put('fence', {});
  const TableName = table.tableName;
  const increment = (name: string) => ({
    TableName,
    Key: keyOf(name),
    UpdateExpression: 'ADD writes :one',
    ExpressionAttributeValues: { ':one': { N: '1' } },
  });
  return {
    fencedWrite(name: string, ClientRequestToken: string = crypto.randomUUID(), checked = 'fence') {
      const ConditionCheck = { TableName, Key: keyOf(checked), ConditionExpression: 'attribute_exists(pk)' };
      const TransactItems = [{ Update: increment(name) }, { ConditionCheck }];
      return outcomeOf(client.send(new TransactWriteItemsCommand({ TransactItems, ClientRequestToken })));
    },
    plainWrite: (name: string) => outcomeOf(client.send(new UpdateItemCommand(increment(name)))),
    writesOf: async (name: string) => Number((await table.item(name))?.writes?.N ?? 0),
  };
}

/** @returns the outcomes, in the order of `n` */
async function race(request: (n: number, round: number) => Promise<string>): Promise<string[]> {
  const outcomes: string[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const racing = Array.from({ length: RACERS }, (_, racer) => request(round * RACERS + racer, round));
    outcomes.push(...(await Promise.all(racing)));
  }
  return outcomes;
}

const countOf = (outcomes: readonly string[], outcome: string) => outcomes.filter((one) => one === outcome).length;

function expectAppliedOr(error: string, what: string, outcomes: readonly string[]): void {
  const counts = [...new Set(outcomes)].map((outcome) => `${countOf(outcomes, outcome)} ${outcome}`);
  process.stdout.write(`[conflicts] ${what}: ${counts.join('; ')}\n`);
  expect(outcomes.filter((outcome) => outcome !== APPLIED && outcome !== error)).toEqual([]);
}

test('transactions that check one item are applied, or cancelled for that item and without effect', async () => {
  const { fencedWrite, writesOf } = await setUp();
  const outcomes = await race((n) => fencedWrite(`row-${n}`));
  const error = 'TransactionCanceledException [None, TransactionConflict]';
  expectAppliedOr(error, 'transactions that check one item', outcomes);
  const writes = await Promise.all(outcomes.map((_, n) => writesOf(`row-${n}`)));
  expect(writes).toEqual(outcomes.map((outcome) => (outcome === APPLIED ? 1 : 0)));
});

test('plain writes to an item that transactions check are applied, or refused without effect', async () => {
  const { fencedWrite, plainWrite, writesOf } = await setUp();
  const [, outcomes] = await Promise.all([race((n) => fencedWrite(`row-${n}`)), race(() => plainWrite('fence'))]);
  expectAppliedOr('TransactionConflictException', 'plain writes to a checked item', outcomes);
  expect(await writesOf('fence')).toBe(countOf(outcomes, APPLIED));
});

test('copies of a transaction with one token take effect once', async () => {
  const { fencedWrite, writesOf } = await setUp();
  const tokens = Array.from({ length: ROUNDS }, () => crypto.randomUUID());
  const outcomes = await race((_, round) => fencedWrite('total', tokens[round]));
  expectAppliedOr('TransactionInProgressException', 'copies with one token', outcomes);
  expect(await writesOf('total')).toBe(ROUNDS);
});

/** `fence.write()` repeats a cancelled transaction with its token. AWS does not say whether that is evaluated again. */
test('a cancelled transaction is evaluated again when it is repeated with its token', async () => {
  const { fencedWrite, plainWrite, writesOf } = await setUp();
  const tokens = Array.from({ length: ROUNDS * RACERS }, () => crypto.randomUUID());
  const first = await race((n) => fencedWrite(`row-${n}`, tokens[n]));
  const afterConflict: string[] = [];
  for (const [n, outcome] of first.entries())
    if (outcome !== APPLIED) afterConflict.push(await fencedWrite(`row-${n}`, tokens[n]));

  const token = crypto.randomUUID();
  expect(await fencedWrite('gated', token, 'gate')).toContain('ConditionalCheckFailed');
  await plainWrite('gate');
  const afterCondition = await fencedWrite('gated', token, 'gate');

  expectAppliedOr(APPLIED, 'the same token after a failed condition', [afterCondition]);
  expectAppliedOr(APPLIED, `the same token after ${afterConflict.length} conflicts`, afterConflict);
  expect(await writesOf('gated')).toBe(1);
});
