/**
 * `npm run contract:aws`: runs the contract tests on a real account, on tables of their own.
 *
 * The tables are deleted at the end, also after Ctrl-C. Lines with `[conflicts]` count how the account answered
 * overlapping requests. Any number of conflicts passes, but an unexpected error fails, and so does a write that is
 * lost, applied twice, or applied although refused. Two more lines show whether a cancelled transaction is evaluated
 * again when it is repeated with its token. `fence.write()` assumes so, but AWS does not say. If not, that test fails,
 * and a conflict would fail the call. Append `test/contract/lease/conflicts.test.ts` to run only these tests.
 *
 * Lines with `[group commit]` show how many of 20 failed conditions a cancellation names, how long transactions of 2
 * and of 100 items take from this machine, and whether one may name a table both by its name and by its ARN. If a
 * cancellation names only one condition, group commit gains little when many fail.
 */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { packageRoot } from '../../../lib/base/package-root.js';
import { isolateFromAws } from '../../../lib/local/engine/isolate-from-aws.js';
import { watchNpmParent } from '../../../lib/local/process/npm-parent.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { startAccountProxy } from './account-proxy.js';

const USAGE = `Usage: npm run contract:aws -- --region REGION --prefix PREFIX [--profile NAME] [--yes] [FILE_OR_FOLDER ...]

  --prefix  begins the name of every table that it creates: 3 to 64 letters, digits, ".", "_" or "-"
  --yes     starts the tests. Without it, nothing is sent`;

function refuse(problem: string): never {
  console.error(`${problem}\n${USAGE}`);
  process.exit(2);
}

function parse() {
  const text = { type: 'string' } as const;
  try {
    return parseArgs({
      options: { region: text, prefix: text, profile: text, yes: { type: 'boolean' } },
      allowPositionals: true,
    });
  } catch (error) {
    return refuse((error as Error).message);
  }
}

const { values, positionals } = parse();
const { region, prefix = '', profile, yes } = values;
if (region === undefined) refuse('--region is missing.');
if (!/^[\w.-]{3,64}$/.test(prefix)) refuse(`--prefix must be the beginning of a table's name, but is "${prefix}".`);

// The random part keeps the run away from every table that exists, also from those of another run.
const runPrefix = `${prefix}-${randomBytes(4).toString('hex')}-`;
console.log(`This creates on-demand tables named ${runPrefix}* in ${region}, and deletes them at the end.`);
if (!yes) {
  console.log('Nothing was sent. Add --yes to start.');
  process.exit(0);
}

const proxy = await startAccountProxy(new DynamoDBClient({ region, profile, maxAttempts: 1 }), runPrefix);
const env = { ...process.env };
isolateFromAws(env);
const vitest = join(packageRoot(), 'node_modules', 'vitest', 'vitest.mjs');
const tests = new Subprocess(process.execPath, [vitest, 'run', '--project', 'contract', ...positionals], {
  cwd: packageRoot(),
  env: { ...env, AWS_ENDPOINT_URL_DYNAMODB: proxy.endpoint, ACCOUNT_UNDER_TEST: 'true' },
  group: true,
});
tests.child.stdout!.pipe(process.stdout);
tests.child.stderr!.pipe(process.stderr);
const interrupt = () => {
  console.error(`\nDeleting the tables. If you kill this process now, delete ${runPrefix}* yourself.`);
  void tests.end();
};
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, interrupt);
watchNpmParent(interrupt);

const { code } = await tests.closed;
const { deleted, left } = await proxy.cleanUp();
console.log(`${proxy.requests} requests went to ${region}. Tables created and deleted: ${deleted.length}.`);
if (left.length > 0) console.error(`These tables could not be deleted: ${left.join(', ')}`);
process.exit(code === 0 && left.length === 0 ? 0 : 1);
