/** Runs one test on patched code, for a bug that only a real server shows. The source files are never changed. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startVitest } from 'vitest/node';
import { packageRoot } from '../../../lib/base/package-root.js';
import { generatedPrograms } from '../../../scripts/build/programs.mjs';
import { contentsPlugin, type Patch, patched } from '../../support/simulation/build.js';

const TIMEOUT_MS = 60_000;

/**
 * The patches also reach the programs that run from strings, and those of `bundled()`, but not the built package.
 * @param title a part of the test's name
 * @param endpoint that of the dynoxide which the test gets
 * @returns the messages with which the test failed
 * @throws Error if no such test has run, or as {@link patched}
 */
export async function failuresOf(
  file: string,
  title: string,
  patches: readonly Patch[],
  endpoint: string,
): Promise<string[]> {
  const texts = await withPrograms(await patched(patches));
  const TMPDIR = await mkdtemp(join(tmpdir(), 'tenure-mutant-')); // mutants run side by side
  const vitest = await startVitest(
    'test',
    [file],
    {
      config: false,
      watch: false,
      fsModuleCache: false, // it would serve the code of an earlier mutant
      include: [file],
      testNamePattern: title.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'),
      testTimeout: TIMEOUT_MS,
      hookTimeout: TIMEOUT_MS,
      reporters: [{}],
      env: { TMPDIR },
      provide: { patchedFiles: [...texts], engines: { main: { name: 'dynoxide', endpoint }, dynoxide: { endpoint } } },
    },
    { plugins: [{ name: 'patches', enforce: 'pre', load: (path: string) => texts.get(path) }] },
  );
  await vitest.close();
  await rm(TMPDIR, { recursive: true, force: true });
  const results = vitest.state
    .getTestModules()
    .flatMap(({ children }) => [...children.allTests()])
    .map((test) => test.result())
    .filter(({ state }) => state !== 'skipped');
  if (results.length === 0) throw new Error(`No test "${title}" has run in ${file}. Is its server installed?`);
  return results.flatMap(({ errors = [] }) => errors.map(({ message }) => message));
}

/** Adds the generated modules, as `npm run programs` would write them from these files. */
async function withPrograms(texts: ReadonlyMap<string, string>): Promise<ReadonlyMap<string, string>> {
  const programs = await generatedPrograms([contentsPlugin(texts)]);
  return new Map([...texts, ...programs.map(({ path, text }) => [join(packageRoot(), path), text] as const)]);
}
