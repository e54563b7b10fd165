/** Clusters and task pools over HTTP. Every response is validated against the OpenAPI document. */
import { randomBytes } from 'node:crypto';
import { beforeAll, describe, expect, inject, vi } from 'vitest';
import { realClock } from '../../../lib/base/clock.js';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../lib/tasks/workforce/index.js';
import type { TaskRunner } from '../../../lib/tasks/workforce/run/runner.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { type Scene, test } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { file, run } from './client-processes.js';
import { agentHost } from './hosts.js';

ignoreStalls();

const tasksTable = `tasks-${randomBytes(4).toString('hex')}`;

beforeAll(() => createWorkTable({ client: engineClient(inject('engines').main.endpoint), tableName: tasksTable }));

const STREAMS = 60;
/** Longer than any pause of a busy machine. */
const leaseMs = 60_000;

function clusterOf(scene: Scene): Cluster {
  const { client, tableName } = scene.table;
  const cluster = new Cluster({ name: scene.name, tableName, client, leaseMs, pollMs: 500 });
  scene.afterwards(() => cluster.close());
  return cluster;
}

/** A random `program` id. */
const randomId = () => randomBytes(12).toString('hex');

/** A pool, with helpers for clients that work in it. */
async function programsOf(scene: Scene) {
  const host = await agentHost(scene);
  const pool = new Workforce({ cluster: clusterOf(scene), name: 'sums', tableName: tasksTable, lanes: 1 });
  scene.afterwards(() => pool.close());
  const path = `/clusters/${scene.name}`;
  const join = async (contactMs: number) => {
    const program = randomId();
    await host.ask('POST', `${path}/join`, { program, leaseMs, contactMs });
    return program;
  };
  const claim = (program: string) =>
    until('a task', async () => {
      const { body } = await host.ask('POST', `${path}/pools/sums/claim`, { program, waitMs: 25_000 });
      return body.task;
    });
  return { host, pool, path, join, claim };
}

