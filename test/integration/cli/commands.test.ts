/** The election and table commands: their text, JSON and exit codes. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  CreateTableCommand,
  DeleteTableCommand,
  DescribeTableCommand,
  PutItemCommand,
  UpdateTableCommand,
} from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { startProxy } from '../../support/fault-proxy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { LeaseFixture, ownershipOf } from '../../support/lease.js';
import { LONG_TIMINGS, type Scene, untilAborted } from '../../support/scene.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { test } from './cli.js';
import { tenure } from './in-process.js';

ignoreStalls();

const json = (text: string) => JSON.parse(text);
const linesOfJson = (text: string) => text.trim().split('\n').filter(Boolean).map(json);
/** An in-process leader, with timings that tolerate a busy machine. */
const lead = async (scene: Scene, options: object = {}) => {
  const candidate = scene.candidate({ ...LONG_TIMINGS, id: 'ada', value: { at: '10.0.0.7' }, ...options });
  return { candidate, leadership: await candidate.lead() };
};

describe.concurrent('commands', () => {
  test('an unknown command or option exits with 2 and a suggestion', async ({ cli }) => {
    const [wrong, version] = await Promise.all([['statsu'], ['--version']].map((args) => cli.run(args)));
    const calls = [['help', 'status'], ['status', '--tabel', 'x'], [], ['revoke', 'x']];
    const [help, option, nothing, noTerm] = await Promise.all(calls.map((args) => tenure(...args)));
    expect(help).toMatchObject({ code: 0, out: expect.stringContaining('Usage: tenure status') });
    expect(wrong).toMatchObject({ code: 2, err: expect.stringContaining('Did you mean status?') });
    expect(option).toMatchObject({ code: 2, err: expect.stringContaining('Did you mean --table?') });
    expect(nothing?.code).toBe(2);
    expect(noTerm?.code).toBe(2);
    expect(version?.out).toMatch(/^\d+\.\d+\.\d+\n$/);
  });

  test('status shows the checkpoint, or says that it is damaged', async ({ cli, scene }) => {
    const { leadership } = await lead(scene);
    await leadership.checkpoint.save({ at: '\u009b7' });
    const status = (...flags: string[]) => cli.runInProcess(['status', scene.name, ...flags]);
    expect((await status()).out).toContain('checkpoint {"at":"\\u009b7"}');
    expect(json((await status('--json')).out).checkpoint).toEqual({ at: '\u009b7' });
    const Item = { ...(await scene.item('fence')), checkpoint: { N: '1' } };
    await scene.table.client.send(new PutItemCommand({ TableName: scene.table.tableName, Item }));
    expect(await status()).toMatchObject({ code: 0, err: expect.stringContaining('is damaged') });
  });

  test('status repeats a throttled read of the checkpoint', async ({ scene }) => {
    await scene.candidate(LONG_TIMINGS).election.setCheckpoint(5);
    const proxy = await startProxy({ target: scene.table.endpoint });
    scene.afterwards(() => proxy.stop());
    proxy.next(({ body }) => JSON.stringify(body).includes('"fence"'), { kind: 'throttle' }, { times: 3 });
    const flags = ['--json', '--table', scene.table.tableName, '--endpoint', proxy.endpoint];
    expect(json((await tenure('status', scene.name, ...flags)).out).checkpoint).toBe(5);
  });

  test('status looks for the stream at once, but does not read it for an unknown name', async ({ scene }) => {
    const proxy = await startProxy({ target: scene.table.endpoint });
    scene.afterwards(() => proxy.stop());
    await tenure('status', scene.name, '--table', scene.table.tableName, '--endpoint', proxy.endpoint);
    expect(Object.keys(proxy.requests).sort()).toEqual(['DescribeTable', 'GetItem', 'Query']);
  });

  test('status: new, led, vacant', async ({ cli, scene }) => {
    const before = await cli.runInProcess(['status', scene.name]);
    expect(before.code).toBe(3);
    expect(before.out).toContain('no leader has been elected yet');
    const { leadership } = await lead(scene);
    const led = await cli.runInProcess(['status', scene.name]);
    expect(led.code).toBe(0);
    expect(led.out).toMatch(/leader +ada, term 1\n/);
    expect(led.out).toMatch(/lease +about \d+(\.\d)? s left of 30 s/);
    expect(led.out).toContain('{"at":"10.0.0.7"}');
    const asJson = json((await cli.runInProcess(['status', scene.name, '--json'])).out);
    expect(asJson).toMatchObject({ election: scene.name, state: 'led', term: 1, holder: 'ada', leaseMs: 30_000 });
    expect(asJson.leaseLeftMs).toBeGreaterThan(0);
    expect(asJson.leaseLeftMs).toBeLessThanOrEqual(30_000);
    await leadership.resign({ to: 'ben' });
    // Changes appear only if the stream is read in time, so poll.
    const vacant = await until('the changes', async () => {
      const shown = await cli.runInProcess(['status', scene.name]);
      return shown.out.includes('ada resigned') ? shown : undefined;
    });
    expect(vacant.code).toBe(3);
    expect(vacant.out).toMatch(/leader +no leader after term 1/);
    expect(vacant.out).toContain('reserved for ben');
    expect(vacant.out).toContain('ada: resigned');
    expect(vacant.out).toMatch(
      /changes +\S+ \S+ +term 1 +ada resigned, in favour of ben\n +\S+ \S+ +term 1 +ada was elected/,
    );
    const changes = await until('the changes as JSON', async () => {
      const { changes: found } = json((await cli.runInProcess(['status', scene.name, '--json'])).out);
      return found?.length === 2 && found;
    });
    expect(changes.map(({ type }: { type: string }) => type)).toEqual(['Leader Elected', 'Leader Resigned']);
  });

  test('status: reports a leader whose lease has expired', async ({ cli, scene }) => {
    const long = { N: `${Date.now() - 60_000}` };
    await scene.dead({ acquiredAt: long, renewedAt: long });
    const { out, code } = await cli.runInProcess(['status', scene.name]);
    expect(code).toBe(3);
    expect(out).toMatch(/leader +no leader: the lease of ghost, term 1, has expired\n/);
    expect(out).toContain('no standby has taken over yet');
    expect(json((await cli.runInProcess(['status', scene.name, '--json'])).out).state).toBe('silent');
  });

  test('ls and status keep internal elections apart, except in JSON', async ({ cli, scene }) => {
    const table = await freshTable();
    const { holder, ...held } = await template(scene);
    const item = { ...held, previous: holder!, reason: { S: 'resigned' }, vacatedAt: held.renewedAt! };
    const internal = ['cluster.shop', 'lock.prices', 'mutex.stock', 'semaphore.api.0', 'work.shop.sums'];
    for (const name of [...internal, 'billing', 'workers']) await table.put(name, item);
    const { out } = await cli.runInProcess(['ls'], table.tableName);
    const rows = out.split('\n').map((line) => line.split(/ {2,}/));
    const names = [
      ['ELECTION', 'billing', 'workers', ''],
      ['LOCK', 'lock.prices', 'mutex.stock', 'semaphore.api.0', ''],
      ['INTERNAL ELECTION', 'cluster.shop', 'work.shop.sums', ''],
    ].flat();
    expect(rows.map(([name]) => name)).toEqual(names);
    expect(rows[1]![1]).toBe('no leader');
    const titles = (await cli.runInProcess(['status'], table.tableName)).out.match(/^\S.*/gm);
    expect(titles).toEqual(['billing', 'workers', ...internal.map((name) => `${name} (internal)`)]);
    const all: { election: string; state: string }[] = json(
      (await cli.runInProcess(['ls', '--json'], table.tableName)).out,
    );
    expect(all.map(({ election }) => election)).toEqual(['billing', ...internal, 'workers']);
    expect(all[0]!.state).toBe('vacant');
  });

  test('ls calls a lock free only if it can be acquired, and keeps its JSON', async ({ cli, scene }) => {
    const table = await freshTable();
    const held = await template(scene);
    const { holder, ...rest } = held;
    const ended = { ...rest, previous: holder!, vacatedAt: held.renewedAt! };
    await table.put('mutex.a', { ...held, leaseMs: { N: '600000' } });
    await table.put('mutex.b', { ...held, renewedAt: { N: '1' } });
    await table.put('mutex.c', { ...ended, reason: { S: 'resigned' } });
    await table.put('mutex.d', { ...ended, reason: { S: 'revoked' } });
    const { out } = await cli.runInProcess(['ls'], table.tableName);
    expect(out).toMatch(/^LOCK +STATE +TERM +HOLDER /);
    expect(out.match(/(?<=^mutex\.\w +)\w+/gm)).toEqual(['held', 'expired', 'free', 'revoked']);
    const all: { state: string }[] = json((await cli.runInProcess(['ls', '--json'], table.tableName)).out);
    expect(all.map(({ state }) => state)).toEqual(['led', 'silent', 'vacant', 'vacant']);
  });

  test('ls, status and watch without a name show every election, and no other item', async ({ cli, scene }) => {
    const table = await freshTable(undefined, { stream: true });
    const env = { TENURE_TABLE: table.tableName };
    const none = await cli.run(['ls'], { env });
    expect({ code: none.code, out: none.out }).toEqual({ code: 0, out: '' });
    expect(json((await cli.runInProcess(['ls', '--json'], table.tableName)).out)).toEqual([]);
    const item = await template(scene);
    await table.put('zeta', { ...item, term: { N: '7' } });
    await table.put('alpha', item);
    await table.put('alpha', { term: { N: '1' }, attempt: { S: 'x' } }, 'fence');
    const { code, out } = await cli.runInProcess(['ls'], table.tableName);
    expect(code).toBe(0);
    expect(out.split('\n').map((line) => line.split(/ {2,}/)[0])).toEqual(['ELECTION', 'alpha', 'zeta', '']);
    const all = json((await cli.runInProcess(['ls', '--json'], table.tableName)).out);
    expect(all.map(({ election, term }: { election: string; term: number }) => [election, term])).toEqual([
      ['alpha', 1],
      ['zeta', 7],
    ]);
    expect(json((await cli.runInProcess(['status', '--json'], table.tableName)).out)).toHaveLength(2);
    const watch = cli.start(['watch', '--json'], { env });
    await until('both', () => linesOfJson(watch.out).length === 2);
    watch.kill('SIGINT');
    expect((await watch.ended).code).toBe(0);
    // A malformed record does not hide the others.
    await table.put('broken', { ...item, term: { S: 'one' } });
    const broken = await cli.runInProcess(['ls'], table.tableName);
    expect(broken.code).toBe(1);
    expect(broken.out).toContain('zeta');
    expect(broken.err).toContain('`term` must be');
  });

  test('watch: prints a line for each leadership change', async ({ cli, scene }) => {
    const watch = cli.start(['watch', scene.name]);
    const programs = cli.start(['watch', scene.name, '--json']);
    await watch.waitForOutput('no leader has been elected yet', 'out');
    await programs.waitForOutput('"state":"new"', 'out');
    const { leadership } = await lead(scene);
    await watch.waitForOutput('ada leads term 1 (first leader)', 'out');
    await leadership.resign();
    await watch.waitForOutput('no leader after term 1 of ada (resigned)', 'out');
    await until('the vacancy in JSON', () => linesOfJson(programs.out).some(({ state }) => state === 'vacant'));
    for (const one of [watch, programs]) one.kill('SIGINT');
    expect((await watch.ended).code).toBe(0);
    await programs.ended;
    const states = linesOfJson(programs.out).map(({ state }) => state);
    expect(states[0]).toBe('new');
    expect(states.at(-1)).toBe('vacant');
  });

  test('challenge and resign: the leader steps down', async ({ cli, scene }) => {
    const nobody = await cli.runInProcess(['challenge', scene.name]);
    expect(nobody.code).toBe(3);
    const { candidate, leadership } = await lead(scene, { leaseMs: 6_000, renewMs: 1_000, requestTimeoutMs: 1_000 });
    const resigning = leadership.signal;
    resigning.addEventListener('abort', () => void leadership.resign());
    const asked = await cli.run(['resign', scene.name, '--why', 'deploy', '--json']);
    expect(json(asked.out)).toMatchObject({ outcome: 'ended', office: { state: 'vacant', previous: 'ada' } });
    expect(asked.code).toBe(0);
    expect(candidate.seen('challenged')[0]!.challenger.why).toBe('deploy');
  });

  test('transfer: the chosen candidate takes over', async ({ cli, scene }) => {
    const to = (id: string, ...more: string[]) => cli.runInProcess(['transfer', scene.name, '--to', id, ...more]);
    expect((await to('ben')).code).toBe(3); // nobody leads
    expect((await cli.runInProcess(['transfer', scene.name])).code).toBe(2);
    const timings = { leaseMs: 6_000, renewMs: 1_000, requestTimeoutMs: 1_000, succession: 'seniority' as const };
    const [ada, ben, cleo] = ['ada', 'ben', 'cleo'].map((id) => scene.candidate({ ...timings, id }));
    const stop = new AbortController();
    const campaigns = [];
    for (const one of [ada!, ben!, cleo!]) {
      campaigns.push(one.election.run(untilAborted, { signal: stop.signal }));
      await until('it is listed', async () =>
        (await ada!.election.roster()).some(({ id, present }) => present && id === one.election.id),
      );
    }
    await until('ada leads', () => ada!.seen('elected').length === 1);
    const already = await to('ada');
    expect(already).toMatchObject({ code: 0, out: expect.stringContaining('leads') });
    const stranger = await to('dan');
    expect(stranger.code).toBe(3);
    expect(stranger.err).toContain('Standbys: ben, cleo.');
    const moved = await cli.run(['transfer', scene.name, '--to', 'cleo', '--json']);
    expect(json(moved.out)).toMatchObject({ outcome: 'transferred', office: { holder: 'cleo', term: 2 } });
    expect(moved.code).toBe(0);
    expect(ada!.seen('challenged')[0]!.challenger).toMatchObject({ to: 'cleo', why: 'transfer' });
    expect((await to('ben', '--why', 'x'.repeat(65))).code).toBe(2);
    stop.abort();
    await Promise.all(campaigns);
  });

  test('transfer: times out on an unresponsive leader, and a later request replaces the earlier one', async ({
    cli,
    scene,
  }) => {
    await scene.dead();
    const late = await cli.runInProcess(['transfer', scene.name, '--to', 'ben', '--timeout', '300ms']);
    expect(late.code).toBe(4);
    expect(late.err).toContain('ben does not lead');
    expect((await cli.runInProcess(['status', scene.name])).out).toContain('; in favour of ben');
    const again = await cli.runInProcess(['transfer', scene.name, '--to', 'cleo', '--timeout', '300ms', '--json']);
    expect(json(again.out)).toMatchObject({ outcome: 'not transferred' });
    expect(again.code).toBe(4);
    expect((await cli.runInProcess(['status', scene.name])).out).toContain('; in favour of cleo');
  });

  test('status: says that a closing leader is shutting down, and shows no challenger', async ({ cli, scene }) => {
    const leader = scene.candidate({ leaseMs: 900_000, renewMs: 300_000 });
    const leadership = await leader.lead();
    expect((await cli.runInProcess(['status', scene.name])).out).not.toContain('shutting down');
    const closing = leader.election.close();
    await until('the notice', async () => (await scene.item())?.challenger);
    for (const names of [[scene.name], []]) {
      const { out } = await cli.runInProcess(['status', ...names]);
      expect(out.split('\n\n').find((block) => block.startsWith(scene.name))).toSatisfy(
        (block) => block.includes('shutting down') && !block.includes('challenger'),
      );
    }
    await Promise.all([leadership.resign(), closing]);
  });

  test('challenge: times out on an unresponsive leader, and can be repeated', async ({ cli, scene }) => {
    await scene.dead();
    const first = await cli.run(['challenge', scene.name, '--why', 'deploy']);
    expect(first.code).toBe(0);
    expect(first.out).toContain('was asked to step down');
    const second = await cli.runInProcess(['challenge', scene.name, '--why', 'drain']);
    expect(second.out).toContain('was asked to step down');
    expect((await cli.runInProcess(['status', scene.name])).out).toContain('(an operator) requests a hand-over: drain');
    expect((await cli.runInProcess(['status', scene.name, '--json'])).out).not.toContain('attempt');
    const late = await cli.runInProcess(['resign', scene.name, '--timeout', '300ms']);
    expect(late.code).toBe(4);
    expect(late.err).toContain('still leads after 300 ms');
    const long = await cli.runInProcess(['challenge', scene.name, '--why', 'x'.repeat(65)]);
    expect(long.code).toBe(2);
  });

  test('revoke: needs the right term and a confirmation, and accepts --dead later', async ({ cli, scene }) => {
    await scene.dead();
    const unasked = await cli.run(['revoke', scene.name, '--term', '1']);
    expect(unasked.code).toBe(2);
    expect(unasked.err).toContain('add --yes');
    const noTerms = ['0', 'one', '1.5', '-1'].map((term) =>
      cli.runInProcess(['revoke', scene.name, `--term=${term}`, '--yes']),
    );
    for (const { code } of await Promise.all(noTerms)) expect(code).toBe(2);
    const other = await cli.runInProcess(['revoke', scene.name, '--term', '2', '--yes']);
    expect(other.code).toBe(3);
    expect(other.err).toContain('term 2 is not active; ghost leads term 1');
    expect((await scene.item())?.holder?.S).toBe('ghost');
    const revoked = await cli.runInProcess(['revoke', scene.name, '--term', '1', '--yes']);
    expect(revoked.code).toBe(0);
    expect(revoked.out).toContain('Revoked ghost in term 1');
    expect((await scene.item())?.dead).toBeUndefined();
    const dead = await cli.runInProcess(['revoke', scene.name, '--term', '1', '--dead', '--yes', '--json']);
    expect(json(dead.out)).toMatchObject({ outcome: 'revoked', office: { state: 'vacant', dead: true } });
    expect((await scene.item())?.dead?.BOOL).toBe(true);
  });

  test('failover: revokes the leader, and reports who took over and after how long', async ({ cli, scene }) => {
    const failover = (...flags: string[]) => cli.runInProcess(['failover', scene.name, '--yes', ...flags]);
    const timings = { leaseMs: 2_000, renewMs: 500, requestTimeoutMs: 500 };
    const { leadership } = await lead(scene, timings);
    const stop = new AbortController();
    const standby = scene.candidate({ ...timings, id: 'ben' }).election.run(untilAborted, { signal: stop.signal });

    const first = await failover('--json');
    const result = json(first.out);
    expect(result).toMatchObject({ outcome: 'failed over', from: 'ada', to: 'ben' });
    expect(result.office).toMatchObject({ term: 2, reason: 'revoked' });
    expect(result.failoverMs).toBeGreaterThanOrEqual(timings.leaseMs); // ada was not declared dead
    expect(leadership.signal.aborted).toBe(true);
    expect(first.code).toBe(0);
    const changes = json((await cli.runInProcess(['history', scene.name, '--json'])).out);
    expect(changes.at(-1)).toMatchObject({ holder: 'ben', failoverMs: result.failoverMs });

    const second = await failover();
    expect(second.out).toMatch(/^ben was elected again in term 3 of \S+, .+ after the last heartbeat\./);
    stop.abort();
    await standby;
  });

  test('failover: needs a leader and a confirmation, and fails if nobody takes over', async ({ cli, scene }) => {
    const failover = (...flags: string[]) => cli.runInProcess(['failover', scene.name, ...flags]);
    expect(await failover('--yes')).toMatchObject({ code: 3, err: expect.stringContaining('has no leader') });
    await scene.dead();
    expect(await failover()).toMatchObject({ code: 2, err: expect.stringContaining('add --yes') });
    expect((await failover('--yes', '--timeout', 'soon')).code).toBe(2);
    expect((await scene.item())?.holder?.S).toBe('ghost');
    const alone = await failover('--yes', '--timeout', '300ms');
    expect(alone).toMatchObject({ code: 4, out: '', err: expect.stringContaining('Nobody took over') });
    expect(json((await failover('--yes', '--json')).out)).toMatchObject({ outcome: 'nobody' });
  });

  test('history: lists each leadership change once, in order', async ({ cli, scene }) => {
    const none = await cli.runInProcess(['history', scene.name]);
    expect(none.code).toBe(0);
    expect(none.err).toContain('has no leadership change');
    const one = await lead(scene);
    await one.leadership.proclaim('beat'); // heartbeats are not leadership changes
    await one.leadership.resign();
    const two = await lead(scene, { id: 'ben' });
    await cli.runInProcess(['revoke', scene.name, '--term', '2', '--yes', '--dead']);
    const { code, out } = await cli.runInProcess(['history', scene.name, '--json']);
    expect(code).toBe(0);
    expect(json(out).map(({ type, term }: { type: string; term: number }) => `${type} ${term}`)).toEqual([
      'Leader Elected 1',
      'Leader Resigned 1',
      'Leader Elected 2',
      'Leader Revoked 2',
    ]);
    const text = (await cli.runInProcess(['history', scene.name])).out;
    expect(text).toMatch(/term 1 +ada was elected \(first leader\)/);
    expect(text).toMatch(/term 2 +ben was elected \(after ada: resigned, .* without a leader\)/);
    expect(text).toMatch(/term 2 +ben was revoked, confirmed dead/);
    await two.leadership.resign();
  });

  test('history, status and ls: the outage after a lost leader counts from its last heartbeat', async ({
    cli,
    scene,
  }) => {
    const table = await freshTable(scene.table.endpoint, { stream: true });
    const { store } = new LeaseFixture(table, table.client, 'billing');
    const declare = { leaseMs: 3_600_000, renewMs: 60_000, priority: 0 };
    const print = async (...args: string[]) => (await cli.runInProcess(args, table.tableName)).out;
    const lastHeartbeatAt = Date.now() - 3 * 86_400_000 - 60_000;
    await store.create({ ownership: ownershipOf('ada'), declare, at: lastHeartbeatAt });
    expect(await print('ls')).toMatch(/billing +expired +1 +ada +3 d +none/);
    await store.expire({ seen: (await store.read())!, at: Date.now() });
    expect(await print('ls')).toMatch(/billing +no leader +1 +- +3 d +-/);
    expect(await print('status', 'billing')).toContain('no leader after term 1, 3 d ago');
    await store.acquire({ seen: (await store.read())!, ownership: ownershipOf('ben', 2), declare, at: Date.now() });
    expect(await print('history', 'billing')).toContain('(after ada: expired, up to 3 d without a leader)');
  });

  // Regression: the stream reader followed a leader's heartbeats forever.
  test('history: finishes while a leader keeps writing', async ({ cli, scene }) => {
    const leadership = await scene.candidate({ ...LONG_TIMINGS, id: 'ada' }).lead();
    const history = cli.run(['history', scene.name]);
    // Proclaiming acts as a heartbeat. A real heartbeat period this short would make requests time out.
    for (let n = 0; !(await Promise.race([history, sleep(50)])); n += 1) await leadership.proclaim(n);
    const { code, out } = await history;
    expect(code).toBe(0);
    expect(out).toContain('ada was elected (first leader)');
    await leadership.resign();
  });

  test('table create: is idempotent, and --stream enables the stream that history needs', async ({ cli, scene }) => {
    const tableName = `${scene.table.tableName}-made`;
    const client = engineClient(scene.table.endpoint);
    const env = { TENURE_TABLE: tableName };
    const missing = await cli.runInProcess(['status', 'billing'], tableName);
    expect(missing.code).toBe(1);
    expect(missing.err).toContain(`tenure table create --table ${tableName}`);
    const made = await cli.run(['table', 'create', '--json'], { env });
    expect(json(made.out)).toEqual({ tableName, stream: 'NEW_AND_OLD_IMAGES' });
    const StreamSpecification = { StreamEnabled: false };
    await client.send(new UpdateTableCommand({ TableName: tableName, StreamSpecification }));
    const blind = await cli.runInProcess(['history', 'billing'], tableName);
    expect(blind.code).toBe(1);
    expect(blind.err).toContain(`tenure table create --stream --table ${tableName}`);
    expect(json((await cli.runInProcess(['table', 'create', '--json'], tableName)).out).stream).toBeNull();
    expect(json((await cli.runInProcess(['table', 'create', '--stream', '--json'], tableName)).out).stream).toBe(
      'NEW_AND_OLD_IMAGES',
    );
    await client.send(new DeleteTableCommand({ TableName: tableName }));
    client.destroy();
  });

  test('table create --tasks: creates a separate table with the index of open tasks', async ({ cli, scene }) => {
    const tableName = `${scene.table.tableName}-work`;
    const client = engineClient(scene.table.endpoint);
    for (let times = 0; times < 2; times += 1) {
      const { out } = await cli.run(['table', 'create', '--tasks']);
      expect(out).toContain(`Table ${tableName} `);
      expect(out).toContain('is ready for tasks');
    }
    const { Table } = await client.send(new DescribeTableCommand({ TableName: tableName }));
    expect(Table?.GlobalSecondaryIndexes?.map(({ IndexName }) => IndexName)).toEqual(['open']);
    await client.send(new DeleteTableCommand({ TableName: tableName }));
    client.destroy();
  });

  test('a bad endpoint, Region or credentials get an error with advice', async ({ cli, scene }) => {
    const unreachable = await tenure('status', scene.name, '--endpoint', 'http://127.0.0.1:1');
    expect(unreachable.code).toBe(1);
    expect(unreachable.err).toContain('http://127.0.0.1:1 cannot be reached');
    expect((await tenure('ls', '--endpoint', 'localhost')).code).toBe(2);
    expect((await cli.runInProcess(['status', 'no such name'])).code).toBe(2);
    const bare = {
      AWS_ENDPOINT_URL: undefined, // without credentials, no request is sent
      AWS_ENDPOINT_URL_DYNAMODB: undefined,
      AWS_ACCESS_KEY_ID: undefined,
      AWS_SECRET_ACCESS_KEY: undefined,
      AWS_REGION: undefined,
      AWS_DEFAULT_REGION: undefined,
      AWS_PROFILE: undefined,
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_CONFIG_FILE: '/nonexistent',
      AWS_SHARED_CREDENTIALS_FILE: '/nonexistent',
    };
    const noRegion = await cli.run(['ls'], { env: bare });
    expect(noRegion.code).toBe(1);
    expect(noRegion.err).toContain('--region');
    const noKeys = await cli.run(['ls', '--region', 'eu-west-1'], { env: bare });
    expect(noKeys.code).toBe(1);
    expect(noKeys.err).toContain('AWS_PROFILE');
    for (const { err } of [unreachable, noRegion, noKeys]) expect(err).not.toContain('    at ');
    // A local engine needs neither.
    const here = await cli.run(['ls', '--endpoint', scene.table.endpoint], { env: bare });
    expect(here.code).toBe(0);
  });

  test('every command recognises a table with the wrong key schema', async ({ cli, scene }) => {
    const client = engineClient(scene.table.endpoint);
    const tableName = `${scene.table.tableName}-of-others`;
    await client.send(
      new CreateTableCommand({
        TableName: tableName,
        KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
        AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'S' }],
        BillingMode: 'PAY_PER_REQUEST',
      }),
    );
    const env = { TENURE_TABLE: tableName };
    const output = ['ls', 'status billing'].map((line) => cli.runInProcess(line.split(' '), tableName));
    const lines = ['run billing -- true', 'agent --port 0', 'agent billing --port 0'];
    const ended = lines.map((line) => cli.run(line.split(' '), { env }));
    for (const { code, err } of await Promise.all([...output, ...ended])) {
      expect({ code, err }).toEqual({ code: 1, err: expect.stringContaining('is not a table for elections') });
    }
    await client.send(new DeleteTableCommand({ TableName: tableName }));
    client.destroy();
  });

  test('usage errors name the offending flag', async ({ cli }) => {
    const lines: readonly (readonly [string, RegExp])[] = [
      ['ls --table a/b', /--table must be the name of a table .* but is "a\/b"/],
      ['run billing node worker.js --port 80', /Put the command and its flags after --/],
      ['run billing node worker.js --quiet', /--quiet follows the command.*flags after --/],
      ['resign billing --timeout 1.5', /--timeout needs a unit/],
    ];
    const runs = lines.map(async ([line, output]) => {
      const { code, err } = await cli.run(line.split(' '));
      expect({ code, err }).toEqual({ code: 2, err: expect.stringMatching(output) });
    });
    await Promise.all(runs);
    const env = { AWS_PROFILE: 'nobody', AWS_ENDPOINT_URL_DYNAMODB: undefined, AWS_EC2_METADATA_DISABLED: 'true' };
    expect((await cli.run(['ls'], { env })).err).toContain('There is no AWS profile "nobody"');
  });

  test('exits quietly when its output pipe closes', async ({ cli, scene }) => {
    const { leadership } = await lead(scene);
    const watch = cli.start(['watch', scene.name]);
    await watch.waitForOutput('ada leads', 'out');
    watch.child.stdout!.destroy();
    await leadership.resign();
    const { code, err } = await watch.ended;
    expect({ code, err }).toEqual({ code: 0, err: '' });
  });
});

/** A valid election item. */
async function template(scene: Scene) {
  await scene.dead();
  return (await scene.item())!;
}
