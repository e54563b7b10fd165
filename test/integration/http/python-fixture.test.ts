import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';
import { codeAt } from '../../support/markers.mjs';
import { ensurePython } from '../../support/python.js';
import { test } from '../../support/scene.js';
import { PROGRAM } from '../cli/cli.js';
import { folder, run } from './client-processes.js';

const requirements = join(packageRoot(), 'test/integration/http/python-requirements.txt');
const packages = { title: 'pytest', folder: 'python-pytest', requirements, modules: ['pytest', 'freezegun'] };
const python = await ensurePython(packages, console.log);

test("the manual's pytest fixture and tests pass, and freezegun needs the remedy", async ({ scene }) => {
  const project = folder(scene);
  const tests = codeAt('pytest-tests');
  writeFileSync(join(project, 'conftest.py'), codeAt('pytest-fixture'));
  writeFileSync(join(project, 'test_page.py'), tests);
  writeFileSync(join(project, 'test_without.py'), tests.replace(', ignore=["tenure"]', ''));
  mkdirSync(join(project, 'node_modules/.bin'), { recursive: true });
  const command = `#!/bin/sh\nexec "${process.execPath}" "${PROGRAM}" "$@"\n`;
  writeFileSync(join(project, 'node_modules/.bin/tenure'), command, { mode: 0o755 });
  const args = ['-c', 'cd "$0" && exec "$1" -m pytest -q --color=no', project, python];
  const pytest = run(scene, 'sh', args, { PYTHONPATH: join(packageRoot(), 'clients/python/src'), COLUMNS: '200' });
  await pytest.ended;
  expect(pytest.output).toMatch(/FAILED test_without.py.*LockLost.*\n1 failed, 3 passed/);
});
