/** Every command of the CLI works with exactly the permissions that the manual lists for it. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import type { Command } from 'commander';
import { beforeAll, expect, inject, test } from 'vitest';
import { etcdProtocol } from '../../../lib/cells/etcd/protocol.js';
import { startGateway } from '../../../lib/cells/gateway/gateway.js';
import { makeProgram } from '../../../lib/cli/program.js';
import { createTable, Election } from '../../../lib/index.js';
import { engineClient } from '../../../lib/local/engine/engine.js';
import type { Subprocess } from '../../../lib/local/process/subprocess.js';
import { CELL_ROLES, CLUSTER_ROLES, ELECTION_ROLES, LOCK_ROLES, POOL_ROLES } from '../../../lib/names/access.js';
import { Mutex, Once } from '../../../lib/recipes/index.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { NonRetryableError } from '../../../lib/tasks/workforce/index.js';
import { writeTemplates } from '../../../scripts/build/templates.mjs';
import { CONTAINER_RUN } from '../../compat/stored/container-run.js';
import { JsonApi } from '../../support/cells/etcd/json-api.js';
import { type PolicyStatement, tableArn } from '../../support/dynamo-rules/policy.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { tenure } from '../cli/in-process.js';
import { Account, shutDown } from './account.js';
import { COMMANDS, policyOfGrant, TABLES } from './page.js';

ignoreStalls();

type Scenario = (account: Account) => Promise<unknown>;

const start = (account: Account, line: string): Subprocess => account.start('bin/tenure.ts', line.split(' '));

/** Runs a command after a preparation. */
const after =
  (prepare: Scenario, line: string): Scenario =>
  (account) =>
    prepare(account).then(() => account.run(line));

/** Runs a command that keeps running, until it has printed something. */
const untilPrinted =
  (prepare: Scenario, line: string, expected: string): Scenario =>
  async (account) => {
    await prepare(account);
    const program = start(account, line);
    await program.waitFor(expected);
    await shutDown(program);
  };

const PROGRAM = 'the-program-of-this-test';

const nothing: Scenario = async () => {};

/** `ada` leads `billing`, and `ben` is on its roster. */
const election: Scenario = async (account) => {
  const options = { leaseMs: 4_000, succession: 'seniority' } as const;
  const ada = account.candidate('ada', options);
  await until('ada to lead', () => ada.state === 'leading');
  account.candidate('ben', options);
  await until('ben to be listed', async () => (await ada.roster()).length === 2);
};

/** `nightly` has a job, whose host looks for work every 200 ms. */
const job: Scenario = async (account) => {
  const host = new Election({ name: 'nightly', tableName: TABLES.elections, client: account.client });
  const step = () => host.runDue(() => {}, { cron: '@yearly' }).catch(() => {});
  await step();
  const timer = setInterval(step, 200);
  account.afterwards(() => {
    clearInterval(timer);
    return host.close();
  });
};

async function checkpoint({ client }: Account): Promise<void> {
  await using operator = new Election({ name: 'billing', tableName: TABLES.elections, client });
  await operator.setCheckpoint(41);
}

async function pauseElection({ engine }: Account): Promise<void> {
  expect(await tenure('pause', 'billing', '--table', TABLES.elections, '--endpoint', engine)).toMatchObject({
    code: 0,
  });
}

async function runAhead({ client }: Account): Promise<void> {
  await using host = new Election({ name: 'nightly', tableName: TABLES.elections, client });
  await host.runOnce(() => {}, { cron: '@yearly', at: new Date('2400-01-01') });
}

async function missFirings({ client }: Account): Promise<void> {
  await using host = new Election({ name: 'nightly', tableName: TABLES.elections, client });
  await host.runOnce(() => {}, { cron: '@yearly', at: new Date('2020-01-01') });
}

async function openContainer({ client }: Account): Promise<void> {
  const Item = { pk: { S: 'election#nightly' }, sk: { S: 'run' }, ...CONTAINER_RUN };
  await client.send(new PutItemCommand({ TableName: TABLES.elections, Item }));
}

async function pauseJob({ client }: Account): Promise<void> {
  await using operator = new Election({ name: 'nightly', tableName: TABLES.elections, client });
  await operator.pauseJob();
}

