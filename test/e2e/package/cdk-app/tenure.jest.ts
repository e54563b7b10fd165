/** Copied into a `cdk init` app, where jest runs it as CommonJS. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { App, Stack } from 'aws-cdk-lib';
import { Template } from 'aws-cdk-lib/assertions';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import { Election, TenureError } from 'tenure';
import { Cell, ServerlessElection } from 'tenure/cloud';
import { Cluster } from 'tenure/cluster';
import { leaseApi } from 'tenure/http';
import { leaderOnly } from 'tenure/lambda';
import { Mutex } from 'tenure/recipes';
import { TestWorld } from 'tenure/testing';
import { Workforce } from 'tenure/workforce';

/** The synthesised assets that hold a file of this name. */
function assetsWith(app: App, name: string): string[] {
  const paths = readdirSync(app.synth().directory, { recursive: true, encoding: 'utf8' });
  return paths.filter((path) => path.endsWith(`/${name}`)).map((path) => join(app.outdir, path));
}

test('an election is synthesised, and its functions are bundled', () => {
  const app = new App();
  const stack = new Stack(app, 'Stack');
  new ServerlessElection(stack, 'Election', { election: 'billing', work: { entry: 'work.cjs' } });
  Template.fromStack(stack).resourceCountIs('AWS::DynamoDB::GlobalTable', 1);
  const bundles = assetsWith(app, 'index.mjs').map((file) => readFileSync(file, 'utf8'));
  expect(bundles.length).toBeGreaterThanOrEqual(3); // heartbeater, publisher, watchdog
  // The CommonJS copy would call `require`, which fails in these bundles.
  expect(bundles.filter((code) => code.includes('Dynamic require of')).length).toBe(0);
});

test("a cell's image holds a command line that runs, and its snapshot thread", () => {
  const app = new App();
  const stack = new Stack(app, 'Stack');
  new Cell(stack, 'Cell', { cell: 'shop', vpc: new Vpc(stack, 'Vpc') });
  const [program] = assetsWith(app, 'tenure.mjs');
  expect(execFileSync(process.execPath, [program, 'serve', '--help'], { encoding: 'utf8' })).toContain('--zookeeper');
  expect(assetsWith(app, 'snapshot-program.mjs')).toHaveLength(1);
});

test('a failover runs in virtual time', async () => {
  const world = new TestWorld();
  for (const id of ['ada', 'ben']) {
    void world.candidate(id).election.run(({ signal }) => new Promise((end) => signal.addEventListener('abort', end)));
  }
  const first = await world.nextLeader();
  first.kill();
  expect((await world.nextLeader()).id).not.toBe(first.id);
});

test('the other entry points load, and throw the same class of errors', () => {
  const table = { name: '', tableName: 'tenure' };
  expect(() => new Election(table)).toThrow(TenureError);
  expect(() => new Cluster(table)).toThrow(TenureError);
  expect([leaseApi, leaderOnly, Mutex, Workforce].map((one) => typeof one)).toEqual(Array(4).fill('function'));
});
