import './test/support/no-aws.js';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';

const at = (path: string) => fileURLToPath(new URL(path, import.meta.url));
const CORES = availableParallelism();
/** Tests wait for conditions. This only ends a wait that can never succeed. */
const TIMEOUT_MS = 240_000;
/** Each of these must have 95 % branch coverage. */
const COVERED = ['lib/{base,dynamo,lease}/**', 'lib/{candidate,jobs,election}/**', 'lib/serverless/**'];

/** The `node_modules` with another release of the AWS SDK, from test/compat/sdk.ts. */
const SDK = process.env.SDK_UNDER_TEST;

/** The examples import the package by its name, as users do. */
const resolve = {
  alias: [
    ...(SDK ? [{ find: /^(@aws-sdk\/(?:client|lib)-dynamodb)$/, replacement: `${SDK}/$1/dist-cjs/index.js` }] : []),
    { find: /^tenure$/, replacement: at('lib/index.ts') },
    { find: /^tenure\/lambda$/, replacement: at('lib/serverless/index.ts') },
    { find: /^tenure\/(cluster|workforce)$/, replacement: at('lib/tasks/$1/index.ts') },
    {
      find: /^tenure\/(cloud|recipes|http|opentelemetry|postgres|forward|nestjs|testing)$/,
      replacement: at('lib/$1/index.ts'),
    },
    { find: /^tenure-work$/, replacement: at('lambda/work.ts') },
  ],
};

/** The tests in `test/<name>`. Tiers that are selected together run in `order`, and those of one order share their workers. */
const tier = (
  order: number,
  name: string,
  maxWorkers: number,
  { engines = true, maxConcurrency = 5, timeoutMs = TIMEOUT_MS, setupFiles = [] as string[] } = {},
) => ({
  resolve,
  test: {
    name,
    include: [`test/${name}/**/*.test.ts`],
    maxWorkers,
    sequence: { groupOrder: order },
    globalSetup: engines ? ['test/support/engines.ts'] : [],
    setupFiles: [
      'test/support/cpu-time.ts',
      'test/support/fixed-seed.ts',
      'test/support/quiet.ts',
      'test/support/shared-process.ts',
      'test/support/no-internal-errors.ts',
      'test/support/no-unused-faults.ts',
      ...setupFiles,
    ],
    // Files share a process, so that slow imports are loaded once.
    isolate: false,
    // A larger young generation means fewer collections, which saves CPU time.
    execArgv: ['--min-semi-space-size=32', '--max-semi-space-size=32'],
    // A file cannot raise this itself, because the first file of a process fixes it.
    maxConcurrency,
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    // CDK's own validation makes a synthesis ten times slower and only warns. integration/cloud/nag.test.ts enforces it.
    env: { CDK_VALIDATION: 'false' },
  },
});

export default defineConfig({
  test: {
    teardownTimeout: 30_000,
    coverage: {
      provider: 'v8',
      include: COVERED,
      // These run only as strings, which coverage cannot trace to their sources.
      exclude: ['lib/**/{guardian-program,exit-program,delivery,backup-program,send-signed}.ts'],
      reportOnFailure: true,
      reporter: ['text-summary', 'html', 'json-summary'],
      thresholds: Object.fromEntries(COVERED.map((files) => [files, { branches: 95 }])),
    },
    projects: [
      tier(1, 'unit', CORES, { engines: false }),
      tier(2, 'simulation', CORES, { engines: false }),
      // These mostly wait. With more files at a time, a slow machine would make leaders lose their leases.
      tier(3, 'contract', CORES + 1, { setupFiles: ['test/support/always-ignore-stalls.ts'] }),
      tier(3, 'compat', CORES + 1, { maxConcurrency: 100 }), // all releases wait for their stored leases together
      tier(3, 'smoke', CORES + 1),
      tier(4, 'integration', CORES + 1),
      tier(5, 'e2e', CORES),
      tier(6, 'robustness', CORES, { timeoutMs: 600_000 }), // these download and build releases and other servers
    ],
  },
});
