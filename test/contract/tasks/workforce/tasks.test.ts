/**
 * The contract of the task, plan and checkpoint stores, on both engines and on the simulated table: each write takes effect once,
 * and no delayed write undoes it.
 */
import { randomBytes } from 'node:crypto';
import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { Sender } from '../../../../lib/dynamo/send.js';
import { cancellationCodes } from '../../../../lib/dynamo/transaction.js';
import { DynamoLeaseStore } from '../../../../lib/lease/dynamodb.js';
import { electionKeys } from '../../../../lib/lease/key.js';
import { engineClient } from '../../../../lib/local/engine/engine.js';
import { CheckpointStore } from '../../../../lib/tasks/workforce/store/checkpoint-store.js';
import { Due, type Priority } from '../../../../lib/tasks/workforce/store/due.js';
import { Groups } from '../../../../lib/tasks/workforce/store/groups.js';
import { PlanStore, poolsOf } from '../../../../lib/tasks/workforce/store/plan-store.js';
import type { Submission } from '../../../../lib/tasks/workforce/store/task-record.js';
import { TaskStore, taskKey } from '../../../../lib/tasks/workforce/store/task-store.js';
import { createWorkTable } from '../../../../lib/tasks/workforce/store/work-table.js';
import { onEachEngine } from '../../../support/lease.js';
import { MemoryTable } from '../../../support/memory-table/memory-table.js';
import { until } from '../../../support/until.js';

const NOW = 1_800_000_000_000;
const EXPIRES = { expiresAt: 1_900_000_000 };
let pool = '';

const submission = (
  key: string,
  { priority = 2, at = NOW, lane = 0 }: { priority?: Priority; at?: number; lane?: number } = {},
) =>
  ({
    by: `by-${key}`,
    payload: '{"n":1}',
    maxTries: 5,
    maxDeaths: 5,
    lane,
    at: NOW,
    due: Due.of(priority, at, key, at > NOW ? '!' : '#'),
  }) satisfies Submission;

