/** The docstrings whose work reads and then writes, run as a user would paste them. */
import * as sdk from '@aws-sdk/lib-dynamodb';
import { expect, onTestFinished, test } from 'vitest';
import { Election } from '../../../lib/index.js';
import { leaderOnly } from '../../../lib/serverless/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { read } from '../../support/markdown.js';
import { LONG_TIMINGS, latch } from '../../support/scene.js';
import { freshTable } from '../../support/table.js';

ignoreStalls();

const AsyncFunction = (async () => {}).constructor as FunctionConstructor;

function exampleOf(file: string, declaration: string): string {
  const [before] = read(file).split(declaration);
  return before!.slice(before!.lastIndexOf('@example'), before!.lastIndexOf('*/')).replace(/^(@example| \*)/gm, '');
}

const handler = exampleOf('lib/serverless/leader-only.ts', 'export function leaderOnly');
const EXAMPLES = {
  Leadership: exampleOf('lib/candidate/term/leadership.ts', 'export class Leadership'),
  leaderOnly: `${handler.replace('export ', '')}; await handler({}, { getRemainingTimeInMillis: () => 300_000 });`,
};

test.for(Object.entries(EXAMPLES))('%s charges once if a late write follows the next read', async ([name, code]) => {
  const { client, tableName, clientAt, endpoint } = await freshTable();
  const invoice = { TableName: tableName, Key: { pk: 'invoice', sk: name } };
  const stored = async () => (await sdk.DynamoDBDocument.from(client).get({ ...invoice, ConsistentRead: true })).Item;
  const charge = (due: typeof invoice) => ({
    ...due,
    UpdateExpression: 'ADD charges :one',
    ExpressionAttributeValues: { ':one': 1 },
  });

  /** Runs the example up to its write. @returns a function that sends that write, and waits for its outcome */
  async function pauseBeforeWrite(id: string): Promise<() => Promise<unknown>> {
    const election = new Election({ name, id, tableName, client, ...LONG_TIMINGS });
    election.on('error', () => {});
    onTestFinished(() => election.close());
    const [paused, resumed, answered] = [latch(), latch(), latch()];
    const documents = sdk.DynamoDBDocument.from(clientAt(endpoint));
    documents.middlewareStack.add(
      (next) => async (request) => {
        paused.open();
        await resumed.release;
        return next(request).finally(answered.open);
      },
      { step: 'deserialize' },
    );
    const due = (await stored()) === undefined ? [invoice] : [];
    const scope = {
      UpdateCommand: sdk.UpdateCommand,
      Election: { fromEnvironment: () => election },
      ...(name === 'Leadership' && { election }),
      leaderOnly: (...[of, work]: Parameters<typeof leaderOnly>) =>
        leaderOnly(of, work, { sink: { add() {}, flush() {} } }),
      documents,
      charge,
      dueInvoices: async () => due,
      nextStep() {
        if (due.length === 0) throw new Error('Nothing is due.');
        return charge(due.pop()!);
      },
    };
    await Promise.race([paused.release, new AsyncFunction(...Object.keys(scope), code)(...Object.values(scope))]);
    return () => {
      resumed.open();
      return answered.release;
    };
  }

  const first = await pauseBeforeWrite('first');
  await using operator = new Election({ name, tableName, client });
  await operator.revoke({ term: 1, holder: 'first', dead: true }); // stands for the end of its lease
  const second = await pauseBeforeWrite('second');
  await first();
  await second();
  expect(await stored()).toMatchObject({ charges: 1 });
});
