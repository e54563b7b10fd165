/** The runbooks that move a cursor, judged by the effects of 100 messages. */
import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { beforeAll, describe, expect, vi } from 'vitest';
import { consume, consumeWithItems, type Message } from '../../../examples/checkpoint.js';
import { type Election, type Leadership, type TransactItem, wait } from '../../../lib/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { codeAt } from '../../support/markers.mjs';
import type { Scene } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../cli/cli.js';
import { Deployment, range } from './deployment.js';
import { commandLines, updateAt } from './runbook-commands.js';

ignoreStalls();

// The guide's consumer logs each failed batch.
beforeAll(() => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  return () => warn.mockRestore();
});

const ALL_BUT_POISON = [...range(1, 41), ...range(43, 100)];

/** A consumer of the election `billing` that takes one message at a time. */
async function deployment(scene: Scene, effects: number[]) {
  const site = await Deployment.in(scene);
  const feed = { last: 100, poison: 0 };
  const start = (): Election => {
    const election = site.candidate('billing', { drainMs: feed.poison === 0 ? 5_000 : 0 });
    void election.run(async ({ checkpoint, signal }) => {
      while (!signal.aborted) {
        const next = Number(checkpoint.value ?? 0) + 1;
        if (next === feed.poison) await new Promise(() => {});
        if (next > feed.last) await wait(50);
        else await checkpoint.save(next).then(() => effects.push(next));
      }
    });
    return election;
  };
  return { site, feed, start };
}

/** Messages in batches of 7, so that message 42 ends the batch after cursor 35. Their effects are counters in a table. */
async function batches(scene: Scene) {
  const site = await Deployment.in(scene);
  const TableName = site.table.tableName;
  const feed = {
    size: 7,
    after: (cursor: number): Promise<Message[]> =>
      wait(20).then(() => range(cursor + 1, Math.min(cursor + feed.size, 100)).map((id) => ({ id }))),
  };
  const updateOf = ({ id }: Message) => ({
    TableName,
    Key: { pk: 'effect', sk: `${id}` },
    UpdateExpression: 'ADD times :one',
    ExpressionAttributeValues: { ':one': 1 },
  });
  const parse = (message: Message): TransactItem => {
    if (message.id === 42) throw new Error('Cannot parse message 42.');
    return { Update: updateOf(message) };
  };
  /** Each message, as often as it has taken effect. */
  const effects = async (): Promise<number[]> =>
    (await site.backUp())
      .filter(({ pk }) => pk?.S === 'effect')
      .flatMap(({ sk, times }) => Array<number>(Number(times!.N)).fill(Number(sk!.S)))
      .sort((a, b) => a - b);
  /** Starts two hosts, and waits until the work has failed in two terms. */
  const failTwice = async (work: (leadership: Leadership) => Promise<void>): Promise<void> => {
    let failures = 0;
    for (const id of ['a', 'b']) {
      const election = site.candidate('billing', { id });
      election.on('error', ({ code }) => (failures += Number(code === 'WorkFailed')));
      void election.run(work);
    }
    await until('two failures', () => failures >= 2);
  };
  const finished = (): Promise<unknown> => until('the rest', async () => (await effects()).includes(100));
  return { site, feed, updateOf, parse, effects, failTwice, finished };
}