/** Holds the mutex `orders`, and returns its token. */
async function holdLock(account: Account, key?: string): Promise<number> {
  const options = { name: 'orders', tableName: TABLES.elections, client: account.client };
  const lease = await new Mutex(key === undefined ? options : { ...options, key }).acquire();
  account.afterwards(() => lease.release());
  return lease.token;
}

/** Leaves the key 17 of `orders` with an unknown outcome, and returns its token. */
async function blockKey({ client }: Account): Promise<number> {
  const once = new Once({ name: 'orders', key: '17', tableName: TABLES.elections, client });
  await once.run(() => Promise.reject(new Error('no answer')), { safeToRepeat: false }).catch(() => {});
  return (await once.status())!.token;
}

/** `shop/sums` has a worker `ada`, and the tasks `done`, `failed` and `open`. */
const pool: Scenario = async (account) => {
  const { cluster, pool } = account.pool();
  await pool.submit(1, { key: 'done' });
  await pool.submit(1, { key: 'failed' });
  await pool.submit(1, { key: 'open', delayMs: 86_400_000 });
  pool.work(await cluster.join({ id: 'ada' }), ({ key }) => {
    if (key === 'failed') throw new NonRetryableError('no');
  });
  await Promise.all([pool.result('done'), pool.result('failed')]);
};

/** `ada` owns the lanes of `shop/feed`, and lane 3 has the checkpoint 41. */
const shards: Scenario = async (account) => {
  const { cluster, pool } = account.pool('shop', 'feed');
  await pool.lane(3).setCheckpoint(41);
  const worker = pool.own(await cluster.join({ id: 'ada' }), untilAborted);
  await until('ada to own the lanes', () => worker.lanes.length > 0);
};

const paused: Scenario = (account) => pool(account).then(() => account.pool().pool.pause());

async function etcd(account: Account, isStored: boolean): Promise<JsonApi> {
  const table = isStored ? { tableName: TABLES.cells, client: account.client } : undefined;
  const gateway = await startGateway(etcdProtocol, { name: 'shop', ...(table && { table }), etcd: { port: 0 } });
  const api = new JsonApi(`http://${gateway.address}`);
  await api.put('key');
  if (isStored) await gateway.close();
  else account.afterwards(() => gateway.close());
  return api;
}

/** The cell `shop` has a key, and no gateway. */
const cell: Scenario = (account) => etcd(account, true);

