/** `npm run build`: writes the package's `dist`. Prints nothing on standard output, which belongs to `npm pack`. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { writeCharts } from './charts.mjs';
import { writeDeclarations } from './declarations.mjs';
import { writeCommonJs, writeEsModules } from './modules.mjs';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const dist = join(ROOT, 'dist');
const compiled = mkdtempSync(join(tmpdir(), 'tenure-build-'));
try {
  const tsc = join(ROOT, 'node_modules/typescript/bin/tsc');
  const stdio = ['ignore', process.stderr, process.stderr];
  execFileSync(process.execPath, [tsc, '-p', 'tsconfig.build.json', '--outDir', compiled], { cwd: ROOT, stdio });
  rmSync(dist, { recursive: true, force: true });
  await writeEsModules(compiled, dist);
  chmodSync(join(dist, 'bin/tenure.js'), 0o755);
  await writeCommonJs(compiled, dist);
  writeFileSync(join(dist, 'cjs/package.json'), '{ "type": "commonjs" }\n');
  writeDeclarations(compiled, dist);
  await writeCharts(dist);
} finally {
  rmSync(compiled, { recursive: true, force: true });
}
