/** `npm run build`: writes the package's `dist`. Prints nothing on standard output, which belongs to `npm pack`. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { writeCharts } from './charts.mjs';
import { writeDeclarations } from './declarations.mjs';
import { completeEsModules, writeCommonJs } from './modules.mjs';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const dist = join(ROOT, 'dist');
const declarations = mkdtempSync(join(tmpdir(), 'tenure-build-'));
try {
  rmSync(dist, { recursive: true, force: true });
  const tsc = join(ROOT, 'node_modules/typescript/bin/tsc');
  const args = [tsc, '-p', 'tsconfig.build.json', '--outDir', dist, '--declarationDir', declarations];
  execFileSync(process.execPath, args, { cwd: ROOT, stdio: ['ignore', process.stderr, process.stderr] });
  chmodSync(join(dist, 'bin/tenure.js'), 0o755);
  await completeEsModules(dist);
  await writeCommonJs(dist);
  writeDeclarations(declarations, dist);
  await writeCharts(dist);
} finally {
  rmSync(declarations, { recursive: true, force: true });
}
