/**
 * The pool and task commands: their text, JSON and exit codes, and how a task's command is stopped. The CLI runs in
 * this process, except where it gets signals.
 */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { beforeAll, describe, expect, inject, vi } from 'vitest';
import { anySet, Latch } from '../../../../lib/base/latch.js';
import { suggest } from '../../../../lib/cli/commands/local/completion.js';
import { makeProgram } from '../../../../lib/cli/program.js';
import { engineClient, engineEnv } from '../../../../lib/local/engine/engine.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../../lib/tasks/workforce/index.js';
import { taskKey } from '../../../../lib/tasks/workforce/store/task-store.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import type { Scene } from '../../../support/scene.js';
import { until } from '../../../support/until.js';
import { isAlive, linesOf, PROGRAM, test } from '../../cli/cli.js';
import { type CliResult, tenure as tenureHere } from '../../cli/in-process.js';

ignoreStalls();

const tasksTable = `tasks-${process.pid}`;

beforeAll(() => createWorkTable({ client: engineClient(inject('engines').main.endpoint), tableName: tasksTable }));

/** `tenure` in this process, on the scene's table. */
async function tenure(scene: Scene, args: readonly string[], input = ''): Promise<CliResult> {
  vi.stubEnv('TENURE_TABLE', scene.table.tableName);
  for (const [name, value] of Object.entries(engineEnv(scene.table.endpoint))) vi.stubEnv(name, value);
  const stdin = Readable.from([input]) as unknown as typeof process.stdin;
  const spy = vi.spyOn(process, 'stdin', 'get').mockReturnValue(stdin);
  try {
    return await tenureHere(...args);
  } finally {
    spy.mockRestore();
    vi.unstubAllEnvs();
  }
}

/** An existing pool, with its command-line name. */
async function poolOf(scene: Scene) {
  const { client, tableName } = scene.table;
  const cluster = new Cluster({ name: scene.name, tableName, client, leaseMs: 8_000 });
  const pool = new Workforce({ cluster, name: 'sums', tableName: tasksTable, lanes: 2 });
  scene.afterwards(async () => {
    await pool.close();
    await cluster.close();
  });
  await pool.submit('made', { key: 'made', delayMs: 3_600_000 });
  return { cluster, pool, title: `${scene.name}/sums` };
}

