/**
 * The package as a user has it: packed in a fresh clone, installed from git and from the tarball outside the checkout, and
 * then imported, required, compiled, bundled and run. Needs git and the npm registry, but no build.
 *
 * `--short` only packs the result of `npm run build`, installs the tarball, and uses its entry points and its command.
 * `--long` adds the images' Node, the oldest CDK, the examples, and the documents' programs as TypeScript.
 */
import '../../support/no-aws.js';
import { deepStrictEqual } from 'node:assert';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { type Engine, engineEnv, startEngine } from '../../../lib/local/engine/engine.js';
import { NODE_VERSION } from '../../../lib/names/node-version.js';
import { cdkApp, checkCdkApp } from './cdk-app.js';
import { Checks, run } from './checks.js';
import { checkBundles, checkTypes } from './consumers.js';
import { checkContents, checkEntries } from './contents.js';
import { electionOn } from './elections.js';
import { checkExamples, checkFirstCode, checkJest, checkProductionInstall, installAsPrinted } from './first-code.js';
import {
  checkFailedPack,
  checkFailover,
  checkGlobalInstall,
  checkNoBuildOnInstall,
  checkNoInstallScript,
  checkServeFile,
  checkServeRegistry,
  checkSilentPack,
} from './installs.js';
import { type NodeRelease, nodeRelease, OLDEST } from './nodes.js';
import { checkTarball, checkUnbuilt, NPM, otherManagers } from './package-managers.js';
import { add, emptyProject, freshClone, MANIFEST, pack, ROOT } from './packed.js';

const { short, long } = parseArgs({ options: { short: { type: 'boolean' }, long: { type: 'boolean' } } }).values;
const checks = new Checks();
/** The entry points that need no optional peer. */
const WITHOUT_PEERS = Object.keys(MANIFEST.exports)
  .filter((entry) => !['./cloud', './nestjs', './opentelemetry', './package.json'].includes(entry))
  .map((entry) => `tenure${entry.slice(1)}`);

async function checkImports(releases: readonly NodeRelease[], project: string, ...entries: string[]): Promise<void> {
  for (const { version, file } of releases) {
    // As in Jest, `require` cannot load an ES module.
    const ended = await run(file, ['--no-require-module', 'imports.mjs', ...entries], project);
    const expected = new RegExp(`^(\\S+: \\d+ names\\n){${entries.length}}$`);
    checks.ended(`Node ${version}: imports and requires ${entries.join(', ')}`, ended, expected);
  }
}

