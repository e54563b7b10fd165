/** Runs before each test file: cheap stack traces, quick process starts, and a temporary folder that is removed afterwards. */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from 'vitest';

// Node's own limit. The runner's is 100, and tests make many thousands of errors on purpose.
Error.stackTraceLimit = 10;

// With extra certificates, Node 20 parses all of its own at each start, which triples its time. Tests reach this machine alone.
delete process.env.NODE_EXTRA_CA_CERTS;

// Some libraries clear away nothing: each synthesis of the CDK leaves a folder.
const { TMPDIR } = process.env;
const folder = mkdtempSync(join(realpathSync(tmpdir()), 'tenure-test-'));
process.env.TMPDIR = folder;
afterAll(() => {
  if (TMPDIR === undefined) delete process.env.TMPDIR;
  else process.env.TMPDIR = TMPDIR;
  rmSync(folder, { recursive: true, force: true });
});