describe('without a worker', () => {
  test('a task file is split at line feeds only', async ({ scene }) => {
    const { title } = await poolOf(scene);
    const text = 'a\u2028b\u2029c\u0085d\ud800\0𝄞';
    const submitted = await tenure(
      scene,
      ['submit', title, '--file', '-', '--key', 'k'],
      `${JSON.stringify(text)}\r\n`,
    );
    expect(submitted).toEqual({ code: 0, out: 'k-1\n', err: 'tenure: 1 task read: 1 new, 0 already there.\n' });
    expect(JSON.parse((await tenure(scene, ['task', 'show', title, 'k-1', '--json'])).out).payload).toBe(text);
  });

  test('a new pool uses TENURE_WORK_TABLE, and an existing pool warns about another table', async ({ scene }) => {
    const title = `${scene.name}/new`;
    vi.stubEnv('TENURE_WORK_TABLE', tasksTable);
    expect(await tenure(scene, ['submit', title, '1', '--key', 'a'])).toEqual({ code: 0, out: 'a\n', err: '' });
    expect(await tenure(scene, ['submit', title, '1', '--key', 'b', '--tasks-table', 'another'])).toEqual({
      code: 0,
      out: 'b\n',
      err: expect.stringMatching(`"another", which has no effect.*"${tasksTable}"`),
    });
  });

  test('tasks are submitted, listed, shown and cancelled', async ({ scene }) => {
    const { pool, title } = await poolOf(scene);
    const result = await tenure(scene, ['submit', title, '[1, 2]', '--key', 'order-17', '--priority', '1']);
    expect(result).toEqual({ code: 0, out: 'order-17\n', err: '' });
    const again = await tenure(scene, ['submit', title, '[1,2]', '--key', 'order-17', '--json']);
    expect(JSON.parse(again.out)).toEqual({ key: 'order-17', created: false });
    const file = await tenure(scene, ['submit', title, '--file', '-', '--key', 'import'], '{"n": 1}\n\n"two"\n');
    expect(file.out).toBe('import-1\nimport-2\n');

    const [head, first, ...rest] = (await tenure(scene, ['tasks', title])).out.trimEnd().split('\n');
    expect(head).toMatch(/^KEY +STATE +FOR +PRIORITY/);
    expect(first).toMatch(/^order-17 +waiting +\d.* 1 /);
    expect(rest).toHaveLength(3);
    expect(rest.at(-1)).toMatch(/^made +delayed +.* more/);
    const listed = JSON.parse((await tenure(scene, ['tasks', title, '--json'])).out);
    expect(listed[0]).toMatchObject({ key: 'order-17', state: 'open', priority: 1, payload: [1, 2], tries: 0 });
    const limited = await tenure(scene, ['tasks', title, '--json', '--limit', '1']);
    expect(JSON.parse(limited.out)).toHaveLength(1);
    expect(limited.err).toContain('more than 1: --limit');

    const [counted] = JSON.parse((await tenure(scene, ['pools', scene.name, '--json'])).out);
    expect(counted).toMatchObject({ name: 'sums', tableName: tasksTable, lanes: 2, workers: 0, unowned: 2, open: 4 });
    expect((await tenure(scene, ['pools', scene.name])).out).toMatch(/\nsums +2 +0 +0 +2 +0 +4 /);
    const lanes = (await tenure(scene, ['lanes', title])).out;
    expect(lanes).toMatch(/^LANE +MEMBER +STATE +OPEN +OLDEST\n0 +- +unowned/);

    expect(await tenure(scene, ['task', 'cancel', title, 'order-17'])).toMatchObject({ code: 0 });
    expect(await tenure(scene, ['task', 'cancel', title, 'none'])).toMatchObject({ code: 3, out: '' });
    expect(await tenure(scene, ['task', 'wait', title, 'order-17'])).toMatchObject({
      code: 5,
      out: 'order-17  cancelled\n',
    });
    expect((await tenure(scene, ['task', 'show', title, 'order-17'])).out).toMatch(
      /state +cancelled\n +payload +\[1, 2\]/,
    );
    expect(await tenure(scene, ['task', 'show', title, 'none'])).toMatchObject({ code: 3, out: '' });
    const late = await tenure(scene, ['task', 'wait', title, 'made', '--timeout', '10ms']);
    expect(late).toMatchObject({ code: 4, err: expect.stringContaining(`tenure task wait ${title} made`) });
    expect(await pool.cancel('made')).toBe(true);
  });

  test('all waiting tasks are cancelled only after a confirmation', async ({ scene }) => {
    const { pool, title } = await poolOf(scene);
    await pool.scatter(['a', 'b'].map((key) => ({ key, payload: 0, group: 'g', ordered: true })));
    await until('the index', async () => (await pool.counts()).open === 2);
    expect((await tenure(scene, ['task', 'show', title, 'b'])).out).toMatch(/\n +why +Task "b" waits behind "a"/);
    const cancel = (...args: string[]) => tenure(scene, ['task', 'cancel', title, ...args]);
    for (const args of [[], ['a', '--all'], ['--group', '', '--yes']])
      expect(await cancel(...args), args.join(' ')).toMatchObject({ code: 2, out: '' });
    expect(await cancel('--all')).toEqual({
      code: 2,
      out: '',
      err: expect.stringMatching(/Found 3 waiting tasks.*add --yes/s),
    });
    expect(JSON.parse((await cancel('--group', 'g', '--yes', '--json')).out)).toEqual({
      ...{ pool: title, group: 'g', waiting: 2, cancelled: 2 },
      ...{ running: 0, malformed: 0, isComplete: true },
    });
    expect(await cancel('--all', '--yes')).toMatchObject({
      code: 0,
      out: `Cancelled 1 of 1 waiting task in ${title}.\n`,
    });
    const out = expect.stringContaining(`Cancelled 0 of 0 waiting tasks in ${title}.\nLooked in table `);
    expect(await cancel('--all')).toEqual({ code: 0, out, err: '' });
  });

  test('failed tasks are counted, listed, shown and retried', async ({ scene }) => {
    const { cluster, pool, title } = await poolOf(scene);
    const keys = await pool.scatter(['a', 'b', 'c'].map((key) => ({ key, payload: [key], maxTries: 1 })));
    const part = Object.assign(new Error('tray 1'), { code: 'EMPTY' });
    const error = new Error('no paper', { cause: new AggregateError([part]) });
    const worker = pool.work(await cluster.join({ id: 'ada' }), () => Promise.reject(error));
    await until('three failures', async () => (await pool.counts()).failed === 3);
    await worker.close();

    expect((await tenure(scene, ['pools', scene.name])).out).toMatch(/ FAILED +DEAD .*\nsums .* 3 +0 +tasks-/);
    const [counted] = JSON.parse((await tenure(scene, ['pools', scene.name, '--json'])).out);
    expect(counted).toMatchObject({ failed: 3, isMoreFailed: false, dead: 0, isMoreDead: false });
    expect((await tenure(scene, ['tasks', title])).err).toContain(
      `3 failed tasks. To list: tenure tasks ${title} --failed`,
    );
    const listed = await tenure(scene, ['tasks', title, '--failed']);
    expect(listed.out).toMatch(/\na +failed +\d.* 1 +- +ada +no paper: AggregateError: tray 1\n/);
    expect(listed.err).toContain(`To retry: tenure task retry ${title} --failed`);
    expect((await tenure(scene, ['task', 'show', title, 'a'])).out).toMatch(/\n +stack +at .*workforce\.test\.ts/);
    const first = await tenure(scene, ['tasks', title, '--failed', '--json', '--limit', '2']);
    const [, cursor] = /--cursor (\S+)/.exec(first.err)!;
    const second = await tenure(scene, ['tasks', title, '--failed', '--json', '--cursor', cursor!]);
    expect([first, second].flatMap(({ out }) => JSON.parse(out).map(({ key }) => key)).sort()).toEqual(keys);

    for (const args of [
      ['tasks', title, '--failed', '--dead'],
      ['task', 'retry', title],
      ['task', 'dismiss', title],
      ['task', 'dismiss', title, 'a', '--dead'],
      ['task', 'retry', title, 'a', '--failed'],
    ]) {
      expect(await tenure(scene, args), args.join(' ')).toMatchObject({ code: 2, out: '' });
    }
    expect(await tenure(scene, ['task', 'retry', title, 'made', 'a', 'none'])).toEqual({
      code: 3,
      out: `Retried a in ${title}.\n`,
      err: expect.stringMatching(/^made .* not retried.* reschedule it.*\n.* is no task "none"/),
    });
    expect((await tenure(scene, ['task', 'show', title, 'a'])).out).toMatch(
      /state +waiting.*earlier +failed at .*Error: no paper\n +caused by AggregateError\n +Error \(EMPTY\): tray 1\n/s,
    );
    expect(await tenure(scene, ['task', 'retry', title, '--failed', '--dead', '--json'])).toEqual({
      code: 0,
      out: '{"state":"failed","retried":2,"malformed":0}\n{"state":"dead","retried":0,"malformed":0}\n',
      err: '',
    });
    for (const key of keys) expect(await pool.get(key)).toMatchObject({ state: 'open', retries: 1 });
  });

  test('failed tasks are dismissed by key or all at once, and can still be shown', async ({ scene }) => {
    const { cluster, pool, title } = await poolOf(scene);
    await pool.scatter(['a', 'b', 'c'].map((key) => ({ key, payload: 0, maxTries: 1 })));
    pool.on('failed', () => {});
    const worker = pool.work(await cluster.join(), () => Promise.reject(new Error('no paper')));
    await until('three failures', async () => (await pool.counts()).failed === 3);
    await worker.close();
    expect(await tenure(scene, ['task', 'dismiss', title, 'made', 'a'])).toEqual({
      code: 3,
      out: `Dismissed a in ${title}.\n`,
      err: expect.stringMatching(/^made .* not dismissed/),
    });
    expect(await tenure(scene, ['task', 'dismiss', title, '--failed', '--dead', '--json'])).toEqual({
      code: 0,
      out: '{"state":"failed","dismissed":2,"malformed":0}\n{"state":"dead","dismissed":0,"malformed":0}\n',
      err: '',
    });
    await until('no failures', async () => (await pool.counts()).failed === 0);
    expect((await tenure(scene, ['task', 'show', title, 'b'])).out).toMatch(/state +failed.*no paper/s);
  });

  test('a failed dismissal reports the others of its batch in order, and starts no further batch', async ({
    scene,
  }) => {
    const { title } = await poolOf(scene);
    const keys = Array.from({ length: 30 }, (_, n) => `k${n}`);
    const dismiss = vi.spyOn(Workforce.prototype, 'dismiss').mockResolvedValue(true);
    scene.afterwards(async () => dismiss.mockRestore());
    dismiss.mockRejectedValueOnce(new Error('throttled'));
    const { code, out } = await tenure(scene, ['task', 'dismiss', title, ...keys]);
    expect([code, dismiss.mock.calls.length]).toEqual([1, 25]);
    expect(out.match(/k\d+(?= in )/g)).toEqual(keys.slice(1, 25));
  });

  test('an edited file is refused as a whole, and a longer one adds only its new tasks', async ({ scene }) => {
    const { pool, title } = await poolOf(scene);
    const submit = (input: string, ...flags: string[]) =>
      tenure(scene, ['submit', title, '--file', '-', '--key', 'k', ...flags], input);
    await submit('"bob"\n\n"cy"\n');
    expect(await submit('"ann"\n"bob"\n"cy"\n')).toEqual({
      code: 6,
      out: '',
      err: expect.stringMatching(
        /3 tasks read: 0 new, 0 already there, 2 in conflict.*line 2: the key "k-2".*Nothing was/s,
      ),
    });
    const asJson = await submit('"bob"\n\n"ann"\n"cy"\n', '--json', '--wait');
    expect(asJson).toMatchObject({ code: 6, out: '{"key":"k-2","created":false,"conflict":true,"line":3}\n' });
    expect(JSON.parse(asJson.err.split('\n')[0]!)).toMatchObject({ read: 3, created: 0, existing: 1, conflicts: 1 });
    expect(await pool.get('k-3')).toBeUndefined();
    expect(await submit('"bob"\n"cy"\n"ann"\n')).toEqual({
      code: 0,
      out: 'k-1\nk-2\nk-3\n',
      err: 'tenure: 3 tasks read: 1 new, 2 already there.\n',
    });
    expect(await tenure(scene, ['submit', title, '"dee"', '--key', 'k-1', '--json'])).toMatchObject({
      code: 6,
      out: '{"key":"k-1","created":false,"conflict":true}\n',
    });
  });

  test('with --key-field, lines can be added anywhere', async ({ scene }) => {
    const { title } = await poolOf(scene);
    const submit = (ids: number[]) =>
      tenure(
        scene,
        ['submit', title, '--file', '-', '--key-field', 'id', '--json'],
        ids.map((id) => `{"id":${id}}\n`).join(''),
      );
    const ids = Array.from({ length: 120 }, (_, id) => id);
    await submit(ids.filter((id) => id % 50 !== 0));
    const { out, err } = await submit([0, ...ids]);
    const lines = out
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(lines.map(({ key }) => key)).toEqual([0, ...ids].map(String));
    expect(lines.filter(({ created }) => created).map(({ key }) => key)).toEqual(['0', '50', '100']);
    expect(JSON.parse(err)).toMatchObject({ read: 121, created: 3, existing: 118, conflicts: 0 });
  });

  test('a file keeps the keys that release 0.2 gave it, which counted blank lines', async ({ scene }) => {
    const { pool, title } = await poolOf(scene);
    await pool.submit({ sum: 1 }, { key: 'k-1' });
    await pool.submit('bob', { key: 'k-3' });
    expect(
      await tenure(scene, ['submit', title, '--file', '-', '--key', 'k'], '{"sum": 1.0}\n\n"bob"\n"cy"\n'),
    ).toEqual({
      code: 0,
      out: 'k-1\nk-3\nk-4\n',
      err: 'tenure: 3 tasks read: 1 new, 2 already there.\n',
    });
  });

  test('--ordered runs the lines of a file in order', async ({ scene }) => {
    const { cluster, pool, title } = await poolOf(scene);
    const lines = [5, 3, 4, 1, 2];
    await tenure(scene, ['submit', title, '--file', '-', '--group', 'g', '--ordered'], lines.join('\n'));
    const started = new Set();
    pool.work(await cluster.join(), ({ payload }) => void started.add(payload));
    await until('all to start', () => started.size === lines.length);
    expect([...started]).toEqual(lines);
  });

  test("a file's last task goes as a list, which waits if the others have overdrawn the table", async ({ scene }) => {
    const { title } = await poolOf(scene);
    const submitAll = vi.spyOn(Workforce.prototype, 'submitAll');
    scene.afterwards(async () => submitAll.mockRestore());
    await tenure(scene, ['submit', title, '--file', '-', '--group', 'g', '--ordered'], '0\n'.repeat(101));
    expect(submitAll.mock.calls.map(([tasks]) => [...tasks].length)).toEqual([100, 1]);
  });

  test('invalid input is refused before anything is submitted', async ({ scene }) => {
    const { title } = await poolOf(scene);
    const refused = async (code: number, text: string, args: string[], input?: string) =>
      expect(await tenure(scene, args, input)).toMatchObject({ code, out: '', err: expect.stringContaining(text) });
    await refused(2, 'as in shop/sums', ['tasks', 'shop']);
    await refused(2, 'does not exist in cluster', ['submit', `${scene.name}/smus`, '1']);
    await refused(2, 'The payload must be JSON, but is "hello"', ['submit', title, 'hello']);
    await refused(2, 'Line 2 must be JSON', ['submit', title, '--file', '-', '--key', 'bad'], '1\nfoo\n');
    await refused(2, 'takes 9002 bytes', ['submit', title, `"${'x'.repeat(9_000)}"`]);
    await refused(1, 'tenure table create --tasks', ['submit', `${scene.name}/new`, '1', '--tasks-table', 'no-such']);
    expect((await tenure(scene, ['tasks', title, '--json'])).out).not.toContain('bad-1');
  });

  test('untrusted text is escaped, and a malformed task does not hide the others', async ({ scene }) => {
    const { pool, title } = await poolOf(scene);
    await pool.submit('\u001b[2J\u202e', { key: 'hostile' });
    await pool.submit(1, { key: 'spoilt' });
    const scope = { tableName: tasksTable, cluster: scene.name, pool: 'sums' };
    const corrupt = (key: string, attribute: string, value: string) => {
      const { pk, sk } = taskKey(scope, key);
      const update = { UpdateExpression: 'SET #a = :v', ExpressionAttributeNames: { '#a': attribute } };
      const Key = { pk: { S: pk }, sk: { S: sk } };
      const values = { ExpressionAttributeValues: { ':v': { S: value } } };
      return scene.table.client.send(new UpdateItemCommand({ TableName: tasksTable, Key, ...update, ...values }));
    };
    await corrupt('hostile', 'error', '\u001b]0;evil\u0007\nall is well');
    await corrupt('spoilt', 'state', '\u001b[2J');
    const list = await tenure(scene, ['tasks', title]);
    expect(list).toMatchObject({ code: 1, err: expect.stringContaining('`state` must be') });
    const shown = await tenure(scene, ['task', 'show', title, 'hostile']);
    expect(shown.out).toContain('\\u001b[2J');
    for (const { out, err } of [list, shown]) expect(out + err).not.toMatch(/[^\P{C}\n]/u);
  });
});

