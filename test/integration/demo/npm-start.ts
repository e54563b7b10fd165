/** Runs `npm start` as a child process. */

import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';

const PROGRAM = [process.execPath, join(packageRoot(), 'scripts', 'start.mjs')] as const;

type Test = Pick<TestContext, 'onTestFinished'>;

/** The tests' environment, without npm's marker, an engine or credentials. */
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
