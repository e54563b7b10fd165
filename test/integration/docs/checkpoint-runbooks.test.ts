/** The runbooks of docs/elections/alarms.md that move a cursor, judged by the effects of 100 messages. */
import { PutItemCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { Election, wait } from '../../../lib/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { commandsIn, read } from '../../support/markdown.js';
import { runCommands } from '../../support/runbook.js';
import { longer, Scene } from '../../support/scene.js';
import { freshTable, type TestTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { Cli, test } from '../cli/cli.js';
import { updateUnder } from './runbook-commands.js';

ignoreStalls();

const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, n) => from + n);

/** The `tenure` commands under a heading, one for each line. */
function commandsUnder(heading: string): string[] {
  const section = read('docs/elections/alarms.md').split(`\n${heading}\n`)[1]!.split('\n#')[0]!;
  return commandsIn(section).flatMap((block) => block.match(/(?<=^ *)tenure checkpoint [^#\n]*/gm) ?? []);
}

/** A consumer of the election `billing` on a table of its own, and an operator who confirms each change. */
async function deployment(scene: Scene, effects: number[]) {
  const table: TestTable = await freshTable();
  const own = new Scene(table);
  scene.afterwards(() => own.end());
  const feed = { last: 100, poison: 0, hangs: false };
  const start = () => {
    const election = new Election({
      name: 'billing',
      tableName: table.tableName,
      client: table.client,
      ...longer(2),
      drainMs: 0,
    });
    own.afterwards(() => election.close());
    void election.run(async ({ checkpoint, signal }) => {
      while (!signal.aborted) {
        const next = Number(checkpoint.value ?? 0) + 1;
        if (next === feed.poison) await (feed.hangs ? new Promise(() => {}) : Promise.reject(new Error('Poison.')));
        if (next > feed.last) await wait(50);
        else await checkpoint.save(next).then(() => effects.push(next));
      }
    });
    return election;
  };
  const cli = new Cli(own);
  const operate = (line: string) => runCommands(cli, line.includes(' get ') ? line : `${line} --yes`);
  return { table, feed, start, operate };
}

describe.concurrent('the runbook for', () => {
  test.for(['fails', 'hangs'])('a poison message on which the work %s skips it alone', async (how, { scene }) => {
    const effects: number[] = [];
    const { feed, start, operate } = await deployment(scene, effects);
    Object.assign(feed, { poison: 42, hangs: how === 'hangs' });
    const consumer = start();
    await until('the poison message', () => effects.length === 41);
    const [get, set] = commandsUnder('### A poison message');
    if (feed.hangs) await consumer.close();
    expect(await operate(get!)).toBe('41\n');
    await operate(set!);
    if (feed.hangs) start();
    await until('the rest', () => effects.at(-1) === 100);
    await expect(operate(set!)).rejects.toMatchObject({ code: 6 });
    expect(effects).toEqual([...range(1, 41), ...range(43, 100)]);
  });

  test('a replay repeats the chosen messages, or all', async ({ scene }) => {
    const effects: number[] = [];
    const { start, operate } = await deployment(scene, effects);
    start();
    const [set, reset] = commandsUnder('### A replay');
    await until('the feed', () => effects.length === 100);
    await operate(set!);
    await until('the replay', () => effects.length === 120);
    await operate(reset!);
    await until('the whole replay', () => effects.length === 220);
    expect(effects).toEqual([...range(1, 100), ...range(81, 100), ...range(1, 100)]);
  });

  test.for(['### An empty table', '### A restored table'])('%s repeats no effect', async (heading, { scene }) => {
    const effects: number[] = [];
    const [old, next] = [await deployment(scene, effects), await deployment(scene, effects)];
    old.feed.last = 20;
    const consumer = old.start();
    await until('the first messages', () => effects.length === 20);
    const backup = [await old.table.item('billing'), await old.table.item('billing', 'fence')];
    old.feed.last = 60;
    await until('more messages', () => effects.length === 60);
    await consumer.close();

    const { client, tableName: TableName } = next.table;
    const isRestored = heading.includes('restored');
    if (isRestored) for (const Item of backup) await client.send(new PutItemCommand({ TableName, Item }));
    await client.send(new UpdateItemCommand(updateUnder(isRestored ? '## The term fell' : heading, TableName)));
    for (const line of commandsUnder(heading)) {
      if (line.includes('OLD_TABLE')) expect(await old.operate(line)).toBe('60\n');
      else await next.operate(line);
    }
    const successor = next.start();
    await until('the rest', () => effects.at(-1) === 100);
    expect(effects).toEqual(range(1, 100));
    expect((await successor.leader()).term).toBeGreaterThan(4_711);
  });
});