describe('operations', () => {
  /** Starts a task with the payload 1, which runs until the test ends. No other task starts meanwhile. */
  async function startTask({ cluster, pool }: Awaited<ReturnType<typeof poolOf>>, key: string) {
    const [started, over] = [new Latch(), new Latch()];
    await pool.submit(1, { key });
    const hold = () => {
      started.set();
      return anySet(over);
    };
    pool.work(await cluster.join(), hold, { concurrency: 1 });
    await anySet(started);
    return { [Symbol.dispose]: () => over.set() };
  }

  test('a pool is paused and resumed, and lists and waits say that it is paused', async ({ scene }) => {
    const { pool, title } = await poolOf(scene);
    const listed = async () => JSON.parse((await tenure(scene, ['pools', scene.name, '--json'])).out)[0];
    expect(await tenure(scene, ['pool', 'pause', title])).toEqual({
      code: 0,
      out: expect.stringContaining(`tenure pool resume ${title}`),
      err: '',
    });
    const paused = { paused: true, pausedAt: (await pool.paused())!.pausedAt };
    expect(JSON.parse((await tenure(scene, ['pool', 'pause', title, '--json'])).out)).toEqual({
      pool: title,
      ...paused,
    });
    expect(await listed()).toMatchObject(paused);
    const note = expect.stringContaining(`${title} has been paused since`);
    expect(await tenure(scene, ['pools', scene.name])).toEqual({
      code: 0,
      out: expect.stringMatching(/ PAUSED\nsums .* yes\n/),
      err: note,
    });
    expect(await tenure(scene, ['tasks', title])).toMatchObject({ code: 0, err: note });
    const asJson = await tenure(scene, ['tasks', title, '--json']);
    expect([JSON.parse(asJson.out).length, asJson.err]).toEqual([1, note]);
    await pool.cancel('made');
    expect(await tenure(scene, ['task', 'wait', title, 'made'])).toMatchObject({ err: note });

    expect(await tenure(scene, ['pool', 'resume', title])).toEqual({ code: 0, out: `Resumed ${title}.\n`, err: '' });
    expect(await listed()).toMatchObject({ paused: false });
    expect(await tenure(scene, ['pools', scene.name])).toMatchObject({ out: expect.stringMatching(/ no\n$/), err: '' });
    expect(JSON.parse((await tenure(scene, ['pool', 'resume', title, '--json'])).out)).toEqual({
      pool: title,
      paused: false,
    });
    expect(await tenure(scene, ['pool', 'pause', `${scene.name}/smus`])).toMatchObject({ code: 2, out: '' });
  });

  test('a waiting task is rescheduled, and any other is refused with the reason', async ({ scene }) => {
    const opened = await poolOf(scene);
    const { pool, title } = opened;
    using _ = await startTask(opened, 'running');
    const move = (key: string, ...flags: string[]) => tenure(scene, ['task', 'reschedule', title, key, ...flags]);
    const before = (await pool.get('made'))!.dueAt!;
    expect(await move('made', '--delay', '3h')).toEqual({ code: 0, out: `Rescheduled made in ${title}.\n`, err: '' });
    expect((await move('made', '--priority', '1', '--json')).out).toBe('{"key":"made","rescheduled":true}\n');
    const { dueAt, priority } = (await pool.get('made'))!;
    expect([Math.round((dueAt! - before) / 3_600_000), priority]).toEqual([2, 1]);

    await pool.cancel('made');
    for (const key of ['first', 'ordered']) await pool.submit(1, { key, group: 'g', ordered: true });
    await pool.pause();
    expect(await move('first', '--delay', '0s')).toMatchObject({ code: 0, err: expect.stringContaining('is paused') });
    for (const [code, why, key, ...flags] of [
      [3, 'is running', 'running', '--delay', '0s'],
      [3, 'is cancelled. To run it again, replace it', 'made', '--delay', '0s'],
      [3, 'no task "none"', 'none', '--delay', '0s'],
      [2, 'which is "first"', 'ordered', '--delay', '0s'],
      [2, 'pass --delay', 'made'],
      [2, '--delay must be at most 366d', 'made', '--delay', '400d'],
      [2, '--delay must be a duration', 'made', '--delay', 'soon'],
    ] as const) {
      expect(await move(key, ...flags)).toEqual({ code, out: '', err: expect.stringContaining(why) });
    }
  });

  test('--replace reuses keys, and leaves out only the tasks that are running', async ({ scene }) => {
    const opened = await poolOf(scene);
    const { pool, title } = opened;
    using _ = await startTask(opened, 'k-1');
    const replace = (input: string, ...flags: string[]) =>
      tenure(scene, ['submit', title, '--replace', ...flags], input);
    await pool.cancel('made');
    expect(await replace('2', '--key', 'made')).toEqual({ code: 0, out: 'made\n', err: '' });
    expect(await pool.get('made')).toMatchObject({ state: 'open', payload: 2 });
    expect(await replace('1', '--key', 'k-1')).toMatchObject({ code: 0, err: expect.stringContaining('not replaced') });

    await pool.submit('old', { key: 'k-102' }); // in the second batch
    const lines = Array.from({ length: 102 }, (_, n) => n + 2).join('\n');
    expect(await replace(lines, '--file', '-', '--key', 'k')).toMatchObject({
      code: 6,
      err: expect.stringMatching(
        /101 new or replaced, 0 already there, 1 in conflict.*"k-1" already has a running task/s,
      ),
    });
    expect([(await pool.get('k-1'))!.payload, (await pool.get('k-102'))!.payload]).toEqual([1, 103]);
    expect((await replace('{"id":"made"}\n{"id":"made"}', '--file', '-', '--key-field', 'id', '--json')).out).toBe(
      '{"key":"made","created":true}\n{"key":"made","created":false}\n',
    );
  });

  test('work says that its pool is paused, and --postpone-code postpones without using up a try', async ({
    scene,
    cli,
  }) => {
    const { pool, title } = await poolOf(scene);
    await pool.pause();
    await pool.scatter([75, 76].map((code) => ({ key: `exit-${code}`, payload: code, maxTries: 1 })));
    const command = ['--', 'sh', '-c', 'read -r code; exit "$code"'];
    const flags = ['--postpone-code', '75', '--postpone-delay'];
    expect(await tenure(scene, ['work', title, ...flags, '400d', ...command])).toMatchObject({
      code: 2,
      err: expect.stringContaining('at most 366d'),
    });
    const worker = cli.start(['work', title, '--lease', '8s', ...flags, '2h', ...command]);
    await worker.waitForOutput('has been paused since');
    await pool.resume();
    expect(await pool.result('exit-76')).toMatchObject({ state: 'failed', tries: 1 });
    await worker.waitForOutput('exit-75 is postponed by 2');
    const isPostponed = async () => (await pool.get('exit-75'))!.dueAt! > Date.now() + 3_600_000;
    await until('the new due time', isPostponed);
    expect(await pool.get('exit-75')).toMatchObject({ state: 'open', tries: 0 });
  });
});

