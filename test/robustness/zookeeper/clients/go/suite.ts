/** The test suite of `go-zookeeper/zk`, with a gateway in place of each server that it starts. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { packageRoot } from '../../../../../lib/base/package-root.js';
import { isOnPath } from '../../../../../lib/local/engine/dynamodb-local.js';
import { UnavailableError } from '../../../../support/python.js';
import { type Outcomes, onATable, verdict } from '../suites.js';

const TITLE = "the Go client's tests";
const HERE = join(packageRoot(), 'test', 'robustness', 'zookeeper', 'clients', 'go');
const MODULE = 'github.com/go-zookeeper/zk@v1.0.4';
const ENDS = { pass: 'passed', fail: 'failed', skip: 'skipped' } as const;

/** One line of `go test -json`. */
interface TestEvent {
  readonly Action: string;
  readonly Test?: string;
  readonly Output?: string;
}

/** @param given test names; all tests if empty */
export async function goClient(given: readonly string[]): Promise<boolean> {
  if (!isOnPath('go')) throw new UnavailableError('there is no go on the PATH');
  // Go verifies it against its checksum database.
  const { stdout } = await promisify(execFile)('go', ['mod', 'download', '-json', MODULE]);
  const { Dir: source } = JSON.parse(stdout) as { Dir: string };
  return onATable(async ({ env }) => {
    const outcomes = await runTests(source, { ...env, ZOOKEEPER_BIN_PATH: HERE }, given);
    return verdict(TITLE, HERE, outcomes, given.length > 0);
  });
}

async function runTests(cwd: string, env: Record<string, string>, given: readonly string[]): Promise<Outcomes> {
  const chosen = given.length > 0 ? ['-run', `^(${given.join('|')})$`] : [];
  const child = spawn('go', ['test', '-json', '-count=1', '-timeout', '500s', ...chosen, '.'], {
    cwd,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const exit = once(child, 'exit');
  const outcomes: Record<string, Outcomes[string]> = {};
  const output: Record<string, string> = {};
  for await (const line of createInterface(child.stdout)) {
    if (!line.startsWith('{')) continue;
    const { Action, Test, Output = '' } = JSON.parse(line) as TestEvent;
    if (Test === undefined) continue;
    output[Test] = (output[Test] ?? '') + Output;
    if (!(Action in ENDS)) continue;
    outcomes[Test] = ENDS[Action as keyof typeof ENDS];
    if (Action === 'fail') console.log(output[Test]);
  }
  await exit;
  return outcomes;
}
