/** Bundles the election's functions with the constructs' settings. */
import { existsSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { BuildFailure, BuildOptions } from 'esbuild';
import {
  FORMATS,
  loadEsbuild,
  MAIN_FIRST,
  OWN_SETTINGS,
  requiresDefaultExport,
} from '../../../../local/bundle-settings.js';
import { Failure, usage } from '../../../failure.js';

const FUNCTIONS = ['heartbeater', 'watchdog', 'publisher'] as const;

/** The code and the source map of each function. */
export type Bundles = Record<(typeof FUNCTIONS)[number], readonly { path: string; contents: Uint8Array }[]>;

/** Work that cannot be used. The details are esbuild's lines, which show the place in the source. */
export class BadWork extends Failure {
  constructor(
    message: string,
    readonly details: readonly string[],
  ) {
    super(message);
  }
}

/**
 * @param handlers the folder of the functions' entry points
 * @param folder where the bundles will be written, each to a folder with its name
 * @throws Failure that says what to install or to correct
 */
export async function bundleFunctions(given: string, handlers: string, folder: string): Promise<Bundles> {
  const work = resolve(given);
  if (!statSync(work, { throwIfNoEntry: false })?.isFile()) {
    throw usage(`--work must be a file that exports \`lead(leadership)\`, but there is none at ${work}.`);
  }
  const esbuild = requireEsbuild(work);
  const { mainFields, minify, keepNames, define, esbuildArgs } = OWN_SETTINGS;
  const withWork: BuildOptions = {
    mainFields: requiresDefaultExport(work, {}) ? MAIN_FIRST : mainFields,
    banner: { js: FORMATS.esm.banner },
    define: { ...FORMATS.esm.define, ...define },
    alias: { 'tenure-work': work },
  };
  const bundle = async (name: string) => {
    const source = join(handlers, `${name}.ts`);
    const { outputFiles } = await esbuild.build({
      ...{ mainFields, minify, keepNames, define, lineLimit: Number(esbuildArgs['--line-limit']) },
      ...(name === 'heartbeater' && { ...withWork, sourcemap: true }),
      entryPoints: [existsSync(source) ? source : join(handlers, `${name}.js`)],
      outfile: join(folder, name, 'index.mjs'),
      bundle: true,
      platform: 'node',
      format: 'esm',
      target: `node${process.versions.node}`,
      write: false,
      logLevel: 'silent',
    });
    return [name, outputFiles];
  };
  try {
    return Object.fromEntries(await Promise.all(FUNCTIONS.map(bundle)));
  } catch (error) {
    const { errors } = error as Partial<BuildFailure>;
    if (errors === undefined) throw error;
    if (errors.some(({ text }) => /^No matching export .* for import "lead"/.test(text))) {
      throw new Failure(`${given} does not export \`lead\`. Add \`export async function lead(leadership) { ... }\`.`);
    }
    const details = await esbuild.formatMessages(errors, { kind: 'error', color: false });
    throw new BadWork(`${given} cannot be bundled: ${errors[0]?.text}`, details.join('').trimEnd().split('\n'));
  } finally {
    await esbuild.stop(); // its process would keep 300 MB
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