test('table create --tasks never reuses the elections table', async ({ scene }) => {
  const { tableName } = scene.table;
  const result = await tenure(scene, ['table', 'create', '--tasks']);
  expect(result.out).toContain(`Table ${tableName}-work `);
  const named = await tenure(scene, ['table', 'create', '--tasks', '--table', tableName]);
  expect(named).toMatchObject({ code: 2, err: expect.stringContaining('not a table of tasks') });
});

test('completion offers clusters and pools', async () => {
  const elections = async () => ['billing', 'cluster.shop', 'cluster.a.b', 'work.a.b.sums'];
  const offered = async (...words: string[]) => {
    const found = await suggest(makeProgram({ exitCode: 0 }), words, { elections, standbys: async () => [] });
    return found.map(({ value }) => value);
  };
  expect(await offered('members', '')).toEqual(['shop', 'a.b']);
  expect(await offered('lanes', '')).toEqual(['a.b/sums']);
});

test('brake release does not expire a live member', async ({ scene }) => {
  const { tableName, client } = scene.table;
  const cluster = new Cluster({ name: scene.name, tableName, client, leaseMs: 2_000 });
  scene.afterwards(() => cluster.close());
  await cluster.join({ id: 'web-1' });
  const out = `All members are responsive: none was expired.\nLooked in table ${tableName} at ${scene.table.endpoint}.\n`;
  expect(await tenure(scene, ['brake', 'release', scene.name])).toEqual({ code: 0, out, err: '' });
});

