/** How Tenure's functions are bundled, alone or with the user's work. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { type BundlingOptions, OutputFormat } from 'aws-cdk-lib/aws-lambda-nodejs';
import { AssetStaging, Stack } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import type * as Esbuild from 'esbuild';
import { synthesisError } from './errors.js';
import type { Known } from './unknown-props.js';

/**
 * The bundling options of `NodejsFunction`. They override Tenure's, except that `define`, `banner` and `esbuildArgs` are
 * merged. The defaults are an ES module, minified with its names kept, that includes the AWS SDK.
 */
export type WorkBundling = Omit<BundlingOptions, 'preCompilation'>;

export const BUNDLING: Known<WorkBundling> = {
  minify: true,
  sourceMap: true,
  sourceMapMode: true,
  sourcesContent: true,
  target: true,
  loader: true,
  logLevel: true,
  keepNames: true,
  tsconfig: true,
  metafile: true,
  banner: true,
  footer: true,
  charset: true,
  define: true,
  externalModules: true,
  bundleAwsSDK: true,
  nodeModules: true,
  esbuildVersion: true,
  esbuildArgs: true,
  buildArgs: true,
  forceDockerBundling: true,
  dockerImage: true,
  commandHooks: true,
  assetHash: true,
  format: true,
  mainFields: true,
  inject: true,
  bundlingFileAccess: true,
  entrypoint: true,
  command: true,
  volumes: true,
  volumesFrom: true,
  environment: true,
  workingDirectory: true,
  user: true,
  securityOpt: true,
  network: true,
  platform: true,
};

export const OWN_BUNDLING: BundlingOptions = {
  format: OutputFormat.ESM,
  // `module` first, because only the SDK's ES modules can be tree-shaken, and need no `require`.
  mainFields: ['module', 'main'],
  // The SDK version of the app's lock file, instead of the runtime's, which may be older and changes without notice.
  bundleAwsSDK: true,
  minify: true,
  // Keeps function names in stack traces. A source map would be larger than the code and be read at every cold start.
  keepNames: true,
  define: { TENURE_IN_FUNCTION: 'true' },
  // At a crash Node prints the line of source, which would otherwise be most of the bundle.
  esbuildArgs: { '--line-limit': '500' },
};

/**
 * Gives each format what code that was written for the other one expects. Neither declares a usual name, because the
 * work or the user's banner may declare it too.
 */
const FORMATS = {
  [OutputFormat.ESM]: {
    banner:
      "import { createRequire as tenureCreateRequire } from 'node:module'; " +
      'globalThis.require = tenureCreateRequire(import.meta.url); const tenureModule = { exports: {} };',
    define: { __dirname: 'import.meta.dirname', __filename: 'import.meta.filename', module: 'tenureModule' },
  },
  [OutputFormat.CJS]: {
    banner: "const tenureModuleUrl = require('node:url').pathToFileURL(__filename).href;",
    define: { 'import.meta.url': 'tenureModuleUrl' },
  },
};

const LOCK_FILES = ['pnpm-lock.yaml', 'yarn.lock', 'bun.lockb', 'bun.lock', 'package-lock.json'];

/**
 * The `entry` and `bundling` of a function.
 * @param entry Tenure's handler
 * @param work the module that it imports as `tenure-work`, if any
 */
