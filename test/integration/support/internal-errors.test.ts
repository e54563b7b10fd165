/** An `InternalError` in a program that a test starts reaches the test, even if the program ignores it. */
import { execFile } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { built } from '../../support/built.js';
import { takeInternalErrors } from '../../support/internal-errors.js';

test('an InternalError of a child process is collected', async () => {
  const program = `
    import { Election } from '${pathToFileURL(built('lib/index.ts'))}';
    const client = { send: () => undefined.term };
    await new Election({ name: 'bug', tableName: 'tenure', client }).leader().catch(() => {});`;
  await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program]);
  expect(takeInternalErrors()).toEqual([expect.stringContaining("reading 'term'")]);
});
