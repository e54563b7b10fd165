/** `npm start` as a process of its own, for the tests. */

import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';

export const PROGRAM = [process.execPath, join(packageRoot(), 'bin', 'start.mjs')] as const;

/** Calls a function when the test has finished. */
type Test = Pick<TestContext, 'onTestFinished'>;

/** The environment of the tests, which may have been started by npm, without an engine or credentials of its own. */
const OWN_ENV = Object.fromEntries(
  Object.entries(process.env).filter(
    ([name]) => name !== 'npm_lifecycle_event' && (!name.startsWith('AWS_') || name === 'AWS_CA_BUNDLE'),
  ),
);

export function start(test: Test, ...argv: string[]): Subprocess {
  return launch(test, [...PROGRAM, ...argv]);
}

export function launch(
  { onTestFinished }: Test,
  [file, ...argv]: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Subprocess {
  const launched = new Subprocess(file as string, argv, { env: { ...OWN_ENV, ...env } });
  onTestFinished(() => launched.kill('SIGKILL'));
  return launched;
}
