/** The pages that are generated from the doc comments are up to date, and the API reference's examples compile. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../../../', import.meta.url));
const reference = join(root, 'docs/reference');
const SHIPPED_PAGES = ['constructs.md', 'election.md', 'jobs.md', 'locks.md', 'pools.md'];
const read = (folder: string, file: string) => readFileSync(join(folder, file), 'utf8');

let scratch: string;
beforeAll(() => {
  scratch = mkdtempSync(join(tmpdir(), 'tenure-reference-'));
});
afterAll(() => rmSync(scratch, { recursive: true }));

test('matches the doc comments (if not, run `npm run reference`)', async () => {
  const made = join(scratch, 'made');
  await run(process.execPath, [join(root, 'scripts/reference/make.mjs'), made]);
  expect(readdirSync(made).sort()).toEqual(SHIPPED_PAGES);
  for (const page of SHIPPED_PAGES) expect(read(made, page), `docs/reference/${page}`).toBe(read(reference, page));
});

/** Variables that the examples use without declaring them. */
const UNDECLARED =
  'chargeNextCustomer nextStep work pool invoice input dueInvoices charge sendInvoices error metrics flush workerRole table ' +
  'watchdog events deadLetterQueue deadLetters heartbeater cluster service candidate targets pager mail monitoring a b app leases noticeQueue ' +
  'web workers sums api print vpc container messagesAfter deliver total shop ask tableName';
const GIVEN = `
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import type { Construct } from 'constructs';
import type { Election as TheElection, Leadership } from 'tenure';
declare global {
  const election: TheElection, leadership: Leadership, documents: DynamoDBDocumentClient;
  const stopping: AbortController, signal: AbortSignal, scope: Construct;
  const ${UNDECLARED.replaceAll(' ', ': any, ')}: any;
}
`;
const IMPORTS: Record<string, string> = {
  'tenure.md':
    "import { createTable, Election, isTenureError, leaseClientConfig, wait } from 'tenure';\n" +
    "import { DynamoDBClient } from '@aws-sdk/client-dynamodb';\n" +
    "import { PutCommand, TransactWriteCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb';\n",
  'tenure/lambda.md':
    "import { Election } from 'tenure';\nimport { heartbeater, leaderOnly, METRICS, meter, scheduledJob, taskWorker } from 'tenure/lambda';\n" +
    "import { UpdateCommand } from '@aws-sdk/lib-dynamodb';\n",
  'tenure/cloud.md':
    "import * as constructs from 'tenure/cloud';\nimport { Duration, Validations } from 'aws-cdk-lib/core';\n" +
    "import { Rule } from 'aws-cdk-lib/aws-events';\ndeclare const topic: import('aws-cdk-lib/aws-sns').ITopic;\n" +
    'const { Cell, Heartbeater, JobAlarms, LeaseApi, LeaseTable, MinuteTick, Monitoring, OnceAlarms, LeadershipEvents, CrashRelease, ReElection, StandbyCounter, ScheduledJob, ServerlessElection, SharedParts, TenureCluster, TenureRules, Watchdog } = constructs;\n',
  'tenure/cluster.md':
    "import { Cluster, type ClusterOptions, type Membership } from 'tenure/cluster';\n" +
    'declare const cluster: Cluster, me: Membership, saved: number | undefined;\n',
  'tenure/recipes.md':
    "import { Agreement, Barrier, Configuration, MultiMutex, Mutex, Once, ReadWriteLock, Semaphore } from 'tenure/recipes';\n" +
    "import { PutCommand, TransactWriteCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb';\n" +
    'declare const mutex: Mutex, lock: ReadWriteLock, limits: Configuration<{ perSecond: number }>;\n' +
    'declare const readPrices: any, replacePrices: any, addUp: any, limiter: any, query: any;\n' +
    'declare const once: Once, order: any, debit: any, receipt: any;\n',
  'tenure/opentelemetry.md':
    "import { instrumentElections, instrumentLocks, instrumentTasks, suppressBackgroundSpans } from 'tenure/opentelemetry';\n" +
    'declare const me: any, handler: any;\n',
  'tenure/postgres.md': "import { raiseFence } from 'tenure/postgres';\ndeclare const pool: import('pg').Pool;\n",
  'tenure/forward.md':
    "import { createServer } from 'node:http';\nimport { Election } from 'tenure';\n" +
    "import { type Forwarder, forwardToLeader, ownAddress } from 'tenure/forward';\n" +
    "declare const leader: Forwarder, req: import('node:http').IncomingMessage, loadState: any;\n",
  'tenure/nestjs.md':
    "import { type TenureElections, TenureModule } from 'tenure/nestjs';\ndeclare const elections: TenureElections;\n",
  'tenure/testing.md':
    "import { type TestCandidate, TestWorld } from 'tenure/testing';\n" +
    "declare const world: TestWorld, ada: TestCandidate, mutex: import('tenure/recipes').Mutex;\n" +
    "declare const timeout: TestCandidate['timeout'], wait: TestCandidate['wait'];\n",
  'tenure/http.md': "import { leaseApi, startAgent } from 'tenure/http';\n",
};

test('has examples that compile', async () => {
  const folder = join(scratch, 'examples');
  mkdirSync(folder);
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  writeFileSync(join(folder, 'given.ts'), GIVEN);
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  const compilerOptions = { incremental: false, noUnusedLocals: false, noUnusedParameters: false, rootDir: '/' };
  writeFileSync(
    join(folder, 'tsconfig.json'),
    JSON.stringify({ extends: join(root, 'tsconfig.json'), compilerOptions, include: ['*.ts'] }),
  );
  const api = join(scratch, 'api');
  await run(process.execPath, [join(root, 'scripts/reference/api.mjs'), api]);
  let count = 0;
  for (const [page, imports] of Object.entries(IMPORTS)) {
    for (const [, example = ''] of read(api, page).matchAll(/ Example\n\n```ts\n([\s\S]*?)```/g)) {
      count += 1;
      const body =
        example.startsWith('export') || example.includes('\nexport')
          ? example
          : `export async function example(this: typeof scope) {\n${example}}\n`;
      writeFileSync(join(folder, `${basename(page, '.md')}-${count}.ts`), imports + body);
    }
  }
  expect(count).toBeGreaterThan(20);
  const compiler = join(root, 'node_modules/.bin/tsc');
  const { stdout } = await run(compiler, ['-p', folder]).catch((error: { stdout: string }) => error);
  expect(stdout).toBe('');
});
