/** `npm start` as a process of its own, for the tests. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';

export interface Started {
  readonly child: ChildProcess;
  readonly exit: Promise<unknown[]>;
  output(): string;
}

export const PROGRAM = [process.execPath, join(packageRoot(), 'bin', 'start.mjs')] as const;

/** Calls a function when the test has finished. */
type Test = Pick<TestContext, 'onTestFinished'>;

/** The environment of the tests, which may have been started by npm, without an engine or credentials of its own. */
const OWN_ENV = Object.fromEntries(
  Object.entries(process.env).filter(
    ([name]) => name !== 'npm_lifecycle_event' && (!name.startsWith('AWS_') || name === 'AWS_CA_BUNDLE'),
  ),
);

export function start(test: Test, ...argv: string[]): Started {
  return launch(test, [...PROGRAM, ...argv]);
}

export function launch(
  { onTestFinished }: Test,
  [file, ...argv]: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Started {
  const child = spawn(file as string, argv, { stdio: ['ignore', 'pipe', 'pipe'], env: { ...OWN_ENV, ...env } });
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  }
  return { child, exit: once(child, 'close'), output: () => output };
}
