/** What the manual promises for NestJS, in projects with the packed package. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { engineEnv } from '../../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { createWorkTable, Workforce } from '../../../../lib/tasks/workforce/index.js';
import { run } from '../../../e2e/package/checks.js';
import { freshTable, type TestTable } from '../../../support/table.js';
import { until } from '../../../support/until.js';
import { APP, compileProject, type Project } from './project.js';

/** A line of app/shop.ts. */
interface Step {
  readonly event: string;
  readonly at: number;
  readonly name?: string;
  readonly firing?: string;
  readonly isHeld?: boolean;
  readonly term?: number;
}

/** The number of tests in app/module.spec.ts. */
const SPECS = 21;
/** The address of the example's `Counter`. Its only server leads, so nothing is sent there. */
const SPEC_ENV = { OWN_URL: 'http://127.0.0.1:9' };
const PERIODS_MS = { invoices: 2_000, reports: 1_000 };

let folder: string;
let project: Project;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'tenure-nestjs-'));
  project = await compileProject(folder);
}, 600_000);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function start(args: readonly string[], table: TestTable, env: NodeJS.ProcessEnv = {}): Subprocess {
  const program = new Subprocess(process.execPath, args, {
    cwd: project.root,
    env: { ...process.env, ...engineEnv(table.endpoint), TENURE_TABLE: table.tableName, NO_COLOR: '1', ...env },
    stdin: 'pipe',
    group: true,
  });
  onTestFinished(async () => void (await program.end()));
  return program;
}

const stepsOf = ({ out }: Subprocess): Step[] => (out.match(/^\{.*\}$/gm) ?? []).map((line) => JSON.parse(line));

/** The firings that a log reports as failed or missed. */
function reportedIn(log: string, name: string, periodMs: number): Set<number> {
  const failed = log.matchAll(
    new RegExp(`Try 1 of the job of election "${name}" for (\\S+Z) (?!has been running)`, 'g'),
  );
  const missed = log.matchAll(new RegExp(`"${name}" missed (?:its firing|(\\d+) firings, the last) at (\\S+Z):`, 'g'));
  return new Set([
    ...[...failed].map(([, firing]) => Date.parse(firing!)),
    ...[...missed].flatMap(([, count = '1', last]) =>
      Array.from({ length: Number(count) }, (_, back) => Date.parse(last!) - back * periodMs),
    ),
  ]);
}

test('through five deployments and a kill, no firing runs twice, and each lost one is reported', async () => {
  const table = await freshTable();
  const env = { HOLD_FILE: join(folder, 'hold'), TENURE_LEASE_MS: '10000', TENURE_RENEW_MS: '1000' };
  const all: Subprocess[] = [];
  const steps = (event: string) => all.flatMap(stepsOf).filter((step) => step.event === event);
  const firings = (event: string, name: string) =>
    steps(event).flatMap((step) => (step.name === name ? Date.parse(step.firing!) : []));
  const startReplica = async () => {
    const replica = start([`dist/${APP}/shop.js`], table, env);
    all.push(replica);
    await replica.waitFor('listening');
    return replica;
  };
  const shutDown = async (replica: Subprocess) => {
    await replica.end('SIGTERM');
    expect((await replica.closed).signal, replica.output).toBe('SIGTERM'); // NestJS raises it again after its hooks
  };
  const everythingRuns = () => {
    const since = Date.now();
    const isNew = (step: Step) => (step.firing ? Date.parse(step.firing) : step.at) > since;
    const hasRun = (name: string) => steps('done').some((step) => step.name === name && isNew(step));
    return until(
      'both jobs and the poller',
      () => hasRun('invoices') && hasRun('reports') && steps('polled').some(isNew),
    );
  };
  /** Makes a run last until it is stopped. @returns its replica */
  const holdRun = () => {
    writeFileSync(env.HOLD_FILE, '');
    return until('a held run', () => all.find((one) => one.isAlive && stepsOf(one).some(({ isHeld }) => isHeld)));
  };

  let replicas = await Promise.all([1, 2, 3].map(startReplica));
  await everythingRuns();
  for (let deployment = 1; deployment <= 5; deployment += 1) {
    if (deployment === 2) await holdRun();
    for (const old of replicas) {
      await shutDown(old);
      await startReplica();
    }
    await everythingRuns();
    if (deployment === 3) {
      await (await holdRun()).end('SIGKILL');
      await startReplica();
      await everythingRuns();
    }
    replicas = all.filter(({ isAlive }) => isAlive);
  }
  await Promise.all(replicas.map(shutDown));

  expect(steps('used a closed database')).toEqual([]);
  const log = all.map(({ err }) => err).join('\n');
  const held = steps('began').filter(({ isHeld }) => isHeld);
  expect(held).toHaveLength(2);
  for (const [name, periodMs] of Object.entries(PERIODS_MS)) {
    const began = firings('began', name).sort((a, b) => a - b);
    expect(began, `the runs of ${name}`).toEqual([...new Set(began)]);
    const done = new Set(firings('done', name));
    const due = Array.from({ length: (began.at(-1)! - began[0]!) / periodMs + 1 }, (_, i) => began[0]! + i * periodMs);
    const lost = due.filter((firing) => !done.has(firing));
    const reported = reportedIn(log, name, periodMs);
    const silent = lost.filter((firing) => !reported.has(firing)).map((firing) => new Date(firing).toISOString());
    expect(silent, `the lost firings of ${name} that are not in this log:\n${log}`).toEqual([]);
    for (const step of held) if (step.name === name) expect(lost).toContain(Date.parse(step.firing!));
  }

  const terms = steps('polled')
    .sort((a, b) => a.at - b.at)
    .map(({ term }) => term!);
  expect(terms, 'the terms of the polls, by time').toEqual(terms.toSorted((a, b) => a - b));
  const shutDownReplicas = all.filter(({ exit }) => exit?.signal === 'SIGTERM');
  const termsOf = (event: string) =>
    new Set(shutDownReplicas.flatMap(stepsOf).flatMap((step) => (step.event === event ? step.term! : [])));
  expect(termsOf('stopped')).toEqual(termsOf('polled'));
  expect(termsOf('stopped').size).toBeGreaterThanOrEqual(5);
}, 600_000);