export function bundleOf(
  scope: Construct,
  entry: string,
  work: string | undefined,
  options: WorkBundling = {},
): { readonly entry: string; readonly bundling: BundlingOptions } {
  if (work === undefined) return { entry, bundling: OWN_BUNDLING };
  const given: BundlingOptions = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
  if (given.preCompilation) {
    throw synthesisError(
      scope,
      "`work.bundling.preCompilation` would compile Tenure's handler instead of your work. Run `tsc` before synthesis, " +
        'and set `work.entry` to its output.',
    );
  }
  const isCommonJs = given.format === OutputFormat.CJS;
  const { banner, define } = FORMATS[isCommonJs ? OutputFormat.CJS : OutputFormat.ESM];
  const needsMain = isCommonJs || (Stack.of(scope).bundlingRequired && requiresDefaultExport(work, given));
  const alias = given.forceDockerBundling ? pathInDocker(work) : work;
  return {
    entry: given.nodeModules ? entryInPackageOf(work, entry) : entry,
    bundling: {
      ...OWN_BUNDLING,
      ...(needsMain && { mainFields: ['main', 'module'] }),
      ...given,
      banner: [banner, given.banner ?? ''].join(' ').trim(),
      define: { ...define, ...given.define, ...OWN_BUNDLING.define },
      esbuildArgs: { ...OWN_BUNDLING.esbuildArgs, ...given.esbuildArgs, '--alias:tenure-work': alias },
    },
  };
}

/**
 * Whether the work calls `require()` on a package whose `module` has a default export, as `node-fetch` 2 does. With
 * `module` first, the caller would get `{ default }` instead of the function that it expects.
 */
function requiresDefaultExport(work: string, given: BundlingOptions): boolean {
  const imports = Object.values(inputsOf(work, given)).flatMap((input) => input.imports);
  return imports.some(({ kind, path, original = '.', external }) => {
    if (kind !== 'require-call' || external || original.startsWith('.')) return false;
    const manifest = join(closest(dirname(resolve(path)), ['package.json']), 'package.json');
    if (!existsSync(manifest)) return false;
    const { main, module, exports } = JSON.parse(readFileSync(manifest, 'utf8'));
    const isChosenByField = exports === undefined && module !== undefined && module !== main;
    return isChosenByField && /\bexport\s+default\b|\bas\s+default\b/.test(readFileSync(path, 'utf8'));
  });
}

/** The files that the work consists of. There are none if it cannot be bundled, which CDK then reports. */
function inputsOf(work: string, { loader, tsconfig, externalModules = [], nodeModules = [] }: BundlingOptions) {
  try {
    const { buildSync }: typeof Esbuild = createRequire(import.meta.url)('esbuild');
    return buildSync({
      entryPoints: [work],
      absWorkingDir: process.cwd(),
      bundle: true,
      platform: 'node',
      format: 'esm',
      mainFields: OWN_BUNDLING.mainFields,
      external: ['@aws-sdk/*', '@smithy/*', 'tenure', ...externalModules, ...nodeModules],
      loader: loader as Esbuild.BuildOptions['loader'],
      tsconfig,
      outdir: 'unwritten',
      write: false,
      metafile: true,
      logLevel: 'silent',
    }).metafile.inputs;
  } catch {
    return {};
  }
}

/**
 * CDK takes the versions of `nodeModules` from the `package.json` above the entry, which would be Tenure's. This writes an
 * entry that exports the same handler from within the work's package.
 */
function entryInPackageOf(work: string, entry: string): string {
  const folder = join(closest(dirname(work), ['package.json']), 'node_modules', '.cache', 'tenure');
  const file = join(folder, `${basename(entry)}.mjs`);
  mkdirSync(folder, { recursive: true });
  writeFileSync(file, `export { handler } from ${JSON.stringify(`./${posixPath(folder, entry)}`)};\n`);
  return file;
}

/** CDK mounts the folder of the app's lock file. */
const pathInDocker = (file: string): string =>
  `${AssetStaging.BUNDLING_INPUT_DIR}/${posixPath(closest(process.cwd(), LOCK_FILES), file)}`;

const posixPath = (from: string, to: string): string => relative(from, to).replaceAll(sep, '/');

/** The nearest folder, from `folder` upwards, that has one of the files. Without one, the working directory. */
function closest(folder: string, files: readonly string[]): string {
  if (files.some((file) => existsSync(join(folder, file)))) return folder;
  return dirname(folder) === folder ? process.cwd() : closest(dirname(folder), files);
}