async function checkSynthesis(project: string, cdk: string): Promise<void> {
  const synthesised = await run(process.execPath, ['synth.mjs'], project);
  // CDK's own notices about versions of Node are not ours.
  checks.ended(`the constructs work with ${cdk}`, synthesised, /LeadingKeys.*election#smoke/, { err: '' });
}

/** A project that has installed the tarball and nothing else: without the constructs, it needs no CDK. */
async function inPlainProject(folder: string, tarball: string, releases: NodeRelease[], engine: Engine) {
  const project = emptyProject(join(folder, 'project'));
  await add(project, tarball);
  await checkFailover(checks, 'the tarball', project);
  await checkServeFile(checks, project);
  await checkServeRegistry(checks, project);
  await checkImports(releases, project, ...WITHOUT_PEERS);
  for (const release of releases) await electionOn(checks, release, project, engine);
  await checkBundles(checks, releases, project, folder, engine);
  await add(project, `@opentelemetry/api@${MANIFEST.devDependencies['@opentelemetry/api']}`);
  await checkImports(releases, project, 'tenure/opentelemetry');
  if (!long) return;
  const { 'aws-cdk-lib': cdk, constructs, esbuild, '@types/node': node } = MANIFEST.devDependencies;
  await add(project, `constructs@${constructs}`, `esbuild@${esbuild}`, `@types/node@${node}`);
  for (const version of [MANIFEST.peerDependencies['aws-cdk-lib'].replace('^', ''), cdk]) {
    await add(project, `aws-cdk-lib@${version}`);
    await checkSynthesis(project, `aws-cdk-lib ${version}`);
  }
  await checkTypes(checks, project);
}

async function inCdkApp(folder: string, tarball: string, releases: NodeRelease[], engine: Engine) {
  const app = await cdkApp(folder, tarball);
  await checkCdkApp(checks, app);
  const project = emptyProject(join(app, 'project')); // ES modules, with the app's packages
  await checkSynthesis(project, "the app's aws-cdk-lib");
  await checkTypes(checks, project);
  await checkImports(releases, project, 'tenure/cloud');
  const env = engineEnv(engine.endpoint);
  await run('npx', ['tenure', '--table', 'copies', 'table', 'create'], app, env);
  const ended = await run(process.execPath, ['two-copies.mjs', 'copies'], project, env);
  checks.ended('the ES modules and the CommonJS copy work in one process', ended, /work together/);
}

async function fromGit(folder: string, clone: string, releases: NodeRelease[], engine: Engine) {
  const project = await installAsPrinted(join(folder, 'from-git'), `git+${pathToFileURL(clone)}`);
  await checkFailover(checks, 'git', project);
  if (!long) return;
  await checkUnbuilt(checks, NPM, folder, clone); // slow, because npm installs the development dependencies first
  await checkFirstCode(checks, releases, project, engine);
  await checkExamples(checks, releases, project, engine);
}

async function fromTarball(folder: string, clone: string, releases: NodeRelease[], engine: Engine) {
  const packed = await pack(clone, folder);
  checkContents(checks, packed, clone);
  await checkNoInstallScript(checks, packed.file);
  await together(
    inCdkApp(folder, packed.file, releases, engine).then(() =>
      checkProductionInstall(checks, releases[0]!, join(folder, 'production'), packed.file, engine),
    ),
    inPlainProject(folder, packed.file, releases, engine).then(async () => {
      await checkEntries(checks, packed);
      await checkGlobalInstall(checks, folder, packed.file);
      for (const manager of await otherManagers()) {
        await checkTarball(checks, manager, folder, packed.file);
        await checkUnbuilt(checks, manager, folder, clone);
      }
      await checkNoBuildOnInstall(checks, clone);
      if (!long) return;
      await checkSilentPack(checks, clone);
      await checkFailedPack(checks, clone);
      await checkJest(checks, folder, packed.file);
    }),
  );
}

/** Without the command's code, only the answers that the build has saved can be printed. */
async function checkSavedAnswers(project: string): Promise<void> {
  const tenure = (...args: string[]) => run(join(project, 'node_modules/.bin/tenure'), args, project);
  const expected = { '--version': await tenure('version'), '--help': await tenure('help') };
  const full = await run('sh', ['-c', 'node_modules/.bin/tenure --help > /dev/full'], project);
  checks.ended('--help explains a full disk', full, /^$/, { code: 1, err: /no space/.test(full.err) ? '' : 'missing' });
  rmSync(join(project, 'node_modules/tenure/dist/bin/tenure.js'));
  for (const [flag, ended] of Object.entries(expected))
    await checks.passes(`${flag} does not load the command`, async () => deepStrictEqual(await tenure(flag), ended));
}

async function fromThisCheckout(folder: string, releases: NodeRelease[]) {
  const packed = await pack(ROOT, folder, '--ignore-scripts');
  checkContents(checks, packed, ROOT);
  const project = emptyProject(join(folder, 'project'));
  await add(project, packed.file);
  await checkImports(releases, project, ...WITHOUT_PEERS);
  await checkFailover(checks, 'the tarball', project);
  await checkServeFile(checks, project);
  await checkSavedAnswers(project);
}

/** Waits for all parts, and counts each that throws as a failed check. */
async function together(...parts: Promise<void>[]): Promise<void> {
  await Promise.all(parts.map((part) => part.catch((error) => checks.that('a step of the set-up', String(error)))));
}

const folder = mkdtempSync(join(tmpdir(), 'tenure-package-'));
const engine = await startEngine({ engine: 'dynoxide' });
try {
  const releases = await Promise.all(
    (long ? [OLDEST, NODE_VERSION] : [OLDEST]).map((one) => nodeRelease(one, console.log)),
  );
  if (short) await together(fromThisCheckout(folder, releases));
  else {
    const clone = await freshClone(folder);
    await together(fromGit(folder, clone, releases, engine), fromTarball(folder, clone, releases, engine));
  }
} finally {
  await engine.stop();
  await run('rm', ['-rf', folder], tmpdir()); // several installs: much quicker than Node's own removal
}
console.log(`\n${checks.passed} passed, ${checks.failures.length} failed`);
process.exitCode = checks.failures.length > 0 ? 1 : 0;
