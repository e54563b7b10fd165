/** Runs `npm start` as a child process. */

import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';
import { startEngine } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { withConflicts } from '../../support/dynamo-rules/conflict-proxy.js';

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

/** Keys are written to the child's `stdin`. It needs the `script` of Linux. */
export function startAtTerminal({ onTestFinished }: Test, env: NodeJS.ProcessEnv, ...argv: string[]): Subprocess {
  const line = `exec ${[...PROGRAM, ...argv].map((word) => `"${word}"`).join(' ')}`;
  const options = { env: { ...OWN_ENV, TERM: 'xterm', ...env }, stdin: 'pipe' } as const;
  const terminal = new Subprocess('script', ['-qec', line, '/dev/null'], options);
  onTestFinished(() => terminal.kill('SIGKILL'));
  return terminal;
}

/** Gives the tour an engine that has DynamoDB's transaction conflicts. */
export async function startWithConflicts(test: Test, ...argv: string[]): Promise<Subprocess> {
  const { endpoint, stop } = await withConflicts(await startEngine({ engine: 'dynoxide' }));
  test.onTestFinished(stop);
  return launch(test, [...PROGRAM, ...argv], { AWS_ENDPOINT_URL_DYNAMODB: endpoint });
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