test('during a shutdown, the worker takes no more tasks, but requests still submit them', async () => {
  const table = await freshTable();
  const { client, tableName } = table;
  const workTable = `${tableName}-work`;
  await createWorkTable({ client, tableName: workTable });
  await using cluster = new Cluster({ name: 'shop', tableName, client });
  await using pool = new Workforce({ cluster, name: 'receipts', tableName: workTable });
  const startServer = () => start([`dist/${APP}/orders.js`], table, { TENURE_WORK_TABLE: workTable });
  const server = startServer();
  const [, url] = await server.waitFor(/listening on (\S+)\.\n/);
  const order = async () => (await fetch(url!, { method: 'POST', headers: { connection: 'close' } })).status;
  expect(await order()).toBe(201);
  await server.waitFor('the receipt of order-1');
  const [stopping] = await cluster.members();

  server.kill('SIGTERM');
  await server.waitFor('draining');
  expect(await order(), server.output).toBe(201);
  const successor = startServer();
  await until('the successor to own all lanes', async () =>
    (await pool.lanes()).every(({ owner }) => owner !== undefined && owner !== stopping!.id),
  );
  await successor.waitFor('the receipt of order-2');

  server.child.stdin!.write('\n');
  expect((await server.closed).signal, server.output).toBe('SIGTERM');
  expect(server.out).not.toContain('order-2');
  expect((await cluster.members()).map(({ id }) => id)).not.toContain(stopping!.id);
  expect(await pool.result('order-2')).toMatchObject({ state: 'done' });
});

test('the module passes its tests under Jest, as CommonJS on NestJS 11', async () => {
  const jest = start([project.command('jest'), '--rootDir=dist', '--testTimeout=60000'], await freshTable(), SPEC_ENV);
  await jest.waitFor(/^Tests:.* total/m); // after a failure, an open election can keep Jest from exiting
  expect(jest.err).toContain(`${SPECS} passed, ${SPECS} total`);
  expect((await jest.closed).code, jest.output).toBe(0);
});

test('the module passes its tests as an ES module on NestJS 12', async () => {
  const globalTest = 'data:text/javascript,import { test } from "node:test"; globalThis.test = test;';
  const spec = join(project.esmRoot, `dist/${APP}/module.spec.js`);
  const node = start(['--import', globalTest, '--test-reporter=tap', spec], await freshTable(), SPEC_ENV);
  await node.waitFor(/^(not ok|# pass) /m); // after a failure, an open election can keep Node from exiting
  expect(node.out).toContain(`# pass ${SPECS}\n`);
  expect((await node.closed).code, node.output).toBe(0);
});

test('the decorators refuse the same methods without `strict`, as in a new NestJS project', async () => {
  const loose = ['--noEmit', '--strict', 'false', '--strictNullChecks'];
  const { out, code } = await run(process.execPath, [project.command('tsc'), ...loose], project.root);
  expect({ out, code }).toEqual({ out: '', code: 0 });
});

test.each([
  ['a program that listens with process.on()', ['--signal', 'SIGTERM', `dist/${APP}/reloaded.js`]],
  ['NestJS', ['dist/examples/nestjs/main.js']],
])('a reload by nodemon releases the lease of %s', async (_, args) => {
  // This lease cannot expire within the test.
  const env = { TENURE_ELECTION: 'payments', TENURE_LEASE_MS: '600000', TENURE_RENEW_MS: '1000' };
  const nodemon = start([project.command('nodemon'), ...args], await freshTable(), env);
  await nodemon.waitFor('term 1');
  nodemon.child.stdin!.write('rs\n');
  await expect(nodemon.waitFor('term 2')).resolves.toBeDefined();
});