function folderOf(account: Account): string {
  const folder = mkdtempSync(join(tmpdir(), 'tenure-permissions-'));
  account.afterwards(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function request(
  url: string,
  body?: object,
  headers: Record<string, string> = {},
): Promise<Record<string, never>> {
  const post = body && { method: 'POST', body: JSON.stringify(body) };
  const response = await fetch(url, { ...post, headers: { 'content-type': 'application/json', ...headers } });
  const text = await response.text();
  expect(response.ok && !text.includes('"trouble"'), text).toBe(true);
  return JSON.parse(text || '{}');
}

/** Starts a command that serves HTTP, and shuts it down after `use`. */
const serving =
  (prepare: Scenario, line: string, use: (url: URL, account: Account) => Promise<unknown>): Scenario =>
  async (account) => {
    await prepare(account);
    const program = start(account, `${line} --port 0 --json`);
    const [, url] = await program.waitFor(/"url": ?"(.*?)"/, 'out');
    await use(new URL(url!), account);
    await shutDown(program);
  };

async function leadThroughAgent({ origin }: URL, account: Account): Promise<void> {
  await request(`${origin}/elections/reports/campaign`, { program: PROGRAM });
  await account.sent('UpdateItem', 'fence');
}

async function challengeInConsole({ origin, searchParams }: URL, account: Account): Promise<void> {
  await Promise.all([account.sent('GetRecords'), account.sent('Query', 'roster#')]);
  const authorization = `Bearer ${searchParams.get('token')}`;
  await request(`${origin}/actions`, { action: 'challenge', election: 'billing' }, { authorization });
}

async function useLocksInConsole({ origin, search, searchParams }: URL, account: Account): Promise<void> {
  const act = (action: object) =>
    request(
      `${origin}/actions`,
      { name: 'orders', ...action },
      { authorization: `Bearer ${searchParams.get('token')}` },
    );
  await holdLock(account, '18');
  const { locks } = await request(`${origin}/locks${search}&name=orders&key=18`);
  const [{ part, token, holder }] = locks.lookup.value.held;
  await act({ action: 'revokeLock', key: '18', part, token, holder, dead: true });
  await act({ action: 'resolveKey', key: '17', token: await blockKey(account), result: '1' });
}

const work =
  (flags: string): Scenario =>
  async (account) => {
    const { pool } = account.pool();
    await pool.submit(1, { key: 'one' });
    const worker = start(account, `work shop/sums ${flags} -- cat`);
    expect(await pool.result('one')).toMatchObject({ state: 'done' });
    await shutDown(worker);
  };

/** A scenario for each command line of the page. */
const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'table create': after(nothing, 'table create --table new'),
  'table create --no-stream': after(nothing, 'table create --no-stream --table new'),
  'table create --tasks': after(nothing, 'table create --tasks --table new'),
  'table create --cells': after(nothing, 'table create --cells --table new'),
  'table create --stream': after(
    ({ client }) => createTable({ client, tableName: 'old', stream: false }),
    'table create --stream --table old',
  ),
  'table create --once-index': after(
    ({ client }) => createTable({ client, tableName: 'old' }),
    'table create --once-index --table old',
  ),
  async doctor({ endpoint }) {
    // Its exit code also depends on this machine's latency.
    const { out } = await tenure('doctor', '--election', 'billing', '--json', '--endpoint', endpoint);
    expect(JSON.parse(out).checks).toContainEqual(expect.objectContaining({ id: 'role.allowed', status: 'passed' }));
  },
  'watch NAME': untilPrinted(election, 'watch billing', 'ada'),
  watch: untilPrinted(election, 'watch', 'ada'),
  history: after(election, 'history billing'),
  'status NAME': after(election, 'status billing'),
  status: after(election, 'status'),
  ls: after(election, 'ls'),
  run: untilPrinted(nothing, 'run billing -- echo working', 'working'),
  'run --succession': untilPrinted(nothing, 'run billing --succession ring -- echo working', 'working'),
  async 'run --cron'(account) {
    expect(await start(account, 'run nightly --cron @yearly --once -- true').closed).toMatchObject({ code: 0 });
  },
  'job status': after(job, 'job status nightly'),
  'job pause': after(job, 'job pause nightly'),
  'job resume': after((account) => job(account).then(() => pauseJob(account)), 'job resume nightly'),
  'job run': after(job, 'job run nightly --wait'),
  'job dismiss': after(missFirings, 'job dismiss nightly --yes'),
  'job unblock': after((account) => job(account).then(() => runAhead(account)), 'job unblock nightly'),
  'job abandon': after(openContainer, 'job abandon nightly --yes'),
  'job remove': after(job, 'job remove nightly --yes'),
  'checkpoint get': after(checkpoint, 'checkpoint get billing'),
  async 'checkpoint set'(account) {
    await after(election, 'checkpoint set billing 42 --yes')(account);
    await after(pauseElection, 'checkpoint set billing 43 --yes')(account);
  },
  'checkpoint reset': after(checkpoint, 'checkpoint reset billing --expect 41 --yes'),
  pause: after((account) => election(account).then(() => missFirings(account)), 'pause billing nightly --why v7'),
  resume: after((account) => election(account).then(() => pauseElection(account)), 'resume billing'),
  remove: after(checkpoint, 'remove billing'),
  challenge: after(election, 'challenge billing'),
  resign: after(election, 'resign billing --timeout 1m'),
  revoke: after(election, 'revoke billing --term 1 --dead --yes'),
  failover: after(election, 'failover billing --yes'),
  transfer: after(election, 'transfer billing --to ben --timeout 1m'),
  'lock ls': after(holdLock, 'lock ls'),
  'lock status': after(holdLock, 'lock status orders'),
  'lock revoke': async (account) => account.run(`lock revoke orders 17 --token ${await holdLock(account, '17')} --yes`),
  async 'once run'(account) {
    expect(await start(account, 'once run orders 17 --never-repeat -- true').closed).toMatchObject({ code: 0 });
  },
  async 'once status'(account) {
    await new Once({ name: 'orders', key: '17', tableName: TABLES.elections, client: account.client }).run(() => {}, {
      safeToRepeat: true,
    });
    await account.run('once status orders 17');
  },
  'once ls': after(blockKey, 'once ls orders --unknown'),
  'once ls --indexed': after(blockKey, 'once ls orders --indexed'),
  'once resolve': async (account) =>
    account.run(`once resolve orders 17 --token ${await blockKey(account)} --result 1 --yes`),
  'once forget': async (account) => account.run(`once forget orders 17 --token ${await blockKey(account)} --yes`),
  members: after(pool, 'members shop'),
  'members --watch': untilPrinted(pool, 'members shop --watch', 'ada'),
  'member down': after(pool, 'member down shop ada'),
  'member draining': after(pool, 'member draining shop ada'),
  'member up': after(pool, 'member up shop ada'),
  async 'brake release'(account) {
    let isCutOff = false;
    const client = engineClient(account.engine);
    const cutOff = new Error('cut off');
    client.middlewareStack.add((next) => (args) => (isCutOff ? Promise.reject(cutOff) : next(args)));
    const cluster = new Cluster({ name: 'shop', tableName: TABLES.elections, client, leaseMs: 2_000 });
    cluster.on('error', () => {});
    account.afterwards(() => cluster.close());
    await cluster.join({ id: 'dead', registrar: false });
    isCutOff = true;
    expect((await account.run('brake release shop')).out).toContain('dead');
  },
  pools: after(paused, 'pools shop'),
  'pool pause': after(pool, 'pool pause shop/sums'),
  'pool resume': after(paused, 'pool resume shop/sums'),
  'checkpoint get NAME/POOL/LANE': after(shards, 'checkpoint get shop/feed/3'),
  'checkpoint set NAME/POOL/LANE': after(shards, 'checkpoint set shop/feed/3 42 --expect 41 --yes'),
  'checkpoint reset NAME/POOL/LANE': after(shards, 'checkpoint reset shop/feed/3 --yes'),
  lanes: after(pool, 'lanes shop/sums'),
  tasks: (account) => after(pool, 'tasks shop/sums')(account).then(() => account.run('tasks shop/sums --failed')),
  'task show': after(pool, 'task show shop/sums failed'),
  'task wait': after(pool, 'task wait shop/sums done'),
  'task cancel': after(pool, 'task cancel shop/sums open'),
  async 'task cancel --all'(account) {
    await pool(account);
    await account.pool().pool.pause();
    await account.pool().pool.scatter([1, 2].map((payload) => ({ payload, group: 'g', ordered: true })));
    expect((await account.run('task cancel shop/sums --all --yes')).out).toContain('3 of 3');
  },
  'task dismiss': after(pool, 'task dismiss shop/sums --failed'),
  'task reschedule': after(pool, 'task reschedule shop/sums open --delay 0s'),
  'task retry': after(pool, 'task retry shop/sums --failed'),
  submit: after(nothing, `submit shop/sums 1 --group g --ordered --tasks-table ${TABLES.tasks}`),
  'submit --wait': after(pool, 'submit shop/sums 1 --wait'),
  'submit --replace': after(pool, 'submit shop/sums 2 --key failed --replace'),
  'submit --file'(account) {
    const file = join(folderOf(account), 'tasks.jsonl');
    writeFileSync(file, '1\n2\n3\n');
    return account.run(`submit shop/sums --file ${file} --key k --tasks-table ${TABLES.tasks}`);
  },
  work: work('--quiet'),
  'work --wake': work('--wake'),
  async 'serve --cell'(account) {
    const gateway = start(account, 'serve --cell shop --etcd 0');
    const [, address] = await gateway.waitFor(/connect to (\S+);/);
    await new JsonApi(`http://${address}`).put('key');
    await shutDown(gateway);
  },
  async 'cell import'(account) {
    const { url } = await etcd(account, false);
    await untilPrinted(nothing, `cell import ${url} --cell shop`, 'in sync')(account);
    await account.run(`cell import test/compat/exports/registry-1.tenure --cell saved --table ${TABLES.cells}`);
  },
  async 'cell export'(account) {
    await cell(account);
    await account.run(`cell export ${join(folderOf(account), 'shop.tenure')} --cell shop`);
  },
  async 'cell passwd'(account) {
    const table = { tableName: TABLES.cells, client: account.client };
    const gateway = await startGateway(etcdProtocol, { name: 'shop', table, etcd: { port: 0 } });
    await new JsonApi(`http://${gateway.address}`).secure().finally(() => gateway.close());
    const program = start(account, 'cell passwd ada --cell shop');
    program.child.stdin!.end('new');
    expect(await program.closed).toMatchObject({ code: 0 });
  },
  'cell limits': after(cell, 'cell limits --cell shop --max-txn-ops 256'),
  'cell quota': after(cell, 'cell quota --cell shop --mb 32'),
  'cell upgrade': after(cell, 'cell upgrade --cell shop'),
  'cell repair': after(cell, 'cell repair --cell shop'),
  'cell restore': after(cell, 'cell restore --cell shop'),
  'cell delete': after(cell, 'cell delete --cell shop --yes'),
  'cell changes': after(cell, 'cell changes --cell shop'),
  'cell get': after(cell, 'cell get ke --cell shop'),
  'cell history': after(cell, 'cell history --cell shop'),
  'cell undo': after(cell, 'cell undo ke --cell shop --at 0s'),
  'cell undo --write': after(cell, 'cell undo ke --cell shop --before 2 --delete-new --write'),
  'cell ls NAME': after(cell, 'cell ls shop'),
  'cell ls': after(cell, 'cell ls'),
  'console --cell': serving(cell, 'console --cell shop', ({ origin, search }) => request(`${origin}/cell${search}`)),
  'agent NAME': serving(nothing, 'agent reports --no-token', leadThroughAgent),
  agent: serving(
    (account) => Promise.all([election(account), account.pool().pool.submit(1, { delayMs: 86_400_000 })]),
    'agent --no-token',
    async (url, account) => {
      await leadThroughAgent(url, account);
      const [shop, program] = [`${url.origin}/clusters/shop`, PROGRAM];
      await request(`${shop}/pools/sums/tasks`, { payload: 1, key: 'one' });
      await request(`${shop}/join`, { program });
      const claim = async () => (await request(`${shop}/pools/sums/claim`, { program, waitMs: 5_000 })).task;
      const task: { claim: string } = await until('a task', claim);
      await request(`${shop}/pools/sums/tasks/one/complete`, { program, claim: task.claim });
      await request(`${shop}/pools/sums/pause`, {});
      await request(`${shop}/pools/sums/resume`, {});
    },
  ),
  'console NAME': serving(election, 'console billing', async (url, account) => {
    await challengeInConsole(url, account);
    await useLocksInConsole(url, account);
  }),
  console: serving(
    (account) => Promise.all([election(account), pool(account), cell(account)]),
    'console',
    async (url, account) => {
      await challengeInConsole(url, account);
      const tablesRead = account.requests.flatMap(({ accesses }) => accesses.map(({ tableName }) => tableName));
      expect(tablesRead.filter((name) => name === TABLES.cells || name === TABLES.tasks)).toEqual([]); // no page shows them yet
      await until('the cell and the pool', async () => {
        const overview = JSON.stringify(await request(`${url.origin}/overview${url.search}`));
        return overview.includes('"etcd"') && overview.includes('"sums"');
      });
      await request(`${url.origin}/cell${url.search}&cell=shop`);
      await request(`${url.origin}/cluster${url.search}`);
      await request(`${url.origin}/tasks${url.search}&cluster=shop&pool=sums&state=failed`);
      const headers = { authorization: `Bearer ${url.searchParams.get('token')}` };
      for (const action of [
        { action: 'pausePool' },
        { action: 'runNow', key: 'open' },
        { action: 'cancel', key: 'open' },
        { action: 'retry', key: 'failed', retries: 0 },
        { action: 'resumePool' },
      ]) {
        await request(`${url.origin}/actions`, { ...action, cluster: 'shop', pool: 'sums' }, headers);
      }
    },
  ),
  async complete(account) {
    await election(account);
    const complete = (...words: string[]) => tenure('complete', '--', '--endpoint', account.endpoint, ...words, '');
    expect((await complete('status')).out).toContain('billing');
    expect((await complete('transfer', 'billing', '--to')).out).toContain('ben');
  },
  serve: untilPrinted(nothing, 'serve --zookeeper 0', 'the data is in memory'),
  dev: untilPrinted(nothing, 'dev --port 0 --engine dynoxide', 'TENURE_TABLE'),
  simulate: after(nothing, 'simulate --candidates 1'),
  'table print': after(nothing, 'table print'),
  'cell image': (account) => start(account, `cell image ${folderOf(account)}`).waitFor('Wrote'),
  template: (account) =>
    start(account, `template locks --format terraform --out ${folderOf(account)}`).waitFor('Wrote'),
  completion: after(nothing, 'completion bash'),
  version: after(nothing, 'version'),
};

// No other test needs them in the build. They take longer to build than any scenario takes to run.
beforeAll(() => writeTemplates(join(inject('builtPackage'), 'dist')));

const leavesOf = (command: Command): string[] =>
  command.commands.flatMap((one) =>
    one.commands.length === 0 ? one.name() : leavesOf(one).map((leaf) => `${one.name()} ${leaf}`),
  );

test('the page lists every command, and each of its command lines has a scenario', () => {
  const listed = [...COMMANDS.keys()].map((line) => line.replace(/ (--|NAME).*/, ''));
  expect(new Set(listed)).toEqual(new Set(leavesOf(makeProgram({ exitCode: 0 }))));
  expect(new Set(Object.keys(SCENARIOS))).toEqual(new Set(COMMANDS.keys()));
});

test.concurrent.each([...COMMANDS])('%s', async (line, policy) => {
  await using account = await Account.open(policy);
  await account.expectAllowed(() => SCENARIOS[line]!(account));
  expect(account.requests.length > 0, 'whether it sent requests').toBe(policy.length > 0);
});

test('with `pool-observer`, `pools` and the cluster page work, and do not say whether a pool is paused', async () => {
  await using account = await Account.open(['pool-observer', 'observer'].flatMap(policyOfGrant));
  await paused(account);
  expect((await account.run('pools shop')).out).toMatch(/\nsums .* unknown\n/);
  expect(JSON.parse((await account.run('pools shop --json')).out)).toMatchObject([{ name: 'sums', paused: null }]);
  await serving(nothing, 'console cluster.shop', async ({ origin, search }) => {
    expect(await request(`${origin}/cluster${search}`)).toMatchObject({ cluster: { pools: [{ paused: 'unknown' }] } });
  })(account);
});

test('the console says which permission it lacks for a pool, for the cells and for an action', async () => {
  const scan: PolicyStatement = { Effect: 'Allow', Action: ['dynamodb:Scan'], Resource: tableArn(TABLES.elections) };
  await using account = await Account.open([scan, ...['cluster-observer', 'observer'].flatMap(policyOfGrant)]);
  await serving(pool, 'console', async ({ origin, searchParams }) => {
    await until('both explanations', async () => {
      const overview = await (await fetch(`${origin}/overview?${searchParams}`)).text();
      return /tenure-work[^}]*pool-operator/.test(overview) && /tenure-cells[^}]*dynamodb:Scan/.test(overview);
    });
    const response = await fetch(`${origin}/actions`, {
      method: 'POST',
      headers: { authorization: `Bearer ${searchParams.get('token')}`, 'content-type': 'application/json' },
      body: JSON.stringify({ action: 'pausePool', cluster: 'shop', pool: 'sums' }),
    });
    expect([response.status, await response.text()]).toEqual([409, expect.stringContaining('pool-operator')]);
  })(account);
});

