/** `pytest.ts system|VERSION [ARGUMENTS]` runs the Python client's tests. A version comes from conda-forge. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { packageRoot } from '../../../lib/base/package-root.js';
import { ensureConda } from '../../support/conda.js';
import { ensurePython } from '../../support/python.js';

const [version = 'system', ...args] = process.argv.slice(2);
const cwd = join(packageRoot(), 'clients', 'python');
const bin = version === 'system' ? undefined : await ensureConda(`python-${version}`, [`python=${version}`]);
const packages = {
  title: 'pytest',
  folder: `python-client-${version}`,
  requirements: join(cwd, 'tests', 'requirements.txt'),
  modules: ['pytest'],
  interpreter: bin && join(bin, 'python'),
};
const python = await ensurePython(packages, console.log);
process.exitCode = spawnSync(python, ['-m', 'pytest', '-q', '-rfEs', ...args], { cwd, stdio: 'inherit' }).status ?? 1;
