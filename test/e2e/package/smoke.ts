/**
 * The package as a user has it: packed, installed into an empty project, imported, compiled, bundled and run on each line of
 * Node that is maintained; and the documents' first programs as pasted. Needs the build (`npm run build`), and the registry
 * for what the package depends on.
 */
import '../../support/no-aws.js';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startEngine } from '../../../lib/local/engine.js';
import { Checks, run } from './checks.js';
import { checkBundles, checkTypes } from './consumers.js';
import { checkContents, checkEntries } from './contents.js';
import { electionOn } from './elections.js';
import { checkExamples, checkFirstCode, checkJest } from './first-code.js';
import { type NodeRelease, nodeReleases } from './nodes.js';
import { add, MANIFEST, pack, projectWith } from './packed.js';

const checks = new Checks();

async function checkImports(releases: readonly NodeRelease[], project: string, ...entries: string[]): Promise<void> {
  for (const { version, file } of releases) {
    const ended = await run(file, ['imports.mjs', ...entries], project);
    const expected = new RegExp(`^(\\S+: \\d+ names\\n){${entries.length}}$`);
    checks.ended(`Node ${version}: imports ${entries.join(' and ')}`, ended, expected);
  }
}

async function main(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'tenure-package-'));
  const engine = await startEngine({ engine: 'dynoxide' });
  try {
    const packed = await pack(folder);
    checkContents(checks, packed);
    await checkEntries(checks, packed);
    const releases = await nodeReleases((line) => console.log(line));
    const project = await projectWith(folder, packed.file);
    // Before what is optional is there: a project without the constructs does not have to install the CDK.
    await checkImports(
      releases,
      project,
      'tenure',
      'tenure/http',
      'tenure/cluster',
      'tenure/workforce',
      'tenure/recipes',
    );
    for (const release of releases) await electionOn(checks, release, project, engine);
    await checkFirstCode(checks, releases, folder, packed.file, engine);
    await checkExamples(checks, releases, folder, engine);
    await checkJest(checks, folder, packed.file);
    await checkBundles(checks, releases, project, folder, engine);
    const { 'aws-cdk-lib': cdk, constructs, esbuild, '@types/node': node } = MANIFEST.devDependencies;
    await add(project, `constructs@${constructs}`, `esbuild@${esbuild}`, `@types/node@${node}`);
    const oldest = MANIFEST.peerDependencies['aws-cdk-lib'].replace('^', '');
    for (const version of [oldest, cdk]) {
      await add(project, `aws-cdk-lib@${version}`);
      const synthesised = await run(process.execPath, ['synth.mjs'], project);
      // CDK's own notices about versions of Node are not ours.
      checks.ended(`the constructs work with aws-cdk-lib ${version}`, synthesised, /LeadingKeys.*election#smoke/, {
        err: '',
      });
    }
    await checkTypes(checks, project);
    await checkImports(releases, project, 'tenure/cloud');
  } finally {
    await engine.stop();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

await main().catch((error: Error) => {
  checks.failures.push('the package can be tried at all');
  console.error(error.message);
});
console.log(`\n${checks.passed} passed, ${checks.failures.length} failed`);
process.exitCode = checks.failures.length > 0 ? 1 : 0;
