/** Collects every `InternalError` of this process and of the Node processes that it starts, even if nothing reports it. */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const require = createRequire(import.meta.url);
const PRELOAD = require.resolve('./internal-errors-preload.cjs');

export function collectInternalErrors(): void {
  require(PRELOAD);
  process.env.INTERNAL_ERRORS_FILE = join(tmpdir(), `tenure-internal-errors-${process.pid}`);
  const { NODE_OPTIONS = '' } = process.env;
  const option = `--require ${JSON.stringify(PRELOAD)}`;
  if (!NODE_OPTIONS.includes(option)) process.env.NODE_OPTIONS = `${NODE_OPTIONS} ${option}`.trim();
}

/** Returns the errors so far, with their stacks, and forgets them. A test that expects one takes it before it ends. */
export function takeInternalErrors(): string[] {
  const file = process.env.INTERNAL_ERRORS_FILE;
  if (file === undefined || !existsSync(file)) return [];
  const lines = readFileSync(file, 'utf8').trim().split('\n');
  rmSync(file);
  return lines.map((line) => JSON.parse(line));
}
