/** The esbuild settings of Tenure's functions, which the constructs and `tenure dev --work` share. */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import type * as Esbuild from 'esbuild';

/** Under the names that CDK's `NodejsFunction` gives them. */
export const OWN_SETTINGS = {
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
export const FORMATS = {
  esm: {
    banner:
      "import { createRequire as tenureCreateRequire } from 'node:module'; " +
      'globalThis.require = tenureCreateRequire(import.meta.url); const tenureModule = { exports: {} };',
    define: { __dirname: 'import.meta.dirname', __filename: 'import.meta.filename', module: 'tenureModule' },
  },
  cjs: {
    banner: "const tenureModuleUrl = require('node:url').pathToFileURL(__filename).href;",
    define: { 'import.meta.url': 'tenureModuleUrl' },
  },
};

/** The `mainFields` of CommonJS, and of work for which {@link requiresDefaultExport} is true. */
export const MAIN_FIRST = ['main', 'module'];

/** The user's settings that decide which files the work consists of. */
interface Resolution {
  readonly loader?: Record<string, string>;
  readonly tsconfig?: string;
  readonly externalModules?: readonly string[];
  readonly nodeModules?: readonly string[];
}

/**
 * Loads the esbuild beside Tenure, or else that of the work's project, as when Tenure is installed globally.
 * @throws Error with the code `MODULE_NOT_FOUND` if there is neither
 */
export function loadEsbuild(work: string): typeof Esbuild {
  try {
    return createRequire(import.meta.url)('esbuild');
  } catch {
    return createRequire(resolve(work))('esbuild');
  }
}

/**
 * Whether the work calls `require()` on a package whose `module` has a default export, as `node-fetch` 2 does. With
 * `module` first, the caller would get `{ default }` instead of the function that it expects.
 */
export function requiresDefaultExport(work: string, given: Resolution): boolean {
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

/** The files that the work consists of. There are none if it cannot be bundled, which the caller's own build then reports. */
function inputsOf(work: string, { loader, tsconfig, externalModules = [], nodeModules = [] }: Resolution) {
  try {
    return loadEsbuild(work).buildSync({
      entryPoints: [work],
      absWorkingDir: process.cwd(),
      bundle: true,
      platform: 'node',
      format: 'esm',
      mainFields: OWN_SETTINGS.mainFields,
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

/** The nearest folder, from `folder` upwards, that has one of the files. Without one, the working directory. */
export function closest(folder: string, files: readonly string[]): string {
  if (files.some((file) => existsSync(join(folder, file)))) return folder;
  return dirname(folder) === folder ? process.cwd() : closest(dirname(folder), files);
}