describe.concurrent('a cluster', () => {
  test('lists its members, and delivers each change once to long polls and streams', async ({ scene }) => {
    const host = await agentHost(scene);
    const path = `/clusters/${scene.name}`;
    expect((await host.ask('GET', `${path}/changes`)).body).toEqual({ cluster: scene.name, changes: [] });
    expect((await host.ask('GET', `${path}/discover`)).body).toEqual({ cluster: scene.name });

    const cluster = clusterOf(scene);
    await cluster.join({ id: 'web-1', address: '10.0.0.7:80', zone: 'a' });
    /** Polls until there are changes. */
    const next = (after = '') =>
      until('a change', async () => {
        const { body } = await host.ask('GET', `${path}/changes?waitMs=25000${after}`);
        return body.changes.length > 0 && body;
      });
    const { changes, after } = await next();
    expect(changes).toMatchObject([{ what: 'joined', member: { id: 'web-1', zone: 'a' }, gap: false }]);
    expect((await host.ask('GET', `${path}/changes?after=${after}`)).body).toEqual({
      cluster: scene.name,
      changes: [],
      after,
    });

    const stream = await fetch(`${host.url}${path}/changes?after=${after}`, {
      headers: { accept: 'text/event-stream' },
    });
    const waiting = next(`&after=${after}`);
    const other = await cluster.join({ id: 'web-2' });
    expect((await waiting).changes).toMatchObject([{ what: 'joined', member: { id: 'web-2' } }]);
    await other.leave();
    let text = '';
    for await (const part of stream.body!.pipeThrough(new TextDecoderStream())) {
      text += part;
      if (text.includes('"why":"left"')) break;
    }
    expect([...text.matchAll(/^event: (\w+)$/gm)].map(([, what]) => what)).toEqual(['joined', 'left']);
    // An interrupted stream resumes after the last handled event.
    const [first] = /(?<=^id: )\d+$/m.exec(text)!;
    const rest = await host.ask('GET', `${path}/changes?after=${first}`);
    expect(rest.body.changes).toMatchObject([{ what: 'left', member: { id: 'web-2' }, why: 'left' }]);
    const { members } = (await host.ask('GET', `${path}/members?zone=a`)).body;
    expect(members).toEqual(JSON.parse(JSON.stringify(await cluster.members())));
  });

  test('shares table reads among all streams, and a failed read ends none of them', async ({ scene }) => {
    const proxy = await scene.proxy();
    proxy.next(({ op }) => op === 'GetItem', { kind: 'reset' });
    const { url } = await agentHost(scene, { client: scene.client(proxy, 10_000) });
    const cluster = clusterOf(scene);
    await cluster.join({ id: 'registrar' });
    const member = await cluster.join({ id: 'web-1' });
    const stop = new AbortController();
    const texts: string[] = Array(STREAMS).fill('');
    const following = texts.map(async (_, n) => {
      const how = { headers: { accept: 'text/event-stream' }, signal: stop.signal };
      const answer = await fetch(`${url}/clusters/${scene.name}/changes`, how);
      for await (const part of answer.body!.pipeThrough(new TextDecoderStream())) texts[n] += part;
      throw new Error(`stream ${n} has ended, with status ${answer.status}: ${texts[n]}`);
    });
    const allShow = (what: string) =>
      Promise.race([...following, until(`${what} on all streams`, () => texts.every((text) => text.includes(what)))]);
    await allShow('web-1');
    const before = proxy.requests.GetItem!;
    await member.leave();
    await allShow('event: left');
    // Polling continues meanwhile, for long on a slow machine, but not once per stream.
    expect(proxy.requests.GetItem! - before).toBeLessThan(STREAMS);
    stop.abort();
    await Promise.allSettled(following);
  });

  test('keeps a responsive client as a member, and discovers members round robin', async ({ scene }) => {
    const host = await agentHost(scene);
    const path = `/clusters/${scene.name}`;
    const [first, second, unresponsive] = [randomId(), randomId(), randomId()];
    const options = { program: first, id: 'py-1', address: '10.0.0.1:80', leaseMs, contactMs: 600_000 };
    const joined = await host.ask('POST', `${path}/join`, options);
    expect(joined.body).toMatchObject({ cluster: scene.name, id: 'py-1', contactMs: 600_000 });
    expect((await host.ask('POST', `${path}/join`, options)).body.incarnation).toBe(joined.body.incarnation);
    expect((await host.ask('POST', `${path}/join`, { ...options, id: 'py-9' })).body.code).toBe('Busy');
    await host.ask('POST', `${path}/join`, { program: second, id: 'py-2', leaseMs, contactMs: 600_000 });

    const next = async (query = '') => (await host.ask('GET', `${path}/discover${query}`)).body.member;
    const chosen = [await next(), await next()];
    expect(chosen.map(({ id }) => id).sort()).toEqual(['py-1', 'py-2']);
    const left = chosen[1]!;
    expect((await next(`?failed=${chosen[0]!.incarnation}`)).id).toBe(left.id);
    expect((await next()).id).toBe(left.id);

    const set = await host.ask('POST', `${path}/membership/set`, { program: second, status: 'draining' });
    expect(set.status).toBe(200);
    const members = async () => (await host.ask('GET', `${path}/members`)).body.members;
    expect(await members()).toMatchObject([{ id: 'py-1' }, { id: 'py-2', status: 'draining' }]);
    const leaving = await host.ask('POST', `${path}/membership/leave`, { program: second });
    expect(leaving.body).toEqual({ cluster: scene.name, left: true });
    // The agent leaves the cluster for a client that times out.
    await host.ask('POST', `${path}/join`, { program: unresponsive, id: 'py-3', leaseMs, contactMs: 2_000 });
    await until('its end', async () => (await members()).length === 1);
    const gone = await host.ask('GET', `${path}/membership?program=${unresponsive}`);
    expect(gone).toMatchObject({ status: 409, body: { code: 'MembershipLost' } });
    expect((await host.ask('GET', `${path}/membership?program=${randomId()}`)).body.code).toBe('NoMember');
  });

  test('accepts tasks, and returns their results', async ({ scene }) => {
    const host = await agentHost(scene);
    const cluster = clusterOf(scene);
    const path = `/clusters/${scene.name}/pools/sums/tasks`;
    expect(await host.ask('POST', path, { payload: 1 })).toMatchObject({ status: 404, body: { code: 'NoTask' } });
    const pool = new Workforce({ cluster, name: 'sums', tableName: tasksTable, lanes: 1 });
    scene.afterwards(() => pool.close());
    await pool.submit(0, { delayMs: 3_600_000 });

    const key = 'orders/17 ü';
    const task = `${path}/${encodeURIComponent(key)}`;
    expect((await host.ask('POST', path, { payload: [1, 2], key })).body).toEqual({ key, created: true });
    expect((await host.ask('POST', path, { payload: [1, 2], key })).body).toEqual({ key, created: false });
    expect((await host.ask('GET', task)).body).toEqual({ key, state: 'open', tries: 0 });
    const waiting = until('its end', async () => {
      const { body } = await host.ask('GET', `${task}?waitMs=25000`);
      return body.state !== 'open' && body;
    });
    const client = [file('tasks.py'), host.url, `${scene.name}/sums`];
    const worker = run(scene, 'python3', client);
    expect(await waiting).toEqual({ key, state: 'done', value: 3, tries: 0 });
    for (const [numbers, sum] of [
      ['4 5', 9],
      ['45', 45],
      ['4 5', 9],
    ]) {
      const submitting = run(scene, 'python3', [...client, ...numbers.split(' ')]);
      await submitting.ended;
      expect(submitting.output).toContain(`'value': ${sum},`);
    }
    worker.child.kill('SIGINT');
    await worker.waitFor('left');
    expect((await host.ask('POST', `${task}/cancel`, {})).body).toEqual({
      key,
      cancelled: false,
      reason: expect.stringContaining('is done'),
    });
    expect((await host.ask('GET', `${path}/none`)).body.code).toBe('NoTask');
    const long = await host.ask('POST', path, { payload: 'x'.repeat(8_191) });
    expect(long).toMatchObject({ status: 400, body: { code: 'RecordTooLarge' } });
  });

  test.for(['ends it', 'asks for the next'])(
    'holds up the group of a cancelled task beyond its grant, until the client %s',
    async (how, { scene }) => {
      const { host, pool, path, join, claim } = await programsOf(scene);
      for (const key of ['slow', 'next']) await pool.submit(0, { key, group: 'account-7', ordered: true });
      const program = await join(2_000);
      const slow = await claim(program);
      await pool.cancel('slow');
      const at = `${path}/pools/sums/tasks/slow`;
      const query = `program=${program}&claim=${slow.claim}`;
      await until('the stop', async () => (await host.ask('GET', `${at}/claim?${query}`)).body.remainingMs === 0);
      const stoppedAt = realClock.now().mono;
      await until('two grants to pass', async () => {
        await host.ask('GET', `${path}/membership?program=${program}`);
        return realClock.now().mono - stoppedAt > 4_000;
      });
      expect((await pool.context.tasks.read('next'))!.attempt).toBeUndefined();
      if (how === 'ends it') await host.ask('POST', `${at}/complete`, { program, claim: slow.claim });
      expect((await claim(program)).key).toBe('next');
    },
  );

  test('accepts a batch whole or not at all, and answers a repeated failure alike', async ({ scene }) => {
    const { host, pool, path, join, claim } = await programsOf(scene);
    await pool.submit(1, { key: 'old', delayMs: 3_600_000 });
    const batch = (...tasks: object[]) => host.ask('POST', `${path}/pools/sums/batch`, { tasks });
    const fresh = { key: 'new', payloadJson: '1234567890123456789' };
    expect((await batch(fresh, { payloadJson: '{' })).status).toBe(400);
    expect((await batch(fresh, { key: 'old', payloadJson: '2' })).body.tasks).toEqual([
      { key: 'new', created: true },
      { key: 'old', created: false, conflict: true },
    ]);
    const program = await join(600_000);
    const failure = { program, claim: (await claim(program)).claim, retry: false };
    const fail = async () => (await host.ask('POST', `${path}/pools/sums/tasks/new/fail`, failure)).body.accepted;
    expect([await fail(), (await pool.result('new')).state, await fail()]).toEqual([true, 'failed', true]);
  });

  test("takes only the same task for a call's own, if its id comes again", async ({ scene }) => {
    const { host, pool, path } = await programsOf(scene);
    await pool.submit(1, { delayMs: 3_600_000 });
    const batch = (id: string, ...payloads: string[]) => {
      const tasks = payloads.map((payloadJson) => ({ key: 'a', payloadJson }));
      return host.ask('POST', `${path}/pools/sums/batch`, { tasks }, { 'Tenure-Call-Id': id });
    };
    const id = randomId();
    const created = { key: 'a', created: true };
    expect((await batch(id, '1', '1')).body.tasks).toEqual([created, { key: 'a', created: false }]);
    expect((await batch(id, '1')).body.tasks).toEqual([created]);
    expect((await batch(id, '2')).body.tasks).toEqual([{ key: 'a', created: false, conflict: true }]);
    expect((await batch('short', '1')).body.detail).toContain('16 to 64 letters');
  });

  test('carries the text of payloads and results unchanged, and reports conflicts', async ({ scene }) => {
    const { host, pool, path, join, claim } = await programsOf(scene);
    await pool.submit(0, { delayMs: 3_600_000 });
    const send = async (route: string, body?: string | Buffer) => {
      const request = { method: body ? 'POST' : 'GET', headers: { 'content-type': 'application/json' }, body };
      return (await fetch(`${host.url}${path}/pools/sums/${route}`, request)).text();
    };
    const json = '{"b": 1234567890123456789, "2": 1.0, "1": "Müller $&"}';
    const traceparent = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';
    const options = `"traceparent": "${traceparent}", "backoff": {"factor": 1.5}, "retentionMs": 60000`;
    const submission = `{"payload": ${json}, "key": "exact", ${options}}`;
    expect(await send('tasks', Buffer.from(submission, 'latin1'))).toMatch(/"status":400.*not valid UTF-8/);
    expect(await send('tasks', Buffer.from(`\ufeff${submission}`, 'utf16le'))).toBe('{"key":"exact","created":true}');
    expect(await send('tasks', submission)).toBe('{"key":"exact","created":false}');
    const edited = await host.ask('POST', `${path}/pools/sums/tasks`, submission.replace('789', '788'));
    expect(edited.body).toEqual({ key: 'exact', created: false, conflict: true });

    expect(await send('tasks/exact?details=true')).toContain(`"payload":${json}`);
    await until('the listed task', async () => (await send('tasks')).includes(`"payload":${json}`));

    const program = await join(leaseMs);
    const task = await claim(program);
    expect(task.traceparent).toBe(traceparent);
    expect(await pool.context.tasks.read('exact')).toMatchObject({ backoffPercent: 150, retentionMs: 60_000 });
    expect(await send('claim', JSON.stringify({ program }))).toContain(`"payload":${json},`);
    const waiting = send('tasks/exact?waitMs=25000');
    await send('tasks/exact/complete', `{"program":"${program}","claim":"${task.claim}","value":${json}}`);
    for (const body of [await waiting, await send('tasks/exact')]) expect(body).toContain(`"value":${json},`);
  });

  test('lets clients claim tasks, and records one result for each', async ({ scene }) => {
    const { host, pool, path, join, claim } = await programsOf(scene);
    await pool.submit([1, 2], { key: 'first' });
    const program = await join(600_000);
    const task = await claim(program);
    expect(task).toMatchObject({ key: 'first', payload: [1, 2], tries: 0 });
    expect(await claim(program)).toMatchObject({ key: 'first', claim: task.claim }); // the response may have been lost
    const at = `${path}/pools/sums/tasks/first`;
    const held = await host.ask('GET', `${at}/claim?program=${program}&claim=${task.claim}`);
    expect(held.body.remainingMs).toBeGreaterThan(0);
    const ended = { program, claim: task.claim, value: 3 };
    for (const _ of ['once', 'and again']) {
      expect((await host.ask('POST', `${at}/complete`, ended)).body).toEqual({ key: 'first', accepted: true });
    }
    expect(await pool.result('first')).toMatchObject({ state: 'done', value: 3 });

    const traceparent = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';
    await host.ask('POST', `${path}/pools/sums/tasks`, {
      payload: 0,
      key: 'bad',
      traceparent,
      backoff: { initialMs: 3_600_000 },
    });
    const soon = { program, claim: (await claim(program)).claim, retryAfterMs: 0 };
    await host.ask('POST', `${path}/pools/sums/tasks/bad/fail`, soon);
    const bad = await claim(program);
    expect(bad).toMatchObject({ key: 'bad', tries: 1, traceparent });
    const failed = { program, claim: bad.claim, error: 'no paper', retry: false };
    expect((await host.ask('POST', `${path}/pools/sums/tasks/bad/fail`, failed)).body.accepted).toBe(true);
    expect(await pool.result('bad')).toMatchObject({ state: 'failed', error: 'no paper' });
  });

  test('lets a client report progress, and decide when a task is retried', async ({ scene }) => {
    const { host, pool, path, join, claim } = await programsOf(scene);
    await pool.submit(0, { delayMs: 3_600_000 });
    const tasks = `${path}/pools/sums/tasks`;
    const traceparent = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';
    const options = { key: 'a', payload: 1, traceparent, backoff: { initialMs: 3_600_000 }, retentionMs: 86_400_000 };
    expect((await host.ask('POST', tasks, options)).body.created).toBe(true);
    const program = await join(600_000);
    const send = async (route: string, task: { key: string; claim: string }, body: object) =>
      (await host.ask('POST', `${tasks}/${task.key}/${route}`, { program, claim: task.claim, ...body })).body;

    const first = await claim(program);
    expect(first).toMatchObject({ key: 'a', traceparent });
    expect((await send('progress', first, { progress: 'x'.repeat(1_024) })).code).toBe('RecordTooLarge');
    expect((await send('progress', first, { progress: { page: 3 } })).remainingMs).toBeGreaterThan(0);
    await until('the progress', async () => (await host.ask('GET', `${tasks}/a`)).body.progress?.page === 3);
    for (const bad of [{ retry: false, retryAfterMs: 1 }, { retryAfterMs: -1 }, { retry: 'no' }]) {
      expect((await send('fail', first, bad)).code).toBe('BadOption');
    }
    await send('fail', first, { error: 'over quota', retryAfterMs: 0 }); // instead of the backoff of an hour
    const second = await claim(program);
    expect(second).toMatchObject({ key: 'a', tries: 1 });
    await send('fail', second, { error: 'no such address', retry: false });
    expect(await pool.result('a')).toMatchObject({ state: 'failed', error: 'no such address', tries: 2 });
    expect((await host.ask('GET', `${tasks}/a?details=true`)).body.details).toMatchObject({
      failure: { name: 'NonRetryableError' },
      traceparent,
    });
  });

  test('pauses and resumes a pool, and postpones, reschedules and replaces a task', async ({ scene }) => {
    const { host, pool, path, join, claim } = await programsOf(scene);
    const ask = async (route: string, body?: object) =>
      (await host.ask(body ? 'POST' : 'GET', `${path}/pools/sums/${route}`, body)).body;
    expect((await ask('pause', {})).code).toBe('NoTask');
    await pool.submit(1, { key: 'a', maxTries: 1 });
    expect(await ask('pause')).toEqual({ paused: false });
    const paused = await ask('pause', {});
    expect(paused).toEqual({ paused: true, pausedAt: (await pool.paused())!.pausedAt });
    expect(await ask('pause')).toEqual(paused);
    expect(await ask('resume', {})).toEqual({ paused: false });
    expect(await pool.paused()).toBeUndefined();

    const program = await join(600_000);
    const first = { program, claim: (await claim(program)).claim };
    expect(await ask('tasks/a/reschedule', { delayMs: 0 })).toEqual({
      key: 'a',
      rescheduled: false,
      reason: expect.stringContaining('is running'),
    });
    expect(await ask('tasks', { key: 'a', payload: 2, replace: true })).toMatchObject({ created: false });
    for (const bad of [{}, { delayMs: -1 }])
      expect((await ask('tasks/a/postpone', { ...first, ...bad })).code).toBe('BadOption');
    expect(await ask('tasks/a/postpone', { ...first, delayMs: 7_200_000 })).toEqual({ key: 'a', accepted: true });
    await until('the new due time', async () => (await pool.get('a'))!.dueAt! > Date.now() + 3_600_000);
    expect(await ask('tasks/a/reschedule', { priority: 1 })).toEqual({ key: 'a', rescheduled: true });
    expect(await pool.get('a')).toMatchObject({ priority: 1 });
    expect(await ask('tasks/a/reschedule', { delayMs: 0 })).toEqual({ key: 'a', rescheduled: true });
    const second = await claim(program);
    expect(second).toMatchObject({ key: 'a', payload: 1, tries: 0 });
    await ask('tasks/a/complete', { program, claim: second.claim });
    expect(await ask('tasks', { key: 'a', payload: 2, replace: true })).toEqual({ key: 'a', created: true });
    expect(await claim(program)).toMatchObject({ key: 'a', payload: 2 });
    await host.ask('POST', `${path}/membership/leave`, { program });
  });

  test('counts, lists, shows and retries failed tasks', async ({ scene }) => {
    const { host, pool, path } = await programsOf(scene);
    const ask = async (method: 'GET' | 'POST', route: string, body?: object) =>
      (await host.ask(method, `${path}/pools/sums/${route}`, body)).body;
    const keys = await pool.scatter(['a/1', 'b', 'c'].map((key) => ({ key, payload: { key }, maxTries: 1 })));
    const error = new Error('no paper', { cause: new AggregateError([new Error('tray 1')]) });
    const worker = pool.work(await clusterOf(scene).join({ id: 'ada' }), () => Promise.reject(error));
    await until('three failures', async () => (await ask('GET', 'counts')).failed === 3);
    await worker.close();

    const first = await ask('GET', 'tasks?state=failed&max=2');
    const second = await ask('GET', `tasks?state=failed&max=2&cursor=${first.cursor}`);
    expect([...first.tasks, ...second.tasks].map(({ key }) => key).sort()).toEqual(keys);
    const cause = { name: 'AggregateError', message: '', errors: [{ name: 'Error', message: 'tray 1' }] };
    const failed = {
      state: 'failed',
      error: 'no paper: AggregateError: tray 1',
      failure: { name: 'Error', message: 'no paper', cause },
      tries: 1,
    };
    expect(second).toEqual({ tasks: [expect.objectContaining({ ...failed, worker: 'ada' })], malformed: [] });
    expect(await ask('GET', 'tasks?state=dead')).toEqual({ tasks: [], malformed: [] });
    for (const query of ['state=done', 'max=0', 'cursor=nonsense', `state=dead&cursor=${first.cursor}`]) {
      expect((await ask('GET', `tasks?${query}`)).code, query).toBe('BadOption');
    }

    expect(await ask('POST', 'tasks/a%2F1/retry', { retries: 1 })).toMatchObject({ key: 'a/1', retried: false });
    expect(await ask('POST', 'tasks/a%2F1/retry', { retries: 0 })).toEqual({ key: 'a/1', retried: true });
    expect(await ask('POST', 'tasks/a%2F1/retry', {})).toEqual({
      key: 'a/1',
      retried: false,
      reason: expect.stringContaining('waits for a worker'),
    });
    expect(await ask('GET', 'tasks/a%2F1?details=true')).toMatchObject({
      state: 'open',
      details: { payload: { key: 'a/1' }, retries: 1, earlier: [failed] },
    });
    expect((await ask('POST', 'retry', {})).code).toBe('BadOption');
    expect(await ask('POST', 'retry', { state: 'failed' })).toEqual({ state: 'failed', retried: 2, malformed: [] });
    await until('three open tasks', async () => (await ask('GET', 'tasks')).tasks.length === 3);
  });

  test('takes a task back from a client that leaves, and fails the try of one that times out', async ({ scene }) => {
    const { host, pool, path, join, claim } = await programsOf(scene);
    const program = await join(600_000);
    await pool.submit(0, { key: 'killer', maxTries: 1 });
    expect(await claim(program)).toMatchObject({ key: 'killer' });
    await host.ask('POST', `${path}/membership/leave`, { program });
    expect(await claim(await join(8_000))).toMatchObject({ key: 'killer', tries: 0 });
    expect(await pool.result('killer')).toMatchObject({
      state: 'failed',
      error: 'The program sent no request for 8000 ms.',
    });
  });

  test.for([
    ['was granted time', true],
    ['was told to stop', false],
  ] as const)(
    'after the abort, accepts only the result of a client that does not know: it %s',
    { concurrent: false },
    async ([, accepted], { scene }) => {
      const { host, pool, path, join, claim } = await programsOf(scene);
      using work = vi.spyOn(Workforce.prototype, 'work');
      await pool.submit(0, { key: 'mail' });
      const program = await join(600_000);
      const { claim: id } = await claim(program);
      // Aborts the signal while the claim holds, as a lease does shortly before it runs out.
      (work.mock.results[0]!.value as { runner: TaskRunner }).runner.abortAll();
      const at = `${path}/pools/sums/tasks/mail`;
      if (!accepted)
        expect((await host.ask('GET', `${at}/claim?program=${program}&claim=${id}`)).body.remainingMs).toBe(0);
      expect((await host.ask('POST', `${at}/complete`, { program, claim: id, value: 1 })).body.accepted).toBe(accepted);
      expect((await pool.get('mail'))?.state).toBe(accepted ? 'done' : 'open');
      await host.ask('POST', `${path}/membership/leave`, { program });
    },
  );

  test('lets a client finish its claimed task while the agent shuts down', async ({ scene }) => {
    const { host, pool, path, join, claim } = await programsOf(scene);
    await pool.submit(0, { key: 'last' });
    const last = await join(600_000);
    const { claim: id } = await claim(last);
    const closing = host.close();
    const completion = { program: last, claim: id, value: 'in time' };
    expect((await host.ask('POST', `${path}/pools/sums/tasks/last/complete`, completion)).body.accepted).toBe(true);
    await closing;
    expect(await pool.result('last')).toMatchObject({ state: 'done', value: 'in time' });
  });

  test('is not served if only elections or other clusters are listed', async ({ scene }) => {
    for (const served of [{ elections: ['billing'] }, { clusters: ['shop'] }]) {
      const host = await agentHost(scene, served);
      const answers = await Promise.all([
        host.ask('GET', `/clusters/${scene.name}/members`),
        host.ask('POST', `/clusters/${scene.name}/join`, { program: randomId() }),
        host.ask('POST', `/clusters/${scene.name}/pools/sums/tasks`, { payload: 1 }),
      ]);
      for (const { status, body } of answers)
        expect({ status, code: body.code }).toEqual({ status: 404, code: 'NotFound' });
    }
  });
});
