/**
 * Bundles this folder's programs as users deploy theirs: one minified file without `node_modules`. This also halves
 * their start-up time.
 */
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { inject } from 'vitest';
import { contentsPlugin } from './simulation/build.js';

declare module 'vitest' {
  interface ProvidedContext {
    /** The paths and contents of a mutant's files, in a test that runs on patched code. */
    patchedFiles?: [string, string][];
  }
}

/** Bundles a program into the test file's temporary folder (see `quiet.ts`). @param program such as `candidate` */
export async function bundled(program: string): Promise<string> {
  const outfile = join(tmpdir(), `${program}.mjs`);
  await build({
    entryPoints: [fileURLToPath(new URL(`${program}.ts`, import.meta.url))],
    outfile,
    plugins: [contentsPlugin(inject('patchedFiles') ?? [])],
    ...{ bundle: true, platform: 'node', format: 'esm', mainFields: ['module', 'main'] },
    ...{ minify: true, keepNames: true, logLevel: 'error' },
  });
  return outfile;
}