describe.concurrent('the runbook for a poison message skips it alone', () => {
  const [get, set, getObject, setObject, setFromFurtherBack] = commandLines('poison-message') as [
    string,
    string,
    string,
    string,
    string,
  ];

  test("with the guide's consumer that delivers", async ({ scene }) => {
    const { site, feed, parse, failTwice } = await batches(scene);
    const delivered: number[] = [];
    const deliver = async (message: Message): Promise<void> => {
      parse(message);
      delivered.push(message.id);
    };
    await failTwice((leadership) => consume(leadership, { ...feed, deliver }));
    const printed = await site.operate(getObject);
    expect(JSON.parse(printed)).toMatchObject({ cursor: 41 });
    await site.operate(setObject.replace(/(?<=--expect ')[^']*/, printed));
    await until('the rest', () => delivered.includes(100));
    expect(delivered).toEqual(ALL_BUT_POISON);
  });

  test.for(['its code', 'DynamoDB'])("with the guide's items, if %s rejects it", async (who, { scene }) => {
    const { site, feed, updateOf, parse, effects, failTwice, finished } = await batches(scene);
    const conditional = (message: Message): TransactItem => ({
      Update: { ...updateOf(message), ...(message.id === 42 && { ConditionExpression: 'attribute_exists(pk)' }) },
    });
    const itemOf = who === 'DynamoDB' ? conditional : parse;
    await failTwice((leadership) => consumeWithItems(leadership, feed, site.documents, itemOf));
    expect(await site.operate(get)).toBe('41');
    await site.operate(set);
    await finished();
    expect(await site.attempt(set)).toMatchObject({ code: 6 });
    expect(await effects()).toEqual(ALL_BUT_POISON);
  });

  test.for(['a batch size of 1', 'hand'])('if only whole batches commit, by %s', async (remedy, { scene }) => {
    const { site, feed, parse, effects, failTwice, finished } = await batches(scene);
    await failTwice(async ({ checkpoint, signal }) => {
      while (!signal.aborted) {
        const batch = await feed.after(Number(checkpoint.value ?? 0));
        const items = batch.map(parse);
        if (items.length > 0) await checkpoint.save(batch.at(-1)!.id, { documents: site.documents, items });
      }
    });
    expect(await site.operate(get)).toBe('35');
    expect(await site.attempt(set), 'the usual command must not lose the batch').toMatchObject({ code: 6 });
    if (remedy === 'hand') {
      for (const id of range(36, 41))
        await site.restore([{ pk: { S: 'effect' }, sk: { S: `${id}` }, times: { N: '1' } }]);
      await site.operate(setFromFurtherBack);
    } else {
      feed.size = 1;
      await until('the good messages', async () => (await effects()).includes(41));
      await site.operate(set);
    }
    await finished();
    expect(await effects()).toEqual(ALL_BUT_POISON);
  });

  test('if the work hangs on it', async ({ scene }) => {
    const effects: number[] = [];
    const { site, feed, start } = await deployment(scene, effects);
    feed.poison = 42;
    const consumer = start();
    await until('the poison message', () => effects.length === 41);
    await consumer.close();
    expect(await site.operate(get)).toBe('41');
    await site.operate(set);
    start();
    await until('the rest', () => effects.at(-1) === 100);
    expect(effects).toEqual(ALL_BUT_POISON);
  });
});

describe.concurrent('the runbook for', () => {
  test('a replay repeats the chosen messages, or all', async ({ scene }) => {
    const effects: number[] = [];
    const { site, start } = await deployment(scene, effects);
    start();
    const [set, reset] = commandLines('replay');
    await until('the feed', () => effects.length === 100);
    await site.operate(set!);
    await until('the replay', () => effects.length === 120);
    await site.operate(reset!);
    await until('the whole replay', () => effects.length === 220);
    expect(effects).toEqual([...range(1, 100), ...range(81, 100), ...range(1, 100)]);
  });

  test('an empty table repeats no effect', async ({ scene }) => {
    const effects = range(1, 60);
    const { site, start } = await deployment(scene, effects);
    await site.table.client.send(new UpdateItemCommand(updateAt('write-fence', site.table.tableName)));
    await site.operate(codeAt('create-checkpoint').trim());
    const successor = start();
    await until('the rest', () => effects.at(-1) === 100);
    expect(effects).toEqual(range(1, 100));
    expect((await successor.leader()).term).toBeGreaterThan(4_711);
  });

  test.for(['without a pause', 'from during a pause', 'from before a pause'])(
    'a restored table repeats no effect, with a backup %s',
    async (kind, { scene }) => {
      const effects: number[] = [];
      const [old, next] = [await deployment(scene, effects), await deployment(scene, effects)];
      const [pauseOld, getOld, set] = commandLines('restored-table')
        .filter((line) => line.includes(' billing '))
        .map((line) => line.replace('OLD_TABLE', old.site.table.tableName));
      old.feed.last = 20;
      old.start();
      await until('the first messages', () => effects.length === 20);
      await old.site.candidate('nightly').runDue(() => {}, { cron: '0 0 29 2 *' });
      if (kind === 'from during a pause') await old.site.operate('tenure pause billing');
      await next.site.restore(await old.site.backUp());
      if (kind === 'from during a pause') await old.site.operate('tenure resume billing');
      old.feed.last = 60;
      await until('more messages', () => effects.length === 60);
      const isMigrating = kind === 'from before a pause';
      if (isMigrating) await old.site.operate('tenure pause billing');

      expect(await next.site.attempt(pauseOld!)).toMatchObject({ code: isMigrating ? 6 : 0 });
      old.feed.last = 100; // Its candidate still runs, and must not take these.
      const { client, tableName } = next.site.table;
      await client.send(new UpdateItemCommand(updateAt('raise-term', tableName)));
      expect(await next.site.operate(getOld!)).toBe('60');
      await next.site.operate(set!);
      if (isMigrating) await next.site.operate(codeAt('restore-pause'));
      if (kind === 'from during a pause') await next.site.operate(codeAt('restore-resume'));
      const successor = next.start();
      if (isMigrating) {
        await wait(3_000);
        expect(effects).toEqual(range(1, 60));
        await next.site.operate('tenure resume billing');
      }
      await until('the rest', () => effects.at(-1) === 100);
      expect(effects).toEqual(range(1, 100));
      expect((await successor.leader()).term).toBeGreaterThan(4_711);
    },
  );
});