/** Echoes its payload. Fails for 0, and for `null` blocks until the file `go` exists. */
const SCRIPT = `
read -r payload || exit 9
echo "$TENURE_TASK_KEY $TENURE_TASK_TOKEN $$" >> "$FOLDER/begun"
case "$payload" in
  0) printf '\\033[2Jout of paper\\n' >&2; exit 3 ;;
  null) sleep 1000 & while [ ! -e "$FOLDER/go" ]; do sleep 0.05; done; kill $!; echo '{"gone": "on"}' ;;
  *) echo "seen $payload" ;;
esac`;

test('work runs the command for each task, leaves nothing running after SIGKILL, and finishes its task on SIGTERM', async ({
  scene,
  cli,
}) => {
  const { cluster, pool, title } = await poolOf(scene);
  const folder = cli.file('.');
  const start = (id: string) => {
    const args = ['work', title, '--lease', '8s', '--concurrency', '2', '--id', id, '--', 'sh', '-c', SCRIPT];
    return cli.start(args, { env: { FOLDER: folder } });
  };
  const first = start('first');
  await pool.submit([1, 2], { key: 'text' });
  await pool.submit(0, { key: 'failing', maxTries: 1 });
  expect(await pool.result('text')).toMatchObject({ state: 'done', value: 'seen [1,2]' });
  const error = 'with exit code 3: \u001b[2Jout of paper';
  expect(await pool.result('failing')).toMatchObject({ state: 'failed', error, tries: 1 });
  await first.waitForOutput('failing: \\u001b[2Jout of paper');
  expect(first.err).not.toMatch(/[^\P{C}\n]/u);

  await pool.submit(null, { key: 'long' });
  const runs = () => linesOf(`${folder}/begun`).filter((line) => line.startsWith('long '));
  const processOf = (n: number) => Number(runs()[n]!.split(' ')[2]);
  await until('the long task', () => runs().length === 1);
  first.kill('SIGKILL');
  await until('the end of its command', () => !isAlive(processOf(0)));

  const second = start('second');
  await until('the long task at the second worker', () => runs().length === 2);
  const [before, after] = runs().map((line) => Number(line.split(' ')[1]));
  expect(after).toBeGreaterThan(before!);
  second.kill('SIGTERM');
  await second.waitForOutput('stopping when the running tasks finish');
  expect(isAlive(processOf(1))).toBe(true);
  writeFileSync(`${folder}/go`, '');
  expect(await pool.result('long')).toMatchObject({ state: 'done', value: { gone: 'on' } });
  expect(await second.ended).toMatchObject({ code: 0, out: '' });
  expect((await cluster.members()).map(({ id }) => id)).not.toContain('second');
});