interface Template {
  readonly Resources: Record<string, { readonly Properties: { readonly PolicyDocument?: { Statement: object[] } } }>;
}

/** Replaces the intrinsic functions that name the tables. */
function withArn({ Resource, ...statement }: { Resource?: unknown }, table: string): object {
  const text = JSON.stringify(Resource);
  const name = /table\/([\w-]+)/.exec(text)?.[1] ?? table;
  return { ...statement, Resource: tableArn(name + (/\/index\/\w+/.exec(text)?.[0] ?? '')) };
}

test.each([
  ...Object.keys({ ...ELECTION_ROLES, ...LOCK_ROLES, ...CLUSTER_ROLES }).map(
    (role) => [`${role}=shop`, 'elections'] as const,
  ),
  ...Object.keys(POOL_ROLES).map((role) => [`${role}=shop/sums`, 'tasks'] as const),
  ...Object.keys(CELL_ROLES).map((role) => [`${role}=shop`, 'cells'] as const),
])('the page has the policy that `table print --grant %s` prints', async (grant, kind) => {
  const flags = kind === 'elections' ? [] : [`--${kind}`];
  const { Resources }: Template = JSON.parse(
    (await tenure('table', 'print', '--json', ...flags, '--grant', grant)).out,
  );
  const printed = Object.values(Resources).flatMap(({ Properties }) => Properties.PolicyDocument?.Statement ?? []);
  expect(new Set<PolicyStatement>(policyOfGrant(grant))).toEqual(
    new Set(printed.map((one) => withArn(one, TABLES[kind]))),
  );
});
