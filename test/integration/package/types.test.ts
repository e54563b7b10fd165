/** No compiler reads the tests, so assertions about types are in a program of their own. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';

test('types/program.ts compiles', () => {
  const compiler = join(packageRoot(), 'node_modules/.bin/tsc');
  const { status, stdout } = spawnSync(compiler, ['-p', join(import.meta.dirname, 'types')], { encoding: 'utf8' });
  expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
});
