/** A user's project with one version of aws-cdk-lib, the built package and the examples. */
import { cpSync, existsSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, readJson } from '../../compat/builds.js';
import { cachedDist } from '../../support/dist.js';
import { type Ended, must, run } from '../package/checks.js';

const PROGRAM = 'test/e2e/cdk-versions/examples-program.ts';
const APP_SOURCES = ['bin', 'lib', 'lambda'];
const FLAGS = 'node_modules/aws-cdk-lib/recommended-feature-flags.json';

/**
 * Fills an empty folder, and returns the installed version. An exact `version` gets the lowest `constructs` and the
 * repository's cdk-nag. A tag or a range gets the newest of both.
 */
export async function createProject(folder: string, version: string, constructs: string): Promise<string> {
  writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }');
  const isExact = /^\d/.test(version);
  const others = isExact ? [`constructs@${constructs}`] : [`constructs@^${constructs}`, 'cdk-nag@latest'];
  const specs = [`aws-cdk-lib@${version}`, ...others];
  const install = ['install', '--ignore-scripts', '--no-audit', '--no-fund', ...specs];
  await must(`npm ${install.join(' ')}`, run('npm', install, folder, { npm_config_prefer_offline: `${isExact}` }));

  // Copies, because a link would resolve its imports to the repository's own CDK.
  const modules = join(folder, 'node_modules');
  for (const path of ['package.json', 'entries'])
    cpSync(join(ROOT, path), join(modules, 'tenure', path), { recursive: true });
  cpSync(await cachedDist(), join(modules, 'tenure/dist'), { recursive: true });
  for (const path of ['examples', PROGRAM, ...APP_SOURCES, ...(isExact ? ['node_modules/cdk-nag'] : [])])
    cpSync(join(ROOT, path), join(folder, path), { recursive: true });
  const missing = readdirSync(join(ROOT, 'node_modules')).filter((name) => !existsSync(join(modules, name)));
  for (const name of missing) symlinkSync(join(ROOT, 'node_modules', name), join(modules, name));
  return readJson(modules, 'aws-cdk-lib/package.json').version;
}

/** Writes the assemblies, with the flags that `cdk init` sets. Functions are not bundled. */
export function synthesiseExamples(folder: string): Promise<Ended> {
  return synthesise(folder, PROGRAM, readJson(folder, FLAGS));
}

/** Synthesises the repository's own app, which fails on any finding of cdk-nag. */
export function synthesiseApp(folder: string): Promise<Ended> {
  const context = { ...readJson(ROOT, 'cdk.json').context, leaseApi: true };
  return synthesise(folder, 'bin/app.ts', context, join(folder, 'assemblies/app'));
}

function synthesise(folder: string, program: string, context: object, outdir?: string): Promise<Ended> {
  return run(process.execPath, ['--import', 'tsx', program], folder, {
    CDK_CONTEXT_JSON: JSON.stringify({ ...context, 'aws:cdk:bundling-stacks': [] }),
    CDK_OUTDIR: outdir,
    CDK_VALIDATION: undefined,
    JSII_DEPRECATED: 'quiet',
    TSX_TSCONFIG_PATH: undefined,
  });
}