function contract(given: () => { client: Sender; tableName: string }): void {
  let tasks: TaskStore;
  const scope = () => ({ tableName: given().tableName, cluster: 'shop', pool });
  const dueIn = async (now: number, min: number) => (await tasks.peek(0, now, min)).due;
  const cancel = (key: string) => tasks.cancel({ key, by: `by-${key}` }, EXPIRES);
  const claimOf = (key: string, token: number, attempt = `${key}-${token}`, due = submission(key).due) =>
    tasks.claim(key, { due, token, attempt, worker: 'w.1', maxClaims: 100 });
  const takeOver = (key: string, token: number, how: { replaces: string; inLane?: number }) =>
    tasks.claim(key, {
      due: submission(key).due,
      token,
      attempt: `${key}-${token}`,
      worker: 'w.2',
      maxClaims: 100,
      ...how,
    });
  /** Corrupts an attribute, as a manual edit might. */
  const corrupt = ({ pk, sk }: { pk: string; sk: string }, attribute: string, text: string) =>
    given().client.send(
      new UpdateItemCommand({
        TableName: given().tableName,
        Key: { pk: { S: pk }, sk: { S: sk } },
        UpdateExpression: 'SET #attribute = :text',
        ConditionExpression: 'attribute_exists(#pk)',
        ExpressionAttributeNames: { '#attribute': attribute, '#pk': 'pk' },
        ExpressionAttributeValues: { ':text': { S: text } },
      }),
    );

  beforeEach(() => {
    pool = `pool-${randomBytes(4).toString('hex')}`;
    tasks = new TaskStore(given().client, scope());
  });

  test('a lost claim is excused once, and a claim that has had a neighbour is never marked as alone again', async () => {
    await tasks.submit('a', submission('a'));
    await claimOf('a', 5);
    const write = { due: submission('a').due, token: 7, attempt: 'a-7', worker: 'w.2', maxClaims: 1, replaces: 'a-5' };
    const task = (await tasks.claim('a', { ...write, losses: 'a-5' })).task!;
    expect(await tasks.excuse(task, undefined)).toMatchObject({ applied: true, task: { claims: 1 } });
    expect(await tasks.excuse(task, undefined)).toMatchObject({ applied: false, task: { claims: 1 } });
    expect(await tasks.markAlone(task, true)).toMatchObject({ task: { alone: 'a-7' } });
    await tasks.markAlone(task, false);
    expect(await tasks.markAlone(task, true)).toMatchObject({ applied: false, task: { alone: 'not a-7' } });
    expect(await tasks.noteLoss(task, NOW)).toMatchObject({ task: { lostAt: NOW } });
    expect(await tasks.release('a', 'a-7', { due: write.due })).toMatchObject({ applied: true, task: { claims: 0 } });
  });

  test('a task with more claims than expected is not claimed, and the response has their count', async () => {
    await tasks.submit('a', submission('a'));
    await claimOf('a', 1);
    const write = { due: submission('a').due, token: 2, attempt: 'next', worker: 'w.2', replaces: 'a-1' };
    expect(await tasks.claim('a', { ...write, maxClaims: 0 })).toMatchObject({ applied: false, task: { claims: 1 } });
    expect(await tasks.claim('a', { ...write, maxClaims: 1 })).toMatchObject({ applied: true, task: { claims: 2 } });
  });

  test('a key is submitted once, and a retry recognises its own task', async () => {
    const first = await tasks.submit('a', submission('a'));
    expect(first).toMatchObject({ applied: true, task: { key: 'a', state: 'open', token: 0, claims: 0, tries: 0 } });
    const again = await tasks.submit('a', { ...submission('a'), by: 'another', payload: '2' });
    expect(again).toEqual({ applied: false, task: first.task });
    expect(again.task?.by).toBe('by-a');
    expect(await tasks.read('a')).toEqual(first.task);
    expect(await tasks.read('b')).toBeUndefined();
  });

  describe('an ordered group', () => {
    const groups = () => new Groups(given().client, scope(), tasks);
    const append = (key: string, by = `by-${key}`) => groups().append('g', key, { ...submission(key), by }, () => {});
    const shown = async () => (await dueIn(NOW, 9)).map(({ due, group }) => `${group} ${due.key}`).join();
    async function first(): Promise<string | undefined> {
      const next = await groups().advance('g', EXPIRES.expiresAt);
      return next === 'again' ? first() : next?.key;
    }

    test('indexes only its first open task, leaves the index when empty, and returns with the next task', async () => {
      for (const key of ['z', 'g', 'a']) expect(await append(key)).toBe(true);
      expect([await append('z'), await append('z', 'another')]).toEqual([true, false]);
      await cancel('g');
      expect(await first()).toBe('z');
      await until('z alone', async () => (await shown()) === 'g z');
      expect(await tasks.backlog(0, 9)).toMatchObject({ open: 1, isMore: true });
      await cancel('z');
      expect(await first()).toBe('a');
      await cancel('a');
      expect(await first()).toBeUndefined();
      await until('an empty index', async () => (await shown()) === '');
      await append('b');
      await until('b alone', async () => (await shown()) === 'g b');
    });

    test('contains each task of concurrent submitters exactly once', async () => {
      const keys = [...'abcde'];
      // The store leaves it to its caller to repeat a transaction that a conflict has cancelled.
      const submit = (key: string): Promise<boolean> =>
        append(key).catch((error) => {
          expect(error.code).toBe('RequestFailed');
          expect(cancellationCodes(error.cause)).toContain('TransactionConflict');
          return submit(key);
        });
      await Promise.all([...keys, ...keys].map(submit));
      const found: string[] = [];
      for (let key = await first(); key !== undefined; key = await first()) {
        found.push(key);
        await cancel(key);
      }
      expect(found.sort()).toEqual(keys);
    });

    test('skips a deleted task', async () => {
      for (const key of 'ab') await append(key);
      await corrupt({ ...taskKey(scope(), 'g'), sk: 'entry#1' }, 'key', 'gone');
      expect(await first()).toBe('b');
    });

    test('that is corrupt is rejected, and no task is left partly submitted', async () => {
      await append('a');
      await corrupt({ ...taskKey(scope(), 'g'), sk: 'entry#1' }, 'format', 'one');
      await expect(first()).rejects.toMatchObject({ code: 'MalformedRecord' });
      await corrupt({ ...taskKey(scope(), 'g'), sk: 'group' }, 'last', 'many');
      await expect(append('b')).rejects.toMatchObject({ code: 'MalformedRecord' });
      expect(await tasks.read('b')).toBeUndefined();
    });
  });

  test('a batch submits each task once, and leaves existing tasks unchanged', async () => {
    await tasks.submit('b', submission('b'));
    const all = new Map(['a', 'b', 'c'].map((key) => [key, { ...submission(key), by: 'another' }]));
    await tasks.submitAll(all);
    expect(all.size).toBe(0);
    const found = await tasks.readAll(['c', 'none', 'a', 'b', 'a']);
    expect([...found.keys()]).toEqual(['c', 'none', 'a', 'b']);
    expect(found.get('none')).toBeUndefined();
    expect(found.get('b')).toMatchObject({ by: 'by-b' });
    await tasks.submit('d', { ...submission('d'), by: 'another' });
    const { key, due, ...alone } = (await tasks.read('d'))!;
    expect(found.get('a')).toEqual({ ...alone, key: 'a', due: submission('a').due });
    await until('the index to include them', async () => (await dueIn(NOW, 9)).length === 4);
  });

  test('an unreadable task does not hide the others', async () => {
    for (const key of ['a', 'b']) await tasks.submit(key, submission(key));
    await corrupt(taskKey(scope(), 'a'), 'tries', 'none');
    const found = await tasks.readAll(['a', 'b']);
    expect(found.get('a')).toMatchObject({ code: 'MalformedRecord' });
    expect(found.get('b')).toMatchObject({ key: 'b', state: 'open' });
  });

  test('a claim replaces only the one that it names, with no lower token, and in its own lane', async () => {
    await tasks.submit('a', submission('a'));
    expect(await claimOf('a', 5)).toMatchObject({ applied: true, task: { token: 5, claims: 1, worker: 'w.1' } });
    expect((await claimOf('a', 5, 'again')).applied).toBe(false);
    expect((await claimOf('a', 7, 'unnamed')).applied).toBe(false);
    expect((await takeOver('a', 7, { replaces: 'again' })).applied).toBe(false);
    expect((await takeOver('a', 4, { replaces: 'a-5' })).applied).toBe(false);
    expect((await takeOver('a', 7, { replaces: 'a-5', inLane: 999 })).applied).toBe(false);
    expect(await takeOver('a', 7, { replaces: 'a-5', inLane: submission('a').lane })).toMatchObject({
      applied: true,
      task: { token: 7, claims: 2 },
    });
    expect(await claimOf('none', 7)).toEqual({ applied: false, task: undefined });
  });

  test('a task ends once, by the current claim, and its result never changes', async () => {
    await tasks.submit('a', submission('a'));
    await claimOf('a', 5);
    await takeOver('a', 7, { replaces: 'a-5' });
    const done = { state: 'done', result: '"here"', ...EXPIRES } as const;
    expect((await tasks.end('a', 'a-5', done)).applied).toBe(false);
    const { applied, task } = await tasks.end('a', 'a-7', done);
    expect(applied).toBe(true);
    expect(task).toMatchObject({ state: 'done', result: '"here"', attempt: 'a-7' });
    expect(task).not.toHaveProperty('due');
    for (const late of [
      tasks.end('a', 'a-7', { ...done, result: '"other"' }),
      tasks.release('a', 'a-7', { tries: 1, due: Due.of(2, NOW, 'a') }),
      tasks.release('a', 'a-7', { due: submission('a').due }),
      cancel('a'),
      claimOf('a', 9),
      tasks.submit('a', submission('a')),
    ]) {
      expect(await late).toEqual({ applied: false, task });
    }
  });

  test('failed tasks are paged in both directions, and a retry applies once', async () => {
    const dueKeys = ['a', 'a b', 'é'].map((key) => Due.of(1, NOW, key));
    for (const due of dueKeys) {
      const { key } = due;
      await tasks.submit(key, submission(key));
      await claimOf(key, 5);
      expect((await tasks.progress(key, `${key}-5`, '50')).task?.progress).toBe('50');
      await tasks.end(key, `${key}-5`, { state: 'failed', error: 'gone', tries: 5, due, ...EXPIRES });
    }
    await until('the index to include them', async () => (await tasks.page('failed', { max: 9 })).length === 3);
    expect(await tasks.page('failed', { after: dueKeys[0], max: 1 })).toEqual([dueKeys[1]]);
    expect(await tasks.page('failed', { after: dueKeys[2], max: 9, lastFirst: true })).toEqual([
      dueKeys[1],
      dueKeys[0],
    ]);
    const seen = (await tasks.read('a'))!;
    const reopening = { by: 'again', lane: 0, due: Due.of(2, NOW + 1, 'a'), retries: 1, earlier: '[]' };
    const { task } = await tasks.reopen(seen, reopening);
    expect(task).toMatchObject({ state: 'open', tries: 0, claims: 0, token: 5, retries: 1 });
    for (const late of [
      tasks.reopen(seen, reopening),
      tasks.progress('a', 'a-5', '99'),
      tasks.end('a', 'a-5', { state: 'done', ...EXPIRES }),
      claimOf('a', 5),
    ]) {
      expect(await late).toEqual({ applied: false, task });
    }
  });

  test('dead tasks leave their lane, and are listed newest first', async () => {
    for (const [at, key] of ['a', 'b', 'c'].entries()) {
      await tasks.submit(key, submission(key));
      await claimOf(key, 5);
      const due = Due.of(1, NOW + at, key);
      const { task } = await tasks.end(key, `${key}-5`, { state: 'dead', error: 'gone', due, ...EXPIRES });
      expect(task).toMatchObject({ state: 'dead', due });
    }
    await until('the index to include them', async () => (await tasks.endedSince('dead', 0, 9)).length === 3);
    expect(await dueIn(NOW + 9, 9)).toEqual([]);
    expect((await tasks.endedSince('dead', NOW + 1, 9)).map((due) => due.key)).toEqual(['c', 'b']);
    expect(await tasks.endedSince('dead', 0, 1)).toHaveLength(1);
  });

  test('a task is replaced only as it was seen, and nothing of it remains', async () => {
    await tasks.submit('a', { ...submission('a'), group: 'g', backoffMs: 7 });
    const waiting = await tasks.read('a');
    const next = { ...submission('a', { at: NOW + 5 }), by: 'next' };
    await claimOf('a', 5);
    expect((await tasks.submit('a', next, waiting)).applied).toBe(false);
    const ending = { state: 'failed', error: 'gone', due: Due.of(1, NOW, 'a'), ...EXPIRES } as const;
    const failed = (await tasks.end('a', 'a-5', ending)).task;
    const { task } = await tasks.submit('a', next, failed);
    const fresh = (await tasks.submit('b', { ...next, due: Due.of(2, NOW + 5, 'b', '!') })).task;
    expect(task).toEqual({ ...fresh, key: 'a', due: next.due });
    for (const late of [tasks.submit('a', next, failed), tasks.end('a', 'a-5', ending), claimOf('a', 5), cancel('a')])
      expect(await late).toEqual({ applied: false, task });
  });

  test('only a waiting task is rescheduled, and only once', async () => {
    const [from, to] = [submission('a').due, Due.of(1, NOW + 5, 'a', '!')];
    await tasks.submit('a', submission('a'));
    expect(await tasks.reschedule(from, to)).toMatchObject({ applied: true, task: { due: to, priority: 1 } });
    expect([(await tasks.reschedule(from, to)).applied, (await claimOf('a', 5)).applied]).toEqual([false, false]);
    await claimOf('a', 5, 'running', to);
    expect((await tasks.reschedule(to, from)).applied).toBe(false);
  });

  test('a failed task is due later, and the same worker may claim it again, but not with a stale claim', async () => {
    await tasks.submit('a', submission('a'));
    await claimOf('a', 5);
    const due = Due.of(2, NOW + 1_000, 'a');
    const put = await tasks.release('a', 'a-5', { tries: 1, error: 'no paper', due });
    expect(put).toMatchObject({ applied: true, task: { state: 'open', claims: 0, tries: 1, token: 5, due } });
    expect((await claimOf('a', 5)).applied).toBe(false); // duplicated by the network
    expect(await claimOf('a', 5, 'second', due)).toMatchObject({ applied: true, task: { claims: 1, tries: 1 } });
    const ended = await tasks.end('a', 'second', { state: 'done', result: '1', ...EXPIRES });
    expect(ended.task).not.toHaveProperty('error');
  });

  test('releasing a task undoes its claim, except for the token', async () => {
    await tasks.submit('a', submission('a'));
    await claimOf('a', 5);
    expect(await tasks.release('a', 'a-5', { due: submission('a').due })).toMatchObject({
      applied: true,
      task: { claims: 0, token: 5 },
    });
    expect((await claimOf('a', 4)).applied).toBe(false);
    expect(await claimOf('a', 5, 'second')).toMatchObject({ applied: true, task: { claims: 1 } });
  });

  test("a cancelled task rejects its worker's writes", async () => {
    await tasks.submit('a', submission('a'));
    await claimOf('a', 5);
    expect(await cancel('a')).toMatchObject({ applied: true, task: { state: 'cancelled' } });
    expect(await tasks.end('a', 'a-5', { state: 'done', result: '1', ...EXPIRES })).toMatchObject({
      applied: false,
      task: { state: 'cancelled' },
    });
  });

  test("the index lists a lane's due tasks by priority, then by time, and omits ended ones", async () => {
    await Promise.all([
      tasks.submit('late', submission('late', { at: NOW + 1 })),
      tasks.submit('low', submission('low', { priority: 3, at: NOW - 9 })),
      tasks.submit('first', submission('first', { at: NOW - 2 })),
      tasks.submit('second', submission('second', { at: NOW - 1 })),
      tasks.submit('urgent', submission('urgent', { priority: 1 })),
      tasks.submit('elsewhere', submission('elsewhere', { lane: 1 })),
    ]);
    const keys = async (now: number, least = 10) => (await dueIn(now, least)).map(({ due }) => due.key).join(' ');
    await until('the index', async () => (await keys(NOW)) === 'urgent first second low');
    expect(await keys(NOW + 1)).toBe('urgent first second late low');
    expect(await keys(NOW, 2)).toBe('urgent first');
    await cancel('urgent');
    await until('the index', async () => (await keys(NOW)) === 'first second low');
  });

  test('a lane full of tasks that are not due yet does not hide those of the next priority', async () => {
    for (const n of [1, 2, 3]) await tasks.submit(`later-${n}`, submission(`later-${n}`, { priority: 1, at: NOW + n }));
    await tasks.submit('now', submission('now', { priority: 3 }));
    await until('the index', async () => (await dueIn(NOW, 2)).length === 1);
    expect(await dueIn(NOW, 2)).toEqual([{ due: Due.of(3, NOW, 'now') }]);
  });

  test('a retry scheduled by a clock an hour ahead is not delayed further, but a postponed task is', async () => {
    for (const [key, waits] of [
      ['failed', 0],
      ['failed-often', 9],
      ['put-off', '!'],
    ] as const) {
      await tasks.submit(key, submission(key));
      await claimOf(key, 5);
      const hourAhead = Due.of(2, NOW + 3_600_000, key, waits);
      await tasks.release(key, `${key}-5`, { tries: 1, due: hourAhead });
    }
    const keys = async (now: number) => (await dueIn(now, 9)).map(({ due }) => due.key).join(' ');
    await until('the index', async () => (await keys(NOW)) === 'failed failed-often');
    // A delay of minutes may be intended, so the task waits.
    expect(await keys(NOW + 3_600_000 - 300_000)).toBe('failed');
    expect(await keys(NOW + 3_600_000 - 1_000)).toBe('');
  });

  test('a malformed task is reported, and neither parsed nor overwritten', async () => {
    await tasks.submit('a', submission('a'));
    await corrupt(taskKey(scope(), 'a'), 'state', 'opne');
    const refused = expect.objectContaining({ code: 'MalformedRecord', message: expect.stringContaining('"opne"') });
    await expect(tasks.read('a')).rejects.toEqual(refused);
    await expect(claimOf('a', 5)).rejects.toEqual(refused);
    await expect(tasks.submit('a', submission('a'))).rejects.toEqual(refused);
    await corrupt(taskKey(scope(), 'a'), 'state', 'open');
    expect((await claimOf('a', 5)).applied).toBe(true);
  });

  const plansOf = () => new PlanStore(given().client, { ...scope(), tableName: given().tableName });

  test('a plan is created once, and replaced only by a writer with the latest revision and a current term', async () => {
    const plans = plansOf();
    expect(await plans.read()).toBeUndefined();
    const made = await plans.create({ leaseMs: 10_000, lanes: 3, table: 'tasks' });
    const unowned = { token: 0 };
    const fixed = { leaseMs: 10_000, table: 'tasks' };
    expect(made).toEqual({ ...fixed, rev: 1, term: 0, lanes: [unowned, unowned, unowned], expiring: false });
    expect(await plans.create({ leaseMs: 1, lanes: 9, table: 'others' })).toEqual(made);
    const lanes = [{ owner: 'w.1', token: 2 }, { owner: 'w.2', token: 2, drain: 2 }, unowned];
    await plans.replace(made, { term: 3, lanes, expiring: true });
    const next = { ...fixed, rev: 2, term: 3, lanes, expiring: true };
    expect(await plans.read()).toEqual(next);
    await plans.replace(made, { term: 4, lanes: [], expiring: false }); // stale revision
    await plans.replace(next, { term: 2, lanes: [], expiring: false }); // stale term
    expect(await plans.read()).toEqual(next);
  });

  test("an operator's mark needs a plan, keeps its revision, and outlasts a rise of the tokens", async () => {
    const plans = plansOf();
    await plans.noteChangedCheckpoint('too early');
    expect(await plans.read()).toBeUndefined();
    const made = await plans.create({ leaseMs: 10_000, lanes: 1, table: 'tasks' });
    await plans.noteChangedCheckpoint('mark');
    await plans.replace(made, { ...made, use: 'shards' }, 101);
    await plans.replace(made, { ...made, use: 'tasks' }, 201); // stale revision
    expect(await plans.read()).toEqual({ ...made, rev: 101, use: 'shards', checkpointsMark: 'mark' });
  });

  test('an acknowledgement lists the failing and the hung lanes', async () => {
    const ack = { ackedRevision: 0, busyLanes: [], failingLanes: [1, 12], hungLanes: [] };
    await plansOf().acknowledge('w.1', ack, 1);
    expect([...(await plansOf().readWithAcks()).acks]).toEqual([['w.1', ack]]);
  });

  test("an operator's change of a checkpoint applies once, shuts out the owner, and keeps the token", async () => {
    const { client, tableName } = given();
    const lane = electionKeys(`lane.shop.${pool}.0`);
    const checkpoints = new CheckpointStore(client, tableName);
    const fence = new DynamoLeaseStore(client, tableName, lane);
    const replace = (seen: object | undefined, json: string | undefined, id: string, isExpected = false) =>
      checkpoints.replace(lane, { seen, isExpected, json, id });
    const save = (seen: string, json: string) =>
      fence.saveCheckpoint({ term: 2, attempt: 'owner', seen, mark: `saved ${json}`, change: { json } });

    expect(await replace({}, '0', 'deleted')).toEqual({ applied: false, found: undefined });
    expect(await replace(undefined, '1', 'first')).toEqual({ applied: true, found: undefined });
    const first = { checkpoint: '1', changedBy: 'first' };
    expect(await replace(undefined, '9', 'rival')).toEqual({ applied: false, found: first });
    const raised = await fence.raise({ term: 2, attempt: 'owner', mark: 'raised' });
    expect(raised).toMatchObject({ applied: true, record: { checkpoint: '1' } });
    await save('raised', '2');
    const saved = { checkpoint: '2', changedBy: 'first' };
    expect(await replace(first, '3', 'expecting', true)).toEqual({ applied: false, found: saved });
    expect(await replace(first, '3', 'second')).toEqual({ applied: true, found: saved });
    const second = { checkpoint: '3', changedBy: 'second' };
    expect(await replace(first, '3', 'second')).toEqual({ applied: false, found: second });
    expect(await save('saved 2', '4')).toMatchObject({ applied: false, record: { term: 2, checkpoint: '3' } });
    expect(await replace(second, undefined, 'reset', true)).toEqual({ applied: true, found: second });
    expect(await checkpoints.read(lane)).toEqual({ changedBy: 'reset' });
  });

  test('the pools of a cluster are found, with their tables', async () => {
    const { client, tableName } = given();
    await plansOf().create({ leaseMs: 10_000, lanes: 1, table: 'tasks' });
    await plansOf().acknowledge('w.1', { ackedRevision: 0, busyLanes: [] }, 1);
    expect(await poolsOf(client, { tableName, cluster: scope().cluster })).toContainEqual({
      name: pool,
      tableName: 'tasks',
    });
  });

  test("the leader reads the plan with each worker's latest acknowledgement", async () => {
    const plans = plansOf();
    const plan = await plans.create({ leaseMs: 10_000, lanes: 1, table: 'tasks' });
    const [ready, stopped] = [
      { ackedRevision: 0, busyLanes: [] },
      { ackedRevision: 7, busyLanes: [0, 12] },
    ];
    await plans.acknowledge('w.1', ready, 1);
    await plans.acknowledge('w.2', stopped, 2);
    await plans.acknowledge('w.2', ready, 1); // late
    const seen = async () => {
      const looked = await plans.readWithAcks();
      return { ...looked, acks: Object.fromEntries(looked.acks) };
    };
    expect(await seen()).toEqual({ plan, acks: { 'w.1': ready, 'w.2': stopped }, malformed: [] });
    await plans.deleteAck('w.1');
    await plans.deleteAck('w.1');
    expect((await seen()).acks).toEqual({ 'w.2': stopped });
  });

  test('a malformed acknowledgement hides no other, and a malformed plan is not overwritten', async () => {
    const plans = plansOf();
    const itemOf = (what: string) => ({ pk: 'cluster#shop', sk: `pool#${pool}#${what}` });
    const plan = await plans.create({ leaseMs: 10_000, lanes: 1, table: 'tasks' });
    const word = { ackedRevision: 1, busyLanes: [] };
    for (const worker of ['w.1', 'w.2', 'w.3']) await plans.acknowledge(worker, word, 1);
    await corrupt(itemOf('worker#w.1'), 'followed', 'far');
    await corrupt(itemOf('worker#w.3'), 'atWork', 'here');
    const { acks, malformed } = await plans.readWithAcks();
    expect([...acks]).toEqual([['w.2', word]]);
    const fault = expect.objectContaining({ code: 'MalformedRecord' });
    expect(malformed).toEqual([fault, fault]);
    await corrupt(itemOf('plan'), 'leaseMs', 'long');
    await expect(plans.replace(plan, { term: 1, lanes: [], expiring: false })).resolves.toBeUndefined();
    await expect(plans.read()).rejects.toThrow('`leaseMs` must be a whole number');
  });
}

describe('in memory', () => {
  const table = new MemoryTable();
  const client = { send: async (command: never) => table.serve(command) } as unknown as Sender;
  contract(() => ({ client, tableName: 'in-memory' }));
});

onEachEngine('tasks', (endpoint) => {
  const client = engineClient(endpoint);
  const tableName = `work-${randomBytes(4).toString('hex')}`;

  beforeAll(() => createWorkTable({ client, tableName }));

  contract(() => ({ client, tableName }));

  test('creating its table is idempotent, and a table without the index is rejected', async () => {
    await createWorkTable({ client, tableName });
    await expect(createWorkTable({ client, tableName: 'x' })).rejects.toThrow('must be the name of a table');
  });
});
