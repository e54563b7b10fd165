/** Every example works with exactly the permissions that examples/README.md lists for it. */
import { DynamoDBDocumentClient, PutCommand } from '@aws-sdk/lib-dynamodb';
import { expect, test } from 'vitest';
import { freePort } from '../../../lib/local/engine/server.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { filesIn } from '../../support/markdown.js';
import { until } from '../../support/until.js';
import { Account, shutDown } from './account.js';
import { EXAMPLES, TABLES } from './page.js';

ignoreStalls();

type Scenario = (account: Account, file: string) => Promise<unknown>;

const ELECTION = { TENURE_ELECTION: 'billing' };

/** Runs a program until it has printed a text, or has sent a request for an action and a key. */
const program =
  (goal: string | readonly [action: string, key: string], env: Record<string, string> = {}): Scenario =>
  async (account, file) => {
    const started = account.start(`examples/${file}`, [], { ...ELECTION, PORT: '0', ...env });
    await (typeof goal === 'string' ? started.waitFor(goal) : account.sent(...goal));
    await shutDown(started);
  };

const worker =
  (cluster: string, name: string, payload: unknown): Scenario =>
  async (account, file) => {
    const { pool } = account.pool(cluster, name);
    await pool.submit(payload, { key: 'ann' });
    const started = account.start(`examples/${file}`);
    expect(await pool.result('ann')).toMatchObject({ state: 'done' });
    await shutDown(started);
  };

async function catalogue(account: Account): Promise<void> {
  const ada = account.candidate('ada', { name: 'catalogue', succession: 'seniority' });
  await until('ada to lead', async () => (await ada.roster())[0]?.leads);
}

/** Calls the functions of an example that is not a program. */
const module: Scenario = async (account, file) => {
  const started = account.start('test/integration/permissions/module-program.ts', [file], ELECTION);
  expect((await started.closed).code, started.output).toBe(0);
};

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'worker.ts': program('working'),
  'lock.ts': (account, file) => account.start(`examples/${file}`).waitFor('done'),
  'once.ts': (account, file) => account.start(`examples/${file}`).waitFor('the receipt is'),
  'job.ts': program('sending the invoices'),
  'nestjs/main.ts': program('polling payments'),
  'leader.ts': program(['UpdateItem', 'work#billing']),
  'ecs-service/server.ts': program(['PutItem', 'order#1']),
  'schedulers/nightly.ts': program('"sent"', { SCHEDULE: '* * * * * *' }),
  'billing/charger.ts': program('"charged"', { SUBSCRIBERS: 'ann' }),
  'billing/worker.ts': worker('2026-11', 'charges', 10),
  'discovery/server.ts': program(['UpdateItem', 'fence']),
  async 'discovery/list.ts'(account, file) {
    await catalogue(account);
    await account.start(`examples/${file}`).waitFor('leads');
  },
  async 'forward/server.ts'(account, file) {
    const port = await freePort('127.0.0.1');
    const started = account.start(`examples/${file}`, [], { ...ELECTION, PORT: `${port}` });
    await account.sent('UpdateItem', 'fence');
    expect(await (await fetch(`http://127.0.0.1:${port}`, { method: 'POST' })).text()).toBe('1\n');
    await shutDown(started);
  },
  async 'forward/seats.ts'(account, file) {
    const port = await freePort('127.0.0.1');
    const env = { ...ELECTION, PORT: `${port}`, WORK_TABLE: TABLES.elections };
    const started = account.start(`examples/${file}`, [], env);
    await account.sent('UpdateItem', 'fence');
    expect((await fetch(`http://127.0.0.1:${port}/seats/12?owner=ada`, { method: 'POST' })).status).toBe(200);
    await shutDown(started);
  },
  'cluster/member.ts': program('myself'),
  async 'search/server.ts'(account, file) {
    const port = await freePort('127.0.0.1');
    const address = `http://127.0.0.1:${port}`;
    const started = account.start(`examples/${file}`, [], {
      PORT: `${port}`,
      ADDRESS: address,
      FOLDER: 'examples/search',
    });
    await account.sent('UpdateItem', 'fence');
    expect((await fetch(`${address}/search?word=lease`, { method: 'POST' })).status).toBe(200);
    await shutDown(started);
  },
  'workforce/worker.ts': worker('shop', 'sums', [1, 2]),
  async 'shards/poller.ts'(account, file) {
    const started = account.start(`examples/${file}`);
    await started.waitFor('partition 31 is at 1');
    await shutDown(started);
  },
  async 'workforce/submitter.ts'(account, file) {
    const { cluster, pool } = account.pool('shop', 'sums');
    pool.work(await cluster.join(), () => 0);
    const started = account.start(`examples/${file}`);
    expect((await started.closed).code, started.output).toBe(0);
  },
  'api.ts': module,
  'lambda.ts': module,
  'scheduled-job/handler.ts': module,
  'event-consumer.ts': module,
  'workforce/submit.ts': module,
  'recipes/order.ts': (account, file) => account.start(`examples/${file}`).waitFor('The total is 30'),
  'recipes/recipes.ts': module,
  'discovery/client.ts': (account, file) => catalogue(account).then(() => module(account, file)),
  async 'own-function.ts'(account, file) {
    account.start('test/integration/permissions/module-program.ts', [file], { ...ELECTION, TENURE_CANDIDATE: 'own' });
    await account.sent('UpdateItem', 'invoices');
  },
  async 'scheduled/handler.ts'(account, file) {
    const customers = new PutCommand({ TableName: TABLES.own, Item: { id: 'customers', ids: ['ann'] } });
    await DynamoDBDocumentClient.from(account.client).send(customers);
    await module(account, file);
  },
};

