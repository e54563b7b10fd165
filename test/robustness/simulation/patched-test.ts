/** Runs one test on patched code, for a bug that only a real server shows. The source files are never changed. */
import { startVitest } from 'vitest/node';
import { type Patch, patched } from '../../support/simulation/build.js';

const TIMEOUT_MS = 60_000;

/**
 * The test gets no DynamoDB, and the programs that it starts are not patched.
 * @param title a part of the test's name
 * @returns the messages with which the test failed
 * @throws Error if no such test has run, or as {@link patched}
 */
export async function failuresOf(file: string, title: string, patches: readonly Patch[]): Promise<string[]> {
  const texts = await patched(patches);
  const vitest = await startVitest(
    'test',
    [file],
    {
      config: false,
      watch: false,
      include: [file],
      testNamePattern: title.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'),
      testTimeout: TIMEOUT_MS,
      hookTimeout: TIMEOUT_MS,
      reporters: [{}],
    },
    { plugins: [{ name: 'patches', enforce: 'pre', load: (path: string) => texts.get(path) }] },
  );
  await vitest.close();
  const results = vitest.state
    .getTestModules()
    .flatMap(({ children }) => [...children.allTests()])
    .map((test) => test.result())
    .filter(({ state }) => state !== 'skipped');
  if (results.length === 0) throw new Error(`No test "${title}" has run in ${file}. Is its server installed?`);
  return results.flatMap(({ errors = [] }) => errors.map(({ message }) => message));
}
