/** The package in a stock `cdk init` app, which is CommonJS and tests with jest. */
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Checks, must, run } from './checks.js';
import { add, MANIFEST, ROOT } from './packed.js';

/** Keeps the CDK's command line off the network, and its cache out of the user's home folder. */
const offline = (folder: string): NodeJS.ProcessEnv => ({
  CDK_DISABLE_CLI_TELEMETRY: 'true',
  CDK_DISABLE_VERSION_CHECK: 'true',
  CDK_HOME: join(folder, 'cdk-home'),
  AWS_REGION: 'us-east-1',
});

/** Creates the app and installs the package in it. Only the files of `cdk-app/` are added, and no setting is changed. */
export async function cdkApp(folder: string, tarball: string): Promise<string> {
  const app = join(folder, 'app');
  mkdirSync(app);
  const init = ['init', 'app', '--language', 'typescript', '--generate-only', '--no-notices'];
  await must('cdk init', run(join(ROOT, 'node_modules', '.bin', 'cdk'), init, app, offline(folder)));
  await add(app, tarball, `esbuild@${MANIFEST.devDependencies.esbuild}`);
  const fixture = (name: string) => fileURLToPath(new URL(`cdk-app/${name}`, import.meta.url));
  cpSync(fixture('tenure.jest.ts'), join(app, 'test', 'tenure.test.ts'));
  cpSync(fixture('work.cjs'), join(app, 'work.cjs'));
  return app;
}

export async function checkCdkApp(checks: Checks, app: string): Promise<void> {
  const tested = await run('sh', ['-c', 'npm test 2>&1'], app);
  checks.ended('a `cdk init` app: `npm test` passes', tested, /Test Suites: 2 passed, 2 total/);
  checks.ended('a `cdk init` app: it type-checks', await run('npm', ['run', '--silent', 'build'], app), /^$/);
}
