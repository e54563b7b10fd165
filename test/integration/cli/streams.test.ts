/** Every reader of a table's stream, behind a proxy with empty pages, closed shards and trimmed records. */
import { DeleteItemCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect, type TestContext, test } from 'vitest';
import { versionsAtChanges } from '../../../lib/cli/commands/election/leader-changes.js';
import { Stream as DevStream } from '../../../lib/cli/commands/local/functions/stream.js';
import { Connection } from '../../../lib/cli/connection.js';
import { keyOf } from '../../../lib/dynamo/item.js';
import { describeTable } from '../../../lib/dynamo/table.js';
import { Election } from '../../../lib/index.js';
import { electionKeys } from '../../../lib/lease/key.js';
import { Stream as NemesisStream } from '../../robustness/nemesis/stream.js';
import { startRulesProxy } from '../../support/dynamo-rules/proxy.js';
import type { StreamRules } from '../../support/dynamo-rules/streams.js';
import { LONG_TIMINGS } from '../../support/scene.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { tenure } from './in-process.js';

const KEY = keyOf(electionKeys('billing'), electionKeys('billing').sk);
const ALL = [1, 1, 2, 2, 3, 3];
/** A term has three records, with its fence, so the first two terms are in a closed shard. */
const SPARSE = { recordsPerShard: 6, emptyPages: 6 };
const SILENT = { recordsPerShard: 100, emptyPages: Number.POSITIVE_INFINITY };

/** A table on which `billing` has had three terms. */
async function behindProxy({ onTestFinished }: TestContext, given: StreamRules) {
  const { tableName, client, endpoint: target } = await freshTable(undefined, { stream: true });
  const rules = { ...given };
  let requests = 0;
  const intercept = () => void requests++;
  const { endpoint, stop } = await startRulesProxy({ target, seed: 1, streams: rules, intercept });
  onTestFinished(stop);
  const lead = async (name = 'billing') => {
    await using election = new Election({ name, tableName, client, ...LONG_TIMINGS });
    await (await election.campaign()).resign();
  };
  for (const _ of [1, 2, 3]) await lead();
  const run = (...args: string[]) => tenure(...args, '--table', tableName, '--endpoint', endpoint);
  const history = async (name = 'billing') => {
    const { out, err } = await run('history', name, '--json');
    return { terms: termsOf(JSON.parse(out)), err };
  };
  const arn = (await describeTable(client, tableName))!.LatestStreamArn!;
  return { tableName, client, endpoint, arn, rules, lead, run, history, requests: () => requests };
}

const termsOf = (changes: readonly { term: number }[]): number[] => changes.map(({ term }) => term);

describe.concurrent('history', () => {
  test.for([6, 3, 100])('reads past empty pages, in shards of %i records', async (recordsPerShard, context) => {
    const { history } = await behindProxy(context, { ...SPARSE, recordsPerShard });
    expect(await history()).toEqual({ terms: ALL, err: '' });
  });

  test('keeps what a trimming has left', async (context) => {
    const { history } = await behindProxy(context, { ...SPARSE, trimmed: 3 });
    expect(await history()).toEqual({ terms: [2, 2, 3, 3], err: '' });
  });

  test('reads an election that was deleted up to its deletion', async (context) => {
    const { history, client, tableName } = await behindProxy(context, SPARSE);
    await client.send(new DeleteItemCommand({ TableName: tableName, Key: KEY }));
    expect((await history()).terms).toEqual(expect.arrayContaining(ALL));
  });

  test('does not wait for an election that has no record, or none of the last 24 hours', async (context) => {
    const { history, client, tableName, requests } = await behindProxy(context, SILENT);
    const old = {
      UpdateExpression: 'SET acquiredAt = :at, renewedAt = :at, vacatedAt = :at',
      ExpressionAttributeValues: { ':at': { N: `${Date.now() - 25 * 3_600_000}` } },
    };
    await client.send(new UpdateItemCommand({ TableName: tableName, Key: KEY, ...old }));
    for (const name of ['billing', 'other']) expect(await history(name)).toEqual({ terms: [], err: '' });
    expect(requests()).toBeLessThan(50);
  });

  test('says that the list may be incomplete if the current record does not come', async (context) => {
    const { run } = await behindProxy(context, SILENT);
    const { code, err } = await run('history', 'billing');
    expect([code, err]).toEqual([0, expect.stringMatching(/^tenure: The list may be incomplete[^\n]*\n$/)]);
  });
});