/** The examples that are not run here, by the reason. */
const WITHOUT_POLICY: Readonly<Record<string, RegExp>> = {
  'a CDK app':
    /(^|\/)stack\.ts$|^(cdk-app|(scheduled-job|container-job|function-job|ecs-service|order-locks|serverless-election)\/app)\.ts$|^python-stack\//,
  'a part of another example':
    /^(heartbeater-work|metrics|billing\/charge|nestjs\/billing|scheduled-job\/report|schedulers\/on-one-host|search\/(coordinator|scan)|shards\/(consumer|feed|poll|tenants)|workforce\/lambda)\.ts$/,
  'runs on a local engine or in memory': /^billing\/(run|story|thousand)\.ts$|^(testing|local-loop)\//,
  'sends no request': /^(ecs-service\/start\.sh|forward\/(health|streams)\.ts|serverless-election\/work\.ts)$/,
  'a function that saves a checkpoint, as forward/server.ts does': /^checkpoint\.ts$/,
  'sends the requests of once.ts, and a transaction as in cloud/locks.test.ts': /^once\//,
  'sends the requests of worker.ts': /^(supervisors\/leader\.mjs|nestjs\/(counter|poller|reports)\.ts)$/,
  'sends the requests of workforce/worker.ts and workforce/submitter.ts': /^nestjs\/receipts\.ts$/,
  'a client of an agent or a gateway': /^(http|sidecar|etcd|zookeeper|registry)\//,
  'runs under the policy of its stack in e2e/aws/scenarios/order-locks.ts': /^order-locks\/handler\.ts$/,
  'runs under the policies of its modules in e2e/templates': /^terraform\//,
  'needs PostgreSQL, and runs under its policy in docs/production.test.ts': /^production\//,
  'needs PostgreSQL, and sends the requests of worker.ts': /^(outbox|postgres)\//,
};

test('the page lists every example that sends requests, and each has a scenario', () => {
  const files = filesIn('examples')
    .map((file) => file.slice('examples/'.length))
    .filter(
      (file) => /\.(m?[jt]s|py|sh)$/.test(file) && !Object.values(WITHOUT_POLICY).some((kind) => kind.test(file)),
    );
  expect(new Set(EXAMPLES.keys())).toEqual(new Set(files));
  expect(new Set(Object.keys(SCENARIOS))).toEqual(new Set(files));
});

test.concurrent.each(Object.entries(SCENARIOS))('%s', async (file, scenario) => {
  await using account = await Account.open(EXAMPLES.get(file)!);
  await account.expectAllowed(() => scenario(account, file));
  expect(account.requests).not.toEqual([]);
});