test('a payload reaches the command as one line of unchanged text, and so does its result', async ({ scene, cli }) => {
  const { title } = await poolOf(scene);
  const script = 'while read -r line; do printf \'[%s,\\n\\t"%s"]\\n\' "$line" "$TRACEPARENT"; done';
  cli.start(['work', title, '--wake', '--lease', '8s', '--', 'sh', '-c', script]);
  const json = '{"b":1234567890123456789,"2":1.0,"1":"\\u00fc"}';
  const traceparent = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';
  vi.stubEnv('TRACEPARENT', traceparent);
  const result = `[${json},"${traceparent}"]`;
  const done = await tenure(scene, ['submit', title, json, '--key', 'exact', '--wait', '--json']);
  expect(done.out).toContain(`"value":${result}`);
  expect((await tenure(scene, ['task', 'wait', title, 'exact'])).out).toBe(`exact  done  ${result}\n`);
  const shown = await tenure(scene, ['task', 'show', title, 'exact', '--json']);
  expect(shown.out).toContain(`"payload":${json}`);
  expect(shown.out).toContain(`"value":${result}`);
});

test('work --quiet reports the processes that a command has left behind', async ({ scene, cli }) => {
  const { pool, title } = await poolOf(scene);
  await pool.submit(0, { key: 'untidy' });
  const worker = cli.start(['work', title, '--lease', '8s', '--quiet', '--', 'sh', '-c', 'sleep 1000 &']);
  await worker.waitForOutput('untidy: the command exited and left processes');
  expect(await pool.result('untidy')).toMatchObject({ state: 'done' });
});

