/** The example's work with Knex, under `tenure dev --work` and as the construct bundles it. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Stack } from 'aws-cdk-lib';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished } from 'vitest';
import { ServerlessElection } from '../../../lib/cloud/index.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { ROOT, read } from '../../support/markdown.js';
import { codeAt } from '../../support/markers.mjs';
import { POSTGRES_PROGRAMS, type Postgres, startPostgres } from '../../support/postgres.js';
import { until } from '../../support/until.js';
import { PROGRAM, test } from '../cli/cli.js';
import { argsFor, start } from '../cli/dev-project.js';
import { makeApp, Synthesised } from '../cloud/template.js';

const WORK = read('examples/local-loop/work.ts');

describe.skipIf(POSTGRES_PROGRAMS === undefined)('work with Knex', () => {
  let postgres: Postgres;
  beforeAll(async () => {
    postgres = await startPostgres();
  });
  afterAll(() => postgres[Symbol.asyncDispose]());
  beforeEach(async () => {
    await postgres.rows('DROP TABLE IF EXISTS orders, tenure_fences');
    await postgres.rows('CREATE TABLE orders AS SELECT false AS charged');
  });

  test('runs with the suggested flag, and only a start without --file is refused, with one hint', async ({ cli }) => {
    const args = argsFor(cli, WORK);
    symlinkSync(join(PROGRAM, '../../..'), cli.file('node_modules/tenure'));
    symlinkSync(join(ROOT, 'node_modules/knex'), cli.file('node_modules/knex'));
    const suggested = /add (--external .*)$/m.exec((await cli.run(args)).err)![1]!.split(' ');
    expect(suggested).toEqual(['--external', 'knex']);

    for (const expected of ['charged 1 orders in term 1', 'charged 0 orders in term 2']) {
      const flags = [...suggested, '--watch', '--file', cli.file('dev.db'), '--lease', '10m'];
      const dev = await start(cli, WORK, flags, postgres.env);
      await dev.logged(expected);
      expect(dev.steps('hint')).toEqual([]);
      dev.process.kill('SIGINT');
      await dev.process.ended;
    }

    const inMemory = await start(cli, WORK, suggested, postgres.env);
    await inMemory.logged('term 2 is fenced off');
    await until('the second refusal', () => inMemory.steps('event').length >= 2);
    expect(inMemory.steps('hint').map(({ message }) => message)).toEqual([expect.stringContaining('--file')]);
  });

  test("runs in a function that has the manual's `bundling`", async ({ cli }) => {
    // CDK bundles only below the lock file, from which it installs `nodeModules`.
    mkdirSync(join(ROOT, 'cdk.out'), { recursive: true });
    const project = mkdtempSync(join(ROOT, 'cdk.out/knex-'));
    onTestFinished(() => rmSync(project, { recursive: true, force: true }));
    const { knex, pg } = JSON.parse(read('package.json')).devDependencies;
    writeFileSync(join(project, 'package.json'), JSON.stringify({ dependencies: { knex, pg } }));
    writeFileSync(join(project, 'work.ts'), WORK);
    const { entry, bundling } = new Function(`return { ${codeAt('bundle-knex')} }.work`)();

    const app = makeApp({ bundling: true });
    const stack = new Stack(app, 'Stack');
    const work = { entry: join(project, entry), bundling };
    new ServerlessElection(stack, 'Billing', { election: 'billing', candidates: 1, notices: 'off', work });
    const { directory } = app.synth();
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    const { resources } = new Synthesised(stack);
    const path = Object.keys(resources).find((one) => one.endsWith('/Heartbeater/Function'))!;
    const { S3Key } = resources[path]!.Properties.Code as { S3Key: string };
    // Outside the repository, the function has no packages but its own.
    cpSync(join(directory, `asset.${S3Key.replace(/\.zip$/, '')}`), cli.file('function'), { recursive: true });

    const invoke = "import('./index.mjs').then(({ handler }) => handler({}, { getRemainingTimeInMillis: () => 9e5 }))";
    const env = { ...cli.env, ...postgres.env, TENURE_ELECTION: 'billing', NODE_PATH: '' };
    const running = new Subprocess(process.execPath, ['-e', invoke], { cwd: cli.file('function'), env });
    onTestFinished(async () => void (await running.end()));
    await running.waitFor('charged 1 orders in term 1');
    expect(await postgres.rows('SELECT charged FROM orders')).toEqual([{ charged: true }]);
  });
});
