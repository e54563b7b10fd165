/** The real function bundles: their contents, and that they load and run. They are built once. */
import { execFile, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { PutItemCommand, QueryCommand } from '@aws-sdk/client-dynamodb';
import { type App, Stack } from 'aws-cdk-lib';
import { buildSync } from 'esbuild';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LeaseApi, ServerlessElection, StandbyCounter, TenureCluster } from '../../../lib/cloud/index.js';
import { sealOf } from '../../../lib/election/timers/expiry-timer.js';
import { DynamoLeaseStore } from '../../../lib/lease/dynamodb.js';
import { electionKeys } from '../../../lib/lease/key.js';
import { engineEnv } from '../../../lib/local/engine/client.js';
import { Cluster } from '../../../lib/tasks/cluster/index.js';
import { createWorkTable } from '../../../lib/tasks/workforce/index.js';
import { stallFreeEnv } from '../../support/built.js';
import { startProxy } from '../../support/fault-proxy.js';
import { ownershipOf, TERM_SETTINGS } from '../../support/lease.js';
import { freshTable } from '../../support/table.js';
import { makeApp, makeDemo, Synthesised } from './template.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

const PATHS = {
  heartbeater: 'Election/HeartbeaterA/Heartbeater/Function',
  watchdog: 'Election/Leases/Shared/Watchdog/Watchdog/Function',
  publisher: 'Election/Leases/Shared/OfficeEvents/Publisher/Function',
  'crash-release': 'Election/ProofOfDeath/Undertaker/Function',
  'standby-counter': 'RollCall/RollCall/Function',
  'lease-api': 'LeaseApi/LeaseApi/Function',
  registrar: 'Shop/Registrar/Registrar/Function',
  worker: 'Shop/Pool-sums/Worker1/Worker/Function',
};
type Name = keyof typeof PATHS;

let template: Synthesised;
let folder: string;

/** The folder of a function's code. */
function asset(of: Synthesised, out: string, path: string): string {
  const { S3Key } = of.resources[path]!.Properties.Code as { S3Key: string };
  return join(out, `asset.${S3Key.replace(/\.zip$/, '')}`);
}

