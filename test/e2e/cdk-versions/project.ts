/** A user's project with one version of aws-cdk-lib, the built package and the examples. */
import { cpSync, existsSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, readJson } from '../../compat/builds.js';
import { cachedDist } from '../../support/dist.js';
import { type Ended, must, run } from '../package/checks.js';

const PROGRAM = 'test/e2e/cdk-versions/examples-program.ts';
const FLAGS = 'node_modules/aws-cdk-lib/recommended-feature-flags.json';

/** Fills an empty folder. Returns the installed version, which differs from `version` if that is a tag or a range. */
export async function createProject(folder: string, version: string, constructs: string): Promise<string> {
  writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }');
  const specs = [`aws-cdk-lib@${version}`, `constructs@${constructs}`];
  const install = ['install', '--ignore-scripts', '--no-audit', '--no-fund', ...specs];
  const isExact = /^\d/.test(version);
  await must(`npm ${install.join(' ')}`, run('npm', install, folder, { npm_config_prefer_offline: `${isExact}` }));

  // Copies, because a link would resolve its imports to the repository's own CDK.
  const modules = join(folder, 'node_modules');
  for (const path of ['package.json', 'entries'])
    cpSync(join(ROOT, path), join(modules, 'tenure', path), { recursive: true });
  cpSync(await cachedDist(), join(modules, 'tenure/dist'), { recursive: true });
  for (const path of ['examples', PROGRAM, 'node_modules/cdk-nag'])
    cpSync(join(ROOT, path), join(folder, path), { recursive: true });
  const missing = readdirSync(join(ROOT, 'node_modules')).filter((name) => !existsSync(join(modules, name)));
  for (const name of missing) symlinkSync(join(ROOT, 'node_modules', name), join(modules, name));
  return readJson(modules, 'aws-cdk-lib/package.json').version;
}

/** Writes the assemblies, with the flags that `cdk init` sets. Functions are not bundled. */
export function synthesiseExamples(folder: string): Promise<Ended> {
  const context = { ...readJson(folder, FLAGS), 'aws:cdk:bundling-stacks': [] };
  return run(process.execPath, ['--import', 'tsx', PROGRAM], folder, {
    CDK_CONTEXT_JSON: JSON.stringify(context),
    CDK_VALIDATION: undefined,
    JSII_DEPRECATED: 'quiet',
    TSX_TSCONFIG_PATH: undefined,
  });
}