describe('status', () => {
  test.for([6, 3])('shows the latest changes, in shards of %i records', async (recordsPerShard, context) => {
    const { run } = await behindProxy(context, { recordsPerShard, emptyPages: 3 });
    // It shows fewer if this machine is too slow for its limit, but never only older ones.
    const changes = await until('four changes', async () => {
      const { changes } = JSON.parse((await run('status', 'billing', '--json')).out);
      const isOutdated = changes !== undefined && changes.at(-1)?.term !== 3;
      return (isOutdated || changes?.length === 4) && changes;
    });
    expect(termsOf(changes)).toEqual([2, 2, 3, 3]);
  });

  test('starts near the latest change if it cannot get there from the oldest record', async (context) => {
    const { run } = await behindProxy(context, { recordsPerShard: 100, emptyPages: 0, isOld: true });
    const changes = await until(
      'changes',
      async () => JSON.parse((await run('status', 'billing', '--json')).out).changes,
    );
    expect(changes.at(-1).term).toBe(3);
  });

  test('shows none, and says so, if the latest does not come', async (context) => {
    const { run, tableName } = await behindProxy(context, SILENT);
    const { out } = await run('status', 'billing');
    expect(out).toMatch(new RegExp(`changes +may be incomplete.* tenure history billing --table ${tableName}`));
  });
});

describe.concurrent("the console's earlier terms", () => {
  async function read(context: TestContext, rules: StreamRules, signal: AbortSignal) {
    const { tableName, endpoint, lead } = await behindProxy(context, rules);
    await lead('reports');
    const connection = new Connection({ table: tableName, endpoint, color: false });
    context.onTestFinished(() => connection.close());
    const { versions, warning } = await versionsAtChanges(connection, ['billing', 'reports'], signal);
    return { terms: [...versions.values()].map((all) => [...new Set(termsOf(all))]), warning };
  }

  test('are read for all elections', async (context) => {
    expect(await read(context, SPARSE, context.signal)).toEqual({ terms: [[1, 2, 3], [1]], warning: undefined });
  });

  test('have a warning if the read has ended early', async (context) => {
    expect((await read(context, SILENT, AbortSignal.abort())).warning).toContain('may be incomplete');
  });
});

describe.concurrent('a follower gets each record once and in order', () => {
  async function collect(count: number, read: () => Promise<(string | undefined)[]>): Promise<number[]> {
    const terms: number[] = [];
    await until(`${count} records`, async () => terms.push(...(await read()).map(Number)) >= count);
    return terms;
  }

  test('in `tenure dev`, from its start on, also after a trimming', async (context) => {
    const { endpoint, arn, lead, rules } = await behindProxy(context, { recordsPerShard: 4, emptyPages: 2 });
    const stream = new DevStream(endpoint, 'us-east-1', arn);
    context.onTestFinished(() => stream.close());
    expect(await stream.read()).toEqual([]);
    for (const _ of [4, 5, 6]) await lead();
    rules.trimmed = 10;
    const read = async () => (await stream.read()).map(({ dynamodb }) => dynamodb?.NewImage?.term?.N);
    expect(await collect(8, read)).toEqual([4, 4, 5, 5, 5, 6, 6, 6]);
  });

  test('in the nemesis', async (context) => {
    const { endpoint, arn } = await behindProxy(context, { recordsPerShard: 4, emptyPages: 2 });
    const stream = new NemesisStream(endpoint, arn);
    context.onTestFinished(() => stream.close());
    expect(await collect(9, async () => (await stream.read()).map(({ item }) => item?.term?.N))).toEqual([
      1, 1, 1, 2, 2, 2, 3, 3, 3,
    ]);
  });
});