beforeAll(() => {
  const stack = makeDemo({}, { bundling: true });
  const { table } = stack.election;
  new LeaseApi(stack, 'LeaseApi', { table, elections: ['demo'] });
  new StandbyCounter(stack, 'RollCall', { table, election: 'demo' });
  new TenureCluster(stack, 'Shop', { cluster: 'shop', table }).addPool('sums').addLambdaWorker();
  template = new Synthesised(stack);
  folder = (stack.node.root as App).synth().directory;
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe.each(Object.keys(PATHS) as Name[])('the bundle of the %s', (name) => {
  const bundle = () => join(asset(template, folder, PATHS[name]), 'index.mjs');

  test('is one module that keeps function names', () => {
    expect(readdirSync(dirname(bundle()))).toEqual(['index.mjs']);
    expect(readFileSync(bundle(), 'utf8').includes('"loggerOf"')).toBe(true);
  });

  test('contains no constructs or tests', () => {
    const { metafile } = buildSync({
      ...{ entryPoints: [join(ROOT, 'lambda', `${name}.ts`)], absWorkingDir: ROOT, outdir: folder, write: false },
      ...{ bundle: true, format: 'esm', platform: 'node', metafile: true, logLevel: 'error' },
      alias: { 'tenure-work': join(ROOT, 'lambda/work.ts') },
    });
    const places = Object.keys(metafile.inputs);
    expect(places).toContain(`lambda/${name}.ts`);
    expect(places.filter((place) => /^(lib\/(cloud|local)|test)\//.test(place))).toEqual([]);
    expect(places.filter((place) => /(^|\/)node_modules\/(aws-cdk-lib|constructs|cdk-nag)\//.test(place))).toEqual([]);
    if (name === 'heartbeater') expect(places.filter((place) => place.includes('node_modules/zod/'))).toEqual([]);
  });

  test('exports a handler', () => {
    expect(handlerOf(bundle(), template.environment(PATHS[name]))).toBe('function');
  });

  test('logs a crash in one line, without the fields of the error', () => {
    const crash = "setImmediate(() => { throw Object.assign(new Error('the cause'), { token: 'a secret' }); });";
    const { stdout, status } = loadAndRun(bundle(), template.environment(PATHS[name]), crash);
    expect(status).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({
      level: 'ERROR',
      error: { stack: expect.stringContaining('the cause') },
    });
    expect(stdout).not.toContain('a secret');
  });
});

/** The handler that a bundle exports when loaded with its function's environment. */
function handlerOf(path: string, environment: Record<string, string>): string {
  const { stdout } = loadAndRun(path, environment, 'console.log(typeof handler); process.exit();');
  return stdout.trim().split('\n').at(-1)!;
}

function loadAndRun(path: string, environment: Record<string, string>, then: string) {
  const queue = 'https://sqs.eu-west-1.amazonaws.com/123456789012/queue';
  const variables = Object.entries(environment).map(([variable, value]) => [
    variable,
    variable.endsWith('_URL') ? queue : value.replaceAll('/', '-'),
  ]);
  const code = `const { handler } = await import(${JSON.stringify(pathToFileURL(path))}); ${then}`;
  return spawnSync(process.execPath, ['--input-type=module', '-e', code], {
    encoding: 'utf8',
    env: { ...process.env, ...Object.fromEntries(variables), AWS_REGION: 'eu-west-1', AWS_LAMBDA_FUNCTION_NAME: 'f' },
  });
}

test('the bundles alone elect a leader on a real table, send its expiry timers and publish the event', async () => {
  const table = await freshTable();
  const { url, sent, close } = await cloudServer();
  const environment = {
    ...engineEnv(table.endpoint),
    ...{ AWS_ENDPOINT_URL: url, TENURE_BUS: 'offices', TENURE_MODE: 'duty' },
    ...{ TENURE_ELECTION: 'bundled', TENURE_TABLE: table.tableName, TENURE_CANDIDATE: 'a' },
    ...{ TENURE_NOTICE_QUEUE_URL: `${url}/1/notices`, TENURE_DEAD_LETTER_QUEUE_URL: `${url}/1/dead` },
  };
  try {
    expect(await invoked('heartbeater', {}, environment)).toEqual({ led: true, term: 1, reason: 'resigned' });
    expect(sent.shift()).toMatchObject({ QueueUrl: `${url}/1/notices`, DelaySeconds: 10 });
    const NewImage = await table.item('bundled');
    expect(NewImage).toMatchObject({ previous: { S: 'a' }, successor: { S: 'a' } });
    sent.length = 0;
    const change = { dynamodb: { Keys: { pk: NewImage?.pk }, NewImage } };
    expect(await invoked('publisher', { Records: [change] }, environment)).toEqual({ batchItemFailures: [] });
    expect(sent).toMatchObject([{ Entries: [{ EventBusName: 'offices', DetailType: 'Leader Resigned' }] }]);
  } finally {
    close();
  }
});

test('the publisher counts a malformed record under its election and table, or else under `unknown`', async () => {
  const { url, close } = await cloudServer();
  const environment = {
    ...template.environment(PATHS.publisher),
    ...engineEnv(url),
    ...{ AWS_ENDPOINT_URL: url, TENURE_DEAD_LETTER_QUEUE_URL: `${url}/1/dead`, TENURE_METRIC_TABLE: 'leases' },
  };
  const Records = ['election#billing', 'election#not a name'].map((S) => ({ dynamodb: { Keys: { pk: { S } } } }));
  const bundle = join(asset(template, folder, PATHS.publisher), 'index.mjs');
  const lines = await linesOf(bundle, { Records }, environment).finally(close);
  expect(lines.map((line) => JSON.parse(line)).filter(({ _aws }) => _aws)).toMatchObject([
    { Election: 'billing', Table: 'leases', Malformed: [1] },
    { Election: 'unknown', Table: 'leases', Malformed: [1] },
  ]);
});

test('the registrar counts unresponsive members, and publishes the brake event', async () => {
  const { client, tableName, endpoint } = await freshTable();
  const name = 'silent';
  const cluster = new Cluster({ name, tableName, client });
  for (const id of ['a', 'b', 'c']) await cluster.join({ id, registrar: false });
  const ExpressionAttributeValues = { ':pk': { S: `cluster#${name}` } };
  const all = { TableName: tableName, KeyConditionExpression: 'pk = :pk', ExpressionAttributeValues };
  const { Items = [] } = await client.send(new QueryCommand(all));
  await cluster.close();
  // As if they had died an hour ago.
  const renewedAt = { N: `${Date.now() - 3_600_000}` };
  for (const item of Items)
    await client.send(new PutItemCommand({ TableName: tableName, Item: { ...item, renewedAt } }));
  const { url, sent, close } = await cloudServer();
  const environment = { AWS_ENDPOINT_URL: url, TENURE_BUS: 'offices', TENURE_CLUSTER: name, TENURE_TABLE: tableName };
  const counted = await invoked('registrar', {}, { ...engineEnv(endpoint), ...environment }).finally(close);
  expect(counted).toEqual({ members: 3, suspects: 3, silent: 3, isBraked: true, pools: [] });
  expect(sent).toMatchObject([{ Entries: [{ EventBusName: 'offices', DetailType: 'Brake On' }] }]);
});

describe('a function does its job although its first request of each kind is reset', () => {
  const TASK = '0123456789abcdef0123456789abcdef';
  const stopped = { taskArn: `arn:aws:ecs:r:1:task/c/${TASK}`, lastStatus: 'STOPPED', launchType: 'FARGATE' };
  const timer = {
    body: JSON.stringify({ election: 'reset', key: 'key' }),
    attributes: { SentTimestamp: '0', ApproximateFirstReceiveTimestamp: '60000' },
  };
  const leaderRequest = {
    ...{ version: '2.0', rawPath: '/elections/reset/leader', rawQueryString: '', headers: { host: 'localhost' } },
    requestContext: { http: { method: 'GET' } },
  };

  test.each<[Name, object, object]>([
    ['watchdog', { Records: [timer] }, { batchItemFailures: [] }],
    [
      'crash-release',
      { source: 'aws.ecs', 'detail-type': 'ECS Task State Change', detail: stopped },
      { revoked: true },
    ],
    ['standby-counter', {}, { standbys: [] }],
    ['lease-api', leaderRequest, { statusCode: 200 }],
    ['registrar', {}, { members: 0 }],
    ['worker', {}, { begun: 0 }],
  ])('%s', async (name, event, expected) => {
    const table = await freshTable();
    const { client, tableName } = table;
    await new DynamoLeaseStore(client, tableName, electionKeys('reset')).create({
      ...{ ownership: ownershipOf(TASK), mark: sealOf('key', { term: 1, beat: 0 }) },
      ...{ declare: TERM_SETTINGS, at: Date.now() },
    });
    const workTable = `${tableName}-work`;
    if (name === 'worker') await createWorkTable({ client, tableName: workTable });
    const proxy = await startProxy({ target: table.endpoint });
    const reset = new Set<string>();
    proxy.on(({ op }) => (reset.size < reset.add(op).size ? { kind: 'reset' } : undefined));
    const environment = {
      ...engineEnv(proxy.endpoint),
      ...{ TENURE_TABLE: tableName, TENURE_ELECTION: 'reset', TENURE_CLUSTER: 'reset' },
      ...{ TENURE_POOL: 'sums', TENURE_WORK_TABLE: workTable },
    };
    expect(await invoked(name, event, environment).finally(() => proxy.stop())).toMatchObject(expected);
    expect(reset.size).toBeGreaterThan(0);
    if (name === 'watchdog') expect(await table.item('reset')).toMatchObject({ reason: { S: 'expired' } });
  });
});

/** A fake SQS and EventBridge that records what it receives. */
async function cloudServer(): Promise<{ url: string; sent: Record<string, unknown>[]; close: () => void }> {
  const sent: Record<string, unknown>[] = [];
  const server = createServer(async (request, response) => {
    const input = JSON.parse(await text(request));
    sent.push(input);
    // The SQS client verifies the checksum.
    const MD5OfMessageBody = createHash('md5')
      .update(input.MessageBody ?? '')
      .digest('hex');
    response.end(JSON.stringify({ MD5OfMessageBody }));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return { url: `http://127.0.0.1:${port}`, sent, close: () => void server.close() };
}

const invoked = (name: Name, event: object, environment: Record<string, string>): Promise<unknown> =>
  invokedAt(join(asset(template, folder, PATHS[name]), 'index.mjs'), event, environment);

/** Invokes a bundle's handler in a separate process and returns the result. */
async function invokedAt(path: string, event: object, environment: Record<string, string>): Promise<unknown> {
  return JSON.parse((await linesOf(path, event, environment)).at(-1)!);
}

/** The lines that an invocation prints. The last is its result. */
async function linesOf(path: string, event: object, environment: Record<string, string>): Promise<string[]> {
  const bundle = pathToFileURL(path);
  const code =
    `const { handler } = await import(${JSON.stringify(bundle)});` +
    `const said = await handler(${JSON.stringify(event)}, { getRemainingTimeInMillis: () => 60_000 });` +
    'console.log(JSON.stringify(said)); process.exit();';
  const servers = Object.values(environment).filter((value) => value.startsWith('http://127.'));
  const env = { ...process.env, ...environment, ...stallFreeEnv(...servers) };
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', code], { env });
  return stdout.trim().split('\n');
}

test('heartbeaters with the same work share one bundle', () => {
  const keys = ['A', 'B', 'C'].map((letter) =>
    asset(template, folder, PATHS.heartbeater.replace('HeartbeaterA', `Heartbeater${letter}`)),
  );
  expect(new Set(keys).size).toBe(1);
});

test('the user’s work replaces the demo, and can use Tenure with its own client, profile and CommonJS packages', async () => {
  const table = await freshTable();
  const { endpoint, tableName } = table;
  const own = mkdtempSync(join(ROOT, 'node_modules/.work-')); // so that it can resolve the SDK
  const files = {
    credentials: '[other]\naws_access_key_id = other\naws_secret_access_key = other\n',
    'agent.cjs': "exports.httpAgent = new (require('node:http').Agent)();",
    'work.ts': `
      import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
      import { Election } from ${JSON.stringify(join(ROOT, 'lib/index.ts'))};
      import { httpAgent } from './agent.cjs';
      const client = new DynamoDBClient({ endpoint: '${endpoint}', profile: 'other', requestHandler: { httpAgent } });
      export async function lead(): Promise<void> {
        const { accessKeyId: id } = await client.config.credentials();
        await using election = new Election({ name: 'inner', tableName: '${tableName}', id, leaseMs: 60_000, client });
        await election.tryRun(async () => {});
      }`,
  };
  for (const [name, content] of Object.entries(files)) writeFileSync(join(own, name), content);
  const app = makeApp({ bundling: true });
  const stack = new Stack(app, 'Stack');
  new ServerlessElection(stack, 'Election', { election: 'own', candidates: 1, work: { entry: join(own, 'work.ts') } });
  const { directory } = app.synth();
  try {
    const bundle = join(asset(new Synthesised(stack), directory, PATHS.heartbeater), 'index.mjs');
    expect(readFileSync(bundle, 'utf8')).not.toContain('env.WORK_TABLE');
    const environment = {
      ...{ ...engineEnv(endpoint), AWS_SHARED_CREDENTIALS_FILE: join(own, 'credentials') },
      ...{ TENURE_ELECTION: 'own', TENURE_TABLE: tableName, TENURE_MODE: 'scheduled', TENURE_LEASE_MS: '30000' },
    };
    expect(await invokedAt(bundle, {}, environment)).toMatchObject({ led: true, reason: 'resigned' });
    expect(await table.item('inner')).toMatchObject({ term: { N: '1' }, previous: { S: 'other' } });
  } finally {
    for (const made of [own, directory]) rmSync(made, { recursive: true, force: true });
  }
});
