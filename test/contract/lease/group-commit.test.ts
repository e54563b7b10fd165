/**
 * Asks what group commit depends on for its speed, and AWS does not document. It prints the answers, and asserts only
 * what safety needs: a cancellation blames no innocent item, and a transaction is applied in full or not at all.
 */
import { DescribeTableCommand, type TransactWriteItem, TransactWriteItemsCommand } from '@aws-sdk/client-dynamodb';
import { expect, test } from 'vitest';
import { cancellationCodes, isRefusal, MAX_TRANSACTION_ITEMS } from '../../../lib/dynamo/transaction.js';
import { partitionKey } from '../../../lib/lease/key.js';
import { freshTable } from '../../support/table.js';

const ROUNDS = 9;

const print = (answer: string) => process.stdout.write(`[group commit] ${answer}\n`);
const rowsOf = (prefix: string, length: number) => Array.from({ length }, (_, n) => `${prefix}-${n}`);

async function setUp() {
  const table = await freshTable();
  const { client, tableName } = table;
  return {
    table,
    increment: (name: string, { TableName = tableName, fails = false } = {}): TransactWriteItem => ({
      Update: {
        TableName,
        Key: { pk: { S: partitionKey(name) }, sk: { S: 'leader' } },
        UpdateExpression: 'ADD writes :one',
        ConditionExpression: fails ? 'attribute_exists(absent)' : 'attribute_not_exists(absent)',
        ExpressionAttributeValues: { ':one': { N: '1' } },
      },
    }),
    /** @returns the error, if it fails */
    transact: (TransactItems: TransactWriteItem[]): Promise<Error | undefined> =>
      client.send(new TransactWriteItemsCommand({ TransactItems })).then(
        () => undefined,
        (error: Error) => error,
      ),
    writesOf: (names: readonly string[]): Promise<number[]> =>
      Promise.all(names.map(async (name) => Number((await table.item(name))?.writes?.N ?? 0))),
  };
}

/** If it names only the first, a group with several failing conditions is taken apart, and gains little. */
test('a cancellation names failed conditions at their indexes, and no others', async () => {
  const { increment, transact, writesOf } = await setUp();
  const rows = rowsOf('row', MAX_TRANSACTION_ITEMS);
  const failing = [...rows.keys()].filter((n) => n % 5 === 4);
  const named: number[][] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const error = await transact(rows.map((row, n) => increment(row, { fails: failing.includes(n) })));
    const codes = cancellationCodes(error);
    expect(codes, String(error)).toHaveLength(rows.length);
    named.push([...codes.keys()].filter((n) => codes[n] === 'ConditionalCheckFailed'));
  }
  const counts = named.map(({ length }) => length);
  print(`of ${failing.length} failed conditions among ${rows.length} items, cancellations named: ${counts.join(', ')}`);
  expect(counts).not.toContain(0);
  expect(named.flat().filter((n) => !failing.includes(n))).toEqual([]);
  expect(await writesOf(rows)).toEqual(rows.map(() => 0));
});

/** A lone call has two items. Both times include the way to the table, so their difference is what a group adds. */
test.each([2, MAX_TRANSACTION_ITEMS])('a transaction of %i items is applied in full', async (size) => {
  const { increment, transact, writesOf } = await setUp();
  const timesMs: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const items = rowsOf(`round-${round}`, size).map((row) => increment(row));
    const began = performance.now();
    expect(await transact(items)).toBeUndefined();
    timesMs.push(Math.round(performance.now() - began));
  }
  timesMs.sort((a, b) => a - b);
  const medianMs = timesMs[Math.floor(ROUNDS / 2)];
  print(`${ROUNDS} transactions of ${size} items: median ${medianMs} ms, from ${timesMs[0]} to ${timesMs.at(-1)} ms`);
  const rows = rowsOf(`round-${ROUNDS - 1}`, size);
  expect(await writesOf(rows)).toEqual(rows.map(() => 1));
});

/** Calls in one group may name a table differently. The first row shows whether an ARN is accepted at all. */
test.each([
  { what: 'an ARN alone', byName: [], byArn: ['a'], applied: [1, 0] },
  { what: 'a name and an ARN, for different items', byName: ['a'], byArn: ['b'], applied: [1, 1] },
  { what: 'a name and an ARN, for the same item', byName: ['a'], byArn: ['a'], applied: [2, 0] },
])('a transaction with $what is applied in full, or refused without effect', async (row) => {
  const { table, increment, transact, writesOf } = await setUp();
  const { Table } = await table.client.send(new DescribeTableCommand({ TableName: table.tableName }));
  const error = await transact([
    ...row.byName.map((name) => increment(name)),
    ...row.byArn.map((name) => increment(name, { TableName: Table!.TableArn! })),
  ]);
  print(`${row.what}: ${error ?? 'applied'}`);
  expect(error === undefined || isRefusal(error)).toBe(true);
  expect(await writesOf(['a', 'b'])).toEqual(error === undefined ? row.applied : [0, 0]);
});
