/**
 * Follows a page as a new user would: pastes its commands into an empty folder, saves its program and runs it, as
 * JavaScript and as TypeScript.
 */
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { transformSync } from 'esbuild';
import { type Engine, engineEnv } from '../../../lib/local/engine/engine.js';
import { codeAt, pageOf, sectionOf } from '../../support/markers.mjs';
import { startsAndEnds } from './background.js';
import { type Checks, must, ownEnvironment, run } from './checks.js';
import type { NodeRelease } from './nodes.js';
import { ALLOW_GIT, MANIFEST, ROOT } from './packed.js';

/** The markers of the pages for a new user. */
const PAGES = ['readme', 'election-tutorial'];
const JEST = '30.5.2';
/** The pages' placeholder for the package: the tarball in the reader's clone. */
const PACKAGE = new RegExp(`/path/to/tenure/tenure-${MANIFEST.version}\\.tgz`);
/** Programs of the examples that need nothing but a table. */
const EXAMPLES: readonly [string, RegExp, NodeJS.ProcessEnv?][] = [
  ['worker.ts', /leading term/],
  ['leader.ts', /leading term/],
  ['discovery/server.ts', /"address"/, { PORT: '0' }],
];

interface Pasted {
  /** `npm init -y`, and the npm commands that follow it. */
  readonly install: string;
  readonly file: string;
  readonly code: string;
}

/** The first commands and the first program of the page with this marker. */
export function pasted(page: string): Pasted {
  const text = sectionOf(page);
  const [, install] = /```sh\n(npm init -y\n(?:npm .*\n)+)/.exec(text) ?? [];
  const [, introduction, code] = /^(.*?)```js\n(.*?)```/s.exec(text) ?? [];
  const file = introduction?.match(/(?<=`)[\w-]+\.mjs(?=`)/g)?.at(-1);
  if (install === undefined || file === undefined || code === undefined) {
    throw new Error(`${pageOf(page)} has no commands that begin with \`npm init -y\`, or no program with a file name.`);
  }
  if (!PACKAGE.test(install)) throw new Error(`${pageOf(page)} does not install from ${PACKAGE}.`);
  return { install, file, code };
}

/** An environment with this Node version first on the path. */
const environmentWith = ({ path }: NodeRelease, engine: Engine): NodeJS.ProcessEnv => ({
  ...ownEnvironment(),
  ...engineEnv(engine.endpoint),
  PATH: path,
});

/** Runs the README's install commands in an empty folder. @param spec replaces the placeholder for the package */
export async function installAsPrinted(project: string, spec: string): Promise<string> {
  mkdirSync(project);
  if (spec.startsWith('git+')) writeFileSync(join(project, '.npmrc'), ALLOW_GIT);
  const commands = pasted('readme').install.replace(PACKAGE, spec);
  await must(`the README's commands, with ${spec},`, run('sh', ['-ec', commands], project));
  return project;
}

/** The README's install on the oldest Node, and then the manual's install for production. */
export async function checkProductionInstall(
  checks: Checks,
  oldest: NodeRelease,
  project: string,
  tarball: string,
  engine: Engine,
): Promise<void> {
  mkdirSync(project);
  // npm then refuses any package that does not support this Node.
  const env = { ...environmentWith(oldest, engine), npm_config_engine_strict: 'true' };
  const sh = (commands: string) => must(commands, run('sh', ['-ec', commands], project, env));
  const hasEngine = () => existsSync(join(project, 'node_modules', '@dynoxide', `${process.platform}-${process.arch}`));
  await sh(pasted('readme').install.replace(PACKAGE, tarball));
  const hadEngine = hasEngine();
  await sh(codeAt('production-install'));
  checks.that('only the install for production lacks the local engine', hadEngine && !hasEngine() ? undefined : 'no');
  const { file, code } = pasted('readme');
  writeFileSync(join(project, file), code.replace("tableName: 'tenure'", "tableName: 'production'"));
  await sh('npx --no-install tenure table create --table production');
  await checks.passes(`Node ${oldest.version}: the README's program leads in a production install`, () =>
    startsAndEnds(`node ${file}`, project, env, /leading term 1/),
  );
}

/** @param empty a project made by {@link installAsPrinted} */
export async function checkFirstCode(
  checks: Checks,
  releases: readonly NodeRelease[],
  empty: string,
  engine: Engine,
): Promise<void> {
  await must('tenure table create', run('npx', ['tenure', 'table', 'create'], empty, engineEnv(engine.endpoint)));
  for (const page of PAGES) {
    const { install, file, code } = pasted(page);
    checks.that(`${page} installs as the README does`, install === pasted('readme').install ? undefined : install);
    const typed = file.replace('.mjs', '.mts');
    for (const name of [file, typed]) writeFileSync(join(empty, name), code);
    for (const release of releases) {
      const env = environmentWith(release, engine);
      for (const command of [`node ${file}`, `node ${typed}`]) {
        await checks.passes(`Node ${release.version}: ${page} as pasted, ${command}`, () =>
          startsAndEnds(command, empty, env, /leading term \d/),
        );
      }
    }
    const types = ['--strict', '--noEmit', '--skipLibCheck', '--module', 'nodenext', '--types', 'node'];
    const tsc = join(ROOT, 'node_modules', '.bin', 'tsc');
    const typeRoots = ['--typeRoots', join(ROOT, 'node_modules', '@types')];
    checks.ended(`${page}: its program type-checks`, await run(tsc, [...types, ...typeRoots, typed], empty), /^$/);
  }
}

/** The examples, copied out of the package into a project that is no ES module. */
export async function checkExamples(
  checks: Checks,
  releases: readonly NodeRelease[],
  project: string,
  engine: Engine,
): Promise<void> {
  cpSync(join(project, 'node_modules', 'tenure', 'examples'), join(project, 'examples'), { recursive: true });
  for (const release of releases) {
    for (const [file, expected, settings] of EXAMPLES) {
      const env = { ...environmentWith(release, engine), TENURE_TABLE: 'tenure', ...settings };
      await checks.passes(`Node ${release.version}: examples/${file}, copied`, () =>
        startsAndEnds(`npx --yes tsx examples/${file}`, project, env, expected),
      );
    }
  }
}

/** The test that the manual shows for vitest, as it says that jest runs it. */
export async function checkJest(checks: Checks, folder: string, tarball: string): Promise<void> {
  const project = join(folder, 'with-jest');
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  const packages = [tarball, '@aws-sdk/client-dynamodb', '@aws-sdk/lib-dynamodb', `jest@${JEST}`];
  await must('installing jest', run('npm', ['install', '--no-audit', '--no-fund', ...packages], project));
  for (const [file, name] of [
    ['invoices.ts', 'invoices.js'],
    ['vitest.ts', 'invoices.test.js'],
  ] as const) {
    const code = readFileSync(join(ROOT, 'examples/testing', file), 'utf8').replace(/^import .* from 'vitest';\n/m, '');
    writeFileSync(join(project, name), transformSync(code, { loader: 'ts' }).code);
  }
  const command = 'NODE_OPTIONS=--experimental-vm-modules npx jest 2>&1';
  checks.ended("jest runs the manual's test too", await run('sh', ['-c', command], project), /1 passed/);
}