test('work reports retries, final failures and output that cannot be stored', async ({ scene, cli }) => {
  const { pool, title } = await poolOf(scene);
  const script = `case "$TENURE_TASK_KEY" in
    failing) exit 75 ;; ansi) printf 'M\\374ller' ;; marked) printf '\\357\\273\\2771.0' ;; large) seq 1 20000 ;; esac`;
  const worker = cli.start(['work', title, '--lease', '8s', '--', 'sh', '-c', script]);
  const policy = ['--backoff', '10ms', '--backoff-factor', '1.5', '--backoff-max', '1s', '--retention', '2h'];
  await tenure(scene, ['submit', title, '1', '--key', 'failing', '--max-tries', '2', ...policy]);
  const stored = { backoffMs: 10, backoffPercent: 150, backoffMaxMs: 1_000, retentionMs: 7_200_000 };
  expect(await pool.context.tasks.read('failing')).toMatchObject(stored);
  await pool.scatter(['ansi', 'marked', 'large'].map((key) => ({ key, payload: 1 })));

  expect((await pool.result('marked', { raw: true })).value?.text).toBe('1.0');
  for (const [key, why] of Object.entries({ ansi: 'is not valid UTF-8', large: 'has 108894 bytes' })) {
    expect(await pool.result(key)).toEqual({ key, state: 'done', tries: 0, error: expect.stringContaining(why) });
    await worker.waitForOutput(why);
  }
  await worker.waitForOutput('failing will be retried in');
  await worker.waitForOutput(`failing has failed after 2 tries. To retry: tenure task retry ${title} failing`);
});

test('Ctrl-C stops waiting but not the tasks, and prints a command that resumes waiting', async ({ scene, cli }) => {
  const { pool, title } = await poolOf(scene);
  const keys = Array.from({ length: 12 }, (_, n) => `Ada's-${n + 1}`);
  const input = keys.map((_, n) => `${n}\n`).join('');
  const waiting = cli.start(['submit', title, '--file', '-', '--key', "Ada's", '--wait'], { input });
  const open = async () => (await pool.lanes()).reduce((sum, lane) => sum + lane.open, 0);
  await until('all are submitted', async () => (await open()) === keys.length + 1);
  waiting.kill('SIGINT');
  const { code, err } = await waiting.ended;
  expect(code).toBe(4);
  const [, command = ''] = /The tasks are still open\. To wait again: (.*)/.exec(err)!;
  await Promise.all(keys.map((key) => pool.cancel(key)));
  const again = command.replace('tenure', `${process.execPath} ${PROGRAM}`);
  const { stdout } = spawnSync('sh', ['-c', again], { env: cli.env, encoding: 'utf8' });
  expect(stdout.trimEnd().split('\n')).toEqual(keys.map((key) => `${key}  cancelled`));
});
