/** Bundles the election's functions with the constructs' settings. */
import { existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { BuildFailure, BuildOptions, OutputFile } from 'esbuild';
import {
  FORMATS,
  loadEsbuild,
  MAIN_FIRST,
  OWN_SETTINGS,
  requiresDefaultExport,
} from '../../../../local/bundle-settings.js';
import { Failure, usage } from '../../../failure.js';
import { badWork } from './bad-work.js';
import type { ElectionSettings } from './flags.js';

const FUNCTIONS = ['heartbeater', 'watchdog', 'publisher'] as const;
export type FunctionName = (typeof FUNCTIONS)[number];

export interface Folders {
  /** The folder of the functions' entry points. */
  readonly handlers: string;
  /** Where the bundles will be written, each to a folder with its name. */
  readonly output: string;
}

/**
 * @returns the code and the source maps. With `watch`, the heartbeater's are left to the watcher
 * @throws Failure that says what to install or to correct
 */
export async function bundleFunctions(settings: ElectionSettings, folders: Folders): Promise<OutputFile[]> {
  const work = resolve(settings.work);
  if (!statSync(work, { throwIfNoEntry: false })?.isFile()) {
    throw usage(`--work must be a file that exports \`lead(leadership)\`, but there is none at ${work}.`);
  }
  const esbuild = requireEsbuild(work);
  const names = FUNCTIONS.filter((name) => !(settings.watch && name === 'heartbeater'));
  try {
    const built = await Promise.all(names.map((name) => esbuild.build(buildOptionsOf(name, settings, folders))));
    return built.flatMap(({ outputFiles = [] }) => outputFiles);
  } catch (error) {
    const { errors } = error as Partial<BuildFailure>;
    throw errors === undefined ? error : await badWork(settings.work, errors);
  } finally {
    await esbuild.stop(); // its process would keep 300 MB
  }
}

export function buildOptionsOf(name: FunctionName, settings: ElectionSettings, folders: Folders): BuildOptions {
  const { mainFields, minify, keepNames, define, esbuildArgs } = OWN_SETTINGS;
  const source = join(folders.handlers, `${name}.ts`);
  return {
    ...{ mainFields, minify, keepNames, define, lineLimit: Number(esbuildArgs['--line-limit']) },
    ...(name === 'heartbeater' && optionsOfWork(settings)),
    entryPoints: [existsSync(source) ? source : join(folders.handlers, `${name}.js`)],
    outfile: join(folders.output, name, 'index.mjs'),
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: `node${process.versions.node}`,
    write: false,
    logLevel: 'silent',
  };
}

function optionsOfWork({ work, external = [], inspect }: ElectionSettings): BuildOptions {
  return {
    ...(requiresDefaultExport(resolve(work), { nodeModules: external }) && { mainFields: MAIN_FIRST }),
    ...(inspect && { minify: false }),
    banner: { js: FORMATS.esm.banner },
    define: { ...FORMATS.esm.define, ...OWN_SETTINGS.define },
    alias: { 'tenure-work': resolve(work) },
    external: [...external],
    sourcemap: true,
  };
}

export function writeBundles(files: readonly OutputFile[]): void {
  for (const { path, contents } of files) {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(path, contents);
  }
}

function requireEsbuild(work: string): ReturnType<typeof loadEsbuild> {
  try {
    return loadEsbuild(work);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error;
    throw new Failure(
      '--work needs esbuild to bundle the work, but it is not installed. Run: npm install --save-dev esbuild',
    );
  }
}
